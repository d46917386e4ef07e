import {defineConfig} from 'vitest/config';
import {pinned} from './test/screens/pinned.ts';

// Units and simulations run anywhere. `cluster` needs root and namespaces, and runs after them.
// They take three files at a time, however many cores there are: tests wait for the most part, but
// on a busy machine a living node looks dead.
export default defineConfig({
  test: {
    ...pinned,
    projects: [
      {
        test: {
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: ['cluster', 'recipes', 'bench', 'packages', 'upgrade', 'vm'].map(
            (name) => `test/${name}/**`,
          ),
          maxWorkers: 3,
          // Its default of a second is over before a busy machine has begun.
          expect: {poll: {timeout: 15_000, interval: 25}},
          testTimeout: 60_000,
          hookTimeout: 60_000,
          sequence: {groupOrder: 0},
        },
      },
      {
        test: {
          name: 'cluster',
          include: ['test/{cluster,recipes}/**/*.test.ts'],
          maxWorkers: 3,
          // A run in which the machine stood still is repeated, twice at most.
          testTimeout: 400_000,
          hookTimeout: 60_000,
          sequence: {groupOrder: 1},
        },
      },
    ],
  },
});
