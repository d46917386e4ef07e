/** node3 is in `drpnodes`, and the service `reads` has an address beside a standby. */

import {expect} from 'vitest';
import {cutPower, sql, untilSql} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced, withThirdNode} from '../../chaos/postgresql/set-up.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {storiesOn} from './story.ts';

const twoSites = replaced(
  withThirdNode(recipeSection('Set up')),
  '[DEFAULT]\nnodes = node1 node2 node3',
  '[DEFAULT]\nnodes = node1 node2\ndrpnodes = node3',
);
const story = storiesOn(
  replaced(twoSites, 'type = postgresql', 'type = postgresql\nawait_other_site = no'),
  {nodes: ['node1', 'node2', 'node3']},
);
const names = 'show synchronous_standby_names';
const reads = `cat >/etc/ha/reads.conf <<'END'
[DEFAULT]
nodes = node1 node2
soft_affinity = db:standby

[ip#1]
ipname = 10.50.0.101
ipdev = eth0
END
ha apply`;

const untilReadsOn = (machine: Machine): Promise<boolean> =>
  waitFor(`readers are served by ${machine.name}`, async () =>
    (await machine.type('ip address show eth0')).includes('10.50.0.101'),
  );

story('the far standby is not awaited, and a move there and back loses nothing', async (scene) => {
  const {machines, primary, standby, clients} = scene;
  const far = machines[2]!;
  expect(await sql(primary, names)).toBe(`1 ("${standby.name}")`);
  await primary.type(`ha switch db --to ${far.name} --wait=60s`);
  await clients.served(far.node);
  await untilSql(far, 'select count(*) from pg_stat_replication', '2');
  await untilSql(far, names, '');
  await far.type(`ha switch db --to ${primary.name} --wait=60s`);
  await clients.served(primary.node);
});

story(
  'the near standby takes over, and keeps the readers until the other is back',
  async (scene) => {
    const {cluster, primary, standby, clients} = scene;
    await primary.type(reads);
    await untilReadsOn(standby);
    await cutPower(cluster, primary);
    await clients.served(standby.node);
    await untilReadsOn(standby);
    await cluster.network.heal();
    await primary.powerOn();
    await untilReadsOn(primary);
  },
);
