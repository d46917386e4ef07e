import {defineConfig} from 'vitest/config';
import {pinned} from '../screens/pinned.ts';

export default defineConfig({
  test: {
    ...pinned,
    name: 'providers',
    include: ['test/providers/**/*.test.ts'],
    globalSetup: 'test/suite/own-cgroup.ts',
    maxWorkers: 2,
    expect: {poll: {timeout: 15_000, interval: 25}},
    testTimeout: 600_000,
    hookTimeout: 120_000,
  },
});
