/**
 * Settings of vitest: what `toMatchSnapshot()` pins in test/A/B.test.ts is in
 * test/screens/texts/A/B.snap. Only `UPDATE=1` writes there. A text that is missing fails, and so
 * does one that no test asks for.
 */

import type {TestUserConfig} from 'vitest/node';

export const textsOf = (testFile: string): string =>
  testFile.replace(/^(.*\/|)test\/(.*)\.test\.tsx?$/, '$1test/screens/texts/$2.snap');

export const pinned: TestUserConfig = {
  update: process.env['UPDATE'] === '1' ? 'all' : 'none',
  resolveSnapshotPath: textsOf,
};
