/** pg_receivewal streams through the service's address, from a slot that `physical_slots` names. */

import {expect} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {cutPower, dataFolder, serviceAddress, sql} from '../../chaos/postgresql/database.ts';
import {untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced} from '../../chaos/postgresql/set-up.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {naming} from '../../naming.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {callsOf, daemonLogOf, storiesOn, untilStatus} from './story.ts';

const keys = 'physical_slots = barman\nslot_limit = 128m\n';
const story = storiesOn(
  replaced(
    replaced(recipeSection('Set up'), 'type = postgresql\n', `$&${keys}`),
    ' >/etc/ha/db.hba\n',
    `$&echo 'host replication barman 10.50.0.0/24 scram-sha-256' >>/etc/ha/db.hba\n`,
  ),
);
const slot = `from pg_replication_slots where slot_name = 'barman'`;
const positionOn = (machine: Machine): Promise<string> =>
  sql(machine, `select restart_lsn ${slot}`);
const archive = '/var/lib/postgresql/received';

/** Writes new segments, and lets both servers remove all WAL that no slot retains. */
async function recycle(primary: Machine, standby: Machine, segments: number): Promise<void> {
  await sql(primary, 'select pg_switch_wal(); checkpoint;'.repeat(segments));
  const end = await sql(primary, 'select pg_current_wal_lsn()');
  await untilSql(standby, `select pg_last_wal_replay_lsn() >= '${end}'`);
  await sql(standby, 'checkpoint');
}

const createRole = `do $$ begin create role barman login replication password 'secret';
  exception when duplicate_object then end $$;`;

/** Receives all WAL up to now on node1, whose directory stands for the backup server's. */
async function receive(node1: Machine, primary: Machine): Promise<void> {
  await sql(primary, `${createRole} select pg_current_xact_id(); select pg_switch_wal()`);
  const end = await sql(primary, 'select pg_current_wal_flush_lsn()');
  await node1.type(`mkdir -p ${archive}; PGPASSWORD=secret setsid pg_receivewal --synchronous \
    -h ${serviceAddress} -U barman --slot barman --no-loop -s 1 -D ${archive} >/dev/null 2>&1 &
    echo $! >/tmp/wal.pid`);
  await untilSql(primary, `select restart_lsn >= '${end}' ${slot}`);
  await node1.type('kill -INT $(cat /tmp/wal.pid)');
  await untilSql(primary, `select not active ${slot}`);
}

async function expectNoGap(node1: Machine, timelines: number): Promise<void> {
  const names = (await node1.type(`ls ${archive}`)).match(/\b[0-9A-F]{24}\b/g)!;
  const numbers = [...new Set(names.map((name) => Number.parseInt(name.slice(16), 16)))];
  expect(Math.max(...numbers) - Math.min(...numbers) + 1).toBe(numbers.length);
  expect(new Set(names.map((name) => name.slice(0, 8))).size).toBe(timelines);
}

story('a late consumer continues after a switchover, a failover and a rewind', async (scene) => {
  const {cluster, primary: node1, standby: node2, clients} = scene;
  await receive(node1, node1);
  const confirmed = await positionOn(node1);
  await recycle(node1, node2, 3);
  await untilSql(node2, `select restart_lsn ${slot}`, confirmed);

  await node1.type('ha switch db');
  await untilWell(scene);
  expect(await positionOn(node2)).toBe(confirmed);
  await receive(node1, node2);
  await recycle(node2, node1, 3);
  await untilSql(node1, `select restart_lsn ${slot}`, await positionOn(node2));

  await cluster.network.impair({from: node2.name, to: node1.name, link: 0});
  await sql(node2, 'set synchronous_commit = local; create table unconfirmed ()');
  await cutPower(cluster, node2);
  await clients.served(node1.node);
  await cluster.network.heal();
  await node2.powerOn();
  await untilWell(scene);
  expect(callsOf(node2, 'pg_rewind')).toBe(1);
  await receive(node1, node1);
  await untilSql(node2, `select restart_lsn ${slot}`, await positionOn(node1));
  await expectNoGap(node1, 3);
});

story('a switchover to a new clone waits for the consent or the consumer', async (scene) => {
  const {primary: node1, standby: node2} = scene;
  await recycle(node1, node2, 2);
  await node2.type(`ha daemon stop --yes; rm -r ${dataFolder}; systemctl start ha`);
  await untilSql(node2, `select count(*) ${slot}`, '1');
  await untilWell(scene);
  const {code, stderr} = await node1.node.exec(['ha', 'switch', 'db']);
  expect([code, stderr]).toEqual([exitCodes.unsafe, naming('barman')]);
  await receive(node1, node1);
  await node1.type('ha switch db');
  await untilWell(scene);
  await receive(node1, node2);
  await expectNoGap(node1, 4);
});

story("a consumer with a node's name does not stand in for that node", async (scene) => {
  const {primary, standby, clients} = scene;
  await sql(primary, createRole);
  await primary.type(`mkdir /tmp/wal; PGAPPNAME=${standby.name} PGPASSWORD=secret setsid \
    pg_receivewal --synchronous -h ${serviceAddress} -U barman --slot barman -n -D /tmp/wal \
    >/dev/null 2>&1 & echo $! >/tmp/wal.pid`);
  await untilSql(primary, `select current_setting('synchronous_standby_names') = ''`);
  await untilStatus(primary, ({alarms}) => JSON.stringify(alarms).includes('application_name'));
  await clients.served(primary.node);
  await primary.type('kill $(cat /tmp/wal.pid)');
});

story('retained WAL and an invalidated slot are reported', async ({primary, standby}) => {
  const untilReported = (machine: Machine, word: string) =>
    untilStatus(machine, ({alarms}) => new RegExp(`barman.*${word}`).test(JSON.stringify(alarms)));
  await recycle(primary, standby, 11);
  for (const machine of [primary, standby]) await untilReported(machine, 'slot_limit');
  await sql(primary, `alter system set max_slot_wal_keep_size = '96MB'; select pg_reload_conf()`);
  await waitFor('the slot is invalid', async () => {
    return (await sql(primary, `checkpoint; select wal_status ${slot}`)).endsWith('lost');
  });
  await untilSql(standby, `select count(*) ${slot}`, '0');
  await untilReported(primary, 'invalidated');
  await sql(
    primary,
    `alter system reset max_slot_wal_keep_size; select pg_reload_conf();
    select pg_drop_replication_slot('barman')`,
  );
  await untilSql(standby, `select count(*) ${slot}`, '1');
});

story('a slot that is removed from the key is dropped on the standby', async (scene) => {
  const {primary, standby} = scene;
  await sql(standby, `select pg_create_physical_replication_slot('mine')`);
  await primary.type(`sed -i /^physical_slots/d /etc/ha/db.conf; ha apply`);
  await untilSql(standby, `select count(*) ${slot}`, '0');
  await untilStatus(primary, ({alarms}) => JSON.stringify(alarms).includes('barman'));
  await sql(primary, `select pg_drop_replication_slot('barman')`);
  await sql(standby, `select pg_drop_replication_slot('mine')`);
});

story('no consumer delays a shutdown, and no slot of ha holds VACUUM back', async (scene) => {
  const {primary, standby, machines} = scene;
  for (const machine of machines)
    await sql(
      machine,
      `alter system set hot_standby_feedback = on; alter system set wal_level = logical;
        select pg_reload_conf();`,
    );
  await primary.type('ha restart db');
  await untilSql(primary, 'select count(xmin) > 0 from pg_replication_slots');
  await primary.type(`cd /; setsid runuser -u postgres -- pg_recvlogical -d postgres -S feed \\
    --create-slot --start --no-loop -f /dev/null >/dev/null 2>&1 &`);
  await untilSql(
    primary,
    `select count(*) = 1 from pg_stat_replication
    where application_name = 'pg_recvlogical' and state = 'streaming'`,
  );
  await primary.type('pkill -STOP -x pg_recvlogical');
  await sql(primary, 'create table churn as select generate_series(1, 100)');
  const crashes = (): Promise<string> =>
    primary.type("grep -c 'system was interrupted' /run/logs/postgresql.log || true");
  const earlier = await crashes();
  await primary.type('ha switch db --yes; pkill -KILL -x pg_recvlogical');
  expect(daemonLogOf(primary)).toContain('disconnecting the consumers');
  await untilSql(primary, `select pg_is_in_recovery()`);
  expect(await crashes()).toBe(earlier);
  await sql(standby, 'delete from churn');
  await untilSql(standby, `vacuum churn; select pg_relation_size('churn') = 0`);
});
