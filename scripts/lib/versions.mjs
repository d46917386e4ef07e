// `npm run test:versions`: the driver of PostgreSQL on the versions that Debian lacks, and the
// upgrade from Debian's version to the newest. micromamba installs them once, from conda-forge.

import {existsSync, rmSync, writeFileSync} from 'node:fs';
import {build} from './build.mjs';
import {installPackages} from './packages.mjs';
import {interrupted, run, say} from './process.mjs';
import {runTests} from './test.mjs';

const majors = [14, 18];
const folderOf = (major) => `/var/cache/understudy-tests/postgresql-${major}`;

async function install(major) {
  const folder = folderOf(major);
  const mark = `${folder}/.complete`;
  if (existsSync(mark)) return true;
  rmSync(folder, {recursive: true, force: true});
  const from = ['--override-channels', '-c', 'conda-forge', `postgresql=${major}`];
  if ((await run(['micromamba', 'create', '-qy', '-p', folder, ...from])) !== 0) {
    say(`PostgreSQL ${major} could not be installed. This suite needs the program micromamba`);
    return false;
  }
  writeFileSync(mark, '');
  return true;
}

export async function testVersions(args) {
  installPackages();
  process.umask(0o022);
  for (const major of majors) if (!(await install(major))) return 1;
  const built = await build();
  if (built !== 0) return built;
  const codes = [];
  for (const major of majors) {
    say(`PostgreSQL ${major}`);
    process.env.HA_TEST_POSTGRESQL = `${folderOf(major)}/bin`;
    codes.push(
      await runTests(['test/drivers/postgresql/driver.test.ts', ...args]),
      await runTests(['--config', 'test/replicas/vitest.config.ts', 'driver.test.ts', ...args]),
    );
  }
  process.env.HA_TEST_POSTGRESQL_NEXT = process.env.HA_TEST_POSTGRESQL;
  codes.push(await runTests(['--config', 'test/versions/vitest.config.ts', ...args]));
  return interrupted() || Math.max(...codes);
}
