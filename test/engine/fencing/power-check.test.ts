/** The power of a silent node is read. "Off" is a proof if the device has said "on" before. */

import {describe, expect, test} from 'vitest';
import {view} from '../../../src/engine/index.ts';
import type {Effect} from '../../../src/state/effects.ts';
import type {PowerState} from '../../../src/failover/types.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {agent, bothFences, lost, talk} from '../fenced-pair.ts';
import {Desk, exchange, node2} from '../rig.ts';
import {naming} from '../../naming.ts';

type Look = Effect & {readonly type: 'look-power'};

/** The questions about node2 since the last call. */
function looks(desk: Desk): readonly Look[] {
  const found = desk.effects.filter((effect): effect is Look => effect.type === 'look-power');
  const kept = desk.effects.filter((effect) => effect.type !== 'look-power');
  desk.effects.splice(0, desk.effects.length, ...kept);
  return found.filter(({node}) => node === node2);
}

function say(desk: Desk, state: PowerState): void {
  const [look, ...more] = looks(desk);
  expect(more).toEqual([]);
  desk.give({type: 'power', node: look!.node, attempt: look!.attempt, state});
}

const shots = (desk: Desk): number => desk.effects.filter(({type}) => type === 'fence').length;

const words = (desk: Desk): readonly string[] =>
  desk.effects.flatMap((effect) => (effect.type === 'notice' ? [effect.cause.detail] : []));

const proof = (desk: Desk): string => desk.engine.peers.get(node2)!.fence.state;

/** Both live, and the device of node2 is asked for the first time; then node2 is silent. */
function silent(said: PowerState = 'on'): {readonly one: Desk; readonly two: Desk} {
  const {one, two} = lost();
  say(one, said);
  one.runUntil(one.nowMs + 7_000);
  return {one, two};
}

describe('a silent node that is let fire first', () => {
  test('needs no fencing once it is seen to have no power', () => {
    const {one} = silent();
    say(one, 'off');
    expect(words(one)).toContainEqual(naming('node2', 'no power'));
    one.runUntil(one.nowMs + 10_000);
    expect([one.state(), shots(one), looks(one)]).toEqual(['STARTING', 0, []]);
  });

  test('is switched on again if its fencing would have done so', () => {
    const {one} = lost({
      fences: bothFences.map((fence) => ({...fence, action: 'reboot', method: agent})),
    });
    say(one, 'on');
    one.runUntil(one.nowMs + 7_000);
    say(one, 'off');
    const calls = one.effects.filter(({type}) => type === 'switch-on' || type === 'fence');
    expect([proof(one), calls]).toEqual([
      'confirmed',
      [{type: 'switch-on', node: node2, level: 1}],
    ]);
  });

  test.each(['on', 'unknown'] as const)('is let do so while its power is %s', (state) => {
    const {one} = silent();
    say(one, state);
    expect(looks(one)).toEqual([]);
    one.runUntil(one.nowMs + 4_000);
    expect(shots(one)).toBe(0);
    expect(proof(one)).toBe('none');
    say(one, 'off');
    expect(proof(one)).toBe('confirmed');
  });

  test('is not judged by an answer from before it was heard again', () => {
    const {one, two} = silent();
    const [old] = looks(one);
    two.runUntil(one.nowMs);
    talk(one, two, one.nowMs + 4_000);
    one.runUntil(one.nowMs + 7_000);
    one.give({type: 'power', node: node2, attempt: old!.attempt, state: 'off'});
    expect(proof(one)).toBe('none');
  });

  test('is not judged by an answer from before a stall', () => {
    const {one} = silent();
    one.nowMs += 60_000;
    say(one, 'off');
    expect(proof(one)).toBe('none');
  });

  test('is still asked about while damping forbids to fence it, however long', () => {
    const {one} = silent();
    one.engine.peers.get(node2)!.fence.autoAtMs = one.nowMs;
    for (let turn = 0; turn < 15; turn += 1) {
      say(one, 'on');
      one.runUntil(one.nowMs + 16_000);
    }
    say(one, 'off');
    expect([proof(one), shots(one)]).toEqual(['confirmed', 0]);
  });
});

describe('a node that has missed one heartbeat', () => {
  function missed(): ReturnType<typeof lost> {
    const {one, two} = lost();
    say(one, 'on');
    talk(one, two, one.nowMs + 2_000);
    expect(looks(one)).toEqual([]);
    one.runUntil(one.nowMs + 1_300);
    return {one, two};
  }

  test('is taken over within the dead time if it has no power', () => {
    const {one} = missed();
    say(one, 'off');
    one.runUntil(one.nowMs + 100);
    expect([one.engine.peers.get(node2)!.state, one.state()]).toEqual(['dead', 'STARTING']);
  });

  test('does not seem to live again after a stall', () => {
    const {one} = missed();
    say(one, 'off');
    one.nowMs += 2_500;
    one.give({type: 'tick'});
    one.give({type: 'drained'});
    one.runUntil(one.nowMs + 1_000);
    expect(one.engine.peers.get(node2)!.state).toBe('dead');
  });

  test('keeps its whole dead time while it has power', () => {
    const {one} = missed();
    say(one, 'on');
    one.runUntil(one.nowMs + 2_500);
    expect([one.engine.peers.get(node2)!.state, one.state()]).not.toContain('silent');
    expect([proof(one), one.state(), shots(one)]).toEqual(['none', 'STOPPED', 0]);
  });

  test('voids the answer by a heartbeat since the question', () => {
    const {one, two} = missed();
    two.effects.length = 0;
    two.runUntil(one.nowMs);
    exchange(two, one);
    one.runUntil(one.nowMs + 1_300);
    say(one, 'off');
    expect([proof(one), one.state()]).toEqual(['none', 'STOPPED']);
  });
});

test('a node that was never heard is not taken for off while an unknown node is heard', () => {
  const {one: before} = silent();
  const {config, facts} = before.engine;
  const one = new Desk(config, {fences: facts.fences, incarnation: 2});
  const node = nodeName('node3');
  const added = new Desk({...config, nodes: [...config.nodes, node]}, {node});
  one.probe('down');
  talk(one, added, 8_000);
  say(one, 'off');
  expect(proof(one)).toBe('none');
  one.runUntil(one.nowMs + 4_000);
  say(one, 'off');
  expect(proof(one)).toBe('confirmed');
});

test('a takeover by fencing is promised at once where the device has no status', () => {
  const method = {kind: 'command', off: ['/opt/off'], status: null} as const;
  const {engine, nowMs} = lost({fences: bothFences.map((fence) => ({...fence, method}))}).one;
  expect(view(engine, nowMs).takeover.possible).toBe(true);
});

describe('a device', () => {
  test('that did not say "on" of the living node is not asked when that one is silent', () => {
    for (const said of ['off', 'unknown'] as const) {
      const {one} = silent(said);
      one.runUntil(one.nowMs + 4_000);
      expect(looks(one)).toEqual([]);
    }
  });

  test('that has said "off" of the living node since is not asked either', () => {
    const {one, two} = lost();
    say(one, 'on');
    talk(one, two, one.nowMs + 302_000);
    say(one, 'off');
    talk(one, two, one.nowMs + 2_000);
    one.runUntil(one.nowMs + 8_000);
    expect(looks(one)).toEqual([]);
  });

  test('raises one alarm if it keeps reporting a living node as off', () => {
    const {one, two} = lost();
    for (let turn = 0; turn < 3; turn += 1) {
      say(one, 'off');
      talk(one, two, one.nowMs + 60_000 * 2 ** turn + 2_000);
    }
    const told = words(one).filter((text) => text.includes('FENCE_UNSURE'));
    expect(told).toEqual([naming('node2', '"off"', '[fence#node2]')]);
  });

  test('without a status is asked nothing', () => {
    const method = {kind: 'command', off: ['/opt/off'], status: null} as const;
    const {one} = lost({fences: bothFences.map((fence) => ({...fence, method}))});
    one.runUntil(one.nowMs + 10_000);
    expect(looks(one)).toEqual([]);
  });
});
