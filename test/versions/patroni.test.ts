/** The migration from the oldest and the newest Patroni that Debian has. */

import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {comeAndGoBack} from '../replicas/postgresql/patroni-migration.ts';
import {PatroniCluster} from '../replicas/postgresql/patroni.ts';

for (const release of ['3.0', '4.1'] as const) {
  clusterTest(`Patroni ${release} comes to ha, and goes back`, {disk: 'none'}, async (cluster) => {
    await comeAndGoBack(await PatroniCluster.start(cluster, release), cluster.shared);
  });
}
