/** Which of the four commands runs which tests. suite.test.ts fails for a test that has none. */

import {neighbourCommit} from '../upgrade/version.ts';

/** The gate also runs what `npm test` runs. No other command repeats another one. */
export const commands = {
  test: 'npm test',
  gate: '.ci/run',
  nightly: 'npm run test:nightly',
  release: 'npm run test:release',
} as const;

export interface Suite {
  /** That of its folder in test/, if it has one. */
  readonly name: string;
  readonly command: keyof typeof commands;
  /** Its deadline: several times what it takes on two idle cores. The gate has one for all. */
  readonly minutesMax: number;
  /** Each is a script of package.json with its arguments. */
  readonly steps: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** As in .ci/run. */
const gateMinutesMax = 85;
const chaos = (stage: string): string => `chaos --stage ${stage} --seeds 4 --parallel 2`;
const database = (kind: string, rounds?: number): string =>
  `chaos --stage postgresql${kind}${rounds === undefined ? '' : ` --rounds ${rounds}`}`;

export const suites: readonly Suite[] = [
  {name: 'fast', command: 'test', minutesMax: gateMinutesMax, steps: ['test']},

  {name: 'lint', command: 'gate', minutesMax: gateMinutesMax, steps: ['lint']},
  {name: 'slow', command: 'gate', minutesMax: gateMinutesMax, steps: ['test:slow']},

  {name: 'search', command: 'nightly', minutesMax: 45, steps: ['test:search']},
  {
    name: 'seeds',
    command: 'nightly',
    minutesMax: 150,
    steps: [
      'sim --seeds 1000',
      'sim --dense --seeds 60',
      'sim --from 2000000 --seeds 500',
      'sim --from 4000000 --seeds 2000',
    ],
  },
  {name: 'planted', command: 'nightly', minutesMax: 120, steps: ['sim:planted --slow']},
  {name: 'copies', command: 'nightly', minutesMax: 30, steps: ['sim --from 5000000 --seeds 2000']},
  {name: 'fuzz', command: 'nightly', minutesMax: 90, steps: ['fuzz']},
  {name: 'upgrade', command: 'nightly', minutesMax: 60, steps: ['test:upgrade']},
  {name: 'replicas', command: 'nightly', minutesMax: 60, steps: ['test:replicas']},
  {name: 'versions', command: 'nightly', minutesMax: 90, steps: ['test:versions']},
  {name: 'documents', command: 'nightly', minutesMax: 90, steps: ['test:documents']},
  {name: 'recipes', command: 'nightly', minutesMax: 120, steps: ['test:recipes']},
  {
    name: 'chaos',
    command: 'nightly',
    minutesMax: 180,
    steps: ['disk', 'etcd', 'fence', 'majority'].map(chaos).concat(database('', 20)),
  },

  {name: 'packages', command: 'release', minutesMax: 90, steps: ['test:packages']},
  {name: 'vm', command: 'release', minutesMax: 240, steps: ['test:vm']},
  {
    name: 'mixed-chaos',
    command: 'release',
    minutesMax: 90,
    steps: [`chaos --old ${neighbourCommit} --seeds 8 --parallel 2`],
  },
  {
    name: 'postgresql-chaos',
    command: 'release',
    minutesMax: 600,
    steps: ['', '-witness', '-three'].map((kind) => database(kind)),
  },
  {name: 'load', command: 'release', minutesMax: 45, steps: ['test:load 30']},
  {name: 'mutants', command: 'release', minutesMax: 240, steps: ['mutants']},
  {
    name: 'placement',
    command: 'release',
    minutesMax: 90,
    steps: [
      'test:slow test/import/pacemaker-placement.test.ts',
      'test:slow test/import/pacemaker-failures.test.ts',
    ],
    env: {CLUSTERS: '1-200'},
  },
  {name: 'bench', command: 'release', minutesMax: 240, steps: ['bench --all']},
];

export const scriptOf = (step: string): string => step.split(' ')[0]!;

/** The suites of a command: all, or those with one of these names or scripts. */
export function selected(command: string, names: readonly string[]): readonly Suite[] {
  const own = suites.filter((suite) => suite.command === command);
  const isCalled = (suite: Suite, name: string): boolean =>
    suite.name === name || suite.steps.some((step) => scriptOf(step) === name);
  for (const name of names) {
    if (own.some((suite) => isCalled(suite, name))) continue;
    const other = suites.find((suite) => isCalled(suite, name));
    const where = other === undefined ? '' : `, which is part of ${commands[other.command]}`;
    const expected = own.map((suite) => suite.name).join(', ');
    throw new Error(`expected one of ${expected}, found "${name}"${where}`);
  }
  return own.filter((suite) => names.length === 0 || names.some((name) => isCalled(suite, name)));
}
