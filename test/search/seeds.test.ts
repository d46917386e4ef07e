/** The seeds that have once broken a rule. The slices of the suite `seeds` play new ones. */

import {spawnSync} from 'node:child_process';
import {join} from 'node:path';
import {expect, it} from 'vitest';
import {projectRoot} from '../tidy/files.ts';

const limitMs = 300_000;

const failedOnce = [
  107, 130, 5_614, 5_620, 7_807, 71_074, 132_015, 200_083, 300_210, 300_407, 300_844, 300_940,
  301_031, 301_221, 301_243, 301_244, 301_389, 400_101, 400_180, 400_231, 400_276, 400_321, 500_069,
  500_121, 500_124, 700_015, 2_000_011, 2_000_071, 2_071_088, 2_130_006, 2_131_017, 2_200_024,
  2_300_120, 2_300_241, 2_300_336, 2_300_408, 2_300_560, 2_300_753, 2_300_811, 2_300_971, 2_301_176,
  3_071_083, 3_300_112, 3_301_828, 3_303_050, 3_500_419, 4_133_012, 4_200_007, 4_200_192, 4_301_408,
  4_303_439, 4_400_011, 5_300_647, 5_300_674, 5_400_206, 5_930_087, 6_000_144, 6_500_216, 7_700_197,
  10_300_247, 10_301_031, 10_400_026, 10_400_030, 10_400_061, 12_300_772, 13_300_620, 14_301_920,
  15_303_822, 15_304_400, 15_700_001, 16_500_017,
];

it.each(failedOnce)('seed %i breaks no rule', {timeout: limitMs}, (seed) => {
  const words = ['simulate', '--from', String(seed), '--seeds', '1'];
  const {status, stdout, stderr} = spawnSync(
    process.execPath,
    [join(projectRoot, 'src/cli/main.ts'), ...words],
    {encoding: 'utf8', timeout: limitMs},
  );
  expect(status, stdout + stderr).toBe(0);
  expect(stdout).toMatch(new RegExp(`^1 .* ${seed}:`));
});
