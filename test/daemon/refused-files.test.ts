/** Whole daemons whose files are refused: said before it matters, and no service is lost by it. */

import {chmodSync, cpSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {serviceName} from '../../src/base/common/ids.ts';
import {eventually} from '../eventually.ts';
import {patient, Site, type TestDaemon} from './harness.ts';
import {naming} from '../naming.ts';

let site: Site;
beforeEach(async () => {
  site = await Site.create(patient);
});
afterEach(() => site.remove());

const reload = {op: 'reload', node: null, actor: 'test'} as const;
const waitMs = 60_000;
const web = serviceName('web');

/** The alarm about files; '' where there is none. */
async function alarmOf(daemon: TestDaemon): Promise<string> {
  const {alarms} = await daemon.view();
  const found = alarms.find(({code}) => ['CONFIG_REFUSED', 'CONFIG_FORMER'].includes(code));
  return found === undefined ? '' : `${found.code}: ${found.text}`;
}

const shows = (daemon: TestDaemon, text: string | RegExp): Promise<void> =>
  eventually(async () => expect(await alarmOf(daemon)).toMatch(text), waitMs);

test(
  'an error is told until it is mended, with a reload and without',
  {timeout: 3 * waitMs},
  async () => {
    const node1 = await site.daemon('node1').up();
    site.writeCluster('[hb#2]\ntype = pigeon');
    expect((await node1.ask(reload)).exit).toBe(78);
    expect(await alarmOf(node1)).toEqual(
      naming(/^CONFIG_REFUSED: /, 'restart', /: cluster\.conf:\d+:/),
    );
    site.writeCluster();
    await shows(node1, /^$/);
    // Nobody types anything from here on.
    chmodSync(join(site.conf, 'services'), 0o666);
    await shows(node1, /^CONFIG_REFUSED: .*services.*writable by everybody/);
    chmodSync(join(site.conf, 'services'), 0o600);
    await shows(node1, /^$/);
    const told = (await node1.records()).filter(
      ({kind, data}) => kind === 'alarm' && data['code'] === 'CONFIG_REFUSED',
    );
    expect(told.map(({data}) => data['raised'])).toEqual([true, false, true, false]);
  },
);

test('a daemon that died comes back with what it had accepted', {timeout: 3 * waitMs}, async () => {
  site.writeCluster('# one');
  const node1 = await site.daemon('node1').up();
  await node1.command({verb: 'unfreeze', scope: {kind: 'service', service: web}});
  await node1.reaches('web', 'STARTED');
  await eventually(async () => expect(await alarmOf(node1)).toBe(''), waitMs);
  site.writeCluster('[hb#2]\ntype = pigeon');
  await node1.kill();
  await node1.up();
  await node1.says('disk have errors, so the daemon started with the files accepted on');
  await node1.reaches('web', 'STARTED');
  expect(await alarmOf(node1)).toEqual(naming(/^CONFIG_FORMER: /, /: cluster\.conf:\d+:/));
  expect(site.calls()).toEqual(['start by node1']);
  site.writeCluster('# two');
  await shows(node1, /the files on disk are correct/);
  expect((await node1.ask(reload)).exit).toBe(0);
  expect(await alarmOf(node1)).toBe('');
  expect(site.calls()).toEqual(['start by node1']);
});

test('what runs goes on beside a node with newer files', {timeout: 3 * waitMs}, async () => {
  const newer = join(site.path, 'newer');
  cpSync(site.conf, newer, {recursive: true});
  const node1 = await site.daemon('node1').up();
  const node2 = await site.daemon('node2', {conf: newer}).up();
  await node1.sees('node2', 'alive');
  await node1.command({verb: 'unfreeze', scope: {kind: 'service', service: web}});
  await node1.reaches('web', 'STARTED');
  // Another class, which only node2 has read.
  const cluster = readFileSync(join(newer, 'cluster.conf'), 'utf8');
  const changed = cluster.replace('class = none', 'class = exclusive');
  writeFileSync(join(newer, 'cluster.conf'), changed);
  expect((await node2.ask(reload)).exit).toBe(0);
  site.writeConf('cluster.conf', `${changed}[hb#2]\ntype = pigeon\n`);
  await node1.restartBeside(node2);
  await node1.reaches('web', 'STARTED');
  const codesOf = async (daemon: TestDaemon): Promise<readonly string[]> =>
    (await daemon.view()).alarms.map(({code}) => code);
  await eventually(async () => {
    expect(await codesOf(node1)).toEqual(
      expect.arrayContaining(['CONFIG_FORMER', 'CONFIG_PENDING']),
    );
    expect(await codesOf(node2)).toContain('CONFIG_PENDING');
  }, waitMs);
  site.writeConf('cluster.conf', changed);
  expect((await node1.ask(reload)).exit).toBe(0);
  await eventually(async () => {
    expect([...(await codesOf(node1)), ...(await codesOf(node2))]).toEqual([]);
  }, waitMs);
  expect(site.calls()).toEqual(['start by node1']);
});
