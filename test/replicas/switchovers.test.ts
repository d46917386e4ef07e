/** Switches Redis and MariaDB back and forth under load. `SWITCHOVERS` sets the number of rounds. */

import {vi} from 'vitest';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {mariadbDatabase, redisDatabase, switchUnderLoad} from '../cluster/kit/switchovers.ts';
import {recipeBlocks} from '../recipes/kit/blocks.ts';
import {Machine} from '../recipes/kit/machine.ts';
import {untilReady} from '../recipes/kit/ready.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';

const rounds = Number(process.env['SWITCHOVERS'] ?? 15);
vi.setConfig({testTimeout: 600_000 + rounds * 60_000});

const redisSettings = `printf '%s\\n' 'dir /var/lib/redis' 'appendonly yes' 'requirepass some-words' \\
  'masterauth some-words' 'port 6380' 'repl-diskless-sync-delay 0' >/etc/redis/redis.conf`;
const redisService = `cat >/etc/ha/cache.conf <<END
[DEFAULT]
nodes = node1 node2
[ocf#1]
type = redis
promotable = yes
port = 6380
timeout = 2m
check_timeout = 1m
END
ha apply`;

clusterTest(
  'no switchover loses a confirmed write, or keeps a copy of the data',
  {bmcs: true, disk: 'none'},
  async (cluster) => {
    const machines = await Machine.install(cluster, {});
    const blocks = recipeBlocks('mariadb-replication');
    await typeBlocks(
      machines,
      blocks.filter(({section}) => section.startsWith('Set up')),
    );
    for (const machine of machines) await machine.type(redisSettings);
    await machines[0]!.type(
      `mariadb app -e 'create table series (number bigint)'\n${redisService}`,
    );
    const client = `REDISCLI_AUTH=some-words ${redisDatabase.client}`;
    const databases = {db: mariadbDatabase, cache: {...redisDatabase, port: 6380, client}};
    await untilReady(machines, 'cache');
    await Promise.all(
      Object.entries(databases).map(([service, database]) =>
        switchUnderLoad({nodes: cluster.nodes, service, database, rounds}),
      ),
    );
    await untilReady(machines, 'db');
  },
);
