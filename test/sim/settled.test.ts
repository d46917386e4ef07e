/** Rule X3 notices a service that a step should have evaluated. */

import {expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';

/** Boots two nodes, and returns the rule that is violated within 15 seconds, if any. */
function brokenRule(step: StepFunction): string | null {
  const scenario = parseScenario('cluster\nservice web\nboot node1\nboot node2\n');
  if (!scenario.ok) throw new Error(scenario.error);
  const {shape, lines} = scenario.value;
  const actions = lines.flatMap((line) =>
    line.step.kind === 'do' ? [{atMs: 0, action: line.step.action}] : [],
  );
  const endMs = 15_000;
  const schedule = {seed: 1, shape, actions, quietFromMs: endMs, endMs};
  return runSchedule(schedule, {step, settledStride: 1})?.rule ?? null;
}

it('finds nothing to do after the steps of the real engine', () => {
  expect(brokenRule(engineStep)).toBeNull();
});

it.each(['packet', 'probe-result'])('reports an engine that marks nothing after a %s', (type) => {
  const forgetful: StepFunction = (engine, input, nowMs) => {
    if (input.type !== type) return engineStep(engine, input, nowMs);
    // With `hasMore`, the engine handles the input, but does not evaluate any service yet.
    const effects = engineStep(engine, {...input, hasMore: true}, nowMs);
    for (const service of engine.dirty.splice(0)) service.dirty = false;
    return [...effects, ...engineStep(engine, {type: 'tick'}, nowMs)];
  };
  expect(brokenRule(forgetful)).toBe('X3');
});
