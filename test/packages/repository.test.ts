/** Debian 13 installs and upgrades from the signed repository, with the commands of the manual. */

import {spawn} from 'node:child_process';
import {mkdtemp, rm} from 'node:fs/promises';
import {join} from 'node:path';
import {expect, onTestFinished} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {formerBlocks} from '../recipes/kit/blocks.ts';
import {Client} from '../recipes/kit/client.ts';
import {postgresqlTraffic} from '../recipes/kit/postgresql.ts';
import {untilReady} from '../recipes/kit/ready.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';
import {projectRoot} from '../tidy/files.ts';
import {joinedVersion, lastRelease, neighbourCommit} from '../upgrade/version.ts';
import {chooseCipher, debian13Test, type Debian13} from './debian13.ts';
import {block} from './manual.ts';
import {
  cloneTree,
  commit,
  commitTree,
  makeKeyring,
  releaseCommand,
  shell,
  stopAgent,
} from './signed-release.ts';
import {version} from './version.ts';

const url = 'http://10.50.0.78';
/** With the tilde, apt sees an upgrade even before the version of this tree has been raised. */
const oldVersion = `${lastRelease}.0~old`;
const addRepository = block('docs/install.md', 'understudy.sources').replaceAll(
  'https://example.net/understudy',
  url,
);
const install = block('docs/install.md', 'apt install understudy');
const upgrade = block('docs/upgrade.md', '--only-upgrade');
let served: string;

/** Builds the package of the last release with that release's own scripts. */
async function buildOldPackage(work: string, target: string): Promise<void> {
  const page = `await (await import('./scripts/lib/build.mjs')).buildPage('dist/page')`;
  const options = `--version ${oldVersion} --target ${target}`;
  // Those scripts treat every file below node_modules as a library, so they run in a copy.
  // They take the package's date from the last commit.
  await shell(
    work,
    `cp -a ${await joinedVersion(neighbourCommit)} old; cd old
    git init --quiet; ${commit} --allow-empty
    ${process.execPath} --input-type=module --eval "${page}"
    ${process.execPath} scripts/package/main.mjs --fast ${options} amd64`,
  );
}

async function supply(packages: string): Promise<void> {
  served = join(packages, 'release');
  const work = await mkdtemp('/var/tmp/ha-release-');
  const keys = join(work, 'keys');
  try {
    await makeKeyring(keys);
    await commitTree(join(work, 'origin'));
    await cloneTree(join(work, 'origin'), join(work, 'clone'));
    // The suite has already built these sources.
    await shell(work, 'cp -a "$FROM/dist" clone; touch clone/dist/.built', {FROM: projectRoot});
    const command = `${releaseCommand} --key release --url ${url} --target ${served} amd64`;
    await shell(join(work, 'clone'), command, {GNUPGHOME: keys});
    await buildOldPackage(work, packages);
  } finally {
    await stopAgent(keys);
    await rm(work, {recursive: true, force: true});
  }
}

/** Starts a web server in the cluster's network, and makes it the machines' only source. */
async function useRepository({network}: Cluster, machines: readonly Debian13[]): Promise<void> {
  await network.plug('mirror', 78);
  const enter = ['netns', 'exec', network.namespaceOf('mirror')];
  const server = spawn('ip', [...enter, 'busybox', 'httpd', '-f', '-h', served], {stdio: 'ignore'});
  onTestFinished(() => void server.kill());
  for (const machine of machines) {
    await machine.type('apt install curl; rm /etc/apt/sources.list');
    await waitFor('the web server answers', () => machine.type(`curl -fsS ${url}/InRelease`));
    await machine.type(addRepository);
  }
}

/** Runs commands while one byte of a served file is changed, and returns their output. */
async function withTampered(name: string, machine: Debian13, commands: string): Promise<string> {
  const change = `printf '\\001' | dd of=${name} bs=1 seek=70 conv=notrunc`;
  await shell(served, `cp ${name} ../intact; ${change}`);
  const output = await machine.type(`(${commands}) 2>&1 || echo "exit $?"`);
  await shell(served, `mv ../intact ${name}`);
  return output;
}

async function expectOnlyIntactInstalls(machine: Debian13): Promise<void> {
  const index = await withTampered('InRelease', machine, 'apt update');
  expect(index).toMatch(/is not signed[^]*exit 100/);
  const deb = `understudy_${version}_amd64.deb`;
  expect(await withTampered(deb, machine, install)).toMatch(/Hash Sum mismatch[^]*exit 100/);
  await machine.type(`test ! -e /usr/bin/ha\n${install}`);
  expect(await machine.type('ha --version')).toBe(`ha ${version}\n`);
  await machine.type('apt purge understudy; apt clean');
}

const query = (machine: Debian13, text: string): Promise<string> =>
  machine.type(`cd /; runuser -u postgres -- psql -XtAc '${text}'`);

debian13Test(
  'apt refuses changed files, and upgrades a PostgreSQL pair without losing a commit',
  {bmcs: true, disk: 'none', supply},
  async (machines, cluster) => {
    const setUp = formerBlocks('postgresql-fencing');
    for (const machine of machines) await machine.type(chooseCipher);
    await typeBlocks(machines, setUp.slice(0, 1));
    await useRepository(cluster, machines);
    await expectOnlyIntactInstalls(machines[1]!);
    for (const machine of machines) {
      await machine.type(`apt install /packages/understudy_${oldVersion}_amd64.deb`);
      // A person takes more than a minute for the set-up, and by then autovacuum has done this.
      await query(machine, 'analyze');
    }
    await typeBlocks(machines, setUp.slice(1));
    const primary = await untilReady(machines, 'db');
    const standby = machines.find((machine) => machine !== primary)!;
    const started = await query(primary, 'select pg_postmaster_start_time()');
    const client = await Client.plug(cluster, postgresqlTraffic);
    await client.start();
    await client.served();

    for (const machine of [standby, primary]) {
      expect(await machine.type('ha version')).toBe(`ha ${oldVersion}\ndaemon ${oldVersion}\n`);
      const before = client.count;
      await machine.type(upgrade);
      expect(client.count).toBeGreaterThan(before);
      expect(await machine.type('ha version')).toBe(`ha ${version}\ndaemon ${version}\n`);
      expect((await untilReady(machines, 'db')).name).toBe(primary.name);
      await client.served();
    }
    expect(await query(primary, 'select pg_postmaster_start_time()')).toBe(started);
    expect(client.failedSince(0)).toEqual([]);

    // The commits must also have reached the standby.
    await primary.node.powerOff();
    await client.served();
    expect(await client.lost()).toEqual([]);
  },
);
