/** The agent `pgsqlms` of the package resource-agents-paf, unchanged, with a real PostgreSQL. */

import {expect, vi} from 'vitest';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {formerBlocks} from '../recipes/kit/blocks.ts';
import {Client} from '../recipes/kit/client.ts';
import {Machine} from '../recipes/kit/machine.ts';
import {postgresqlTraffic} from '../recipes/kit/postgresql.ts';
import {activeIfReady, readyMs, untilMissed} from '../recipes/kit/ready.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';

vi.setConfig({testTimeout: 1_500_000});

/** The blocks of a recipe that make the cluster. Several takeovers follow each other. */
const clusterBlocks = formerBlocks('postgresql-fencing')
  .filter(({section, text}) => section === 'Set up' && /ha init|ha join|enable --now ha/.test(text))
  .map((block) => ({...block, text: block.text.replace('[cluster]\n', '$&damping = 0\n')}));

const asOwner = `cd /; bin=/usr/lib/postgresql/15/bin; data=/var/lib/postgresql/paf
pg() { program=$1; shift; runuser -u postgres -- $bin/$program "$@"; }
`;

/** A node must not replicate from itself while it still has the address. */
const settle = (name: string): string => `
cat >>$data/postgresql.conf <<END
primary_conninfo = 'host=10.50.0.100 application_name=${name}'
END
cat >$data/pg_hba.conf <<END
local all all trust
host replication all 10.50.0.100/32 reject
host replication all 10.50.0.0/24 trust
host all all 10.50.0.0/24 trust
END`;

const create = `${asOwner}
pg initdb -N -A trust --locale=C --wal-segsize=1 -D $data
cat >>$data/postgresql.conf <<END
listen_addresses = '*'
shared_buffers = 16MB
wal_keep_size = 64MB
wal_retrieve_retry_interval = 1s
logging_collector = on
END
${settle('node1')}
pg pg_ctl -D $data -l $data.log start
pg psql -c 'create role app login' -c 'create database app owner app'`;

const copy = (from: string, name: string): string => `${asOwner}
rm -rf $data
pg pg_basebackup -h ${from} -c fast -D $data
${settle(name)}`;

const service = `cat >/etc/ha/db.conf <<END
[DEFAULT]
nodes = node1 node2
monitor = 5s
ready_interval = 5s

[ip#1]
ipname = 10.50.0.100
ipdev = eth0

[ocf#1]
type = ocf:heartbeat:pgsqlms
promotable = yes
timeout = 2m
check_timeout = 30s
bindir = /usr/lib/postgresql/15/bin
pgdata = /var/lib/postgresql/paf
END
ha apply`;

const boot = ['install -d -o postgres -g postgres /run/postgresql'];

/**
 * Returns the active machine, once its agent has found the standby connected, and given it 1000.
 * Before that the standby is ready by a score from before the promotion. The first `monitor` of the
 * primary replaces that with -1000 if the standby has not yet reached the address.
 */
function untilFollowed(machines: readonly Machine[]): Promise<Machine> {
  const look = async (): Promise<Machine | undefined> => {
    const active = await activeIfReady(machines, 'db');
    if (active === undefined) return undefined;
    const standby = machines.find((machine) => machine !== active)!;
    const json = await standby.type('ha status db --json || true');
    return /"score": ?1000\b/.test(json) ? active : undefined;
  };
  return waitFor('the primary has given its standby a score', look, readyMs);
}

clusterTest(
  'PostgreSQL under pgsqlms goes through switches, crashes and power cuts',
  {bmcs: true, disk: 'none'},
  async (cluster) => {
    const machines = await Machine.install(cluster, {}, {setup: boot});
    const [node1, node2] = machines as [Machine, Machine];
    const client = await Client.plug(cluster, postgresqlTraffic);
    const expectWell = async (story: string, active: Machine): Promise<void> => {
      await client.served();
      expect((await untilFollowed(machines)).name, story).toBe(active.name);
      expect(await client.missing(), story).toEqual([]);
      console.info(story);
    };
    await node1.type(create);
    await node2.type(copy('node1', 'node2'));
    await node1.type(`${asOwner} pg pg_ctl -D $data stop`);
    await typeBlocks(machines, clusterBlocks);
    await node1.type(service);
    // The agent may find that the other copy has received as much, and elect that one.
    if ((await untilFollowed(machines)) === node2) await node2.type('ha switch db');
    await client.start();
    await expectWell('the first start', node1);
    await node1.type('ha switch db');
    await expectWell('a switch', node2);

    // The replication is asynchronous, so the last write must have arrived.
    await client.lost();
    const count = 'psql -XAt -U app -c "select count(*) from numbers" app';
    await waitFor(
      'node1 has all',
      async () => (await node1.type(count)) === (await node2.type(count)),
    );
    await node2.powerOff();
    client.resume();
    await client.served();
    await node2.powerOn();
    // The agent refuses the data of a primary that has crashed.
    const shows = async () => (await node2.type('ha status db || true')).includes('crashed');
    await waitFor('node2 names the cause', shows, readyMs);
    expect((await askStatus(node1.node)).stateOf('db', 'node1')).toBe('STARTED');
    await client.served();
    await node2.type(copy('node1', 'node2'));
    // `ha clear` is refused until a probe has found the new copy stopped.
    await waitFor(
      'the failed stop has ended',
      async () => (await askStatus(node2.node)).stateOf('db', 'node2') !== 'STOP_FAILED',
    );
    await node2.type('ha clear db');
    await expectWell('a power cut, and the return', node1);
    await node1.type('ha switch db');
    await expectWell('the switch back', node2);

    await node1.powerOff();
    await untilMissed(node2, node1);
    await node1.powerOn();
    await expectWell('a power cut of the standby', node2);

    await node2.type(`${asOwner} kill -KILL $(head -1 $data/postmaster.pid)`);
    await expectWell('a crash of the primary', node1);

    // The standby may be promoted, and lack the last writes.
    await Promise.all(machines.map((machine) => machine.powerOff()));
    await Promise.all(machines.map((machine) => machine.powerOn()));
    await client.served();
    await client.lost();
  },
);
