/** Failback in random runs, and the rule that it never goes back and forth. */

import {describe, expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {ServiceRuntime} from '../../src/state/service.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import type {Schedule, TimedAction} from '../../src/tools/sim/schedule.ts';
import {failbackSeedMin} from '../../src/tools/sim/shape-failback.ts';
import {defaultService, defaultShape} from '../../src/tools/sim/shape.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';
import {drawWorkday} from '../../src/tools/sim/workday.ts';
import {writable} from '../../src/state/state.ts';

const at = (atS: number, verb: 'boot' | 'crash', node: string): TimedAction => ({
  atMs: atS * 1_000,
  action: {verb, node},
});

/** node1 fails four times, and is up for a minute in between. */
const restless: Schedule = {
  seed: 1,
  shape: {...defaultShape, services: [{...defaultService, failbackMs: 10_000}]},
  actions: [
    at(0, 'boot', 'node1'),
    at(0, 'boot', 'node2'),
    ...[10, 85, 160, 235].flatMap((atS) => [
      at(atS, 'crash', 'node1'),
      at(atS + 15, 'boot', 'node1'),
    ]),
  ],
  quietFromMs: 250_000,
  endMs: 370_000,
};

const believing =
  (change: (service: ServiceRuntime) => void): StepFunction =>
  (engine, input, nowMs) => {
    for (const service of engine.services) change(service);
    return engineStep(engine, input, nowMs);
  };

describe('rule L15', () => {
  it('holds for a node that fails again and again', () => {
    expect(runSchedule(restless)).toBeNull();
  });

  it.each([
    ['does not back off', 0],
    ['never gives up', 2],
  ])('is broken by a daemon that %s', (_title, most) => {
    const step = believing(({failback}) => {
      writable(failback).tries = Math.min(failback.tries, most);
    });
    expect(runSchedule(restless, {step})?.rule).toBe('L15');
  });
});

describe('the random runs', () => {
  const hasIt = ({shape}: Schedule): boolean =>
    shape.services.some(({failbackMs}) => failbackMs !== undefined);

  it('have no failback where tests rely on the seed', () => {
    const seeds = Array.from({length: 20}, (_, index) => failbackSeedMin - 1 - index);
    expect(seeds.filter((seed) => hasIt(drawWorkday(seed, {nodes: null})))).toEqual([]);
  });

  it.each([
    [drawSchedule, 647],
    [drawWorkday, 610],
  ] as const)('of %o fail back, and break no rule', (draw, seed) => {
    let count = 0;
    const step: StepFunction = (engine, input, nowMs) => {
      const effects = engineStep(engine, input, nowMs);
      for (const effect of effects) {
        const entry = effect.type === 'record' ? effect.entry : null;
        if (entry?.kind === 'command' && entry.cause.reason === 'failback') count += 1;
      }
      return effects;
    };
    expect(runSchedule(draw(seed, {nodes: null}), {step})).toBeNull();
    expect(count).toBeGreaterThan(0);
  });
});
