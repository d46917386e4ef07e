/**
 * Seeds with defects planted: the checkers must be able to fail. The seeds for the unchanged
 * engine are in test/search.
 */

import {describe, expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {Effect} from '../../src/engine/index.ts';
import {assert} from '../../src/base/common/assert.ts';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import {isSameDefect} from '../../src/tools/sim/checks/index.ts';
import type {Violation} from '../../src/tools/sim/checks/index.ts';
import {runSchedule, shrink} from '../../src/tools/sim/explore.ts';
import {paceLimits} from '../../src/tools/sim/pace.ts';
import type {PaceLimits} from '../../src/tools/sim/pace.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {formatSchedule} from '../../src/tools/sim/schedule.ts';
import {denseDensity, drawSchedule} from '../../src/tools/sim/swarm.ts';
import {naming} from '../naming.ts';
import {misconfigure} from './misconfigure.ts';

const seedsForPlanted = 150;

const isAction = (effect: Effect): boolean => effect.type === 'run-plan';

/** Each breaks one promise of the engine from outside, as a slip in its code would. */
const planted: Readonly<Record<string, StepFunction>> = {
  'the plan runs before the record is durable': (engine, input, nowMs) => {
    const effects = engineStep(engine, input, nowMs);
    return [...effects.filter(isAction), ...effects.filter((effect) => !isAction(effect))];
  },
  'the record of the verdict is left out': (engine, input, nowMs) =>
    engineStep(engine, input, nowMs).filter(
      (effect) => effect.type !== 'record' || effect.entry.kind !== 'verdict',
    ),
  'the stall barrier is skipped': (engine, input, nowMs) => {
    engine.dueMs = Math.max(engine.dueMs, nowMs);
    return engineStep(engine, input, nowMs);
  },
  'silence passes for proof': (engine, input, nowMs) => {
    misconfigure(engine, {serviceClass: 'none'});
    return engineStep(engine, input, nowMs);
  },
  'epochs do not grow': (engine, input, nowMs) =>
    engineStep(engine, input, nowMs).map((effect) =>
      effect.type === 'run-plan' ? {...effect, plan: {...effect.plan, epoch: 1}} : effect,
    ),
};

describe('the swarm', () => {
  it('gives the same run for the same seed', () => {
    const text = (seed: number): string => formatSchedule(drawSchedule(seed, {nodes: 2}));
    expect(text(7)).toBe(text(7));
    expect(text(7)).not.toBe(text(8));
  });

  it.each(Object.entries(planted))('notices that %s', {timeout: 120_000}, (_name, step) => {
    let found = 0;
    for (let seed = 1; seed <= seedsForPlanted && found === 0; seed += 1) {
      if (runSchedule(drawSchedule(seed, {nodes: 2}), {step}) !== null) found = seed;
    }
    expect(found).toBeGreaterThan(0);
  });

  it('ends a run that goes round in circles, and says in what', () => {
    const echo: StepFunction = (engine, input, nowMs) => {
      const effects = engineStep(engine, input, nowMs);
      if (input.type !== 'packet') return effects;
      return [...effects, {type: 'send', link: input.link, bytes: input.bytes}];
    };
    const limits = {...paceLimits, stepsPerSecond: 5_000};
    const violation = runSchedule(drawSchedule(1, {nodes: 3}), {step: echo, limits});
    expect(violation?.rule).toBe('X1');
    expect(violation?.text).toEqual(
      naming(/^no progress at \d+ ms: 5001 steps .*second/, /inputs: \d+ x node\d packet/),
    );
  });

  it('ends a run whose engine spins, although late timers slow it down', () => {
    const step: StepFunction = (engine, input, nowMs) => {
      const effects = engineStep(engine, input, nowMs);
      if (nowMs > 20_000 && nowMs < 23_000) engine.dueMs = nowMs;
      return effects;
    };
    const violation = runSchedule(drawSchedule(1, {nodes: 2}), {step});
    expect(violation).toMatchObject({rule: 'X1', kind: 'spinsPerSecond'});
  });

  it('ends a run that has too many steps or timers', () => {
    const endOf = (limits: Partial<PaceLimits>): string =>
      runSchedule(drawSchedule(1, {nodes: 2}), {limits: {...paceLimits, ...limits}})?.text ?? '';
    expect(endOf({stepsPerRun: 5_000})).toEqual(
      naming(/: 5001 steps .* run;/, /inputs: \d+ x node/),
    );
    expect(endOf({timers: 5})).toEqual(naming(/: \d+ timers /, 'recent inputs'));
  });

  it('says where an assertion failed', () => {
    const step: StepFunction = (engine, input, nowMs) => {
      assert(nowMs < 60_000, 'planted');
      return engineStep(engine, input, nowMs);
    };
    const violation = runSchedule(drawSchedule(1, {nodes: 2}), {step});
    expect(violation).toMatchObject({rule: 'X2', text: expect.stringContaining('planted')});
  });

  it('shrinks what fails, and the short one still fails', {timeout: 120_000}, () => {
    const step = planted['the plan runs before the record is durable']!;
    for (let seed = 1; seed <= seedsForPlanted; seed += 1) {
      const schedule = drawSchedule(seed, {nodes: 2});
      const violation = runSchedule(schedule, {step});
      if (violation === null) continue;
      const short = shrink(schedule, violation, {step});
      expect(short.actions.length).toBeLessThanOrEqual(schedule.actions.length);
      expect(isSameDefect(runSchedule(short, {step})!, violation)).toBe(true);
      return;
    }
    throw new Error('no seed failed');
  });

  it('tells one defect from another while it shrinks', () => {
    const one: Violation = {rule: 'S1', atMs: 1, node: null, service: null, text: 'node1 x 5 at 7'};
    const isSame = (other: Partial<Violation>): boolean => isSameDefect(one, {...one, ...other});
    expect(isSame({atMs: 2, text: 'node1 x 55 at 7.25'})).toBe(true);
    expect(isSame({text: 'node2 x 5 at 7'})).toBe(false);
    expect(isSame({text: 'node1 y 5 at 7'})).toBe(false);
    expect(isSame({rule: 'S2'})).toBe(false);
    expect(isSame({node: nodeName('node1')})).toBe(false);
    expect(isSame({service: serviceName('s1')})).toBe(false);
    expect(isSame({kind: 'other'})).toBe(false);
  });

  it('draws more faults where it is told to, over the same cluster', () => {
    const [thin, dense] = [1, denseDensity].map((density) =>
      drawSchedule(7, {nodes: null, density}),
    );
    expect(dense!.shape).toEqual(thin!.shape);
    expect(dense!.actions.length).toBeGreaterThan(thin!.actions.length);
  });
});
