/** The WAL archive, and the slots and timeouts of other people. */

import {existsSync} from 'node:fs';
import {readdir, rm, writeFile} from 'node:fs/promises';
import {describe, expect, test} from 'vitest';
import {
  asOwner,
  canRun,
  eventually,
  major,
  World,
  type Node,
} from '../../drivers/postgresql/nodes.ts';
import {naming} from '../../naming.ts';

async function pair(settings: (world: World) => string) {
  const world = await World.of(2);
  for (const node of world.nodes) await node.configure(settings(world));
  const [one, two] = world.nodes as [Node, Node];
  /** Probes all that run, as their daemons would, until the check passes. */
  const until = (check: () => Promise<unknown>) =>
    eventually(async () => {
      await world.primary?.probe('primary');
      for (const node of world.nodes) if (!world.out.includes(node)) await node.probe('instance');
      await check();
    });
  const untilSql = (node: Node, query: string, wanted: string) =>
    until(async () => expect(await node.sql(query)).toBe(wanted));
  return {world, one, two, until, untilSql};
}

const warningOf = async (node: Node) => (await node.probe('instance')).replica?.warning;
const slotNames =
  'select string_agg(slot_name, $$ $$ order by slot_name) from pg_replication_slots';
const segments = (count: number): string[] =>
  Array.from({length: count}, () => ['select pg_switch_wal()', 'checkpoint']).flat();

describe.skipIf(!canRun)('around the server', () => {
  test('the archive gets what a lost primary has left, and its failure is told', async () => {
    const {world, one, two, until, untilSql} = await pair(
      ({base}) => `archive_mode = on
archive_command = 'a=${base}/node1/lib/archive; [ ! -e $a.away -a ! -e $a/%f ] && cp %p $a/%f'`,
    );
    const [archive, away] = [`${one.root}/lib/archive`, `${one.root}/lib/archive.away`];
    await asOwner('mkdir', archive);
    await world.begin();
    await untilSql(two, slotNames, 'ha__archive ha_node1');
    await writeFile(away, '');
    const files: string[] = [];
    for (const n of [1, 2, 3]) {
      const ended = 'select pg_walfile_name(pg_switch_wal())';
      files.push(await one.sql(`insert into t values (${n})`, ended, 'checkpoint'));
    }
    await until(async () => expect(await warningOf(one)).toContain('archiving'));
    // Without the slot, this would remove the files.
    await two.sql('checkpoint');
    await one.crash();
    // The first one was archived in the last moment, so the command refuses it from now on.
    await asOwner('cp', `${one.data}/pg_wal/${files[0]}`, archive);
    world.out = [one];
    await world.promote(two);
    await rm(away);
    const switched = 'select pg_walfile_name(lsn), lsn from pg_switch_wal() lsn';
    const [last, end] = (await two.sql('insert into t values (4)', switched)).split('|');
    const wanted = [...files, last, '00000002.history'];
    await until(async () => expect(await readdir(archive)).toEqual(expect.arrayContaining(wanted)));
    for (const name of files)
      await asOwner('cmp', `${one.data}/pg_wal/${name}`, `${archive}/${name}`);
    const isFree = `select restart_lsn >= '${end}' from pg_replication_slots
      where slot_name = 'ha__archive'`;
    await untilSql(two, isFree, 't');
    expect(await warningOf(two)).toBeUndefined();
    // A reload does not wake the archiver of version 13, which looks for files once a minute.
  }, 300_000);

  test('a copy that lacks what the archive lacks tells of the gap, until a backup', async () => {
    const {world, one, two, until, untilSql} = await pair(
      ({base}) => `archive_mode = on\narchive_command = '[ ! -e ${base}/away ]'`,
    );
    const archiveOf = async (node: Node) => (await node.probe('instance')).replica?.archive;
    await one.must('start', 'instance');
    await world.promote(one);
    await until(async () => expect(await archiveOf(one)).toMatchObject({hasGap: false}));
    await writeFile(`${world.base}/away`, '');
    await one.sql(...segments(4));
    await two.must('start', 'instance');
    await world.settle([two]);
    await untilSql(two, slotNames, 'ha__archive ha__gap ha_node1');
    expect((await archiveOf(one))?.lagBytes).toBeGreaterThan(3 * 2 ** 20);
    await one.crash();
    await world.promote(two);
    await rm(`${world.base}/away`);

    // The copy for the new standby is no backup, and the gap stays known there too.
    await rm(one.data, {recursive: true});
    await one.must('start', 'instance');
    await world.settle([one]);
    await untilSql(one, slotNames, 'ha__archive ha__gap ha_node2');
    await until(async () => expect(await warningOf(two)).toContain('ha__gap'));
    expect(await archiveOf(two)).toMatchObject({hasGap: true});
    const [start, stop] =
      major < 15 ? ['start_backup', 'stop_backup'] : ['backup_start', 'backup_stop'];
    await two.sql(`select pg_${start}('night', true)`, `select pg_${stop}()`);
    await untilSql(one, slotNames, 'ha__archive ha_node2');
    await until(async () => expect(await archiveOf(two)).toMatchObject({hasGap: false}));
    expect(await warningOf(two)).toBeUndefined();
  });

  test('a gap is reported if the slots were invalidated while the archive was down', async () => {
    const {world, one, two, until, untilSql} = await pair(
      ({base}) => `archive_mode = on\narchive_command = '[ ! -e ${base}/away ]'
max_slot_wal_keep_size = 4MB`,
    );
    await world.begin();
    await untilSql(two, slotNames, 'ha__archive ha_node1');
    await writeFile(`${world.base}/away`, '');
    for (let round = 0; round < 4; round += 1) {
      await one.sql(...segments(2));
      await one.sql('set synchronous_commit = remote_apply', 'insert into t values (1)');
      await until(() => two.sql('checkpoint'));
    }
    await untilSql(two, slotNames, 'ha__archive ha__gap ha_node1');
    await one.must('stop', 'primary', {roles: {...world.roles, primary: null, heir: two.name}});
    await world.promote(two);
    await until(async () =>
      expect((await two.probe('instance')).replica?.archive).toMatchObject({hasGap: true}),
    );
  });

  test('a standby is ready without a logical slot or unlogged rows, but names them', async () => {
    const {world, one, two} = await pair(() => 'wal_level = logical');
    await world.begin();
    await one.sql(`select pg_create_physical_replication_slot('receiver', true)`);
    expect(await two.ready()).not.toHaveProperty('loses');
    await one.sql(`select pg_create_logical_replication_slot('feed', 'pgoutput')`);
    await world.settle([two]);
    for (const question of [{}, {isForMove: true} as const])
      expect(await two.ready(question)).toMatchObject({word: 'ready', loses: naming('feed')});
    await one.sql(`select pg_drop_replication_slot('feed')`);
    await world.settle([two]);
    expect(await two.ready()).not.toHaveProperty('loses');

    const lossAfter = async (command: string) => {
      await one.sql('set synchronous_commit = remote_apply', command);
      await world.settle([two]);
      return (await two.ready({isForMove: true})).loses;
    };
    expect(await lossAfter('create unlogged table cart (n int primary key)')).toBeUndefined();
    expect(await lossAfter('insert into cart values (1)')).toEqual(naming('cart'));
    expect(await lossAfter('truncate cart')).toBeUndefined();
  });

  test('only the slots and senders of ha have its limits', async () => {
    const {world, one, two, until, untilSql} = await pair(() => 'wal_sender_timeout = 60s');
    await world.begin();
    await one.sql(`select pg_create_physical_replication_slot('ha_backup', true)`);
    const limits = `select name from pg_file_settings
      where name ~ 'timeout|keep_size' and sourcefile ~ 'ha-postgresql'`;
    expect(await one.sql(limits)).toBe('');
    expect(await two.sql('select conninfo from pg_stat_wal_receiver')).toContain('timeout=10s');
    await two.sql(`select pg_create_physical_replication_slot('left_behind', true)`);
    await one.sql(...segments(18));
    await until(async () => expect(await warningOf(two)).toContain('left_behind'));

    await two.crash();
    world.out = [two];
    await untilSql(one, 'show synchronous_standby_names', '');
    await one.sql(...segments(20));
    await untilSql(one, slotNames, 'ha_backup');
    expect(await one.sql('checkpoint', 'select wal_status from pg_replication_slots')).toBe(
      'extended',
    );

    await one.sql(`select pg_create_physical_replication_slot('ha_node2', true)`);
    // A probe may use a look from a moment ago, so one has to pass before the node leaves.
    await untilSql(one, slotNames, 'ha_backup ha_node2');
    world.nodes.pop();
    await untilSql(one, slotNames, 'ha_backup');
    expect(existsSync(`${one.data}/ha-slots`)).toBe(true);
  });
});

// Older servers can not copy a slot to a standby.
if (canRun && major >= 17) {
  test('a slot whose consumer pauses survives a move there and back', async () => {
    const {world, one, two, until, untilSql} = await pair(() => 'wal_level = logical');
    await world.begin();
    const make = `pg_create_logical_replication_slot('feed', 'test_decoding', false, false, true)`;
    await one.sql(`select ${make}`);
    const read = `select pg_logical_slot_get_changes('feed', null, null)`;
    const isSafe = async (node: Node) => {
      const {word, loses} = await node.ready({isForMove: true});
      expect([word, loses]).toEqual(['ready', undefined]);
    };
    expect(await two.ready()).toMatchObject({loses: naming('feed')});
    await until(async () => {
      await one.sql('select pg_log_standby_snapshot()', read);
      await isSafe(two);
    });
    for (const [from, to, n] of [[one, two, 1] as const, [two, one, 2] as const]) {
      await from.sql(`insert into t values (${n})`);
      await until(() => isSafe(to));
      await from.must('stop', 'primary');
      await world.promote(to);
      await to.sql(
        'set synchronous_commit = local',
        'create table other (); drop table other',
        ...segments(2),
      );
      await from.must('start', 'instance');
      await world.settle([from]);
    }
    await untilSql(two, slotNames, 'feed ha_node1');
    expect(await one.sql(read)).toMatch(/n\[integer\]:1.*n\[integer\]:2/s);
  });

  test('a logical slot survives a move there and back', async () => {
    const {world, one, two, until, untilSql} = await pair(() => 'wal_level = logical');
    await world.begin();
    expect(await two.sql('show hot_standby_feedback')).toBe('off');
    const make = `pg_create_logical_replication_slot('feed', 'test_decoding', false, false, true)`;
    await one.sql(`select ${make}`);
    const read = (node: Node) => node.sql(`select pg_logical_slot_get_changes('feed', null, null)`);
    const isCopied = `select synced and not temporary from pg_replication_slots
      where slot_name = 'feed'`;
    for (const [from, to, n] of [[one, two, 1] as const, [two, one, 2] as const]) {
      await untilSql(from, 'show synchronized_standby_slots', `ha_${to.name}`);
      await until(async () => {
        await from.sql('select pg_log_standby_snapshot()');
        await read(from);
        expect(await to.sql(isCopied)).toBe('t');
      });
      await from.sql(`insert into t values (${n})`);
      await from.must('stop', 'primary');
      await world.promote(to);
      await from.must('start', 'instance');
      await world.settle([from]);
      expect(await read(to)).toContain(`n[integer]:${n}`);
    }

    await two.crash();
    world.out = [two];
    await untilSql(one, 'show synchronized_standby_slots', '');
    await one.sql('insert into t values (3)');
    expect(await read(one)).toContain('n[integer]:3');
    await one.sql(`select pg_drop_replication_slot('feed')`);
    await untilSql(one, 'show sync_replication_slots', 'off');
  });
}
