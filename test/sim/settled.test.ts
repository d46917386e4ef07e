/** Rule X3 notices a service that a step should have evaluated. */

import {expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import type {Schedule} from '../../src/tools/sim/schedule.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';

const boot = 'boot node1\nboot node2\n';

/** Plays a scenario with X3 checked at each step, and returns the rule that is violated, if any. */
function brokenRule(
  step: StepFunction,
  text = `cluster\nservice web\n${boot}run 15s\n`,
): string | null {
  const scenario = parseScenario(text);
  if (!scenario.ok) throw new Error(scenario.error);
  const {shape, lines} = scenario.value;
  const actions: Schedule['actions'][number][] = [];
  let endMs = 0;
  for (const {step: line} of lines) {
    if (line.kind === 'do') actions.push({atMs: endMs, action: line.action});
    else if (line.kind === 'run') endMs += line.ms;
  }
  const schedule = {seed: 1, shape, actions, quietFromMs: endMs, endMs};
  return runSchedule(schedule, {step, settledStride: 1})?.rule ?? null;
}

it.each([
  ['a refused start', 'service web drp=2', 'ha node2 start web\nrun 2s'],
  ['a freeze', 'service web', 'ha node2 freeze --all\nrun 3s'],
  [
    'a takeover and a failback',
    'service web failback=0ms',
    'crash node1\nrun 12s\nboot node1\nrun 12s',
  ],
])('finds nothing to do during %s', {timeout: 60_000}, (_, service, rest) => {
  const text = `cluster disks=1\n${service}\n${boot}run 5s\n${rest}\n`;
  expect(brokenRule(engineStep, text)).toBeNull();
});

it('finds nothing to do when a follower of a pending failback starts', {timeout: 60_000}, () => {
  const services = 'service web failback=1m\nservice app affinity=web start=4s';
  const faults = 'crash node1\nrun 25s\nboot node1\nrun 8s\nha node2 restart app\nrun 8s';
  const text = `cluster disks=1\n${services}\n${boot}run 10s\n${faults}\n`;
  expect(brokenRule(engineStep, text)).toBeNull();
});

it(
  'finds nothing to do while a node relies on what a third node has heard',
  {timeout: 60_000},
  () => {
    const cluster = 'cluster nodes=3 links=1 disks=0 dead=2.75s lease=short quorum=stop';
    const cut = 'cut * node1>*\ncut * *>node1\nrun 5391ms';
    const restart =
      'kill-daemon node3\nrun 5613ms\nstart-daemon node3\nrun 3s\nrepair-all\nrun 20s';
    const start = `${boot}boot node3\nrun 5s`;
    const text = `${cluster}\nservice web orchestrate=start\n${start}\n${cut}\n${restart}\n`;
    expect(brokenRule(engineStep, text)).toBeNull();
  },
);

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
