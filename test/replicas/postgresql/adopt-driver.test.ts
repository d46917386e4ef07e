/** Servers come from their own start to ha, and go back. */

import {existsSync} from 'node:fs';
import {appendFile, chmod, mkdir, readdir, readFile, rm, stat, writeFile} from 'node:fs/promises';
import {describe, expect, test} from 'vitest';
import {asOwner, canRun, eventually, port, programs} from '../../drivers/postgresql/nodes.ts';
import {World, type Node} from '../../drivers/postgresql/nodes.ts';

/** Daemons that ask each other, and know who wrote last. */
async function pair(): Promise<readonly [World, Node, Node]> {
  const world = await World.of(2);
  world.host = {
    dataOn: (name) => world.nodes.find((one) => one.name === name)!.stored(),
    lastRun: () => {
      const {record, primary} = world;
      if (record === undefined) return null;
      return {node: record.writer, epoch: record.epoch, upMs: primary && 1, isAhead: false};
    },
  };
  for (const node of world.nodes) await node.crash();
  return [world, ...(world.nodes as [Node, Node])];
}

const control = ({data, configFile}: Node, action: 'start' | 'stop') =>
  asOwner(
    `${programs}/pg_ctl`,
    action,
    '-D',
    data,
    '-l',
    `${data}.log`,
    '-o',
    `-c config_file=${configFile}`,
  );

/** The second of `nodes` has the primary. Both run without ha. */
async function byHand(): Promise<readonly [World, standby: Node, primary: Node]> {
  const [world, one, two] = await pair();
  await rm(one.data, {recursive: true});
  await two.initdb();
  for (const node of world.nodes) {
    await node.configure(`port = ${port}\nhba_file = '${node.root}/pg_hba.conf'`);
    await mkdir(`${node.root}/run/postgresql`);
    await chmod(`${node.root}/run/postgresql`, 0o777);
    await appendFile(`${node.root}/pg_hba.conf`, 'host replication postgres 127.0.0.0/8 trust\n');
  }
  await control(two, 'start');
  await two.sql('create table t (n int)', `select pg_create_physical_replication_slot('backup')`);
  const source = ['-h', two.address, '-p', port, '-c', 'fast', '-N'];
  await asOwner(`${programs}/pg_basebackup`, '-D', one.data, '-R', '-C', '-S', 'old', ...source);
  await control(one, 'start');
  return [world, one, two];
}

const slotsOn = (node: Node): Promise<string> =>
  node.sql('select array_agg(slot_name order by slot_name) from pg_replication_slots');
const untilRows = (node: Node, wanted: string) =>
  eventually(async () => expect(await node.sql('select count(*) from t')).toBe(wanted));

describe.skipIf(!canRun)('a pair', {timeout: 300_000}, () => {
  test('is adopted without a new copy, also with a standby that lags', async () => {
    const [world, one, two] = await byHand();
    const madeMs = (await stat(`${one.data}/PG_VERSION`)).ctimeMs;
    // As Patroni leaves a standby.
    await one.sql(`select pg_create_physical_replication_slot('node2', true)`);
    await one.sql(`select pg_create_physical_replication_slot('barman', true)`);
    await asOwner('touch', `${one.data}/patroni.dynamic.json`);
    for (const node of [one, two]) {
      const seen = await node.probe('instance');
      expect([seen.state, seen.broken]).toEqual(['unknown', undefined]);
      expect(await node.act('stop', 'instance')).toMatchObject({code: 'busy', untouched: true});
    }
    await control(one, 'stop');
    const lag = ['insert into t values (1)', 'select pg_switch_wal()', 'checkpoint'];
    await two.sql(...lag, ...lag, ...lag, ...lag);
    await two.sql(`alter system set synchronous_standby_names = 'walreceiver'`);
    await control(two, 'stop');

    await one.must('start', 'instance');
    expect(await one.ready()).toMatchObject({bars: true});
    expect(await one.act('start', 'primary')).toMatchObject({code: 'outdated', untouched: true});
    await two.must('start', 'instance');
    await world.promote(two);
    await two.sql('insert into t values (1)', 'checkpoint');
    await world.settle([one]);
    await untilRows(one, '5');
    expect((await stat(`${one.data}/PG_VERSION`)).ctimeMs).toBe(madeMs);
    expect(await slotsOn(two)).toBe('{backup,ha_node1}');
    await eventually(async () => expect(await slotsOn(one)).toBe('{barman,ha_node2}'));
    await two.must('stop', 'primary');
    await world.promote(one);
  });

  test('has no original while its standby runs, and never in the standby', async () => {
    const [, one, two] = await byHand();
    await two.sql('insert into t values (1)');
    await control(two, 'stop');
    const soon = {deadlineMs: 20_000};
    expect(await two.act('start', 'instance', soon)).toMatchObject({code: 'busy', untouched: true});
    await control(one, 'stop');
    await rm(`${one.data}/standby.signal`);
    expect(await one.act('start', 'instance')).toMatchObject({code: 'no-proof', untouched: true});
  });

  test('replaces the standby of an older major version, and keeps it', async () => {
    const [world, , two] = await pair();
    await world.begin();
    await two.must('stop', 'instance');
    await writeFile(`${two.data}/PG_VERSION`, '12\n');
    await two.must('start', 'instance');
    await world.settle([two]);
    const kept = (await readdir(`${two.root}/lib`)).find((name) => name.startsWith('data.kept-'));
    expect(await readFile(`${two.root}/lib/${kept}/PG_VERSION`, 'utf8')).toBe('12\n');
  });

  test('does not keep a server that pg_upgrade has started from ending', async () => {
    const [world, one] = await pair();
    await one.must('start', 'instance');
    await world.promote(one);
    await one.must('stop', 'primary');
    world.primary = null;
    await rm(`${one.data}/standby.signal`, {force: true});
    await one.configure(`port = ${port}\nhba_file = '${one.root}/pg_hba.conf'`);
    await control(one, 'start');
    expect(await one.probe('primary')).toMatchObject({state: 'up'});
    await asOwner(`${programs}/pg_ctl`, 'stop', '-m', 'smart', '-D', one.data);
  });

  test('is handed back, runs by itself, and is adopted again', async () => {
    const [world, one, two] = await pair();
    await world.begin();
    await one.must('stop', 'primary');
    await world.promote(two);
    await one.must('start', 'instance');
    await world.settle([one]);
    await two.must('stop', 'primary');
    world.primary = null;
    await two.must('start', 'instance');
    for (const node of [one, two]) await node.must('stop', 'instance');
    for (const node of [one, two]) await node.configure(`hba_file = '${node.root}/pg_hba.conf'`);
    const roles = async (isDry: boolean) =>
      [await one.handBack(isDry), await two.handBack(isDry)].map(({role}) => role);
    expect(await roles(true)).toEqual(['standby', 'primary']);
    expect(existsSync(`${two.data}/ha-wrote`)).toBe(true);
    for (const _ of ['once', 'again']) expect(await roles(false)).toEqual(['standby', 'primary']);

    await control(two, 'start');
    await two.sql('insert into t values (1)');
    await control(one, 'start');
    await untilRows(one, '1');
    expect(await one.sql('select pg_is_in_recovery()')).toBe('t');
    expect([await slotsOn(one), await slotsOn(two)]).toEqual(['', '']);

    await control(one, 'stop');
    await two.sql('insert into t values (2)');
    await control(two, 'stop');
    await one.must('start', 'instance');
    // The record still calls it complete.
    expect(await one.act('start', 'primary')).toMatchObject({code: 'outdated', untouched: true});
    await two.must('start', 'instance');
    await world.promote(two);
    await world.settle([one]);
    await untilRows(one, '2');
    expect(await readFile(`${one.data}/postgresql.auto.conf`, 'utf8')).not.toMatch(/^primary_/m);
  });
});
