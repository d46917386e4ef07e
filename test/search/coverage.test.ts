/** A rule that the seeds never put to the test cannot fail, so its passing would mean nothing. */

import {expect, it} from 'vitest';
import {Coverage} from '../../src/tools/sim/checks/coverage.ts';
import {reportOf} from '../../src/tools/sim/coverage-report.ts';
import {optionsOf, runSchedule} from '../../src/tools/sim/explore.ts';
import {runsOf} from '../../src/tools/sim/runs.ts';

/** The first seed of each kind of run. The services of the seeds from 601 on can fail back. */
const firstSeeds = [601, 2_000_000, 3_000_000, 4_000_000, 5_000_000, 6_000_000, 7_000_000];
const count = 40;
/**
 * Few random runs cut a node off from its clients for so long that its service moves, and none of
 * the seeds above does. In these seeds a service moves once or twice for that reason.
 */
const clientSeeds = [687, 695];

it('every rule has something to judge', {timeout: 1_200_000}, () => {
  const coverage = new Coverage();
  const runs = firstSeeds
    .flatMap((first) => Array.from({length: count}, (_, index) => first + index))
    .concat(clientSeeds)
    .flatMap((seed) => runsOf(seed, {nodes: null}));
  const violations = coverage.measure(() =>
    runs.flatMap((run) => runSchedule(run, optionsOf(run)) ?? []),
  );
  expect(violations).toEqual([]);
  expect(reportOf(coverage).rules.filter(({cases}) => cases === 0)).toEqual([]);
});
