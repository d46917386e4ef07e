// `npm run test:versions [-- 14 17 18 upgrade]`: the driver of PostgreSQL on the versions that
// Debian lacks, and the upgrade from Debian's version to the newest. micromamba installs them once,
// from conda-forge.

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
  return runTests(['--config', 'test/versions/vitest.config.ts', ...args]);
}

export async function testVersions(words) {
  const all = [...majors.map(String), 'upgrade'];
  const named = all.filter((part) => words.includes(part));
  const args = words.filter((word) => !all.includes(word));
  installPackages();
  process.umask(0o022);
  const built = await build();
  if (built !== 0) return built;
  const codes = [];
  for (const part of named.length > 0 ? named : all) {
    const [major, test] = part === 'upgrade' ? [majors.at(-1), testUpgrade] : [part, testDriver];
    codes.push((await install(major)) ? await test(major, args) : 1);
  }
  return interrupted() || Math.max(...codes);
}
