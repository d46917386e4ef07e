/** A silent node without power need not be let fire first; who says so is asked beforehand. */

import {describe, expect, test} from 'vitest';
import {view} from '../../../src/engine/index.ts';
import type {Effect} from '../../../src/engine/state/types.ts';
import type {PowerState} from '../../../src/failover/types.ts';
import {bothFences, lost, talk} from '../fenced-pair.ts';
import {type Desk, node2} from '../rig.ts';
import {naming} from '../../naming.ts';

type Look = Effect & {readonly type: 'look-power'};

/** The questions since the last call. */
function looks(desk: Desk): readonly Look[] {
  const found = desk.effects.filter((effect): effect is Look => effect.type === 'look-power');
  const kept = desk.effects.filter((effect) => effect.type !== 'look-power');
  desk.effects.splice(0, desk.effects.length, ...kept);
  return found;
}

function say(desk: Desk, state: PowerState): void {
  const [look, ...more] = looks(desk);
  expect(more).toEqual([]);
  desk.give({type: 'power', node: look!.node, attempt: look!.attempt, state});
}

const shots = (desk: Desk): number => desk.effects.filter(({type}) => type === 'fence').length;

const words = (desk: Desk): readonly string[] =>
  desk.effects.flatMap((effect) => (effect.type === 'notice' ? [effect.cause.detail] : []));

/** Both live, and the device of node2 is asked for the first time; then node2 is silent. */
function silent(said: PowerState = 'on'): {readonly one: Desk; readonly two: Desk} {
  const {one, two} = lost();
  say(one, said);
  one.runUntil(one.nowMs + 7_000);
  return {one, two};
}

describe('a silent node that is let fire first', () => {
  test('is fenced at once when it is seen to have no power, and that is no proof', () => {
    const {one} = silent();
    expect(shots(one)).toBe(0);
    say(one, 'off');
    expect(shots(one)).toBe(1);
    expect(words(one).at(-1)).toMatchSnapshot();
    one.runUntil(one.nowMs + 10_000);
    expect(one.waiting()).toBe('fencing');
    expect(looks(one)).toEqual([]);
  });

  test.each(['on', 'unknown'] as const)('is let do so while its power is %s', (state) => {
    const {one} = silent();
    say(one, state);
    expect(looks(one)).toEqual([]);
    one.runUntil(one.nowMs + 4_000);
    expect(shots(one)).toBe(0);
    say(one, 'off');
    expect(shots(one)).toBe(1);
  });

  test('is not judged by an answer from before it was heard again', () => {
    const {one, two} = silent();
    const [old] = looks(one);
    two.runUntil(one.nowMs);
    talk(one, two, one.nowMs + 4_000);
    one.give({type: 'power', node: node2, attempt: old!.attempt, state: 'off'});
    one.runUntil(one.nowMs + 7_000);
    one.give({type: 'power', node: node2, attempt: old!.attempt, state: 'off'});
    expect(shots(one)).toBe(0);
  });

  test('is not fenced before its turn after a shot that failed', () => {
    const {one} = silent();
    say(one, 'off');
    const report = {off: false, level: null, detail: 'busy', durationMs: 5};
    one.give({type: 'fence-result', node: node2, attempt: 1, report});
    one.runUntil(one.nowMs + 25_000);
    expect(shots(one)).toBe(1);
    one.runUntil(one.nowMs + 6_000);
    expect(shots(one)).toBe(2);
  });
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

  test('that never says it of a living node is told of, once', () => {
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
