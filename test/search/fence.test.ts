/**
 * Seeds in which nodes switch each other off: of two that lose each other one is left, whatever
 * they had last heard. With the engine as it is nothing is found; with its rules about fencing
 * broken one by one, something is.
 */

import {describe, expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {Effect, Engine} from '../../src/engine/index.ts';
import {Chance} from '../../src/base/common/chance.ts';
import type {NodeName} from '../../src/base/common/ids.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {createChecks} from '../../src/tools/sim/checks/index.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import type {Schedule, TimedAction} from '../../src/tools/sim/schedule.ts';
import {defaultService, defaultShape} from '../../src/tools/sim/shape.ts';
import type {ClusterShape} from '../../src/tools/sim/shape.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';
import {World} from '../../src/tools/sim/world.ts';
import {seedCount} from './play-seeds.ts';

const soundSeeds = seedCount(5);
const duels = seedCount(40);
const seedsForPlanted = 60;

describe('the swarm with fencing', () => {
  it(`finds nothing in ${soundSeeds} seeds`, {timeout: 20_000 * soundSeeds}, () => {
    for (let seed = 1; seed <= soundSeeds; seed += 1) {
      const violation = runSchedule(drawSchedule(seed, {nodes: null, fence: true}));
      const text = violation === null ? '' : `seed ${seed}: ${violation.rule} ${violation.text}`;
      expect(text).toBe('');
    }
  });

  it.each(Object.entries(planted()))('notices that %s', {timeout: 120_000}, (_name, step) => {
    const rules = new Set<string>();
    for (let seed = 1; seed <= seedsForPlanted && !rules.has('S7'); seed += 1) {
      const found = runSchedule(deaths(seed), {step});
      if (found !== null) rules.add(found.rule);
    }
    expect([...rules]).toContain('S7');
  });
});

/** The owner dies, and its power switch is mostly out of order. */
function deaths(seed: number): Schedule {
  const chance = new Chance(seed);
  const shape = {...duelShape(chance), disks: 0};
  const actions: TimedAction[] = names.map((node) => ({atMs: 0, action: {verb: 'boot', node}}));
  const atMs = 30_000 + chance.between(0, 5_000);
  const node = chance.pick(names);
  const mode = chance.pick(['ok', 'slow', 'hang', 'refuse', 'fed'] as const);
  actions.push({atMs, action: {verb: 'bmc', node, mode}}, {atMs, action: {verb: 'crash', node}});
  actions.push({atMs: 120_000, action: {verb: 'repair-all'}});
  return {seed, shape, actions, quietFromMs: 120_000, endMs: 200_000};
}

/** What an engine believes or does of fencing, changed from outside after each turn. */
function planted(): Readonly<Record<string, StepFunction>> {
  const after =
    (change: (engine: Engine) => void): StepFunction =>
    (engine, input, nowMs) => {
      const effects = engineStep(engine, input, nowMs);
      change(engine);
      return effects;
    };
  const isFence = (effect: Effect): boolean => effect.type === 'fence';
  return {
    'a shot that failed counts as one that hit': after(({peers}) => {
      for (const {fence} of peers.values()) if (fence.state === 'failed') fence.state = 'confirmed';
    }),
    'a shot counts before its agent is back': after(({peers}) => {
      for (const {fence} of peers.values())
        if (fence.state === 'pending') fence.state = 'confirmed';
    }),
    'the agent is called before the order is written down': (engine, input, nowMs) => {
      const effects = engineStep(engine, input, nowMs);
      return [...effects.filter(isFence), ...effects.filter((effect) => !isFence(effect))];
    },
  };
}

const names = ['node1', 'node2'] as const;

function duelShape(chance: Chance): ClusterShape {
  const services = Array.from({length: chance.between(1, 3)}, (_, index) => ({
    ...defaultService,
    name: `s${index + 1}`,
    serviceClass: chance.pick(['data', 'exclusive'] as const),
    nodes: chance.pick([
      [1, 2],
      [2, 1],
    ]),
    startMs: chance.pick([20, 600]),
    stopMs: chance.pick([20, 600]),
  }));
  const disks = chance.pick([0, 0, 1]);
  const profile = chance.pick(['default', 'fast'] as const);
  return {...defaultShape, disks, profile, fence: 'off', services};
}

/** Nodes with power a while after the two have lost each other amid orders. */
function leftOf(seed: number): readonly NodeName[] {
  const chance = new Chance(seed);
  const shape = duelShape(chance);
  const world = new World({
    shape,
    seed,
    noise: true,
    observers: (self) => createChecks(self).observers,
  });
  for (const node of names) world.apply({verb: 'boot', node});
  const cutMs = 40_000 + chance.between(0, 5_000);
  const orders = Array.from({length: chance.between(0, 3)}, () => {
    const {name} = chance.pick(shape.services);
    const node = chance.pick(names);
    const command = chance.pick([`stop ${name}`, `freeze-stop ${name}`, `switch ${name}`]);
    const atMs = cutMs + chance.between(-1_500, 1_500);
    return {atMs, action: {verb: 'ha', node, command} as const};
  });
  const cuts = names.map((from) => ({
    atMs: cutMs + chance.between(0, 400),
    action: {verb: 'cut', link: '*', from, to: '*'} as const,
  }));
  for (const {atMs, action} of [...orders, ...cuts].sort((one, two) => one.atMs - two.atMs)) {
    world.runUntil(atMs);
    world.apply(action);
  }
  world.runUntil(cutMs + 60_000);
  return names.map((name) => nodeName(name)).filter((node) => world.machine(node).powered);
}

describe('two nodes that lose each other', () => {
  it(`are never both switched off, in ${duels} seeds`, {timeout: 3_000 * duels}, () => {
    let fired = 0;
    for (let seed = 1; seed <= duels; seed += 1) {
      const left = leftOf(seed);
      expect(left.length, `seed ${seed}`).toBeGreaterThan(0);
      if (left.length === 1) fired += 1;
    }
    expect(fired).toBeGreaterThan(duels / 2);
  });
});
