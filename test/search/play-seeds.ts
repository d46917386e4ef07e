/** Plays fixed seeds of the simulator as tests. */

import {expect, it} from 'vitest';
import {Coverage} from '../../src/tools/sim/checks/coverage.ts';
import {optionsOf, runSchedule} from '../../src/tools/sim/explore.ts';
import {runsOf} from '../../src/tools/sim/runs.ts';
import type {SeedRange} from './fixed-seeds.ts';

export const timeout = 300_000;

/** Returns the violations in the seed's runs, each with the command that reproduces it. */
export function violationsOf(seed: number): readonly string[] {
  return runsOf(seed, {nodes: null})
    .flatMap((run) => runSchedule(run, optionsOf(run)) ?? [])
    .map(({rule, text}) => `${rule}: ${text} (ha simulate --from ${seed} --seeds 1)`);
}

export function testRanges(ranges: readonly SeedRange[]): void {
  const title = '$count seeds from $from test their rules, and break none';
  it.each(ranges)(title, {timeout}, ({from, count, judges}) => {
    const coverage = new Coverage();
    const seeds = Array.from({length: count}, (_, index) => from + index);
    expect(coverage.measure(() => seeds.flatMap(violationsOf))).toEqual([]);
    expect(judges.filter((rule) => !coverage.judged.has(rule))).toEqual([]);
  });
}

/** The number of seeds that a search tries. The variable `SEEDS` makes the search deeper. */
export const seedCount = (usual: number): number => Number(process.env['SEEDS'] ?? usual);
