/**
 * The recipe's pair of PostgreSQL servers goes from the last release to this one, in both ways of
 * docs/upgrade.md, while clients commit.
 */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {cutPower, equipment, faultsOf, setUp, sql} from '../chaos/postgresql/database.ts';
import {untilWell, type Database} from '../chaos/postgresql/database.ts';
import {hurried} from '../chaos/postgresql/set-up.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {projectRoot} from '../cluster/harness/node.ts';
import {askView} from '../cluster/kit/status.ts';
import {formerBlocks} from '../recipes/kit/blocks.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {programs} from '../recipes/kit/programs.ts';
import {builtVersion, neighbourCommit} from './version.ts';

/** The first folder in the PATH of a machine's shell, and the place where scripts look. */
const install = (root: string): string =>
  `for to in ${programs.path} /usr/local/bin; do ln -sf ${join(root, 'bin/ha')} $to/ha; done`;
const stopAndInstall = `ha daemon stop --keep --yes\n${install(projectRoot)}`;
const started = 'select pg_postmaster_start_time()';

async function expectRelease({node}: Machine, root: string): Promise<void> {
  const manifest = readFileSync(join(root, 'package.json'), 'utf8');
  const {version} = JSON.parse(manifest) as {version: string};
  expect((await askView(node)).version).toBe(version);
}

async function setUpOld(cluster: Cluster): Promise<Database> {
  const root = await builtVersion(neighbourCommit);
  const old = {section: '', kind: 'sh', places: ['both'], text: install(root)} as const;
  const database = await setUp(cluster, [old, ...hurried(formerBlocks('postgresql-0.4'), '3s')]);
  for (const machine of database.machines) await expectRelease(machine, root);
  return database;
}

async function expectTakeover(database: Database): Promise<void> {
  const {primary, standby} = await untilWell(database);
  await cutPower(database.cluster, primary);
  await database.clients.served(standby.node);
  expect(await faultsOf(database)).toEqual([]);
}

for (const first of ['standby', 'primary'] as const) {
  clusterTest(`the ${first} is upgraded first, and commits go on`, equipment, async (cluster) => {
    const database = await setUpOld(cluster);
    const {machines, clients} = database;
    const upgrade = async (machine: Machine): Promise<void> => {
      const {primary} = await untilWell(database);
      const before = await Promise.all(machines.map((one) => sql(one, started)));
      await machine.type(stopAndInstall);
      await clients.served(primary.node);
      await machine.type('ha check\nsystemctl start ha');
      expect((await untilWell(database)).primary).toBe(primary);
      await expectRelease(machine, projectRoot);
      expect(await Promise.all(machines.map((one) => sql(one, started)))).toEqual(before);
    };
    const roles = await untilWell(database);
    await upgrade(roles[first]);

    // Each release hands over to the other one.
    for (const next of [roles.standby, roles.primary]) {
      await next.type('ha switch db --wait=90s');
      expect((await untilWell(database)).primary).toBe(next);
    }
    await upgrade(machines.find((one) => one !== roles[first])!);
    await expectTakeover(database);
  });
}

clusterTest('ha patch upgrades both, and they take the new key', equipment, async (cluster) => {
  const database = await setUpOld(cluster);
  const {primary, standby} = await untilWell(database);
  // As with systemd, the new daemon is no process of the command that asks for it.
  for (const {node} of database.machines) {
    const starter = 'mkfifo /run/go; read -r _ </run/go; systemctl start ha; echo >/run/go';
    await node.start(['sh', '-c', `PATH=${programs.path}:$PATH; ${starter}`], 'starter');
  }
  const command = `${stopAndInstall}\necho >/run/go; read -r _ </run/go`;
  const line = `set -e; PATH=${programs.path}:$PATH; ${command.replaceAll('\n', '; ')}`;
  await primary.type(`ha patch --run '${line}'`);
  for (const machine of database.machines) await expectRelease(machine, projectRoot);
  expect((await untilWell(database)).primary).toBe(standby);

  await primary.type('ha config set cluster cluster.lease=short\nha apply');
  await expectTakeover(database);
});
