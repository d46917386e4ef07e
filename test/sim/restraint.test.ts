/** The checkers of what must not happen too often can fail: each defect is planted from outside. */

import {readFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {Effect} from '../../src/engine/index.ts';
import {isAlive} from '../../src/state/peer.ts';
import type {Engine} from '../../src/state/state.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';
import type {Schedule, TimedAction} from '../../src/tools/sim/schedule.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';
import {misconfigure} from './misconfigure.ts';

/** A golden scenario as a schedule: a defect can be planted into its engines. */
function scheduleOf(name: string): Schedule {
  const path = new URL(`../scenarios/${name}.txt`, import.meta.url);
  const parsed = parseScenario(readFileSync(path, 'utf8').split('----\n')[0]!);
  if (!parsed.ok) throw new Error(parsed.error);
  const actions: TimedAction[] = [];
  let atMs = 0;
  for (const {step} of parsed.value.lines) {
    if (step.kind === 'run') atMs += step.ms;
    else if (step.kind === 'do') actions.push({atMs, action: step.action});
  }
  return {seed: 1, shape: parsed.value.shape, actions, quietFromMs: atMs, endMs: atMs};
}

const cause = {reason: 'lease-lost', detail: 'planted'} as const;

const forgetful: StepFunction = (engine, input, nowMs) => {
  for (const service of engine.services) service.takenOverAtMs = null;
  return engineStep(engine, input, nowMs);
};

/** Resets its node before a beat, if `when` holds. */
function resetting(when: (engine: Engine) => boolean): StepFunction {
  return (engine, input, nowMs) => {
    const effects = engineStep(engine, input, nowMs);
    if (!when(engine) || !effects.some(({type}) => type === 'send')) return effects;
    return [{type: 'self-fence', method: 'watchdog', cause}, ...effects];
  };
}

/** Gives a service up when a disk fails, whoever hears it. */
const timid: StepFunction = (engine, input, nowMs) => {
  const effects = engineStep(engine, input, nowMs);
  if (input.type !== 'disk-state' || input.fault === null) return effects;
  const entry = {kind: 'transition', service: serviceName('web'), node: engine.node} as const;
  const data = {from: 'STARTED', to: 'STOPPING'};
  const lost: Effect = {type: 'record', entry: {...entry, atMs: nowMs, cause, data}};
  return [...effects, lost];
};

/** Takes a disaster site for a part of the main site. */
const siteless: StepFunction = (engine, input, nowMs) => {
  misconfigure(engine, {drpnodes: []});
  return engineStep(engine, input, nowMs);
};

describe('the checkers notice', () => {
  it('S14: a start at the disaster site that nobody ordered', () => {
    const {shape, ...rest} = scheduleOf('disaster-site');
    // A class that accepts silence as a proof. So nothing but the rule holds the start back.
    const services = shape.services.map((one) => ({...one, serviceClass: 'none' as const}));
    const schedule = {...rest, shape: {...shape, services}};
    expect(runSchedule(schedule)).toBeNull();
    expect(runSchedule(schedule, {step: siteless})?.rule).toBe('S14');
  });

  it('L3: a takeover within the damping window', () => {
    const schedule = scheduleOf('damping');
    expect(runSchedule(schedule)?.rule).not.toBe('L3');
    expect(runSchedule(schedule, {step: forgetful})?.rule).toBe('L3');
  });

  it('S17: a lease that is given up though all hear each other', () => {
    const schedule = scheduleOf('disk-fails-link-healthy');
    expect(runSchedule(schedule)?.rule).not.toBe('S17');
    expect(runSchedule(schedule, {step: timid})?.rule).toBe('S17');
  });

  it('S11: a beat of a node that has decided to end itself', () => {
    const step = resetting(({peers}) => ![...peers.values()].some(isAlive));
    expect(runSchedule(drawSchedule(1, {nodes: 2}), {step})?.rule).toBe('S11');
  });

  it('S16: a node that resets itself though all hear it', () => {
    const loud = resetting(({nowMs}) => nowMs >= 60_000);
    const step: StepFunction = (...turn) => {
      const effects = loud(...turn);
      return effects[0]?.type === 'self-fence' ? effects.slice(0, 1) : effects;
    };
    expect(runSchedule(drawSchedule(1, {nodes: 2}), {step})?.rule).toBe('S16');
  });
});
