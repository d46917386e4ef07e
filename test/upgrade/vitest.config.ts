import {defineConfig} from 'vitest/config';

/** The gate plays this one with the last release. */
const upgrade = process.env['HA_OLD_COMMIT'] === undefined ? [] : ['test/cluster/upgrade.test.ts'];

// One cluster at a time: two versions of the daemon, and the build of the old one before them.
export default defineConfig({
  test: {
    name: 'upgrade',
    include: ['test/upgrade/**/*.test.ts', ...upgrade],
    fileParallelism: false,
    testTimeout: 900_000,
    hookTimeout: 600_000,
  },
});
