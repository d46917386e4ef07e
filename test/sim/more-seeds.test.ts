/** The seeds of `npm run test:slow`, after those of seeds.test.ts. */

import {seedsTest} from './seeds-test.ts';

const isCi = (process.env['CI'] ?? '') !== '';

seedsTest(61, isCi ? 600 : 200);
seedsTest(1, isCi ? 60 : 20, '--dense');
