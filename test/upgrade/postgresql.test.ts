/** The recipe's pair of PostgreSQL servers goes from the last release to this one, node by node. */

import {join} from 'node:path';
import {expect} from 'vitest';
import {cutPower, equipment, faultsOf, setUp, sql} from '../chaos/postgresql/database.ts';
import {untilWell, type Database} from '../chaos/postgresql/database.ts';
import {hurried} from '../chaos/postgresql/set-up.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {projectRoot} from '../cluster/harness/node.ts';
import {formerBlocks} from '../recipes/kit/blocks.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {builtVersion, neighbourCommit} from './version.ts';

const install = (root: string): string => `ln -sf ${join(root, 'bin/ha')} /usr/local/bin/ha`;
const started = 'select pg_postmaster_start_time()';

async function setUpOld(cluster: Cluster): Promise<Database> {
  const text = install(await builtVersion(neighbourCommit));
  const old = {section: '', kind: 'sh', places: ['both'], text} as const;
  return setUp(cluster, [old, ...hurried(formerBlocks('postgresql-0.4'), '3s')]);
}

async function stopDaemon(machine: Machine): Promise<void> {
  await machine.type(`ha daemon stop --keep --yes\n${install(projectRoot)}`);
}

for (const first of ['standby', 'primary'] as const) {
  clusterTest(`the ${first} is upgraded first, and commits go on`, equipment, async (cluster) => {
    const database = await setUpOld(cluster);
    const {machines, clients} = database;
    const upgrade = async (machine: Machine): Promise<void> => {
      const {primary} = await untilWell(database);
      const before = await Promise.all(machines.map((one) => sql(one, started)));
      await stopDaemon(machine);
      await clients.served(primary.node);
      await machine.type('systemctl start ha');
      expect((await untilWell(database)).primary).toBe(primary);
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

    await cutPower(cluster, roles.primary);
    await clients.served(roles.standby.node);
    expect(await faultsOf(database)).toEqual([]);
  });
}
