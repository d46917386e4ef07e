/** `ha patch` from its order to its end, with restarts, power cuts and splits at every moment. */

import {describe, expect, test} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {names, PlayedNodes} from './played-nodes.ts';

/** A patch without a fault takes less. */
const wholeSeconds = 45;
/** Each second of the turns of the first two nodes. */
const moments = Array.from({length: 30}, (_, second) => second);
const states = (nodes: PlayedNodes) => names.map((name) => nodes.stateOn(name));

async function begun(seconds = 0): Promise<PlayedNodes> {
  const nodes = new PlayedNodes();
  expect(await nodes.type('b', 'start')).toBe(exitCodes.done);
  await nodes.pass(seconds);
  return nodes;
}

async function untilRuns(nodes: PlayedNodes, ranOn: string): Promise<void> {
  for (let left = 200; left > 0 && nodes.ranOn !== ranOn; left -= 1) await nodes.pass(1);
  expect(nodes.ranOn).toBe(ranOn);
}

describe('a patch', () => {
  test('runs once on each node, reboots each, and moves the service once', async () => {
    const nodes = await begun(wholeSeconds);
    expect(states(nodes)).toEqual(['done', 'done', 'done']);
    expect(nodes).toMatchObject({ranOn: 'cba', moves: 1, sins: []});
    for (const name of names) expect(nodes.node(name)).toMatchObject({boots: 1, isDrained: false});
  });

  test('stops at a failed command, and runs it again only by order', async () => {
    const nodes = await begun();
    nodes.node('b').fails = true;
    await nodes.pass(300);
    expect([nodes.ranOn, ...states(nodes)]).toEqual(['cb', 'stopped', 'stopped', 'stopped']);
    expect(await nodes.type('a', 'start')).toBe(exitCodes.busy);
    expect(await nodes.type('a', 'continue')).toBe(exitCodes.done);
    await nodes.pass(wholeSeconds);
    expect([nodes.ranOn, nodes.stateOn('a')]).toEqual(['cbba', 'done']);
  });

  test('stays stopped when its node comes back too late', async () => {
    const nodes = await begun();
    for (let left = 30; left > 0 && nodes.node('c').boots === 0; left -= 1) await nodes.pass(1);
    nodes.node('c').backMs += 100_000;
    await nodes.pass(200);
    expect([nodes.ranOn, ...states(nodes)]).toEqual(['c', 'stopped', 'stopped', 'stopped']);
    await nodes.type('a', 'continue');
    await nodes.pass(wholeSeconds);
    expect([nodes.ranOn, nodes.stateOn('a'), nodes.node('c').boots]).toEqual(['cba', 'done', 1]);
  });

  test('is not ordered while the command of an aborted one runs', async () => {
    const nodes = await begun();
    await untilRuns(nodes, 'c');
    expect(await nodes.type('a', 'abort')).toBe(exitCodes.done);
    nodes.node('c').isDrained = false;
    expect(await nodes.type('a', 'start')).toBe(exitCodes.busy);
    await nodes.pass(wholeSeconds);
    expect([nodes.ranOn, nodes.node('c').boots]).toEqual(['c', 0]);
  });

  test('waits for the command of an aborted one on the node where it is ordered', async () => {
    const nodes = await begun();
    await untilRuns(nodes, 'c');
    await nodes.type('c', 'abort');
    const c = nodes.node('c');
    Object.assign(c, {isDrained: false, run: {...c.run, endMs: nodes.nowMs + 15_000}});
    expect(await nodes.type('c', 'start')).toBe(exitCodes.done);
    await nodes.pass(2 * wholeSeconds);
    expect(nodes).toMatchObject({ranOn: 'cbca', sins: []});
  });

  test('ordered on two nodes at once runs once', async () => {
    const nodes = new PlayedNodes();
    const exits = await Promise.all([nodes.type('b', 'start'), nodes.type('c', 'start')]);
    expect(exits).toEqual([exitCodes.done, exitCodes.done]);
    await nodes.pass(2 * wholeSeconds);
    expect([nodes.runs.length, nodes.sins, nodes.stateOn('a')]).toEqual([3, [], 'done']);
  });

  test('is ordered only by root, and never by another node', async () => {
    const nodes = new PlayedNodes();
    const order = {command: 'work', reboot: false, commandMs: 1, readyMs: 1};
    const origin = {actor: 'root', forward: false, peer: names[1]!};
    const end = await nodes
      .node('a')
      .patcher!.answer({op: 'patch', action: 'start', order}, origin);
    expect(end.exit).toBe(exitCodes.notPermitted);
    nodes.node('a').isRoot = false;
    nodes.restart('a');
    expect(await nodes.type('a', 'start')).toBe(exitCodes.notPermitted);
    expect(await nodes.type('b', 'start')).toBe(exitCodes.done);
    await nodes.pass(wholeSeconds);
    expect([nodes.ranOn, nodes.stateOn('b')]).toEqual(['cb', 'stopped']);
  });
});

type Fault = (nodes: PlayedNodes, name: string) => unknown;

const lasting =
  (key: 'isCut' | 'isDiskFull', seconds: number): Fault =>
  async (nodes, name) => {
    nodes.node(name)[key] = true;
    await nodes.pass(seconds);
    nodes.node(name)[key] = false;
  };

const faults: Readonly<Record<string, Fault>> = {
  'a restart of a daemon': (nodes, name) => nodes.restart(name),
  'a power cut': (nodes, name) => nodes.powerCycle(name),
  'a short split': lasting('isCut', 5),
  'a long split': lasting('isCut', 25),
  'a full disk': lasting('isDiskFull', 25),
  'the loss of a state directory': (nodes, name) => {
    Object.assign(nodes.node(name), {disk: 'null', run: null});
    nodes.powerCycle(name);
  },
};

describe.each(Object.entries(faults))('after %s at any moment', (_title, fault) => {
  test.each(['b', 'c'])('on %s the command runs neither twice nor on two nodes', async (name) => {
    for (const second of moments) {
      const nodes = await begun(second + 1);
      await fault(nodes, name);
      await nodes.settle();
      expect([...new Set(states(nodes))], `second ${second}`).toEqual([
        expect.stringMatching(/^(?:done|stopped)$/),
      ]);
      // The operator never has a command repeated, and still comes to the end.
      for (let left = 3; left > 0 && nodes.stateOn('a') === 'stopped'; left -= 1) {
        const isCommand = nodes.node('a').saved!.stop!.reason === 'command';
        await nodes.type('a', isCommand ? 'skip' : 'continue');
        await nodes.settle();
      }
      expect([nodes.stateOn('a'), nodes.sins], `second ${second}`).toEqual(['done', []]);
      expect(nodes.ranOn, `second ${second}`).toMatch(/^c?b?a$/);
    }
  });
});

test('an abort on the other side of a split, and a new patch, never overlap', async () => {
  for (const second of moments) {
    const nodes = await begun(second + 1);
    nodes.node('c').isCut = true;
    await nodes.type('a', 'abort');
    expect(await nodes.type('a', 'start')).not.toBe(exitCodes.done);
    const before = nodes.ranOn;
    await nodes.pass(1);
    nodes.node('c').isCut = false;
    for (const name of names) nodes.node(name).isDrained = false;
    await nodes.type('a', 'start');
    await nodes.settle();
    const old = nodes.runs.filter((run) => run.startsWith('b1.'));
    expect([old.length, nodes.sins], `second ${second}`).toEqual([before.length, []]);
  }
});
