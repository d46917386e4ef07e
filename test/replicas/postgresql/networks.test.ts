/** The addresses at which a standby reaches its primary. The operator keeps pg_hba.conf here. */

import {expect} from 'vitest';
import {block, sql, unblock, untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {formerBlocks} from '../../recipes/kit/blocks.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {storiesOn, untilStatus} from './story.ts';

const story = storiesOn(formerBlocks('postgresql-0.4'));
const hba = '/etc/postgresql/15/main/pg_hba.conf';
const receiver = 'select pid from pg_stat_wal_receiver';

const untilStreams = (standby: Machine, from: string): Promise<void> =>
  untilSql(
    standby,
    `select sender_host from pg_stat_wal_receiver where status = 'streaming'`,
    from,
  );
const addressOf = ({node}: Machine, link: number): string => `10.50.${link}.${node.number}`;

async function edit(machines: readonly Machine[], command: string): Promise<void> {
  for (const machine of machines) {
    await machine.type(command);
    await sql(machine, 'select pg_reload_conf()');
  }
}

story('a stale /etc/hosts does not matter', async (scene) => {
  const {machines, primary, standby} = scene;
  await edit(machines, `echo '127.0.0.1 localhost\n10.50.0.77 node1 node2' >/etc/hosts`);
  await primary.type('ha switch db');
  await untilWell(scene);
  await untilStreams(primary, addressOf(standby, 0));
});

story('the stream leaves a lost network, and does not go back', async (scene) => {
  const {machines, primary, standby} = scene;
  await edit(machines, `echo 'host all,replication all 10.50.1.0/24 scram-sha-256' >>${hba}`);
  await block(primary, 'drop', [0]);
  await untilStreams(standby, addressOf(primary, 1));
  await untilWell(scene);
  const before = await sql(standby, receiver);
  await unblock(primary);
  // A new daemon reaches the primary on the first network again.
  await standby.type('ha daemon stop --keep --yes; systemctl start ha');
  await untilWell(scene);
  expect(await sql(standby, receiver)).toBe(before);
});

story('a network that admits clients but no standby is passed over', async (scene) => {
  const {machines, primary, standby} = scene;
  const line = 'host all,replication all 10.50.1.0/24 scram-sha-256';
  await edit(machines, `sed -i '/^host replication ha_replica/d' ${hba}; echo '${line}' >>${hba}`);
  await primary.type('ha switch db');
  await untilWell(scene);
  await untilStreams(primary, addressOf(standby, 1));
});

story('an address that the operator has written is used', async ({machines, primary, standby}) => {
  await edit(machines, `echo 'host replication all 10.50.0.0/24 scram-sha-256' >>${hba}`);
  const written = addressOf(primary, 0);
  await primary.type(`echo 'address@${primary.name} = ${written}' >>/etc/ha/db.conf; ha apply`);
  await untilStreams(standby, written);
});

story('a service that runs changes to hba_file by one restart', async (scene) => {
  const {machines, primary} = scene;
  const said = await primary.type(`echo 'host all app 10.50.0.0/24 scram-sha-256' >/etc/ha/db.hba
    echo 'hba_file = /etc/ha/db.hba' >>/etc/ha/db.conf; ha apply`);
  expect(said).toMatch(/\bhba_file\b.*: ha restart db/);
  await untilStatus(primary, ({codes}) => codes.includes('RESTART_PENDING'));
  await primary.type('ha restart db');
  for (const machine of machines)
    expect(await sql(machine, 'show hba_file')).toBe('/run/ha-postgresql/5432/pg_hba.conf');
});
