/** Starts and copies that need real daemons, or nodes with files of their own. */

import {expect} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {restoreAtNextBoot} from '../../chaos/postgresql/restores.ts';
import {cutPower, dataFolder, sql, untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection} from '../../chaos/postgresql/set-up.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {naming} from '../../naming.ts';
import {callsOf, storiesOn} from './story.ts';

const story = storiesOn(recipeSection('Set up'));

story('a restart, and a stop and a start, keep unlogged tables and the timeline', async (scene) => {
  const {primary, clients} = scene;
  await sql(primary, 'create unlogged table sessions as select 1 n');
  const state = 'select n, left(pg_walfile_name(pg_current_wal_lsn()), 8) from sessions';
  const before = await sql(primary, state);
  for (const command of ['ha restart db', 'ha stop db; ha start db']) {
    await primary.type(command);
    await clients.served(primary.node);
    await untilWell(scene);
    expect(await sql(primary, state)).toBe(before);
  }
  expect(await primary.attempt('ha switch db')).toMatchObject({
    code: exitCodes.unsafe,
    stderr: naming('sessions', '--yes'),
  });
  expect(await sql(primary, state)).toBe(before);
  await sql(primary, 'drop table sessions');
});

story('a copy with a tablespace is replaced, also after a fetch was cut short', async (scene) => {
  const {machines, primary, standby} = scene;
  const place = '/var/lib/postgresql/fast';
  for (const machine of machines) await machine.type(`install -d -m 700 -o postgres ${place}`);
  await sql(primary, `create tablespace fast location '${place}'`);
  await sql(primary, 'create table big tablespace fast as select 1 n');
  await untilSql(standby, 'select n from big', '1');
  // What a power cut leaves in a repair: the copy is set aside, and the new one is not whole.
  await standby.type(`ha daemon stop --yes; mv ${dataFolder} ${dataFolder}.old
    runuser -u postgres -- mkdir -p ${dataFolder}.new/base ${place}/ha.new/PG_half
    systemctl start ha`);
  await untilSql(standby, 'select n from big', '1');
  await untilWell(scene);
  expect(await standby.type(`ls ${place}`)).toMatch(/^PG_\w+\nha\.old\n?$/);
  const links = await standby.type(
    `readlink ${dataFolder}/pg_tblspc/* ${dataFolder}.old/pg_tblspc/*`,
  );
  expect(links.trim().split('\n')).toEqual([place, `${place}/ha.old`]);
});

story('a rewind leaves the kept data in the location of a tablespace alone', async (scene) => {
  const {cluster, machines, primary, standby, clients} = scene;
  const place = '/var/lib/postgresql/other';
  for (const machine of machines) {
    await machine.type(`install -d -m 700 -o postgres ${place}
      runuser -u postgres -- mkdir ${place}/ha.kept-${machine.name}`);
  }
  await sql(primary, `create tablespace other location '${place}'`);
  await sql(primary, 'create table rows tablespace other as select 1 n');
  const before = [callsOf(primary, 'pg_rewind') + 1, callsOf(primary, 'pg_basebackup')];
  await cluster.network.cut(primary.name);
  await sql(primary, 'set synchronous_commit = local; insert into rows values (2)');
  await cutPower(cluster, primary);
  await clients.served(standby.node);
  await cluster.network.heal();
  await primary.powerOn();
  await untilWell(scene);
  expect([callsOf(primary, 'pg_rewind'), callsOf(primary, 'pg_basebackup')]).toEqual(before);
  expect(await sql(primary, 'table rows')).toBe('1');
  const names = (await primary.type(`ls ${place}`)).trim().split('\n');
  expect(names).toEqual([expect.stringMatching(/^PG_/), `ha.kept-${primary.name}`]);
});

story('a restored primary leaves the service to the standby', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  await restoreAtNextBoot(primary, ['data']);
  await clients.served();
  // A restart saves the confirmed position, which otherwise waits for the next health check.
  await primary.type('ha restart db');
  await untilWell(scene);
  await Promise.all([primary, standby].map(({node}) => node.freeze()));
  for (const machine of [primary, standby]) await cutPower(cluster, machine);
  await cluster.network.heal();
  await Promise.all([primary.powerOn(), standby.powerOn()]);
  expect((await untilWell(scene)).primary).toBe(standby);
});

story('a daemon that dies in a promotion is followed by one that goes on', async (scene) => {
  const {primary, standby, clients} = scene;
  const startup = await sql(
    standby,
    "select pid from pg_stat_activity where backend_type = 'startup'",
  );
  await standby.type(`kill -STOP ${startup}`);
  await primary.type('ha switch db --force --wait=0s || :');
  await waitFor('the promotion is ordered', async () =>
    (await standby.type(`ls ${dataFolder}`)).includes('promote'),
  );
  await standby.type('kill -KILL $(cat /run/ha/daemon.pid)');
  await standby.type(`kill -CONT ${startup}; kill -QUIT $(head -n 1 ${dataFolder}/postmaster.pid)
    systemctl start ha`);
  await clients.served(primary.node);
  // The start that was cut short counts as failed.
  await standby.type('ha clear db');
});
