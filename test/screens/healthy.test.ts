/** The screens of an ordinary day name only what the cluster has, in the words of the manual. */

import {readFileSync, writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {resourceLabels} from '../../src/daemon/node/resource-labels.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {witnessText} from '../../src/operator/status/witness.ts';
import {Place, serve} from '../cli/cli.ts';
import {initialised} from '../cli/initialised.ts';
import {accept, twoLinks} from '../config/support.ts';
import {disk, healthy, holding, local, multicast, other, own, peerLink} from '../status/views.ts';
import {node, node1, node2, peerNode, service} from '../status/views.ts';
import {internalCodes} from './internal-codes.ts';

const web = `[DEFAULT]
nodes = node1 node2
[ip#1]
ipname = 192.0.2.50
ipdev = eth0
[ip#2]
ipname = 192.0.2.51
ipdev = eth0
disable = yes
[app#1]
script = /opt/web
start = yes
stop = yes
check = yes
standby = yes
`;
const {services} = accept({'cluster.conf': twoLinks, 'web.conf': web});
const hold = {leftMs: 6_500, loose: []};
const files = {service: 'web', rid: 'sync#i0', label: 'rsync', optional: false, disabled: false};

function withWitness(change: Partial<DaemonView> = {}): DaemonView {
  const times = {leftMs: 7_000, ttlMs: 9_000, answeredAgeMs: 100, revision: 7};
  const nodes = [node1, node2].map((name) => ({node: name, lease: 'held'}) as const);
  return healthy({
    nodes: [node({lease: 'long', leaseReason: 'it has just started'}), peerNode()],
    services: [
      service('web', {instances: [own('STARTED', {local: local({hold})}), other('STOPPED')]}),
    ],
    resources: resourceLabels(services, ({rid}) => `the ${rid}`),
    copies: [{...files, state: 'up', logs: []}] as NonNullable<DaemonView['copies']>,
    arbiter: {id: 'arbitrator#1', state: 'held', detail: '', ...times, nodes},
    takeover: {...healthy().takeover, source: 'disk and etcd lease'},
    guard: holding,
    ...change,
  });
}

async function typed(view: DaemonView, line: string, programName = 'ha'): Promise<string> {
  const place = new Place();
  await serve(place, view);
  return (await place.ha(line.split(' '), {programName})).stdout;
}

describe.each(['status', 'status web', 'explain web'])('ha %s', (line) => {
  test('says nothing of leases while all is well, and shows no internal code', async () => {
    const text = await typed(withWitness(), line);
    expect(text).not.toMatch(/lease|etcd|\.\.\.\./i);
    expect(internalCodes(text)).toEqual([]);
    expect(text).toMatchSnapshot();
  });

  test('tells of them with --all, and while a link is down', async () => {
    const media = [multicast({peers: [peerLink({state: 'down', rx: 'down'})]}), disk()];
    expect(await typed(withWitness(), `${line} --all`)).toContain('lease');
    expect(await typed(withWitness({media}), line)).toContain('lease');
  });
});

test('the overview has the address of a service, but not a disabled one', async () => {
  expect(await typed(withWitness(), 'status')).toMatch(/^web +STARTED +STOPPED +192\.0\.2\.50$/m);
});

test('the files of a service are shown when they differ, and always to OpenSVC', async () => {
  const copies = [{...files, state: 'down', logs: []}] as NonNullable<DaemonView['copies']>;
  expect(await typed(withWitness({copies}), 'status web')).toMatch(/^files +warn +the files /m);
  expect(await typed(withWitness(), 'print status', 'web')).toMatch(/sync#i0 +\.{4} +up/);
});

test('a bucket is not called a disk', async () => {
  const media = [multicast(), disk({label: 'https://s3.example/leases'})];
  for (const line of ['status', 'hb']) {
    const text = await typed(healthy({media}), line);
    expect(text).toContain('bucket https://');
    expect(text).not.toContain('disk');
  }
});

describe('ha timeline', () => {
  const witness = '[arbitrator#1]\ntype = etcd\nendpoints = http://192.0.2.9:2379\n';
  const bucket =
    '[hb#3]\ntype = bucket\nurl = https://s3.example/b/f\ncredentials_command = /bin/true\n';

  test.each([
    ['a shared disk', null, /shared disk/, /witness|bucket|n\/a/],
    ['a witness', witness, /witness-loss/, /disk|bucket|etcd|arbit|n\/a/],
    ['a bucket', bucket, /bucket-loss/, /disk|witness|n\/a/],
    ['no lease', '', /network-cut/, /disk|witness|isolation|n\/a/],
  ])('of a cluster with %s names no other part', async (_, section, has, lacks) => {
    const place = await initialised();
    const path = `${place.env['HA_CONF']!}/cluster.conf`;
    if (section !== null) {
      writeFileSync(path, readFileSync(path, 'utf8').replace(/^\[hb#3\]\n[^]*/m, section));
    }
    const screens = [await place.ha(['timeline']), await place.ha(['timeline', 'web'])];
    const text = screens.map(({stdout, stderr}) => stdout + stderr).join('');
    expect(text).toMatch(has);
    expect(text).not.toMatch(lacks);
  });
});

test('an alarm that does not know its beginning shows no age', async () => {
  const alarm = {code: 'HOST_ID', severity: 'critical', text: 'no id', remedies: []} as const;
  const status = (ageMs: number) => typed(healthy({alarms: [{...alarm, ageMs}]}), 'status');
  expect(await status(0)).toMatch(/^!! HOST_ID: no id$/m);
  expect(await status(2_000)).toMatch(/^!! HOST_ID: no id \(2\.0 s\)$/m);
});

test('a witness that has never answered is not quoted', () => {
  const failure = {state: 'failed', detail: 'timed out', answeredAgeMs: null} as const;
  const view = withWitness({arbiter: {...withWitness().arbiter!, ...failure}});
  expect(witnessText(view)).toBe('has not answered since the daemon started (timed out)');
});
