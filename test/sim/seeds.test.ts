/** The seeds of the gate. test/search/ goes on from here. */

import {seedsTest} from './seeds-test.ts';

seedsTest(1, 60);
seedsTest(3_000_000, 3_000_039);
seedsTest(4_000_000, 4_000_039);
seedsTest(5_000_000, 5_000_039);
seedsTest(6_000_000, 6_000_039);
seedsTest(13_000_000, 13_000_019);
seedsTest(16_000_000, 16_000_019);
