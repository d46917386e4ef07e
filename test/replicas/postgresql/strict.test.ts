/** With `synchronous_strict`, no commit is confirmed without a standby. */

import {expect} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {block, cutPower, dataFolder, sql, unblock} from '../../chaos/postgresql/database.ts';
import {serviceAddress, untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced} from '../../chaos/postgresql/set-up.ts';
import {nowMs} from '../../chaos/postgresql/sightings.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {naming} from '../../naming.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {callsOf, shutDown, storiesOn, untilStatus} from './story.ts';

const story = storiesOn(
  replaced(
    replaced(recipeSection('Set up'), 'type = postgresql\n', '$&synchronous_strict = yes\n'),
    ' >/etc/ha/db.hba\n',
    `$&echo 'local replication postgres peer' >>/etc/ha/db.hba\n`,
  ),
);
const waiting = `from pg_stat_activity where wait_event = 'SyncRep'`;
const setStrict = (machine: Machine, value: string): Promise<string> =>
  machine.type(`ha config set db --kw app#1.synchronous_strict=${value}; ha apply`);

/** Waits until the primary has dropped its standby from the quorum, and still holds commits up. */
async function untilBlocked(primary: Machine): Promise<void> {
  await untilSql(primary, `select current_setting('synchronous_standby_names') ~ 'strict'`);
  await untilSql(
    primary,
    `select exists(select ${waiting} and query_start < now() - interval '2s')`,
  );
  await untilStatus(primary, ({codes}) => codes.includes('COMMITS_WAITING'));
}

story('commits wait for a lost standby, and pg_receivewal does not replace it', async (scene) => {
  const {primary, clients} = scene;
  await primary.type(`cd /; runuser -u postgres -- sh -c 'mkdir -p /tmp/wal
    setsid pg_receivewal --synchronous -n -D /tmp/wal >/dev/null 2>&1 & echo $! >/tmp/wal.pid'`);
  const consumer = `from pg_stat_replication where application_name = 'pg_receivewal'`;
  await untilSql(primary, `select state ${consumer}`, 'streaming');
  const starts = callsOf(primary, 'pg_ctl start');
  await block(primary);
  await untilSql(
    primary,
    `select exists(select ${waiting} and query_start < now() - interval '1s')`,
  );
  const confirmed = clients.confirmed;
  await untilBlocked(primary);
  // The health check makes a test write after 15 s, and gives up on it after another 30 s.
  await untilSql(
    primary,
    `select exists(select ${waiting} and query_start < now() - interval '25s')`,
  );
  await untilSql(
    primary,
    `select exists(select ${waiting} and query_start < now() - interval '50s')`,
  );
  expect(await sql(primary, `select sync_state ${consumer}`)).toBe('async');
  expect(await primary.type('ha status || :')).toEqual(
    naming('synchronous_strict', 'ha config set db'),
  );
  expect((await primary.node.exec(['ha', 'status', '--check'])).code).not.toBe(0);
  expect([clients.confirmed, callsOf(primary, 'pg_ctl start')]).toEqual([confirmed, starts]);
  await unblock(primary);
  await clients.served(primary.node);
  await primary.type('kill $(cat /tmp/wal.pid)');
});

story('after a failover, commits wait until the former primary is rewound', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  // Over a second link, the primary could report that the standby has missed this write.
  await cluster.network.cut(primary.name);
  await sql(primary, 'set synchronous_commit = local; create table unconfirmed ()');
  const cutMs = nowMs();
  await cutPower(cluster, primary);
  await untilBlocked(standby);
  // The kernel still holds the unsent WAL, and would deliver it to a standby that is not promoted.
  await cluster.network.heal();
  expect(clients.hasOtherServed(primary.node, cutMs)).toBe(false);
  await primary.powerOn();
  await clients.served(standby.node);
  expect(callsOf(primary, 'pg_rewind')).toBe(1);
});

story('a forced start on the lost standby waits too, and has every commit', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  await shutDown(standby);
  await untilBlocked(primary);
  const cutMs = nowMs();
  await cutPower(cluster, primary);
  await standby.powerOn();
  await waitFor('the forced start is accepted', () =>
    standby.type(`ha confirm-dead ${primary.name} --i-have-checked; ha start db --force --yes`),
  );
  await untilBlocked(standby);
  expect(clients.hasOtherServed(primary.node, cutMs)).toBe(false);
  await primary.powerOn();
});

story('the standby returns although waiting commits use up all connections', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  await cutPower(cluster, primary);
  await untilBlocked(standby);
  await standby.type(`for n in $(seq 110); do PGPASSWORD=secret setsid psql -h ${serviceAddress} \
    -U app -c "create table t$n()" app >/dev/null 2>&1 & done`);
  await untilSql(standby, `select count(*) > 85 ${waiting}`);
  await primary.powerOn();
  await clients.served(standby.node);
});

story('no command promises writes that strict mode prevents', async ({primary, standby}) => {
  for (const command of ['check', 'explain db', 'timeline', 'patch --run true --dry-run'])
    expect(await primary.type(`ha ${command} 2>&1`), command).toEqual(naming('synchronous_strict'));
  expect(await standby.type('ha drain && ha undrain')).toEqual(naming('synchronous_strict'));
  expect(await standby.type('ha daemon stop --dry-run 2>&1')).toEqual(naming('synchronous_strict'));
  const {code, stderr} = await standby.node.exec(['ha', 'patch', '--run', 'true', '--reboot']);
  expect([code, stderr]).toEqual([exitCodes.unsafe, naming('synchronous_strict')]);
});

story('commits wait and resume while the daemon is stopped', async (scene) => {
  const {primary, clients} = scene;
  await block(primary, 'reject with tcp reset');
  await untilBlocked(primary);
  const confirmed = clients.confirmed;
  await primary.type('ha daemon stop --keep --yes');
  const later = await sql(primary, `select now() + '2s'`);
  await untilSql(primary, `select now() > '${later}' and exists(select ${waiting})`);
  expect(clients.confirmed).toBe(confirmed);
  await unblock(primary);
  await clients.served(primary.node);
  await primary.type('systemctl start ha');
});

story('a switchover and a new clone end the wait by themselves', async (scene) => {
  const {primary, standby, clients} = scene;
  await primary.type('ha switch db');
  expect((await untilWell(scene)).primary).toBe(standby);
  const clones = callsOf(primary, 'pg_basebackup');
  await primary.type(`ha daemon stop --yes; rm -r ${dataFolder}`);
  await untilBlocked(standby);
  await primary.type('systemctl start ha');
  await clients.served(standby.node);
  expect(callsOf(primary, 'pg_basebackup')).toBe(clones + 1);
});

story('a primary that restarts alone waits, until the key is set to no', async (scene) => {
  const {primary, standby, clients} = scene;
  await shutDown(standby);
  await untilBlocked(primary);
  const confirmed = clients.confirmed;
  const started = 'select pg_postmaster_start_time()';
  const before = await sql(primary, started);
  await primary.type(`kill -KILL $(head -n 1 ${dataFolder}/postmaster.pid)`);
  await untilSql(primary, `select pg_postmaster_start_time() > '${before}'`);
  await untilBlocked(primary);
  expect(clients.confirmed).toBe(confirmed);
  const since = await sql(primary, started);
  await setStrict(primary, 'no');
  await clients.served(primary.node);
  expect(await sql(primary, started)).toBe(since);
  await setStrict(primary, 'yes');
  await untilBlocked(primary);
  await standby.powerOn();
});
