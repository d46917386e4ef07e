import {availableParallelism} from 'node:os';
import {relative} from 'node:path';
import {defineConfig, type TestProjectInlineConfiguration} from 'vitest/config';
import {BaseSequencer, type TestSpecification} from 'vitest/node';
import {pinned} from './test/screens/pinned.ts';
import {needOf, replacesModules, testFiles, type Need} from './test/suite/needs.ts';
import {isNamed, long, tierOf} from './test/suite/tiers.ts';

/** Without a tier, the command line selects among all files. */
const tier = process.env['HA_TEST_TIER'] ?? '';
const files = testFiles().filter((path) => tier === '' || tier === tierOf(path));

type Settings = TestProjectInlineConfiguration['test'];

function project(name: string, include: string[], settings: Settings) {
  return {
    test: {
      name,
      include,
      // These tests wait for the most part, but on a busy machine a living node looks dead.
      maxWorkers: 4,
      // Its default of a second is over before a busy machine has begun.
      expect: {poll: {timeout: 15_000, interval: 25}},
      testTimeout: 60_000,
      hookTimeout: 60_000,
      ...settings,
    },
  };
}

/**
 * Returns the projects for one need. Node itself loads the modules, unless a test replaces some.
 */
function projects(need: Need, settings: Settings): TestProjectInlineConfiguration[] {
  const all = files.filter((path) => needOf(path) === need);
  const mocking = all.filter((path) => replacesModules(path));
  const plain = all.filter((path) => !mocking.includes(path));
  const experimental = {viteModuleRunner: false, nodeLoader: false};
  return [
    project(need, plain, {...settings, experimental}),
    ...(mocking.length === 0 ? [] : [project(`${need}-mocks`, mocking, settings)]),
  ];
}

/** A long file that starts last would keep the run waiting for it alone. */
class LongFirst extends BaseSequencer {
  override async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({moduleId}: TestSpecification): number => {
      const path = relative(this.ctx.config.root, moduleId);
      const rank = long.findIndex((pattern) => isNamed(path, pattern));
      return rank === -1 ? long.length : rank;
    };
    const ranked = (await super.sort(specifications)).map((one) => ({one, rank: rankOf(one)}));
    return ranked.toSorted((left, right) => left.rank - right.rank).map(({one}) => one);
  }
}

// One group runs after the other, so nothing keeps the processors busy beside a cluster.
export default defineConfig({
  test: {
    ...pinned,
    globalSetup: 'test/suite/own-cgroup.ts',
    sequence: {sequencer: LongFirst},
    projects: [
      ...projects('pure', {
        // Each module is loaded once for all files.
        isolate: false,
        maxWorkers: availableParallelism(),
        sequence: {groupOrder: 1},
      }),
      ...projects('processes', {sequence: {groupOrder: 2}}),
      ...projects('root', {sequence: {groupOrder: 2}}),
      // A run in which the machine stood still is repeated, twice at most.
      ...projects('cluster', {
        testTimeout: 900_000,
        hookTimeout: 600_000,
        sequence: {groupOrder: 3},
      }),
      ...projects('machines', {
        maxWorkers: 1,
        testTimeout: 1_200_000,
        hookTimeout: 1_800_000,
        sequence: {groupOrder: 4},
      }),
    ],
  },
});
