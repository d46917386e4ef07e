// `npm run test:versions [-- 14 17 18 upgrade glibc workflows]` tests the driver of PostgreSQL on
// the versions that Debian lacks, the upgrade from Debian's version to the newest, our native calls
// on the C library of RHEL 8, and the GitHub workflows. micromamba installs the programs for these
// tests once, from conda-forge.

import {build} from './build.mjs';
import {installFromConda} from './conda.mjs';
import {installPackages} from './packages.mjs';
import {interrupted, say} from './process.mjs';
import {runTests} from './test.mjs';

const majors = [14, 17, 18];
const folderOf = (major) => `/var/cache/understudy-tests/postgresql-${major}`;

const install = (major) => installFromConda(`postgresql=${major}`, folderOf(major));

async function testDriver(major, args) {
  say(`PostgreSQL ${major}`);
  process.env.HA_TEST_POSTGRESQL = `${folderOf(major)}/bin`;
  return Math.max(
    await runTests(['test/drivers/postgresql/driver.test.ts', ...args]),
    await runTests(['--config', 'test/replicas/vitest.config.ts', 'driver.test.ts', ...args]),
  );
}

function testUpgrade(major, args) {
  process.env.HA_TEST_POSTGRESQL = `${folderOf(major)}/bin`;
  process.env.HA_TEST_POSTGRESQL_NEXT = process.env.HA_TEST_POSTGRESQL;
  return runTests(['--config', 'test/versions/vitest.config.ts', 'major-upgrade', ...args]);
}

async function testGlibc(args) {
  const folder = '/var/cache/understudy-tests/glibc';
  if (!(await installFromConda('sysroot_linux-64=2.28 libstdcxx', folder))) return 1;
  return runTests(['--config', 'test/versions/vitest.config.ts', 'glibc', ...args]);
}

async function testWorkflows(args) {
  const folder = '/var/cache/understudy-tests/actionlint';
  if (!(await installFromConda('actionlint shellcheck', folder))) return 1;
  return runTests(['--config', 'test/versions/vitest.config.ts', 'workflows', ...args]);
}

async function testPart(part, args) {
  if (part === 'workflows') return testWorkflows(args);
  if (part === 'glibc') return testGlibc(args);
  const [major, test] = part === 'upgrade' ? [majors.at(-1), testUpgrade] : [part, testDriver];
  return (await install(major)) ? test(major, args) : 1;
}

export async function testVersions(words) {
  const all = [...majors.map(String), 'upgrade', 'glibc', 'workflows'];
  const named = all.filter((part) => words.includes(part));
  const args = words.filter((word) => !all.includes(word));
  installPackages();
  process.umask(0o022);
  const built = await build();
  if (built !== 0) return built;
  const codes = [];
  for (const part of named.length > 0 ? named : all) codes.push(await testPart(part, args));
  return interrupted() || Math.max(...codes);
}
