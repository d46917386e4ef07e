import {expect} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {must} from '../cluster/harness/command.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {Terminal} from '../cluster/kit/terminal.ts';
import {Witness} from '../cluster/kit/witness.ts';
import {packagesOf} from './kit/bare.ts';
import {recipeBlocks, type PageBlock} from './kit/blocks.ts';
import type {Machine} from './kit/machine.ts';
import {postgresqlTraffic} from './kit/postgresql.ts';
import {untilReady} from './kit/ready.ts';
import {recipeTest} from './kit/recipe-test.ts';
import {typeBlocks} from './kit/type-blocks.ts';

/**
 * Begins new WAL files, and drops the old ones, as more than `slot_limit` would. Writing that
 * much takes longer than `wal_sender_timeout`, so the WAL sender of a dead standby is ended first.
 * If the checkpoint had to end it, it would block on its full socket, and the checkpoint with it.
 */
const churn = `cd /; runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<'END'
select pg_terminate_backend(pid) from pg_stat_replication where reply_time < now() - interval '2s';
alter system set max_slot_wal_keep_size = '1MB';
select pg_reload_conf();
${'select pg_switch_wal(); checkpoint;\n'.repeat(6)}
alter system reset max_slot_wal_keep_size;
select pg_reload_conf();
END`;

const fencing = recipeBlocks('postgresql-replication').filter(
  ({section}) => section === 'Add fencing',
);

let accessCode = '';

/** Types the command on the witness, and the one that asks for its access code. */
async function typeOwn({places, text}: PageBlock, cluster: Cluster): Promise<boolean> {
  if (places.includes('witness')) {
    const witness = await Witness.plug(cluster);
    // The page's witness has a single address.
    await must(['ip', '-n', cluster.network.namespaceOf('witness'), 'addr', 'flush', 'eth1']);
    accessCode = (await witness.must(...text.trim().split(' ').slice(1))).trim();
    await witness.startPort();
    return true;
  }
  if (!text.startsWith('$ ha witness ')) return false;
  const node = cluster.nodes.find(({name}) => places.includes(name))!;
  const terminal = await Terminal.type(node, text.slice(2).trim());
  await terminal.answers('Code: ', accessCode);
  const {code, screen} = await terminal.ends();
  expect(code, screen).toBe(0);
  return true;
}

async function addFencing(_cluster: Cluster, machines: readonly Machine[]): Promise<void> {
  const active = await untilReady(machines, 'db');
  const other = machines.find((one) => one !== active)!;
  const fenceOfOther = async () => (await askStatus(active.node)).nodes[other.name]!.fence;
  const query = `cd /; runuser -u postgres -- psql -XtAc 'select pg_postmaster_start_time()'`;
  const startedAt = await active.type(query);
  expect(await fenceOfOther()).toBeFalsy();
  await typeBlocks(machines, fencing);
  await untilReady(machines, 'db');
  expect(await fenceOfOther()).toMatchObject({seenOn: true});
  expect(await active.type(query)).toBe(startedAt);
}

recipeTest('postgresql-replication', {
  ...postgresqlTraffic,
  service: 'db',
  watched: 'postgres',
  machines: {bmcs: true},
  packages: packagesOf(fencing, 'node1'),
  churn,
  typeOwn,
  after: addFencing,
});
