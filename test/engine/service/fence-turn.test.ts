/** How long a node waits before it fences, and what becomes of a node that is rebooted. */

import {describe, expect, test} from 'vitest';
import {naming} from '../../naming.ts';
import type {ClusterConfig, FenceConfig} from '../../../src/config/types.ts';
import {view} from '../../../src/engine/index.ts';
import {agent, bothFences, lost, talk} from '../fenced-pair.ts';
import {Desk, node1, node2} from '../rig.ts';

type Change = Partial<FenceConfig>;

const withDevices = (change: Change): Partial<ClusterConfig> => ({
  fences: bothFences.map((fence) => ({...fence, timeoutMs: 30_000, ...change})),
});

/** How long each device takes to say "on". Infinity: it does not answer. */
type Speeds = Readonly<Record<'own' | 'peer', number>>;
const prompt: Speeds = {own: 200, peer: 200};

/** Answers the questions to the devices until a fencing begins. Returns how long that took. */
function untilFencing(desk: Desk, speeds: Speeds, firstOwnMs: readonly number[] = []): number {
  const ownMs = [...firstOwnMs];
  const beganMs = desk.nowMs;
  const dueMs = new Map<object, number>();
  while (desk.nowMs - beganMs < 100_000) {
    for (const effect of desk.effects.slice()) {
      if (effect.type === 'fence') return desk.nowMs - beganMs;
      if (effect.type !== 'look-power') continue;
      if (!dueMs.has(effect)) {
        const takesMs = effect.node === node1 ? (ownMs.shift() ?? speeds.own) : speeds.peer;
        dueMs.set(effect, desk.nowMs + takesMs);
      }
      if (desk.nowMs < dueMs.get(effect)!) continue;
      desk.effects.splice(desk.effects.indexOf(effect), 1);
      desk.give({type: 'power', node: effect.node, attempt: effect.attempt, state: 'on'});
    }
    desk.runUntil(desk.nowMs + 50);
  }
  return Infinity;
}

/** Both devices have been tested, and were prompt. */
function tested(change: Change = {}): ReturnType<typeof lost> {
  const {one, two} = lost(withDevices(change));
  for (let round = 0; round < 2; round += 1) {
    for (const effect of one.effects.splice(0)) {
      if (effect.type !== 'look-power') continue;
      one.give({type: 'power', node: effect.node, attempt: effect.attempt, state: 'on'});
    }
  }
  talk(one, two, one.nowMs + 2_000);
  return {one, two};
}

describe('without a lease, the node with fewer services waits', () => {
  const skewMs = 2_050;
  const deadMs = {least: 4_000, most: 5_100};

  test('until an off of the other node would have hit it, by its device as measured', () => {
    const waitedMs = untilFencing(tested().one, prompt);
    expect(waitedMs).toBeGreaterThan(deadMs.least + skewMs + 2 * prompt.own + 1_000);
    expect(waitedMs).toBeLessThan(10_000);
  });

  test.each([
    ['has become slow', 1_500],
    ['is too slow', 8_000],
    ['does not answer', Infinity],
  ])('for the whole timeout if its own device %s', (_, own) => {
    const waitedMs = untilFencing(tested().one, {...prompt, own});
    expect(waitedMs).toBeGreaterThan(deadMs.least + skewMs + 30_000);
    expect(waitedMs).toBeLessThan(deadMs.most + skewMs + 30_000);
  });

  test('no longer for one slow call that ended before the other node could begin to fence', () => {
    expect(untilFencing(tested().one, prompt, [1_500])).toBe(untilFencing(tested().one, prompt));
  });

  test('until a held-up off would have hit it, after one slow call at a later time', () => {
    const waitedMs = untilFencing(tested().one, prompt, [200, 200, 1_500]);
    expect(waitedMs).toBeGreaterThan(deadMs.least + 8_000 + 1_500);
    expect(waitedMs).toBeLessThan(20_000);
  });

  test('for the whole timeout after two slow calls', () => {
    const waitedMs = untilFencing(tested().one, prompt, [1_500, 200, 1_500]);
    expect(waitedMs).toBeGreaterThan(deadMs.least + skewMs + 30_000);
  });

  test('for the whole timeout beside a node whose release is unknown', () => {
    const {one} = tested();
    one.engine.peers.get(node2)!.configDigest = '';
    expect(untilFencing(one, prompt)).toBeGreaterThan(30_000);
  });

  test('for a delay that is written', () => {
    const waitedMs = untilFencing(tested({delayMs: 15_000}).one, prompt);
    expect(waitedMs).toBeGreaterThan(deadMs.least + 15_000);
    expect(waitedMs).toBeLessThan(deadMs.most + 15_000);
  });
});

describe('a node with action = reboot', () => {
  const rebooting = {action: 'reboot', method: agent} as const;
  const alarms = (desk: Desk): readonly string[] =>
    view(desk.engine, desk.nowMs).alarms.map(({code}) => code);
  const isBooting = (desk: Desk): boolean =>
    view(desk.engine, desk.nowMs).nodes.some(({fence}) => fence?.isBooting === true);

  /** node2 hangs and is fenced. True if it is then switched on. */
  function hang(desk: Desk): boolean {
    expect(untilFencing(desk, prompt)).toBeLessThan(60_000);
    const {attempt} = desk.engine.peers.get(node2)!.fence;
    desk.effects.length = 0;
    const report = {off: true, level: 1, detail: 'as told', durationMs: 5};
    desk.give({type: 'fence-result', node: node2, attempt, report});
    desk.runUntil(desk.nowMs + 2_000);
    return desk.effects.some(({type}) => type === 'switch-on');
  }

  function comeBack(desk: Desk, incarnation: number, forMs = 10_000): void {
    const again = new Desk(desk.engine.config, {node: node2, incarnation});
    again.nowMs = desk.nowMs;
    again.probe('down');
    talk(desk, again, desk.nowMs + forMs);
  }

  test('is booting until its new daemon is heard', () => {
    const {one} = tested(rebooting);
    expect([hang(one), isBooting(one), alarms(one)]).toEqual([true, true, []]);
    comeBack(one, 2);
    expect(isBooting(one)).toBe(false);
  });

  test.each([
    ['off', naming('action = off')],
    ['reboot', undefined],
  ] as const)('has a reason for being left off only without it (%s)', (action, leftOff) => {
    const {one} = tested({...rebooting, action});
    hang(one);
    const {fence} = view(one.engine, one.nowMs).nodes.find(({name}) => name === node2)!;
    expect([fence?.state, fence?.leftOff]).toEqual(['confirmed', leftOff]);
  });

  test('stays off at its third failure in a row, with an alarm until it is back', () => {
    const {one} = tested(rebooting);
    const ons = [2, 3, 4].map((incarnation) => {
      const isOn = hang(one);
      expect(alarms(one).includes('STAYS_OFF')).toBe(!isOn);
      comeBack(one, incarnation);
      return isOn;
    });
    expect(ons).toEqual([true, true, false]);
    expect(alarms(one)).not.toContain('STAYS_OFF');
  });

  test('is switched on each time if its failures are far apart', () => {
    const {one} = tested(rebooting);
    for (const incarnation of [2, 3, 4]) {
      expect(hang(one)).toBe(true);
      comeBack(one, incarnation, incarnation === 3 ? 1_800_000 : 10_000);
    }
  });

  test.each(['fails', 'is in vain'])('raises an alarm if the on %s', (how) => {
    const {one} = tested(rebooting);
    hang(one);
    if (how === 'fails') one.give({type: 'fence-tried', node: node2, level: 1, detail: 'jammed'});
    one.runUntil(one.nowMs + (how === 'fails' ? 1_000 : 900_000));
    expect([isBooting(one), alarms(one)]).toEqual([false, ['STAYS_OFF']]);
  });
});
