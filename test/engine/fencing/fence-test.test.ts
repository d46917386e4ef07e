/** The scheduled test of the fence devices, and what both nodes make of its result. */

import {describe, expect, it} from 'vitest';
import type {ClusterConfig, FenceConfig} from '../../../src/config/types.ts';
import {view} from '../../../src/engine/index.ts';
import type {PowerReport} from '../../../src/failover/types.ts';
import {naming} from '../../naming.ts';
import {bothFences, lost} from '../fenced-pair.ts';
import {type Desk, node1, node2, run, web} from '../rig.ts';

const on = {state: 'on'} as const;
const refused = {state: 'unknown', detail: 'exit code 1, "login refused"'} as const;
const hung = {state: 'unknown', detail: 'no answer', isLate: true} as const;

/** node2 runs the service, so node1 (`one`) needs the device of node2. */
class Pair {
  readonly one: Desk;
  readonly two: Desk;
  /** What each level answers to node1. Null leaves the question open. */
  says: readonly (PowerReport | null)[];
  /** When node1 has asked, in seconds. */
  readonly asked: number[] = [];

  constructor(says: Pair['says'], change: Partial<ClusterConfig> = {}) {
    ({one: this.one, two: this.two} = lost(change));
    this.says = says;
    this.run(3_000);
  }

  run(ms: number, desks = [this.one, this.two]): void {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      for (const desk of desks) this.#answer(desk);
      run(desks, 500);
    }
  }

  #answer(desk: Desk): void {
    for (const effect of desk.effects.filter((one) => one.type === 'look-power')) {
      desk.effects.splice(desk.effects.indexOf(effect), 1);
      const report = desk === this.one ? this.says[effect.level - 1]! : on;
      if (desk === this.one && effect.node === node2) this.asked.push(desk.nowMs / 1_000);
      if (report === null) continue;
      desk.give({type: 'power', node: effect.node, attempt: effect.attempt, ...report});
    }
  }

  pauses(): readonly number[] {
    return this.asked.slice(1).map((at, index) => Math.floor((at - this.asked[index]!) / 10) * 10);
  }

  promises(): readonly boolean[] {
    return [this.one, this.two].map(({engine, nowMs}) => view(engine, nowMs).takeover.possible);
  }

  readiness(desk = this.one) {
    const [service] = view(desk.engine, desk.nowMs, web).services;
    return service!.instances.find(({node}) => node === node1)!.readiness!;
  }
}

const fences = (change: Partial<FenceConfig>): Partial<ClusterConfig> => ({
  fences: bothFences.map((fence) => ({...fence, ...change})),
});
const often = fences({testIntervalMs: 20_000});
const second = (change: Partial<FenceConfig> = {}): Partial<ClusterConfig> => ({
  fences: [...bothFences, {...bothFences[0]!, level: 2, ...change}],
});

describe('a fence device', () => {
  it.each([
    ['works', on, {}, [300]],
    ['fails', refused, {}, [60, 120, 240]],
    ['fails, and has test_interval', refused, fences({testIntervalMs: 200_000}), [200, 200]],
  ])('that %s is asked on a schedule', (_, says, change, pauses) => {
    const pair = new Pair([says], change);
    pair.run(430_000);
    expect(pair.pauses()).toEqual(pauses);
  });

  it.each([
    ['refuses', refused, 'not-ready', 'login refused'],
    ['says "off"', {state: 'off'} as const, 'not-ready', '"off"'],
    ['hangs', hung, 'unknown', 'no answer'],
  ])('that %s later on takes the promise away on both nodes', (_, says, word, words) => {
    const pair = new Pair([on], often);
    expect([pair.promises(), pair.readiness().word]).toEqual([[true, true], 'ready']);
    pair.says = [says];
    pair.run(22_000);
    expect(pair.promises()).toEqual([false, false]);
    const why = {about: 'fence#node2', word, detail: naming(words), isProof: true};
    expect(pair.readiness()).toMatchObject({word, startWord: 'ready', why});
    const {checks} = pair.readiness();
    pair.two.give({type: 'peer-checks', node: node1, service: web, checks});
    expect(pair.readiness(pair.two)).toMatchObject({word, why});
    expect(pair.one.alarms()).toEqual(['FENCE_UNSURE']);
    pair.says = [on];
    pair.run(22_000);
    expect([pair.promises(), pair.one.alarms()]).toEqual([[true, true], []]);
  });

  it('that has not answered yet is unknown, and raises no alarm', () => {
    const pair = new Pair([null]);
    expect([pair.readiness().word, pair.promises()]).toEqual(['unknown', [false, false]]);
    expect(pair.one.alarms()).toEqual([]);
  });

  it.each([
    ['works', second()],
    ['has no status', second({method: {kind: 'command', off: ['/opt/off'], status: null}})],
  ])('that fails is only a warning if the next level %s', (_, change) => {
    const pair = new Pair([refused, on], change);
    expect(pair.readiness()).toMatchObject({word: 'ready', why: null});
    expect([pair.promises(), pair.one.alarms()]).toEqual([[true, true], ['FENCE_UNSURE']]);
  });

  it('is asked again after a reload, which may have brought another password file', () => {
    const counts = [on, refused].map((says) => {
      const pair = new Pair([says]);
      pair.one.give({type: 'reload', config: {...pair.one.engine.config, ...fences({})}});
      pair.run(1_000);
      return pair.asked.length;
    });
    expect(counts).toEqual([2, 2]);
  });

  it('is not blamed for saying "off" of a node that has just lost its power', () => {
    const pair = new Pair([on], fences({testIntervalMs: 4_000}));
    pair.says = [{state: 'off'}];
    pair.run(3_000, [pair.one]);
    // Two tests, and the reading after the missed heartbeat.
    expect([pair.asked.length, pair.one.alarms()]).toEqual([3, []]);
  });

  it.each([
    ['has failed', refused],
    ['is still running', null],
  ])('is believed that the power is off, although its last test %s', (_, says) => {
    const pair = new Pair([on], often);
    pair.says = [says];
    pair.run(22_000);
    pair.says = [{state: 'off'}];
    pair.run(7_000, [pair.one]);
    expect(pair.one.engine.peers.get(node2)?.fence.state).toBe('confirmed');
  });
});

it('a configuration without any proof promises nothing, so the passive node is ready', () => {
  const pair = new Pair([], {fences: []});
  expect([pair.readiness().word, pair.promises()]).toEqual(['ready', [false, false]]);
});
