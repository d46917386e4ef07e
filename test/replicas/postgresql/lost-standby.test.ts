/**
 * With a heartbeat disk, commits go on without a standby, however it fails, and before any proof.
 */

import {expect} from 'vitest';
import {block, cutPower, dataFolder, sql, unblock} from '../../chaos/postgresql/database.ts';
import {untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced} from '../../chaos/postgresql/set-up.ts';
import {diskPath} from '../../cluster/harness/node.ts';
import {askStatus} from '../../cluster/kit/status.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {storiesOn, untilStatus} from './story.ts';

const disk = `[hb#3]\ntype = disk\ndevice = ${diskPath}\n\n[fence#node1]`;
const story = storiesOn(replaced(recipeSection('Set up'), '[fence#node1]', disk), {disk: 'plain'});

const signal = (standby: Machine, name: string): Promise<string> =>
  standby.type(`pkill -${name} -P $(head -n 1 ${dataFolder}/postmaster.pid) -f walreceiver`);
const writesAlone = `select current_setting('synchronous_standby_names') = ''`;

/** From now on PostgreSQL by itself would wait for ever. */
async function withoutTimeouts({primary, standby}: Record<'primary' | 'standby', Machine>) {
  const patience = 'alter system set wal_sender_timeout = 0; select pg_reload_conf()';
  for (const machine of [standby, primary]) await sql(machine, patience);
  await untilSql(standby, `select current_setting('primary_conninfo') !~ 'wal_sender_timeout'`);
}

story('a receiver that hangs is left behind while it is connected', async (scene) => {
  const {primary, standby, clients} = scene;
  await withoutTimeouts(scene);
  await untilWell(scene);
  await signal(standby, 'STOP');
  await clients.served(primary.node);
  await untilSql(primary, writesAlone);
  expect(await sql(primary, 'select sync_state from pg_stat_replication')).toBe('async');
  await signal(standby, 'CONT');
});

story('a standby that comes and goes must first keep up', async (scene) => {
  const {primary, standby, clients} = scene;
  for (const _ of [1, 2]) {
    await untilWell(scene);
    await block(primary);
    await untilSql(primary, writesAlone);
    await unblock(primary);
  }
  await untilStatus(primary, ({codes}) => codes.includes('IMPAIRED'));
  await untilSql(standby, 'select count(*) from pg_stat_wal_receiver', '1');
  await clients.served(primary.node);
  expect(await sql(primary, writesAlone)).toBe('t');
});

story('a node that can not be fenced holds no commit up, and is not promoted', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  await primary.type('mount --bind /bin/false /usr/local/bin/power');
  await standby.node.freeze();
  await cluster.network.cut(standby.name);
  await untilSql(primary, writesAlone);
  await clients.served(primary.node);
  expect((await askStatus(primary.node)).nodes[standby.name]!.state).not.toBe('dead');
  await cutPower(cluster, primary);
  await cluster.network.heal();
  standby.node.thaw();
  await untilStatus(standby, ({reasonOf}) => reasonOf('db', standby.name) === 'copy-behind');
  await primary.powerOn();
});
