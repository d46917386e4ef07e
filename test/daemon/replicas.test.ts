/** A service on replicated volumes, moved between two daemons, and started when a site is gone. */

import {existsSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import type {SyncVerb} from '../../src/base/common/sync-verbs.ts';
import {Bench} from '../emulators/threepar/bench.ts';
import {setLinks} from '../emulators/threepar/state.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';
import {patient, Site, type TestDaemon} from './harness.ts';

const app = serviceName('app');
let site: Site;

beforeEach(async () => {
  site = await Site.create(patient);
});
afterEach(async () => {
  await site.remove();
});

/** `limits`: lines of `[DEFAULT]`. */
function configure(bench: Bench, limits = ''): void {
  const sections = ['array1', 'array2'].map((name) => {
    const {access} = bench.byProgram(name);
    if (access.method !== 'cli') throw new Error('another method');
    const {program, passwordFile} = access;
    const lines = ['type = hp3par', 'method = cli', `cli = ${program}`, `pwf = ${passwordFile}`];
    return `[array#${name}]\n${lines.join('\n')}\n`;
  });
  site.writeCluster(sections.join(''));
  const up = `${site.path}/up.$HA_NODE`;
  site.writeConf(
    'app.conf',
    `[DEFAULT]
nodes = node1 node2
orchestrate = no
# What an order has changed is looked at without a beat.
monitor = 1h
${limits}
[sync#1]
type = hp3par
mode = async
array@node1 = array1
array@node2 = array2
rcg@node1 = MYRCG
rcg@node2 = MYRCG.r12345

[app#1]
start = /bin/sh -c 'touch ${up}'
stop = /bin/sh -c 'rm -f ${up}'
check = /bin/sh -c 'test -f ${up}'
`,
  );
}

/** Commands that changed something, in order. */
function sent(bench: Bench): readonly string[] {
  return bench.read().log.filter((line) => !line.includes(': show'));
}

function sync(daemon: TestDaemon, verb: SyncVerb, force = false): ReturnType<TestDaemon['ask']> {
  const about = {op: 'sync', service: app, verb, rid: null, force, dryRun: false} as const;
  return daemon.ask({...about, node: null, actor: 'test'});
}

async function shown(daemon: TestDaemon): Promise<unknown> {
  const view = await daemon.view();
  const local = view.services.find(({name}) => name === 'app')!.instances.find((one) => one.local);
  return local!.local!.probe!.resources.find(({rid}) => rid === 'sync#1');
}

describe('a service on replicated volumes', {timeout: 180_000}, () => {
  test('moves with its data, and goes on by order where a site is gone', async () => {
    const bench = new Bench();
    configure(bench);
    const [node1, node2] = await Promise.all([
      site.daemon('node1').up(),
      site.daemon('node2').up(),
    ]);
    await node1.sees('node2', 'alive');
    await node1.reaches('app', 'STOPPED', 'node2');
    await node1.command({verb: 'start', service: app}, nodeName('node1'));
    await node1.reaches('app', 'STARTED');
    expect(sent(bench)).toEqual([]);
    await eventually(async () => expect(await shown(node1)).toMatchObject({state: 'up'}));
    expect(await sync(node1, 'update')).toMatchObject({exit: 0});
    expect(await sync(node2, 'swap')).toMatchObject({exit: 107});
    await node1.command({verb: 'switch', service: app, to: nodeName('node2')});
    await node2.reaches('app', 'STARTED');
    expect(sent(bench)).toEqual([
      'array1: syncrcopy -w MYRCG',
      'array1: syncrcopy -w MYRCG',
      'array1: stoprcopygroup -f MYRCG',
      'array2: setrcopygroup reverse -f -waittask MYRCG.r12345',
    ]);
    await eventually(async () =>
      expect(await shown(node2)).toMatchObject({
        state: 'unknown',
        neutral: true,
        detail: naming('(Stopped)'),
      }),
    );
    expect(await sync(node2, 'resume')).toMatchObject({exit: 0});
    await eventually(async () => expect(await shown(node2)).toMatchObject({state: 'up'}));
    // The site of node2 is gone, with its array and its links.
    await node2.kill();
    bench.change((state) => setLinks(state, 'down'));
    await node1.sees('node2', 'silent');
    await node1.command({verb: 'confirm-dead', node: nodeName('node2')});
    const before = sent(bench).length;
    const refused = await node1.command({verb: 'start', service: app});
    expect(refused.exit).not.toBe(0);
    expect(refused.text).toContain('(no-order)');
    const told = await sync(node1, 'verify', true);
    expect(told.text).toContain('would send setrcopygroup failover -f -waittask MYRCG: ');
    expect(told.text).toEqual(naming('local replica', 'lacks', 'written after'));
    expect(sent(bench)).toHaveLength(before);
    expect(existsSync(join(site.path, 'up.node1'))).toBe(false);
    const forced = await node1.command({verb: 'start', service: app, force: true});
    expect(forced.exit, forced.text).toBe(0);
    expect(sent(bench).slice(before)).toEqual([
      'array1: setrcopygroup failover -f -waittask MYRCG',
    ]);
    await node1.reaches('app', 'STARTED');
  });

  test('ends a start whose daemon was killed while the direction turned', async () => {
    const bench = new Bench();
    bench.change((state) => {
      state.taskMs = 3_000;
    });
    // The next daemon waits them out: an array may be at work for the one before.
    configure(bench, 'start_timeout = 10s\nstop_timeout = 1s\n');
    const [node2] = await Promise.all([site.daemon('node2').up(), site.daemon('node1').up()]);
    for (const node of ['node1', 'node2']) await node2.reaches('app', 'STOPPED', node);
    const here = nodeName('node2');
    const start = {verb: 'start', service: app} as const;
    const first = node2.command(start, here).catch(() => null);
    await eventually(() => expect(sent(bench).join()).toContain('setrcopygroup reverse'));
    await node2.kill();
    await first;
    const next = await site.daemon('node2').up();
    await next.reaches('app', 'STOPPED', 'node1');
    // On a slow machine it is silent for longer than a client waits; what counts is its end.
    await next.command(start, here).catch(() => null);
    await next.reaches('app', 'STARTED');
    // It was turned once, for the first of them.
    expect(sent(bench).filter((line) => line.includes('reverse'))).toHaveLength(1);
    expect(existsSync(join(site.path, 'up.node2'))).toBe(true);
  });
});
