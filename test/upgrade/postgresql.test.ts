/**
 * The recipe's pair of PostgreSQL servers goes from the last release to this one, in both ways of
 * docs/upgrade.md, while clients commit.
 */

import {join} from 'node:path';
import {expect} from 'vitest';
import {cutPower, equipment, faultsOf, setUp, sql} from '../chaos/postgresql/database.ts';
import {untilWell, type Database} from '../chaos/postgresql/database.ts';
import {hurried, recipeSection, type Blocks} from '../chaos/postgresql/set-up.ts';
import {afterInit, plugWitness} from '../chaos/postgresql/stages.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {projectRoot} from '../cluster/harness/node.ts';
import {askView} from '../cluster/kit/status.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {programs} from '../recipes/kit/programs.ts';
import {builtVersion, neighbourCommit} from './version.ts';

/** The first folder in the PATH of a machine's shell, and the place where scripts look. */
const install = (root: string): string =>
  `for to in ${programs.path} /usr/local/bin; do ln -sf ${join(root, 'bin/ha')} $to/ha; done`;
const stopAndInstall = `ha daemon stop --keep --yes\n${install(projectRoot)}`;
const started = 'select pg_postmaster_start_time()';

/** The version number does not tell, because it changes only when a release is made. */
async function expectRelease({node}: Machine, root: string): Promise<void> {
  const words = await node.must(['cat', `/proc/${(await askView(node)).pid}/cmdline`]);
  expect(words).toContain(`${join(root, 'bin/ha')} daemon`);
}

const recipe = (): Blocks => hurried(recipeSection('Set up'), '3s');

async function setUpOld(cluster: Cluster, blocks: Blocks): Promise<Database> {
  const root = await builtVersion(neighbourCommit);
  const old = {section: '', kind: 'sh', places: ['both'], text: install(root)} as const;
  const database = await setUp(cluster, [old, ...blocks]);
  for (const machine of database.machines) await expectRelease(machine, root);
  return database;
}

clusterTest('the nodes are upgraded by hand, and commits go on', equipment, async (cluster) => {
  const database = await setUpOld(cluster, afterInit(recipe(), await plugWitness(cluster)));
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
  await upgrade(roles.standby);

  // Each release hands over to the other one.
  for (const next of [roles.standby, roles.primary]) {
    await next.type('ha switch db --wait=90s');
    expect((await untilWell(database)).primary).toBe(next);
  }
  await upgrade(roles.primary);
  await cutPower(cluster, roles.primary);
  await clients.served(roles.standby.node);
  expect(await faultsOf(database)).toEqual([]);
});

clusterTest('ha patch upgrades both nodes', equipment, async (cluster) => {
  const database = await setUpOld(cluster, recipe());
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
  expect(await faultsOf(database)).toEqual([]);
});
