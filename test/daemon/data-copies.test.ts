/** Copies of folders with the real rsync; the way to the other node is a script in place of ssh. */

import {chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {RsyncResource} from '../../src/drivers/copy/rsync/type.ts';
import type {ServiceConfig} from '../../src/config/types.ts';
import type {PeerClient} from '../../src/operator/control/io/peer-client.ts';
import type {Reply} from '../../src/operator/control/io/session.ts';
import type {Request} from '../../src/operator/control/types.ts';
import type {ArrayPorts} from '../../src/drivers/array/daemon/array-copies.ts';
import {Copies, type CopiesPorts} from '../../src/daemon/sync/copies.ts';
import {DataCopies} from '../../src/drivers/copy/daemon/data-copies.ts';
import {lateCopies} from '../../src/daemon/sync/late-copies.ts';
import {createRegistry, type DriverRegistry} from '../drivers/all-drivers.ts';
import {createRsyncDriver, rsyncArguments} from '../../src/drivers/copy/rsync/driver.ts';
import type {ServiceProbe} from '../../src/failover/types.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import type {NodeName} from '../../src/base/common/ids.ts';
import {metricsText} from '../../src/operator/status/metrics.ts';
import {accept, twoLinks} from '../config/support.ts';
import {eventually} from '../eventually.ts';
import {healthy} from '../status/views.ts';
import {naming} from '../naming.ts';

const hourMs = 3_600_000;
const hasRsync = existsSync('/usr/bin/rsync');
let base: string;
let nowMs: number;
/** Where the service is up, and whom its daemon answers. */
let owner: NodeName | null;
let silent: readonly string[];
/** What a look at the service comes to. */
let seen: ServiceProbe;
let log: string[];
let news: string[];
let made: DataCopies[];

beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'ha-copy-'));
  for (const name of ['src', 'dst']) mkdirSync(join(base, name));
  writeFileSync(join(base, 'src/a b'), 'one');
  // In the place of ssh: the other node is this host.
  script('shell', 'while [ "${1#-}" != "$1" ]; do shift; done; shift; exec "$@"');
  nowMs = 1_000 * hourMs;
  owner = nodeName('node1');
  silent = [];
  seen = {state: 'up', partial: false, verifiable: true, resources: []};
  log = [];
  news = [];
  made = [];
});
afterEach(async () => {
  await Promise.all(made.map((copies) => copies.close()));
  rmSync(base, {recursive: true, force: true});
});

function script(name: string, text: string): string {
  const path = join(base, name);
  writeFileSync(path, `#!/bin/sh\n${text}\n`);
  chmodSync(path, 0o755);
  return path;
}

const conf = (lines: string): string =>
  `[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /bin/true\n[sync#1]\ntype = rsync\n` +
  `src = ${base}/src/\n${lines.includes('dst =') ? '' : `dst = ${base}/dst\n`}${lines}`;

function stateOf(node: string): string {
  mkdirSync(join(base, node), {recursive: true});
  return join(base, node);
}

const recheck = (): void => undefined;

type DataCopier = ReturnType<DriverRegistry['copierOf']>;

/** The copies of both nodes, each of which asks the other. */
function pair(
  lines: string,
  ways: Partial<DataCopier> = {},
): {node1: DataCopies; node2: DataCopies; ports: CopiesPorts} {
  const config = accept({'cluster.conf': twoLinks, 'web.conf': conf(lines)});
  const both = new Map<NodeName, DataCopies>();
  const portsOf = (node: NodeName): CopiesPorts => {
    const registry = createRegistry({node});
    return {
      node,
      directory: base,
      state: stateOf(node),
      wallMs: () => nowMs,
      config: () => config,
      mayRun: () => owner === node,
      isUp: () => owner === node,
      ownerOf: () => owner,
      epochOf: () => 3,
      reasonOf: () => null,
      heardNodes: () => [],
      startedEpoch: () => 3,
      files: () => ({}) as never,
      lastRun: () => null,
      recheck,
      saysReady: () => true,
      give: () => undefined,
      peer: (name) => clientOf(name, both),
      log: (_service, _rid, line) => void log.push(line),
      news: {take: (one) => void news.push(`${one.to} ${one.phase}`)},
      ...registry,
      copierOf: (resource) => ({...registry.copierOf(resource), ...ways}),
      look: async () => seen,
      hide: (text) => text,
      skewed: () => [],
      work: () => [],
      readClocks: () => ({incarnation: 1, nowMs: 0, wallMs: 0}),
      noteClock: () => undefined,
      journalSeq: () => 0,
      changed: () => undefined,
      alarms: () => [],
    };
  };
  const make = (node: NodeName): DataCopies => {
    const copies = new DataCopies(portsOf(node));
    both.set(node, copies);
    made.push(copies);
    return copies;
  };
  const [node1, node2] = [nodeName('node1'), nodeName('node2')];
  return {node1: make(node1), node2: make(node2), ports: portsOf(node1)};
}

function clientOf(name: NodeName, both: ReadonlyMap<NodeName, DataCopies>): PeerClient {
  const request = (asked: Request, listener: (reply: Reply) => void): void => {
    if (silent.includes(name)) {
      listener({kind: 'end', exit: 3, text: `${name} is not reachable`, data: null});
    } else if (
      asked.op === 'copy-ready' ||
      asked.op === 'copy-folder' ||
      asked.op === 'copy-done'
    ) {
      const sender = [...both.keys()].find((one) => one !== name)!;
      void both
        .get(name)!
        .answer(asked, sender)
        .then((end) => listener({kind: 'end', ...end}));
    }
  };
  return {request} as unknown as PeerClient;
}

/** The only copy of a service, which is one of folders. */
function onlyCopy(copies: DataCopies): {service: ServiceConfig; resource: RsyncResource} {
  const [copy] = copies.all();
  if (copy?.resource.type !== 'task.rsync') throw new Error('no copy of folders');
  return {service: copy.service, resource: copy.resource};
}

const run = (copies: DataCopies) => copies.run(copies.all()[0]!, 'all');
const row = (copies: DataCopies) => {
  const {state, logs} = copies.views()[0]!;
  return [state, ...logs];
};
const there = (): string | null =>
  existsSync(join(base, 'dst/a b')) ? readFileSync(join(base, 'dst/a b'), 'utf8') : null;

const toNodes = (): string => `target = nodes\noptions = -e ${base}/shell\n`;

test('the start that uses the data is noted once, and only where the service is up', async () => {
  const noted: number[] = [];
  const ways = {noteUse: async (_: unknown, {epoch}: {epoch: number}) => void noted.push(epoch)};
  const {node2, ports} = pair(toNodes(), ways);
  await node2.noteUse();
  expect(noted).toEqual([]);
  const copies = new Copies(ports, {} as ArrayPorts);
  // A new configuration, and then a change that the engine reports.
  await copies.apply();
  expect(noted).toEqual([3]);
  copies.heard();
  await copies.close();
  expect(noted).toEqual([3]);
});

describe.skipIf(!hasRsync)('a copy of folders', () => {
  test('goes to the other node, grows old, and is seen from both', async () => {
    const {node1, node2} = pair(`${toNodes()}sync_max_delay = 60\n`);
    expect(row(node1)).toEqual(['warn', 'node2 need update (never copied)']);
    expect(row(node2)).toMatchSnapshot();
    // It was not due yet: nothing is late.
    expect(lateCopies(node1.views())).toEqual([]);
    const end = await run(node1);
    expect(end).toMatchObject({exit: 0});
    expect(end.text).toMatch(/^sync#1: node2: copied \(rsync: exit code 0/);
    expect(there()).toBe('one');
    expect([row(node1), row(node2)]).toEqual([['up'], ['up']]);
    nowMs += hourMs;
    expect(row(node1)).toEqual(['up']);
    nowMs += 1;
    expect(row(node1)[0]).toBe('warn');
    expect(row(node2)[1]).toEqual(naming(/^passive /, 'update', '60 min ago'));
    const alarms = [node1, node2].flatMap((copies) => lateCopies(copies.views()));
    expect(alarms.map(({code, text, ageMs}) => [code, text, ageMs])).toEqual(
      Array.from({length: 2}, () => [
        'COPY_LATE',
        'sync#1 of web on node2: last copied 60 min ago (allowed: at most 1h)',
        1,
      ]),
    );
  });

  test('is as new as what its node has sent, when the roles change again', async () => {
    const done = {kind: 'done', detail: 'sent', durationMs: 1} as const;
    const {node1, node2} = pair(toNodes(), {copy: async () => done});
    const ages = () => [node1, node2].map((copies) => copies.views()[0]!.lags![0]!.ageMs);
    await run(node1);
    [owner, nowMs] = [nodeName('node2'), nowMs + 5 * hourMs];
    expect(ages()).toEqual([null, null]);
    expect(await run(node2)).toMatchObject({exit: 0});
    [owner, nowMs] = [nodeName('node1'), nowMs + hourMs];
    expect(ages()).toEqual([hourMs, hourMs]);
  });

  test('of several datasets is as old as the oldest of them, which is named', async () => {
    const datasets = [
      {name: 'tank/web/db', asOfMs: nowMs - 2 * hourMs},
      {name: 'tank/web', asOfMs: nowMs},
    ];
    const {asOfMs} = datasets[0]!;
    const left = {kind: 'failed', detail: 'it is full', durationMs: 1, asOfMs, datasets} as const;
    const {node1} = pair(`${toNodes()}sync_max_delay = 60\n`, {copy: async () => left});
    await run(node1);
    nowMs += hourMs;
    const views = node1.views();
    expect(lateCopies(views).map(({text}) => text)).toMatchSnapshot();
    const samples = metricsText({...healthy(), copies: views})
      .split('\n')
      .filter((line) => line.startsWith('ha_copy_'));
    const labels = 'service="web",rid="sync#1",node="node2"';
    expect(samples).toEqual([
      `ha_copy_age_seconds{${labels}} 10800`,
      `ha_copy_dataset_age_seconds{${labels},dataset="tank/web/db"} 10800`,
      `ha_copy_dataset_age_seconds{${labels},dataset="tank/web"} 3600`,
    ]);
  });

  test('is known for days, and its age is right also where the clock was set back', async () => {
    const {node1, node2} = pair(toNodes());
    await run(node1);
    expect(news).toEqual(['node2 done']);
    nowMs -= 5 * hourMs;
    await run(node1);
    nowMs += 60_000;
    for (const copies of [node1, node2]) {
      expect(copies.views()[0]!.lags).toMatchObject([{node: 'node2', ageMs: 60_000}]);
    }
    const [trace, ...others] = node1.traces('web');
    expect(others).toEqual([]);
    expect(trace).toMatchObject({service: 'web', rid: 'sync#1', node: 'node2'});
    const last = {hour: nowMs / hourMs - 1 / 60, worstS: 0, asOfS: (nowMs - 60_000) / 1_000};
    expect(trace!.hours).toEqual([last]);
    expect(node1.traces('db')).toEqual([]);
    await node1.close();
    const again = pair(toNodes()).node1;
    await again.load();
    expect(again.traces(null)).toEqual([trace]);
  });

  test('of folders can be forced on a receiver, and a forced start asks nothing about it', () => {
    const {node1} = pair(toNodes());
    const [copy] = node1.all();
    const verbs = ['resync', 'verify'] as const;
    expect(verbs.map((verb) => node1.targetsOf(copy!, verb))).toEqual([['node2'], []]);
  });

  test('is made from where the service is up, and from nowhere else', async () => {
    const {node1, node2} = pair(toNodes());
    expect(await run(node2)).toMatchSnapshot({exit: 107});
    owner = null;
    expect((await run(node1)).exit).toBe(107);
    expect(there()).toBeNull();
  });

  test.each([
    ['where the service runs', () => {}, 'web might be running on node2'],
    ['that does not answer', () => (silent = ['node2']), 'node2 is not reachable'],
  ])('does not come to a node %s', async (_title, arrange, why) => {
    arrange();
    const {node1, node2} = pair(toNodes());
    if (silent.length === 0) {
      // Node 2 says so itself, whatever node 1 believes.
      owner = nodeName('node2');
      expect(await node2.refusal(node2.all()[0]!)).toBe(why);
      return;
    }
    expect(await run(node1)).toEqual({exit: 107, text: `sync#1: node2: refused: ${why}`});
    expect(there()).toBeNull();
    expect(row(node1)[1]).toEqual(naming(`failed: ${why}`));
  });

  test('does not come to where its file system is not mounted', async () => {
    const {node1} = pair(`${toNodes()}dstfs = ${base}/dst\n`);
    expect(await run(node1)).toEqual({
      exit: 107,
      text: naming(/^sync#1: node2: refused: /, `${base}/dst`, 'not mounted'),
    });
    expect(there()).toBeNull();
    const mounted = pair(`${toNodes()}dst = /proc/x\ndstfs = /proc\n`);
    expect(await mounted.node2.refusal(mounted.node2.all()[0]!)).toBeNull();
  });

  test('is not made of the bare mount point of a file system that is not here', async () => {
    writeFileSync(join(base, 'dst/a b'), 'all there is');
    const fs = `[fs#1]\ntype = ext4\ndev = /dev/none\nmnt = ${base}/src\n`;
    const {node1} = pair(`target = nodes local\noptions = -e ${base}/shell\n${fs}`);
    const {exit, text} = await run(node1);
    expect(exit).toBe(107);
    const away = `refused: ${base}/src is not mounted on this node`;
    expect(text).toContain(`node2: ${away}`);
    expect(text).toContain(`local: ${away}`);
    expect(there()).toBe('all there is');
  });

  test('deletes there what is not here, but what is excluded', async () => {
    writeFileSync(join(base, 'dst/keep'), 'x');
    const {node1} = pair('target = local\nexclude = keep *.tmp\nbwlimit = 100000\n');
    for (const name of ['old', 'x.tmp']) writeFileSync(join(base, 'src', name), 'x');
    expect(await run(node1)).toMatchObject({exit: 0});
    expect(existsSync(join(base, 'dst/old'))).toBe(true);
    rmSync(join(base, 'src/old'));
    expect(await run(node1)).toMatchObject({exit: 0});
    const names = ['old', 'keep', 'x.tmp'].map((name) => existsSync(join(base, 'dst', name)));
    expect(names).toEqual([false, true, false]);
  });

  test('that fails says so, and so does the status', async () => {
    const {node1} = pair(`target = nodes\noptions = -e ${script('broken', 'exit 7')}\n`);
    const end = await run(node1);
    expect(end.exit).toBe(1);
    expect(end.text).toContain('node2: rsync: exit code');
    expect(row(node1)[1]).toEqual(naming('never copied', 'failed: rsync:', 'exit code'));
  });

  test('has its own commands around each part, and what blocks ends that part', async () => {
    const say = (name: string): string => script(name, `echo "${name} $HA_ACTION" >>${base}/said`);
    const lines = ['pre_sync_nodes', 'blocking_post_sync_nodes', 'pre_sync_update'].map(
      (name) => `${name} = ${say(name)}\n`,
    );
    const {node1} = pair(`${toNodes()}${lines.join('')}`);
    expect(await run(node1)).toMatchObject({exit: 0});
    const said = (): string => readFileSync(join(base, 'said'), 'utf8');
    expect(said()).toBe('pre_sync_nodes sync_nodes\nblocking_post_sync_nodes sync_nodes\n');
    await node1.run(node1.all()[0]!, 'update');
    expect(said()).toMatch(/pre_sync_update sync_update\n$/);
    const blocked = pair(`${toNodes()}blocking_pre_sync_nodes = ${script('no', 'exit 3')}\n`);
    rmSync(join(base, 'dst/a b'));
    const end = await run(blocked.node1);
    expect(end.exit).toBe(1);
    expect(end.text).toMatch(/^sync#1: blocking_pre_sync_nodes failed: .*exit code 3/);
    expect(there()).toBeNull();
  });

  test('waits for nobody where a condition of it does not hold', async () => {
    const {node1} = pair(`${toNodes()}sync_nodes_depends = app#1(up)\n`);
    const about = {rid: resourceId('app#1'), verifiable: true, detail: ''} as const;
    seen = {...seen, resources: [{...about, state: 'down'}]};
    expect(await run(node1)).toMatchSnapshot({exit: 1});
    expect(there()).toBeNull();
    seen = {...seen, resources: [{...about, state: 'up'}]};
    expect(await run(node1)).toMatchObject({exit: 0});
  });

  test('is ended by a stop of the service, before anything else is stopped', async () => {
    const {node1} = pair(
      `target = nodes\noptions = -e ${script('slow', `touch ${base}/up; sleep 60`)}\n`,
    );
    const copy = onlyCopy(node1);
    const driver = createRsyncDriver({node: nodeName('node1')});
    const context = {
      service: copy.service,
      epoch: 3,
      deadlineMs: 60_000,
      signal: new AbortController().signal,
      log: () => undefined,
    };
    const copied = driver.within(copy.resource, context, (within) =>
      driver.copy(copy.resource, nodeName('node2'), within),
    );
    await eventually(() => expect(existsSync(join(base, 'up'))).toBe(true), 20_000);
    expect(await driver.stop(copy.resource, {...context, deadlineMs: 10_000})).toMatchObject({
      kind: 'done',
    });
    expect((await copied).kind).toBe('unknown');
  });
});

describe('what rsync is called with', () => {
  test('is ours, then what the file says, and a shell that asks for no password', () => {
    const {node1} = pair('target = nodes drpnodes\noptions = --checksum -z\nbwlimit = 500\n');
    const {resource} = onlyCopy(node1);
    expect(rsyncArguments(resource, nodeName('node2'))).toEqual([
      'rsync',
      '-HAXpogDtrlx',
      '--stats',
      '--delete',
      '--force',
      '--timeout=600',
      '--bwlimit=500',
      '--checksum',
      '-z',
      '-e',
      'ssh -o LogLevel=ERROR -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=30',
      '--',
      `${base}/src/`,
      `node2:${base}/dst`,
    ]);
    const {node1: own} = pair('target = local\noptions = -a\nreset_options = yes\n');
    expect(rsyncArguments(onlyCopy(own).resource, null)).toEqual([
      'rsync',
      '--timeout=600',
      '-a',
      '--',
      `${base}/src/`,
      `${base}/dst`,
    ]);
  });
});
