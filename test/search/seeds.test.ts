/** The seeds after those of the gate. */

import {seedsTest} from '../sim/seeds-test.ts';

seedsTest(61, 200);
seedsTest(1, 20, '--dense');
// Clones, roles and parents.
seedsTest(2_000_000, 2_000_039);
// Hiccups.
seedsTest(3_000_040, 3_000_299);
