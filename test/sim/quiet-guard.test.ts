/** The engine leaves out orders to the guard at a heartbeat. They would have changed nothing. */

import {isDeepStrictEqual} from 'node:util';
import {expect, it} from 'vitest';
import {step} from '../../src/engine/index.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import type {Schedule} from '../../src/tools/sim/schedule.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';
import {sendGuardDeadlines} from '../../src/engine/lease/guard-updates.ts';
import {TurnEvidence} from '../../src/ownership/evidence.ts';

const seedCount = 4;

function withAddresses(schedule: Schedule): Schedule {
  const {shape} = schedule;
  const services = shape.services.map((one) => ({...one, serviceClass: 'address' as const}));
  return {...schedule, shape: {...shape, services}};
}

it('an order that is left out would give the same deadlines', {timeout: 300_000}, () => {
  const differences: string[] = [];
  let heldCount = 0;
  const bothWays: StepFunction = (engine, input, nowMs) => {
    const effects = step(engine, input, nowMs);
    const {guard, stall, selfFenceCause: fenced} = engine;
    if (input.type !== 'packet' || guard.followsLeases || stall.isDraining || fenced !== null) {
      return effects;
    }
    const deadlines = new Map(guard.deadlines);
    const long = {...engine, out: [], guard: {...guard, deadlines, needsFullUpdate: true}};
    sendGuardDeadlines(long, new TurnEvidence(long), false);
    heldCount += deadlines.size;
    if (!isDeepStrictEqual(deadlines, guard.deadlines))
      differences.push(`${engine.node} at ${nowMs}`);
    return effects;
  };
  for (let seed = 1; seed <= seedCount; seed += 1) {
    const violation = runSchedule(withAddresses(drawSchedule(seed, {nodes: null})), {
      step: bothWays,
    });
    expect({seed, violation, differences}).toEqual({seed, violation: null, differences: []});
  }
  expect(heldCount).toBeGreaterThan(0);
});
