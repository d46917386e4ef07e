import {defineConfig} from 'vitest/config';
import {pinned} from '../screens/pinned.ts';

export default defineConfig({
  test: {
    ...pinned,
    name: 'versions',
    include: ['test/versions/**/*.test.ts'],
    globalSetup: 'test/suite/own-cgroup.ts',
    expect: {poll: {timeout: 15_000, interval: 25}},
    testTimeout: 600_000,
    hookTimeout: 120_000,
  },
});
