/**
 * Real daemons on two machines with kernels and clocks of their own: what a paused machine, a hung
 * one and a management controller that lies must never lead to.
 */

import {expect, test} from 'vitest';
import {bmcFences} from '../cluster/kit/bmc-fences.ts';
import {makeSecret} from '../cluster/kit/pair.ts';
import {MachinePair} from './harness/pair.ts';

const clusterConf = [
  '[cluster]',
  'name = test',
  'nodes = node1 node2',
  '[hb#1]',
  'type = multicast',
  'iface = eth0',
  '[hb#2]',
  'type = disk',
  'device = /dev/vda',
  '[watchdog]',
  'mode = required',
  'timeout = 10s',
  ...['node1', 'node2'].flatMap(bmcFences.fence),
].join('\n');

const files = (script: string): Readonly<Record<string, string>> => ({
  ...bmcFences.extra,
  'secret.key': makeSecret(),
  'cluster.conf': `${clusterConf}\n`,
  'web.conf': `[DEFAULT]
nodes = node1 node2
class = data
monitor = 5s
timeout = 60s
[app#1]
script = ${script}
start = yes
stop = yes
check = yes
`,
});

test('a paused machine, a lying controller and a hang never make two owners', async () => {
  const pair = await MachinePair.boot(files);
  const starts = (): readonly string[] =>
    pair.service.entries().flatMap(({node, what}) => (what === 'start' ? [node] : []));
  try {
    // Both have booted at once.
    await pair.untilState('node1', 'STARTED');
    await pair.untilState('node2', 'STOPPED');
    expect(starts()).toEqual(['node1']);

    // No "off" counts of a node of which the fence device never said "on".
    await pair.until('node2', 'the fence device says "on" of node1', ({nodes}) => {
      return nodes['node1']?.fence?.seenOn === true;
    });

    // Paused, it falls silent. Its controller says "done" to `off`, and that it is on.
    pair.bmc('node1').lie('on');
    await pair.machine('node1').pause();
    await pair.until('node2', 'the shot failed', ({codes}) => codes.includes('FENCE_FAILED'));
    expect(starts()).toEqual(['node1']);
    await pair.machine('node1').resume();
    await pair.until('node2', 'node1 is back', ({nodes}) => nodes['node1']?.state === 'alive');
    await pair.untilState('node1', 'STARTED');
    expect(starts()).toEqual(['node1']);

    // It hangs: its watchdog resets it. In a machine that may be paused that proves too little.
    pair.machine('node1').hang();
    expect(await pair.machine('node1').untilOver()).toContain('WATCHDOG');
    pair.service.noteOff('node1');
    expect(starts()).toEqual(['node1']);
    pair.bmc('node1').tellTruth();
    await pair.machine('node2').sh('ha fence node1 --yes');
    await pair.untilState('node2', 'STARTED');
    expect(starts()).toEqual(['node1', 'node2']);
    expect(pair.holders()).toEqual(['node2']);
    expect(pair.doubleOwners()).toEqual([]);
  } finally {
    await pair.close();
  }
});
