/**
 * Seeds that have once broken a rule, and that no scenario replaces. For a new failure, add the
 * minimal scenario instead, because it is faster and survives changes to the random generators.
 */

import {expect, it} from 'vitest';
import {timeout, violationsOf} from './play-seeds.ts';

const failedOnce = [
  107, 130, 200_083, 300_407, 300_844, 300_940, 301_031, 301_221, 301_243, 301_244, 301_389,
  400_101, 400_180, 400_231, 400_276, 400_321, 500_069, 500_121, 500_124, 700_015, 2_000_011,
  2_200_024, 2_300_120, 2_300_241, 2_300_336, 2_300_408, 2_300_560, 2_300_753, 2_300_811, 2_300_971,
  2_301_176, 3_300_112, 3_301_828, 3_303_050, 4_200_007, 4_200_192, 4_301_408, 4_303_439, 4_400_011,
  5_300_647, 5_300_674, 5_400_206, 6_000_144, 6_500_216, 10_301_031, 10_400_026, 10_400_061,
  13_300_620, 14_301_920, 15_303_822, 15_700_001, 40_200, 40_212, 50_201, 3_040_343, 5_940_219,
  7_040_239,
];

it.each(failedOnce)('seed %i breaks no rule', {timeout}, (seed) => {
  expect(violationsOf(seed)).toEqual([]);
});
