/** A rule that the seeds never put to the test cannot fail, so its passing would mean nothing. */

import {expect, it} from 'vitest';
import {Coverage} from '../../src/tools/sim/checks/coverage.ts';
import {reportOf} from '../../src/tools/sim/coverage-report.ts';
import {ordinarySeeds, specialSeeds} from './fixed-seeds.ts';

it('every rule has a range of fixed seeds that must give it something to judge', () => {
  const judged = new Set([...ordinarySeeds, ...specialSeeds].flatMap(({judges}) => judges));
  const rules = reportOf(new Coverage()).rules.map(({rule}) => rule);
  expect(rules.filter((rule) => !judged.has(rule))).toEqual([]);
});
