/** Errors are planted at every port of a daemon: it beats on, answers, and harms no service. */

import {execFileSync} from 'node:child_process';
import {once} from 'node:events';
import {mkdirSync, writeFileSync} from 'node:fs';
import {createServer, type Server} from 'node:http';
import type {AddressInfo} from 'node:net';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {Command} from '../../../src/state/commands.ts';
import {nodeName, resourceId, serviceName} from '../../../src/base/common/ids.ts';
import {eventually} from '../../eventually.ts';
import {patient, Site, type TestDaemon} from '../harness.ts';
import {lastThrown, order as orderIn, plantable, type PlantOrder, type Told} from './plants.ts';
import {naming} from '../../naming.ts';
import {acceptsWeakClass} from '../../accepted-risk.ts';

const [web, db, app] = [serviceName('web'), serviceName('db'), serviceName('app')];
const flag = serviceName('flag');
/** Much more than any answer takes: what comes later than this was forgotten. */
const answerMsMax = 15_000;
/** For a stop of services whose every step fails once. */
const endMsMax = 60_000;
const folders = [
  'daemon/',
  'operator/control/io/',
  'failover/io/',
  'failover/run/',
  'heartbeat/io/',
  'journal/io/',
  'arbitration/io/',
];

/** They throw where something ends; `boundary-watchdog.test.ts` has the watchdog. */
const atEnds = ['InterfaceWatch', 'Session', 'Watchdog'];
/** The others run in the process of a bucket, whose end is a fault of that medium. */
const elsewhere = [...atEnds, 'CredentialSource', 'Slots', 'Store'];

let site: Site;
let etcd: Server;
let node1: TestDaemon;
let node2: TestDaemon;

const order = (what: PlantOrder): Promise<Told> => orderIn(site, node1, what);

/** A shared disk, a fence device of node2, which is on, and a witness that takes no writes. */
function surroundings(): string {
  const disk = join(site.path, 'disk');
  writeFileSync(disk, new Uint8Array(64 * 1_024));
  const {port} = etcd.address() as AddressInfo;
  return `[service#db]
class = none
probe = status
[ping]
targets = 127.0.0.1
[hb#2]
type = disk
device = ${disk}
slot@node1 = 0
slot@node2 = 8
slot_blocks = 8
[fence#node2]
command = /bin/false
status = /bin/true
test_interval = 1s
[arbitrator#1]
type = etcd
endpoints = http://127.0.0.1:${port}
`;
}

/** Runs on node1, with a task and a copy of a folder. */
function appConf(): string {
  const up = join(site.path, 'app.up');
  mkdirSync(join(site.path, 'src'));
  return `[DEFAULT]
nodes = node1 node2
orchestrate = no
class = none
[app#1]
start = /bin/touch ${up}
stop = /bin/rm -f ${up}
check = /bin/sh -c 'test $HA_NODE = node1 && test -f ${up}'
[task#1]
command = /bin/true
[sync#1]
type = rsync
target = nodes local
options = -e /bin/false
src = ${site.path}/src/
dst = ${site.path}/dst
${acceptsWeakClass}`;
}

/**
 * Unlike a script it is always looked at before its start, and so ahead of it. Its class gives the
 * daemon a guard.
 */
const flagConf = `[DEFAULT]
nodes = node1 node2
orchestrate = no
class = address
[fs#1]
type = flag
${acceptsWeakClass}`;

/** Never started, so that node1 keeps checking whether its copy is ready. */
function idleConf(): string {
  return `[DEFAULT]
nodes = node1 node2
orchestrate = no
class = none
ready_interval = 1s
[fs#1]
type = flag
[sync#1]
type = rsync
target = nodes
options = -e /bin/false
src = ${site.path}/idle/
dst = ${site.path}/idle
${acceptsWeakClass}`;
}

beforeEach(async () => {
  site = await Site.create(patient, {toleratesStalls: false});
  const empty = JSON.stringify({header: {cluster_id: '1', revision: '1'}});
  etcd = createServer(({url}, response) =>
    url === '/v3/kv/range' ? response.end(empty) : response.writeHead(503).end(),
  );
  await once(etcd.listen(0, '127.0.0.1'), 'listening');
  site.writeServices(['web', 'db']);
  site.writeConf('app.conf', appConf());
  site.writeConf('flag.conf', flagConf);
  site.writeConf('idle.conf', idleConf());
  site.writeCluster(surroundings());
  const place = plantable(site);
  [node1, node2] = [await site.daemon('node1', place).up(), await site.daemon('node2').up()];
  await node1.sees('node2', 'alive');
  for (const service of [web, db]) {
    await node1.reaches(service, 'FROZEN_STOP');
    await node1.command({verb: 'unfreeze', scope: {kind: 'service', service}});
    await node1.reaches(service, 'STARTED');
  }
  for (const service of [app, flag]) {
    await node1.command({verb: 'start', service});
    await node1.reaches(service, 'STARTED');
  }
});
afterEach(async () => {
  await site.remove();
  etcd.close();
});

/** Every request gets an answer, also where it is that it failed. */
async function answered(ask: Promise<unknown>, what: string): Promise<void> {
  const late = sleep(answerMsMax, 'late', {ref: false});
  const lost = (error: unknown): string => String(error);
  if ((await Promise.race([ask.catch(lost), late])) !== 'late') return;
  const {thrown} = await order({});
  throw new Error(`no answer to ${what} after ${thrown.join(' ')}: ${node1.stdout}`);
}

const copying = {verb: 'nodes', rid: null, force: false, dryRun: false} as const;

async function workOut(): Promise<void> {
  const base = {node: null, actor: 'test'} as const;
  const command = (one: Command): Promise<unknown> => node1.command(one);
  const asks: Readonly<Record<string, () => Promise<unknown>>> = {
    view: () => node1.view(),
    events: () => node1.records(),
    hint: () => node1.ask({...base, op: 'hint', hint: {source: 'ip', words: ['address']}}),
    probe: () => command({verb: 'probe', service: web}),
    restart: () => command({verb: 'restart', service: db}),
    flag: () => command({verb: 'restart', service: flag}),
    handler: () => node1.ask({...base, op: 'fence-copy', disk: 'r0', peers: ['node2']}),
    reload: () => node1.ask({...base, op: 'reload'}),
    patch: () => node1.ask({...base, op: 'patch', action: 'show'}),
    plan: () => node1.ask({...base, op: 'plan', command: {verb: 'stop', service: db}}),
    task: () => node1.ask({...base, op: 'run-task', service: app, rid: resourceId('task#1')}),
    copy: () => node1.ask({...base, ...copying, op: 'sync', service: app}),
    lags: () => node1.ask({...base, op: 'copy-lags', service: app}),
    there: () => node2.command({verb: 'probe', service: web}),
    passed: () => node1.ask({...base, node: nodeName('node2'), op: 'copy-lags', service: app}),
  };
  for (const [what, ask] of Object.entries(asks)) await answered(ask(), what);
}

/** The machine may be busy with other tests, ms. */
const wellMsMax = 60_000;

/** What was asked for in vain is done when it is asked for again. */
async function isWell(): Promise<void> {
  const restart: Command = {verb: 'restart', service: db};
  await eventually(async () => {
    const {exit, text: said} = await node1.command(restart).catch((error: unknown) => {
      throw new Error(`${String(error)}: ${node1.stdout}`);
    });
    expect(exit, `${said}: ${node1.stdout}`).toBe(0);
  }, wellMsMax);
}

describe('a daemon at whose ports everything throws', {timeout: 240_000}, () => {
  test('beats on, answers, and leaves the other services alone', async () => {
    const {pid} = node1;
    site.writeCluster(`${surroundings()}[web]\nlisten = 0\n[alert#1]\ncommand = /bin/true\n`);
    for (const node of [node1, node2]) await node.ask({op: 'reload', node: null, actor: 'test'});
    const thrown = new Set<string>();
    for (const folder of folders) {
      // What the last folder threw since it was asked is told with this answer.
      for (const one of (await order({plant: folder})).thrown) thrown.add(one);
      for (let fresh = 1; fresh > 0;) {
        await workOut();
        await isWell();
        const told = await order({});
        fresh = told.thrown.length;
        for (const one of told.thrown) thrown.add(one);
      }
      await node2.hearsAfresh();
    }
    const isIdle = (name: string): boolean =>
      !elsewhere.includes(name) && ![...thrown].some((one) => one.startsWith(`${name}.`));
    // The witness is asked by its own clock; some files are written when something happens.
    await eventually(async () => {
      await workOut();
      const told = await order({});
      for (const one of told.thrown) thrown.add(one);
      expect(told.classes.filter(isIdle)).toEqual([]);
    }, wellMsMax);
    expect((await node1.view()).pid).toBe(pid);
    expect(site.calls('web')).toEqual(['start by node1']);
  });

  test.each([
    ['the daemon stood still', 'Prober.doubt', {stallMs: 400}],
    ['a start is decided on what was seen at rest', 'Prober.downAtRest', {}],
    ['a start is looked at ahead', 'EarlyProbes.begin', {}],
  ])('outlives what its core calls when %s', async (_when, method, then) => {
    await node2.kill(); // It would take over from a node that stands still.
    await node1.sees('node2', 'silent'); // Until then no start is decided.
    await node1.command({verb: 'stop', service: flag});
    await order({plant: 'failover/run/', only: [method]});
    await order(then);
    // After a stall a node that is alone refuses a start for a moment.
    await eventually(async () => {
      await node1.command({verb: 'start', service: flag});
      expect(node1.stdout).toContain(`planted in ${method}`);
    }, wellMsMax);
    await isWell();
  });

  test('names the parts that did not follow a reload, and they follow the next one', async () => {
    const reload = {op: 'reload', node: null, actor: 'test'} as const;
    const only = ['Media.apply', 'Peers.apply', 'Copies.apply'];
    await order({plant: 'daemon/', only});
    site.writeCluster(surroundings().replace('[ping]', 'priority = 7\n[ping]'));
    const partial = await node1.ask(reload);
    expect(partial.exit).toBe(1);
    const lines = partial.text.split('\n');
    expect(lines.slice(0, 4)).toMatchSnapshot();
    expect(lines[4]).toEqual(naming('reloaded', '5 services', 'checksum'));
    await eventually(async () => {
      const reasons = (await node1.records()).map(({cause}) => cause.reason);
      expect(reasons).toContain('config-partial');
    });
    expect(await node1.ask(reload)).toMatchObject({exit: 0});
    await node2.hearsAfresh();
  });

  test('stops its services and ends, though every part throws on the way', async () => {
    for (const folder of folders) await order({plant: folder});
    node1.signal('SIGTERM'); // The very method that it calls throws first.
    // Not by its log, which may throw as well.
    const thrown: string[] = [];
    await eventually(async () => {
      thrown.push(...(await order({})).thrown);
      expect(thrown).toContain('Daemon.shutdown');
    });
    node1.signal('SIGTERM');
    const late = sleep(endMsMax, 'late', {ref: false});
    const code = await Promise.race([node1.ended(), late]);
    expect(code, node1.stdout).toBe(0);
    for (const service of ['web', 'db']) {
      expect(site.calls(service)).toContain('stop by node1');
    }
  });

  test('ends though a client, or a link, can not be closed', async () => {
    const base = {node: null, actor: 'test', service: null} as const;
    let heard = 0;
    const follow = {...base, op: 'events', sinceSeq: 0, limit: 1, follow: true} as const;
    const gone = node1.ask(follow, () => (heard += 1)).catch(String);
    await eventually(() => expect(heard).toBeGreaterThan(0));
    const only = ['InterfaceWatch.close', 'Session.close'];
    for (const folder of folders) await order({plant: folder, only});
    node1.signal('SIGTERM');
    expect(await node1.ended(), node1.stdout).toBe(0);
    expect(lastThrown(site).toSorted()).toEqual(only);
    await gone;
  });

  test('starts without a part that throws, and not at all without its links', async () => {
    await node1.kill();
    const {place} = node1;
    const start = (early: string): TestDaemon =>
      site.daemon('node1', {...place, env: {...place.env, HA_TEST_EARLY: early}});
    const blind = start('Media.apply').spawn();
    expect(await blind.ended()).toBe(1);
    expect(blind.stdout).toContain('defect: Error: planted in Media.apply');
    const partial = await start('Tasks.load').up();
    await partial.says('planted in Tasks.load');
    await partial.sees('node2', 'alive');
  });

  test('goes on from what nobody caught, and tells of each once', async () => {
    for (let round = 0; round < 3; round += 1) await order({stray: true});
    await eventually(async () => expect((await node1.view()).faultCount).toBe(9));
    await node2.hearsAfresh();
    for (const from of ['a timer', 'a promise', 'an emitter']) {
      await node1.says(`stray from ${from}`); // What it prints is read later than what it answers.
      expect(node1.stdout.split(`stray from ${from}`)).toHaveLength(2);
    }
    expect(site.calls('web')).toEqual(['start by node1']);
  });

  test('ends where its core fails, and the next one finds the services', async () => {
    await node2.kill(); // It would take over, which is not what this is about.
    await order({break: true});
    expect(await node1.ended()).toBe(1);
    expect(node1.stdout).toContain('defect: Error: the core is broken');
    await node1.up();
    await node1.reaches('web', 'STARTED');
    expect(site.calls('web')).toEqual(['start by node1']);
  });

  test('ends where its core fails, though a file system hangs', async () => {
    const hang = join(site.path, 'fifo');
    execFileSync('mkfifo', [hang]);
    await order({hang, break: true});
    expect(await node1.ended()).toBe('SIGKILL');
    expect(node1.stdout).toContain('defect: Error: the core is broken');
  });
});
