/** The random runs with clones, roles and parents. */

import {describe, expect, it} from 'vitest';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';
import {formatShape} from '../../src/tools/sim/shape-text.ts';
import type {ClusterShape} from '../../src/tools/sim/shape.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';
import {drawWorkday} from '../../src/tools/sim/workday.ts';

const first = 2_000_000;
const words = ['flex', 'promotable', 'parents', 'softParents'];

const shapesFrom = (seed: number): readonly ClusterShape[] =>
  [drawSchedule, drawWorkday].flatMap((draw) =>
    Array.from({length: 20}, (_, at) => draw(seed + at, {nodes: null}).shape),
  );

describe('clones, roles and parents', () => {
  it.each([
    [1, []],
    [first, words],
  ])('from seed %i on: %j', (seed, expected) => {
    const services = shapesFrom(seed).flatMap((shape) => shape.services);
    expect(words.filter((word) => services.some((one) => word in one))).toEqual(expected);
  });

  it('are read as they are printed', () => {
    for (const shape of shapesFrom(first)) {
      const read = parseScenario(formatShape(shape).join('\n'));
      expect(read.ok && read.value.shape.services).toEqual(shape.services);
    }
  });

  it.each(['flex=2', 'flex=2+1+3', 'flex=1+1+2 promotable=yes'])('are refused as %s', (text) => {
    expect(parseScenario(`cluster\nservice web ${text}\n`).ok).toBe(false);
  });

  it.each([3, 4])('break no rule on workday %i', {timeout: 120_000}, (at) => {
    expect(runSchedule(drawWorkday(first + at, {nodes: null}))).toBeNull();
  });
});
