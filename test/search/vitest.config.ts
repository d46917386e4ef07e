import {availableParallelism} from 'node:os';
import {defineConfig} from 'vitest/config';

export default defineConfig({
  test: {
    name: 'search',
    include: ['test/search/*.test.ts'],
    globalSetup: 'test/suite/own-cgroup.ts',
    // The simulator is faster in modules that Node itself has loaded.
    experimental: {viteModuleRunner: false, nodeLoader: false},
    maxWorkers: availableParallelism(),
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
