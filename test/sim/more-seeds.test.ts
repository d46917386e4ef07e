/** The seeds of `npm run test:slow`, after those of seeds.test.ts. */

import {seedsTest} from './seeds-test.ts';

seedsTest(61, 200);
seedsTest(1, 20, '--dense');
