/** The seeds of `npm test`. more-seeds.test.ts goes on from here. */

import {seedsTest} from './seeds-test.ts';

seedsTest(1, 60);
