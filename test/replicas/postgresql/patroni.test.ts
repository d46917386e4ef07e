/** Migrations from Patroni 4.0. test/versions/patroni.test.ts covers other releases. */

import {expect} from 'vitest';
import {cutPower, sql} from '../../chaos/postgresql/database.ts';
import {gapOf, nowMs} from '../../chaos/postgresql/sightings.ts';
import {clusterTest} from '../../cluster/harness/cluster-test.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {untilReady} from '../../recipes/kit/ready.ts';
import {comeAndGoBack, expectNothingLost, importAndWatch} from './patroni-migration.ts';
import {PatroniCluster} from './patroni.ts';

clusterTest('Patroni 4 comes to ha, and goes back', {disk: 'none'}, async (cluster) => {
  await comeAndGoBack(await PatroniCluster.start(cluster, '4.0'), cluster.shared);
});

const three = {disk: 'none', nodes: ['node1', 'node2', 'node3']} as const;

clusterTest('three imported nodes fail over on the lease in their etcd', three, async (cluster) => {
  const site = await PatroniCluster.start(cluster, '4.0');
  const [one, two, primary] = site.machines as [Machine, Machine, Machine];
  await importAndWatch(site, cluster.shared);
  await primary.type(`ha config set db --kw class=exclusive \\
    --kw 'accept.HA_CONF_CLASS_UNSAFE=The test has no fencing.'; ha apply --yes`);
  const sinceMs = nowMs();
  await primary.type('ha import patroni --handover --yes');
  await site.served();
  expect((await untilReady(site.machines, 'db')).name).toBe(primary.name);
  console.log(`the longest time without commits: ${gapOf(site.commits(), sinceMs)} ms`);
  await cutPower(cluster, primary);
  await site.served();
  const isOne = (await sql(one, 'select pg_is_in_recovery()')) === 'f';
  await expectNothingLost(site, isOne ? one : two);
});
