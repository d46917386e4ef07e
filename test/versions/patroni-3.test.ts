/** The migration from the Patroni of Debian 12. */

import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {comeAndGoBack} from '../replicas/postgresql/patroni-migration.ts';
import {PatroniCluster} from '../replicas/postgresql/patroni.ts';

clusterTest('Patroni 3 comes to ha, and goes back', {disk: 'none'}, async (cluster) => {
  await comeAndGoBack(await PatroniCluster.start(cluster, 3), cluster.shared);
});
