/** A pair whose address a provider routes: real daemons and hcloud, against a mock of its API. */

import {readdirSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {holdOf, leases} from '../cluster/kit/guarded.ts';
import {pairTest, type Pair, type PairOptions} from '../cluster/kit/pair.ts';
import {cloudAddress, cloudToken, origin, withCloud} from '../emulators/cloud/cloud.ts';
import type {Cloud} from '../emulators/cloud/cloud.ts';
import {floatingName} from '../emulators/cloud/hetzner.ts';
import {naming} from '../naming.ts';

const resources = [
  '[ip#1]',
  `ipname = ${cloudAddress}`,
  'ipdev = eth0',
  'netmask = 32',
  `environment = HCLOUD_ENDPOINT=${origin}/v1 HCLOUD_CONFIG=/tmp/none.toml`,
  'secrets_environment = HCLOUD_TOKEN=cloud/token',
  'check_timeout = 3s',
  'start_timeout = 6s',
];

interface CloudPair extends PairOptions {
  readonly intervalMs: number;
  /** The keys that name the commands. */
  readonly by?: readonly string[];
}

function cloudTest(
  title: string,
  {intervalMs, by = [`provider = hetzner ${floatingName}`], ...options}: CloudPair,
  body: (pair: Pair, cloud: Cloud) => Promise<void>,
): void {
  const all = {
    resources: [...resources, ...by, `holder_interval = ${intervalMs}ms`],
    defaults: ['ready_interval = 2s'],
    extra: {'secrets/cloud/token': cloudToken},
    dead: '3s',
    ...options,
  };
  pairTest(title, all, (pair) =>
    withCloud(pair.cluster, {}, async (cloud) => {
      for (const node of pair.cluster.nodes) {
        await node.must(['chmod', '-R', 'go=', '/etc/ha/secrets']);
        await node.start(['socat', 'TCP-LISTEN:80,fork,reuseaddr', 'EXEC:hostname'], 'server');
      }
      await pair.start();
      await pair.untilRuns('node1', 'node2');
      await untilServed(pair, cloud, 'node1');
      await body(pair, cloud);
    }),
  );
}

async function untilServed(pair: Pair, cloud: Cloud, node: string): Promise<void> {
  await waitFor(`${node} serves the clients`, async () => (await cloud.fetch(80)) === node);
  await waitFor('the status is OK', async () => {
    const {level, summary, alarms} = await pair.status(node);
    if (level !== 'OK') throw new Error(summary + JSON.stringify(alarms));
    return true;
  });
}

function untilAlarm(
  pair: Pair,
  node: string,
  cause: RegExp,
  wanted = 'IMPAIRED',
): Promise<boolean> {
  return waitFor(`an alarm of ${node} says ${cause}`, async () => {
    const {alarms} = await pair.status(node);
    if (alarms.some(({code, text}) => code === wanted && cause.test(text))) return true;
    throw new Error(JSON.stringify(alarms));
  });
}

/** No regular question for the holder comes within a test. */
const seldom = 3_600_000;

/** Its holder always agrees, so that only an announcement can repeat the claim. */
const unasked = [
  `claim = sh -c 'hcloud floating-ip assign ${floatingName} $HA_MACHINE'`,
  'holder = printenv HA_MACHINE',
];

cloudTest(
  'after a split the provider routes to the node that keeps the address',
  {intervalMs: seldom, by: unasked, disk: 'none', serviceClass: 'address'},
  async (pair, cloud) => {
    await pair.cluster.network.isolate('node2');
    await pair.untilState('node2', 'STARTED');
    await pair.untilPeer('node1', 'node2', 'silent');
    expect(cloud.holder).toBe('node2');
    // Either node may stay, and the provider must be wrong for both.
    cloud.point(null);
    await pair.cluster.network.heal();
    await waitFor('one node has given up', () => pair.holders().length === 1);
    const [owner = ''] = pair.holders();
    await pair.untilRuns(owner, owner === 'node1' ? 'node2' : 'node1');
    await untilServed(pair, cloud, owner);
  },
);

cloudTest(
  'an address that comes back is claimed again, and does not wait for the API',
  {intervalMs: seldom, by: unasked},
  async (pair, cloud) => {
    const node = pair.node('node1');
    cloud.setMode('silent');
    await node.must(['ip', 'addr', 'del', `${cloudAddress}/32`, 'dev', 'eth0']);
    await untilAlarm(pair, 'node1', /does not answer/);
    expect(await cloud.fetch(80)).toBe('node1');
    cloud.point('node2');
    cloud.setMode('well');
    await untilServed(pair, cloud, 'node1');
    expect(pair.starts()).toEqual(['node1']);
  },
);

cloudTest(
  'the end of a suspension repeats the claim',
  {...leases.disk, intervalMs: seldom, by: unasked},
  async (pair, cloud) => {
    const {disk, network, nodes} = pair.cluster;
    await waitFor('the guard would suspend', async () => Boolean((await holdOf(pair))?.suspendMs));
    disk.fail('node2');
    await network.isolate('node1');
    disk.fail('node1');
    await waitFor('node1 has no address', async () => (await cloud.fetch(80)) === '');
    cloud.point('node2');
    await network.heal();
    for (const {name} of nodes) disk.heal(name);
    await untilServed(pair, cloud, 'node1');
    expect(pair.starts()).toEqual(['node1']);
  },
);

cloudTest('a late claim of a dead node is undone', {intervalMs: seldom}, async (pair, cloud) => {
  cloud.setMode('late', 'node1');
  cloud.point(null);
  const before = cloud.claims.length;
  await waitFor('node1 has claimed the address again', () => cloud.claims.length > before);
  await pair.powerOff('node1');
  await pair.untilState('node2', 'STARTED');
  expect(cloud.holder).toBe('node2');
  cloud.deliver();
  expect(cloud.holder).toBe('node1');
  await waitFor('node2 serves the clients', async () => (await cloud.fetch(80)) === 'node2');
});

cloudTest(
  'an API in trouble is an alarm with its cause, holds back a switch, and stops nothing',
  {intervalMs: 1_000},
  async (pair, cloud) => {
    const causes = [
      ['outage', /status page.*maintenance/],
      ['refuse', /Renew them on node\d.*unauthorized/],
      ['throttle', /rate-limiting/],
      ['silent', /does not answer/],
    ] as const;
    for (const [mode, cause] of causes) {
      cloud.setMode(mode);
      await untilAlarm(pair, 'node1', cause);
      expect(await cloud.fetch(80), mode).toBe('node1');
    }
    expect(JSON.stringify((await pair.status('node1')).alarms)).not.toContain('ip addr del');
    const processes = await pair.node('node1').must(['ps', '-eww', '-o', 'args']);
    expect(processes).toContain('socat');
    expect(processes).not.toContain(cloudToken);

    cloud.setMode('well');
    cloud.setMode('refuse', 'node2');
    // A check that began before may still give its answer.
    await waitFor('a switch is refused for the credentials of node2', async () => {
      const {code, stderr} = await pair.ha('node1', 'switch', 'web', '--to', 'node2');
      return code !== 0 && stderr.includes('unauthorized');
    });
    cloud.setMode('well');
    await untilServed(pair, cloud, 'node1');
    expect(pair.starts()).toEqual(['node1']);

    const asked = cloud.claims.length;
    await pair.must('node1', 'switch', 'web', '--to', 'node2');
    expect(cloud.holder).toBe('node2');
    expect(new Set(cloud.claims.slice(asked))).toEqual(new Set(['node2']));

    await pair.must('node2', 'stop', 'web');
    expect(cloud.holder).toBe('node2');
    const texts = pair.cluster.nodes
      .flatMap(({directory}) => [join(directory, 'state'), join(directory, 'logs')])
      .flatMap((folder) => readdirSync(folder, {recursive: true, withFileTypes: true}))
      .filter((one) => one.isFile())
      .map((one) => readFileSync(join(one.parentPath, one.name), 'latin1'));
    expect(texts.filter((one) => one.includes('unauthorized'))).not.toEqual([]);
    expect(texts.filter((one) => one.includes(cloudToken))).toEqual([]);
  },
);

cloudTest(
  'a command fails if the provider refuses the claim, and waits for a slow one',
  {
    intervalMs: seldom,
    by: [unasked[0]!.replace('hcloud', '[ ! -e /tmp/slow ] || sleep 4; hcloud'), unasked[1]!],
  },
  async (pair, cloud) => {
    cloud.setMode('refuse', 'node2');
    const refused = {code: 1, stderr: naming(cloudAddress, 'node2', 'unauthorized')};
    expect(await pair.ha('node1', 'switch', 'web', '--to', 'node2')).toMatchObject(refused);
    expect(await pair.ha('node2', 'start', 'web')).toMatchObject(refused);
    expect([pair.holders(), cloud.holder]).toEqual([['node2'], 'node1']);
    cloud.setMode('well');
    await untilServed(pair, cloud, 'node2');

    // The start itself waits for only half of its 6 s.
    await pair.node('node1').must(['touch', '/tmp/slow']);
    await pair.must('node2', 'switch', 'web', '--to', 'node1');
    expect(cloud.holder).toBe('node1');
  },
);

cloudTest(
  'a node takes over while the API is away, and claims the address when it is back',
  {intervalMs: seldom},
  async (pair, cloud) => {
    cloud.setMode('outage');
    await waitFor(
      'node2 is not ready',
      async () => (await pair.status('node2')).level === 'NOT READY',
    );
    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    await untilAlarm(pair, 'node2', /maintenance/);

    // Its claims are confirmed, but have no effect.
    cloud.setMode('late');
    await untilAlarm(
      pair,
      'node2',
      /routes it to server 1, not to node2; if that persists/,
      'NOT_SERVING',
    );
    cloud.setMode('well');
    await waitFor('node2 serves the clients', async () => (await cloud.fetch(80)) === 'node2');
    expect(cloud.deliver()).toBeGreaterThan(0);
    await waitFor(
      'the alarm ends',
      async () => !(await pair.status('node2')).codes.includes('IMPAIRED'),
    );
    expect(pair.starts()).toEqual(['node1', 'node2']);
  },
);

cloudTest(
  'a new daemon finds that the provider points elsewhere, and a passive node never claims',
  {intervalMs: 1_000},
  async (pair, cloud) => {
    await pair.node('node2').must(['ip', 'addr', 'add', `${cloudAddress}/32`, 'dev', 'lo']);
    await waitFor('node2 has seen its stray address', async () =>
      (await pair.status('node2')).codes.includes('STRAY_ADDRESS'),
    );
    // The time for a few questions of node2, each of which names another holder.
    await sleep(4_000);
    expect(JSON.stringify((await pair.status('node2')).alarms)).toContain('ip addr del');
    await pair.node('node2').must(['ip', 'addr', 'del', `${cloudAddress}/32`, 'dev', 'lo']);
    pair.daemon('node1').signal('SIGKILL');
    await pair.daemon('node1').ended;
    cloud.point(null);
    await pair.start('node1');
    await untilServed(pair, cloud, 'node1');
    expect(new Set(cloud.claims)).toEqual(new Set(['node1']));
  },
);
