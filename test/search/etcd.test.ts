/**
 * Seeds in which all rests on etcd: owners that lose it, their links, or their power. With the
 * engine as it is nothing is found; with its rules about etcd broken one by one, something is.
 */

import {describe, expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import {mediumOf, type MediumRuntime} from '../../src/state/state.ts';
import {Chance} from '../../src/base/common/chance.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import {etcdFaultKinds} from '../../src/tools/sim/faults.ts';
import type {Schedule, TimedAction} from '../../src/tools/sim/schedule.ts';
import {defaultService, defaultShape} from '../../src/tools/sim/shape.ts';
import type {ClusterShape} from '../../src/tools/sim/shape.ts';
import {seedCount} from './play-seeds.ts';

const soundSeeds = seedCount(15);
const seedsForPlanted = 60;
const quietFromMs = 200_000;
const endMs = 300_000;

function shapeOf(chance: Chance): ClusterShape {
  const isGuarded = chance.percent(40);
  const service = {
    ...defaultService,
    serviceClass: isGuarded ? ('data' as const) : ('exclusive' as const),
    stopMs: chance.pick([20, 300, 2_500]),
  };
  return {
    ...defaultShape,
    nodes: chance.pick([2, 3, 3]),
    disks: 0,
    etcd: true,
    dampingMs: 0,
    services: [service],
    ...(isGuarded ? {watchdogMs: 3_000} : {}),
  };
}

function scheduleOf(seed: number): Schedule {
  const chance = new Chance(seed);
  const shape = shapeOf(chance);
  const nodes = Array.from({length: shape.nodes}, (_, index) => `node${index + 1}`);
  const actions: TimedAction[] = nodes.map((node) => ({atMs: 0, action: {verb: 'boot', node}}));
  const count = chance.between(1, 5);
  for (let index = 0; index < count; index += 1) {
    const atMs = 20_000 + chance.between(0, quietFromMs - 60_000);
    const node = chance.pick(nodes);
    if (chance.percent(25)) {
      actions.push({atMs, action: {verb: 'crash', node}});
      actions.push({atMs: atMs + chance.between(5_000, 60_000), action: {verb: 'boot', node}});
      continue;
    }
    const kind = chance.percent(70) ? etcdFaultKinds.at(-1)! : chance.pick(etcdFaultKinds);
    actions.push(...kind({chance: chance.fork(), shape, nodes, atMs, deadMs: 5_000}));
  }
  const early = actions.filter(({atMs}) => atMs < quietFromMs);
  early.sort((left, right) => left.atMs - right.atMs);
  early.push({atMs: quietFromMs, action: {verb: 'repair-all'}});
  return {seed, shape, actions: early, quietFromMs, endMs};
}

/** Returns a step function that changes what the engine knows of the witness before each turn. */
const believing =
  (change: (witness: MediumRuntime, nowMs: number) => void): StepFunction =>
  (engine, input, nowMs) => {
    change(mediumOf(engine, engine.config.witness!.id), nowMs);
    return engineStep(engine, input, nowMs);
  };

/** Returns a step function that renews a lease on the witness without a write, if `isDue`. */
const renewing =
  (isDue: (witness: MediumRuntime) => boolean): StepFunction =>
  (engine, input, nowMs) => {
    const witness = mediumOf(engine, engine.config.witness!.id);
    if (witness.writeMs !== null && isDue(witness))
      engine.grants.store(witness.id, {sequence: Infinity, atMs: nowMs}, nowMs);
    return engineStep(engine, input, nowMs);
  };

const planted: Readonly<Record<string, StepFunction>> = {
  'a lease counts for ever once it was given': renewing(() => true),
  'a failed write renews the lease': renewing(({fault}) => fault !== null),
  'no answer of etcd is taken for an unchanged slot': believing((witness, nowMs) => {
    if (witness.fault === null) return;
    Object.assign(witness, {fault: null, readMs: nowMs, writeMs: nowMs});
  }),
};

describe('the swarm with etcd', () => {
  it(`finds nothing in ${soundSeeds} seeds`, {timeout: 20_000 * soundSeeds}, () => {
    for (let seed = 1; seed <= soundSeeds; seed += 1) {
      const violation = runSchedule(scheduleOf(seed));
      const text = violation === null ? '' : `seed ${seed}: ${violation.rule} ${violation.text}`;
      expect(text).toBe('');
    }
  });

  it.each(Object.entries(planted))('notices that %s', {timeout: 120_000}, (_name, step) => {
    let found = 0;
    for (let seed = 1; seed <= seedsForPlanted && found === 0; seed += 1) {
      if (runSchedule(scheduleOf(seed), {step}) !== null) found = seed;
    }
    expect(found).toBeGreaterThan(0);
  });
});
