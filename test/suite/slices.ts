/** All tests, in slices of at most 20 minutes. suite.test.ts fails for a test that has none. */

import {neighbourCommit} from '../upgrade/version.ts';
import {extras, guides} from './fast.ts';

/** On two idle cores. */
export const minutesMax = 20;
/** A slice is ended after so many minutes. Its first run may have to build a machine. */
export const deadlineMinutes = 3 * minutesMax;

export interface Slice {
  /** `SUITE` or `SUITE/PART`. The suite has the name of its folder in test/, if it has one. */
  readonly name: string;
  /** Each is a script of package.json with its arguments. */
  readonly steps: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Each run plays `count` seeds that no earlier run has played. Its steps get `--from`. */
  readonly seeds?: {readonly first: number; readonly count: number};
  /**
   * - idle: it only computes, so it runs beside the others, in the time that they leave
   * - alone: it measures, or fills the machine
   */
  readonly runs?: 'idle' | 'alone';
}

export const suiteOf = ({name}: Slice): string => name.split('/')[0]!;
export const scriptOf = (step: string): string => step.split(' ')[0]!;

const alone = (slice: Slice): Slice => ({...slice, runs: 'alone'});

/** `count` slices, with the step that `stepOf` makes for each number from 1 on. */
function numbered(name: string, count: number, stepOf: (number: number) => string): Slice[] {
  return Array.from({length: count}, (_, index) => ({
    name: `${name}${index + 1}`,
    steps: [stepOf(index + 1)],
  }));
}

/** A slice for each part. A part has the files of the suite's folder that begin with its words. */
function byFiles(suite: string, parts: Readonly<Record<string, string>>): Slice[] {
  return Object.entries(parts).map(([part, words]) => {
    const files = words.split(' ').map((word) => `test/${suite}/${word}`);
    return {name: `${suite}/${part}`, steps: [`test:${suite} ${files.join(' ')}`]};
  });
}

function simulated(part: string, first: number, count: number, more = ''): Slice {
  const steps = [`sim --keep-going --seeds ${count}${more}`];
  return {name: `seeds/${part}`, steps, seeds: {first, count}, runs: 'idle'};
}

function chaos(name: string, options: string, count: number, first = 1): Slice {
  const unit = options.includes('postgresql') ? 'rounds' : 'seeds';
  return {name, steps: [`chaos ${options} --${unit} ${count}`], seeds: {first, count}};
}

/** 100 rounds for each stage. The seeds of its five slices are a million apart. */
function postgresqlChaos(stage: string): Slice[] {
  return [1, 2, 3, 4, 5].map((number) =>
    chaos(`${stage}-chaos/${number}`, `--stage ${stage}`, 20, (number - 1) * 1_000_000 + 1),
  );
}

const slow = 'test --clean-root --slow';
/** Fast tests whose daemons do more as root: they make cgroups. */
const alsoAsRoot = 'test/promises/surroundings test/demo';

/** The first seed and the count, for each kind of run. The gate always plays the same ones. */
const gateSeeds = [
  [1, 42],
  [3_000_000, 20],
  [4_000_000, 20],
  [5_000_000, 20],
  [6_000_000, 20],
  [7_000_000, 45],
  [13_000_000, 10],
  [15_900_000, 10],
  [16_000_000, 10],
].map(([first, count]) => `sim --keep-going --seeds ${count} --from ${first}`);

export const slices: readonly Slice[] = [
  // The cluster tests wait for the most part, which leaves enough time for the lint and the seeds.
  {name: 'gate/lint', steps: ['lint'], runs: 'idle'},
  {name: 'gate/seeds', steps: gateSeeds, runs: 'idle'},
  {name: 'gate/cluster', steps: [`${slow} --project=cluster`]},
  ...[
    {name: 'gate/fast', steps: ['test --clean-root --stranger']},
    {name: 'gate/programs', steps: [`${slow} --project=!cluster`, `${slow} ${alsoAsRoot}`]},
  ].map(alone),

  simulated('storms', 300_000, 200),
  simulated('dense', 610_000, 40, ' --dense'),
  simulated('clones', 2_300_000, 200),
  simulated('hiccups', 3_300_000, 400),
  simulated('edits', 4_300_000, 400),
  simulated('copies', 5_300_000, 400),
  simulated('pauses', 5_930_000, 200),
  simulated('meddling', 6_300_000, 400),
  simulated('media', 7_300_000, 2_000),
  simulated('short-storms', 10_300_000, 200),
  simulated('short-clones', 12_300_000, 100),
  simulated('short-hiccups', 13_300_000, 400),
  simulated('short-edits', 14_300_000, 300),
  simulated('short-copies', 15_300_000, 500),
  simulated('short-pauses', 15_930_000, 200),
  simulated('short-meddling', 16_300_000, 500),
  simulated('short-media', 17_300_000, 1_000),
  ...byFiles('search', {
    models: 'model',
    proofs: 'etcd fence quorum',
    promises: 'power-cut seeds operator coverage',
  }),
  ...numbered('planted/', 4, (number) => `sim:planted --shard ${number}/4`),
  {name: 'mutants/machine', steps: ['mutants fsm/']},
  {name: 'mutants/judge', steps: ['mutants judge/ arbitration/']},
  {name: 'mutants/ownership', steps: ['mutants ownership/']},
  {name: 'mutants/guard', steps: ['mutants guard/']},
  ...[1, 2].map((number) => ({name: `fuzz/${number}`, steps: [`fuzz --shard ${number}/2`]})),

  {name: 'upgrade', steps: ['test:upgrade']},
  ...byFiles('documents', {
    freebsd: 'freebsd hast-carp',
    cloud: 'cloud-',
    illumos: 'zfs-iscsi',
    routed: 'bgp live-migration routes virtual-mac',
    play: 'play.test',
    arrays: 'array-proxy clones remote-copy',
    guides: 'getting-started openha opensvc restore standby-storage',
  }),
  ...Object.entries({guides, extras}).map(([name, files]) => ({
    name,
    steps: [`test:slow ${files.map((one) => `test/${one}.test.ts`).join(' ')}`],
  })),
  ...byFiles('replicas', {
    postgresql: 'postgresql',
    others: 'clone mariadb order pgsqlms redis role-screens',
  }),
  ...byFiles('providers', {pair: 'agents pair', clients: 'clients'}),
  {name: 'versions/14', steps: ['test:versions 14']},
  {name: 'versions/17', steps: ['test:versions 17']},
  {name: 'versions/18', steps: ['test:versions 18']},
  {name: 'versions/upgrade', steps: ['test:versions upgrade']},
  {name: 'glibc/2.28', steps: ['test:versions glibc']},
  {name: 'workflows', steps: ['test:versions workflows']},
  ...numbered('recipes/', 4, (number) => `test:recipes --shard=${number}/4`),
  ...['placement', 'failures'].map((part) => ({
    name: `pacemaker/${part}`,
    steps: [`test:slow test/import/pacemaker-${part}.test.ts`],
    env: {CLUSTERS: '1-200'},
  })),

  ...['disk', 'etcd', 'fence', 'majority'].map((stage) =>
    chaos(`chaos/${stage}`, `--stage ${stage} --parallel 2`, 4),
  ),
  ...['disk', 'etcd', 'majority'].map((stage) =>
    chaos(`chaos/short-${stage}`, `--stage ${stage} --short --parallel 5`, 20),
  ),
  chaos('chaos/bucket', '--stage bucket --short --parallel 4', 10),
  ...['faulty-bucket', 'faulty-etcd'].map((stage) =>
    chaos(`chaos/${stage}`, `--stage ${stage} --short --parallel 3`, 10),
  ),
  chaos('chaos/short-mixed', `--old ${neighbourCommit} --short --parallel 4`, 8),
  ...[1, 2].map((number) =>
    chaos(`chaos/mixed-${number}`, `--old ${neighbourCommit} --parallel 2`, 4, number * 1_000_000),
  ),
  ...['postgresql', 'postgresql-witness', 'postgresql-three'].flatMap(postgresqlChaos),
  ...['postgresql-lease', 'postgresql-fence-witness'].flatMap(postgresqlChaos),
  ...['postgresql-bucket', 'postgresql-etcd'].map((stage) =>
    chaos(`chaos/${stage}`, `--stage ${stage} --parallel 2`, 40),
  ),

  ...byFiles('packages', {
    install: 'content install npm rpm',
    operations: 'ansible patch',
    debian13: 'debian13',
    release: 'release',
    repository: 'repository',
  }),
  ...[
    ...byFiles('vm', {
      watchdogs: 'daemons udev watchdog',
      disks: 'disks nfs reservation rsync-snap targets',
      drbd: 'drbd',
      openzfs: 'openzfs',
      openha: 'openha',
      hast: 'hast-twin',
      plain: 'zfs-plain',
      encrypted: 'zfs-encrypted',
      selinux: 'selinux',
      arm: 'arm',
    }),
    {name: 'load', steps: ['test:load 18']},
    {name: 'bench/address', steps: ['bench keepalived clients']},
    {name: 'bench/daemon', steps: ['bench engine codec journal cli daemon starts ready parallel']},
    {name: 'bench/takeover', steps: ['bench cluster many proof guard web']},
    {name: 'bench/storage', steps: ['bench arrays luns replication hast carp']},
    {name: 'bench/largest', steps: ['bench growth reload --commands addresses']},
    {name: 'bench/growth', steps: ['bench growth --commands single']},
    {name: 'bench/allservices', steps: ['bench growth --commands allservices']},
    {name: 'bench/regressions', steps: ['bench regressions --commands idle,apply,simulate']},
    {name: 'bench/regressions-addresses', steps: ['bench regressions --commands addresses']},
    {name: 'bench/regressions-reload', steps: ['bench regressions --commands reload']},
    {name: 'bench/hiccups', steps: ['bench hiccups']},
    {name: 'bench/keepalived', steps: ['bench comparison --setups address,lease']},
    ...['fencing', 'postgresql'].flatMap((setUp) =>
      ['crash,panic', 'switchover,partition'].map((faults, index) => ({
        name: `bench/${setUp}-${index + 1}`,
        steps: [`bench comparison --setups ${setUp} --events ${faults}`],
      })),
    ),
  ].map(alone),
];

/** The slices with these names, or of these suites. */
export function named(names: readonly string[]): readonly Slice[] {
  const isCalled = (slice: Slice, name: string): boolean =>
    [slice.name, suiteOf(slice)].includes(name);
  const unknown = names.find((name) => !slices.some((slice) => isCalled(slice, name)));
  if (unknown !== undefined) {
    const parts = slices.filter((slice) => unknown.startsWith(`${suiteOf(slice)}/`));
    const known = parts.length > 0 ? parts.map(({name}) => name) : slices.map(suiteOf);
    throw new Error(`expected one of ${[...new Set(known)].join(', ')}, found "${unknown}"`);
  }
  return slices.filter((slice) => names.some((name) => isCalled(slice, name)));
}
