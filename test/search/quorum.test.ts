/**
 * Seeds in which all rests on the majority of three to five nodes: nodes that are cut off, one way
 * or both, that die, stand still or lose packets. With the engine as it is nothing is found; where
 * it does not ask what the others have heard, something is.
 */

import {describe, expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {Engine} from '../../src/engine/index.ts';
import {Chance} from '../../src/base/common/chance.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import type {Schedule, TimedAction} from '../../src/tools/sim/schedule.ts';
import {defaultService, defaultShape} from '../../src/tools/sim/shape.ts';
import type {ClusterShape} from '../../src/tools/sim/shape.ts';
import {seedCount} from './play-seeds.ts';

const soundSeeds = seedCount(8);
const seedsForPlanted = 30;
const quietFromMs = 200_000;
const endMs = 300_000;

function shapeOf(chance: Chance): ClusterShape {
  const service = {
    ...defaultService,
    serviceClass: chance.pick(['exclusive', 'exclusive', 'address'] as const),
    nodes: chance.pick([[], [1, 2]]),
    stopMs: chance.pick([20, 300, 2_500]),
  };
  const quorum = chance.pick(['stop', 'stop', 'self-fence', 'freeze'] as const);
  const profile = chance.pick(['default', 'fast'] as const);
  const nodes = chance.pick([3, 3, 4, 5]);
  return {...defaultShape, nodes, disks: 0, quorum, profile, dampingMs: 0, services: [service]};
}

/** Each direction between the node and the others, or some of them, for a time. */
function cuts(chance: Chance, nodes: readonly string[], atMs: number): TimedAction[] {
  const node = chance.pick(nodes);
  const forMs = chance.between(1_000, 50_000);
  const others = nodes.filter((other) => other !== node && chance.percent(75));
  return others.flatMap((other) =>
    [
      [node, other],
      [other, node],
    ]
      .filter(() => chance.percent(85))
      .flatMap(([from = '', to = '']): TimedAction[] => {
        const shiftMs = chance.between(-300, 300);
        return [
          {atMs: atMs + shiftMs, action: {verb: 'cut', link: '*', from, to}},
          {atMs: atMs + forMs + shiftMs, action: {verb: 'heal', link: '*', from, to}},
        ];
      }),
  );
}

function scheduleOf(seed: number): Schedule {
  const chance = new Chance(seed);
  const shape = shapeOf(chance);
  const nodes = Array.from({length: shape.nodes}, (_, index) => `node${index + 1}`);
  const actions: TimedAction[] = nodes.map((node) => ({atMs: 0, action: {verb: 'boot', node}}));
  const count = chance.between(2, 6);
  for (let index = 0; index < count; index += 1) {
    const atMs = 20_000 + chance.between(0, quietFromMs - 80_000);
    const node = chance.pick(nodes);
    const laterMs = atMs + chance.between(2_000, 60_000);
    const kind = chance.pick(['cut', 'cut', 'cut', 'crash', 'pause', 'weather'] as const);
    if (kind === 'cut') actions.push(...cuts(chance, nodes, atMs));
    else if (kind === 'crash') {
      actions.push({atMs, action: {verb: 'crash', node}});
      actions.push({atMs: laterMs, action: {verb: 'boot', node}});
    } else if (kind === 'pause') {
      actions.push({atMs, action: {verb: 'pause', node}});
      actions.push({atMs: laterMs, action: {verb: 'resume', node}});
    } else {
      const weather = {verb: 'weather', link: '*', duplicatePercent: 0, delayMs: 20} as const;
      actions.push({atMs, action: {...weather, lossPercent: 60, jitterMs: 2_000}});
      actions.push({atMs: laterMs, action: {...weather, lossPercent: 0, jitterMs: 0}});
    }
  }
  const early = actions.filter(({atMs}) => atMs < quietFromMs);
  early.sort((left, right) => left.atMs - right.atMs);
  early.push({atMs: quietFromMs, action: {verb: 'repair-all'}});
  return {seed, shape, actions: early, quietFromMs, endMs};
}

/** What an engine believes, changed from outside before each turn. */
const before =
  (change: (engine: Engine) => void): StepFunction =>
  (engine, input, nowMs) => {
    change(engine);
    return engineStep(engine, input, nowMs);
  };

const planted: Readonly<Record<string, StepFunction>> = {
  'what the others have heard is not asked': before(({peers}) => {
    for (const {thirdNodeReports: witness} of peers.values()) {
      for (const known of witness.values()) known.advancedMs = -1e9;
    }
  }),
};

describe('the swarm with a majority of nodes', () => {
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
