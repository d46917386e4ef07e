// `npm run test:extended [-- PART...]` runs the tests that the gate has no time for. Each part
// installs what it needs. test/suite/tiers.ts assigns the test files to the parts.

import {readdirSync} from 'node:fs';
import {build} from './build.mjs';
import {installFromConda} from './conda.mjs';
import * as packages from './packages.mjs';
import {interrupted, say} from './process.mjs';
import {runTests} from './test.mjs';

const cache = '/var/cache/understudy-tests';
/** The supported versions of PostgreSQL that Debian 12 lacks. */
const majors = [13, 14, 16, 17, 18];
const programsOf = (major) => `${cache}/postgresql-${major}/bin`;

const replicaDriverTests = () =>
  readdirSync('test/replicas', {recursive: true})
    .filter((name) => name.endsWith('-driver.test.ts'))
    .map((name) => `test/replicas/${name}`);

/** The tests of the PostgreSQL driver, which the gate runs on Debian's version. */
const driverRun = (major) => ({
  args: ['test/drivers/postgresql/driver.test.ts', ...replicaDriverTests()],
  env: {HA_TEST_POSTGRESQL: programsOf(major)},
});

/**
 * `debian` lists the packages that a part needs besides those of the gate, and `conda` maps
 * directories in the cache to packages of conda-forge. `runs` are the runs of vitest, by default a
 * single one with the part's files.
 */
const parts = {
  network: {debian: packages.networkPackages},
  recipes: {runs: [{args: ['test/recipes/'], env: {BARE: '1', LONG: '1'}}]},
  platforms: {},
  replication: {},
  resources: {},
  conformance: {},
  migration: {},
  operations: {},
  searches: {},
  play: {},
  models: {runs: [{args: ['test/search/model-'], env: {LONG: '1'}}]},
  cloud: {debian: packages.providerPackages, conda: {gcloud: 'google-cloud-sdk'}},
  versions: {
    conda: {
      ...Object.fromEntries(majors.map((one) => [`postgresql-${one}`, `postgresql=${one}`])),
      glibc: 'sysroot_linux-64=2.28 libstdcxx',
      actionlint: 'actionlint shellcheck',
    },
    runs: [
      ...majors.map(driverRun),
      {
        tier: 'versions',
        env: {HA_TEST_POSTGRESQL_NEXT: programsOf(majors.at(-1)), HA_TEST_PGBOUNCER: 'newest'},
      },
    ],
  },
  packages: {debian: packages.packagePackages},
  vm: {debian: packages.machinePackages},
};

async function runPart(name) {
  const {debian = {}, conda = {}, runs = [{tier: name}]} = parts[name];
  packages.installPackages({...packages.wanted, ...debian});
  for (const [directory, names] of Object.entries(conda)) {
    if (!(await installFromConda(names, `${cache}/${directory}`))) return false;
  }
  const codes = [];
  for (const one of runs) codes.push(await runTests(one));
  return codes.every((code) => code === 0);
}

/** Runs the named parts, or all of them, and continues after a failure. Returns the exit code. */
export async function testExtended(names) {
  const unknown = names.find((name) => !Object.hasOwn(parts, name));
  if (unknown !== undefined) {
    say(`expected some of ${Object.keys(parts).join(', ')}, found "${unknown}"`);
    return 2;
  }
  const built = await build();
  if (built !== 0) return built;
  process.env.CI = 'true';
  const results = [];
  for (const name of names.length > 0 ? names : Object.keys(parts)) {
    if (interrupted() !== 0) return interrupted();
    const beginMs = performance.now();
    const hasPassed = await runPart(name);
    results.push({name, hasPassed, minutes: (performance.now() - beginMs) / 60_000});
  }
  for (const {name, hasPassed, minutes} of results) {
    say(`${name} ${hasPassed ? 'passed' : 'FAILED'} in ${minutes.toFixed(1)} minutes`);
  }
  return results.every(({hasPassed}) => hasPassed) ? 0 : 1;
}
