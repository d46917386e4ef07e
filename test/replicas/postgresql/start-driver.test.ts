/** How a copy is started, judged without its server, promoted, stopped and replaced. */

import {existsSync} from 'node:fs';
import {appendFile, readdir, readFile, readlink, rm, writeFile} from 'node:fs/promises';
import {describe, expect, test} from 'vitest';
import {asOwner, canRun, eventually, World, type Node} from '../../drivers/postgresql/nodes.ts';

async function pair(
  prepare?: (world: World, one: Node, two: Node) => Promise<unknown>,
): Promise<readonly [World, Node, Node]> {
  const world = await World.of(2);
  const [one, two] = world.nodes as [Node, Node];
  await prepare?.(world, one, two);
  await world.begin();
  return [world, one, two];
}

/** The commands hang while `BASE/away` exists. */
async function withArchive({base, nodes}: World): Promise<void> {
  await asOwner('mkdir', `${nodes[0]!.root}/lib/archive`);
  const [wait, file] = [`test ! -e ${base}/away || sleep 600`, `${nodes[0]!.root}/lib/archive/%f`];
  for (const node of nodes) {
    await node.configure(`archive_mode = on
archive_command = '${wait}; cp %p ${file}'
restore_command = '${wait}; cp ${file} %p'`);
  }
}

const real = describe.skipIf(!canRun);
const slow = {timeout: 240_000};
const timeline = 'select left(pg_walfile_name(pg_current_wal_lsn()), 8)::int';
const count = 'select count(*) from t';
const callsOf = ({lines}: World, program: string): number =>
  lines.filter((line) => line.includes(`/${program} `)).length;
const shows = (node: Node, command: string, wanted: string) =>
  eventually(async () => expect(await node.sql(command)).toBe(wanted));
/** It ends with its server. */
const keepOpen = (node: Node, ...commands: readonly string[]): void =>
  void node.sql(...commands, 'select pg_sleep(110)').catch(String);
const sleepers = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'";

real('the last writer', slow, () => {
  test('keeps its unlogged tables and its timeline, and is closed until it may write', async () => {
    const [world, one, two] = await pair();
    await one.sql('create unlogged table u as select 1 n');
    for (const isReboot of [false, true]) {
      await one.must('stop', 'primary');
      world.primary = null;
      if (isReboot) for (const node of [one, two]) await node.crash();
      for (const node of [one, two]) await node.must('start', 'instance');
      expect(existsSync(`${one.data}/postmaster.pid`)).toBe(false);
      expect(await one.probe('instance')).toMatchObject({state: 'up'});
      expect(await one.probe('primary')).toMatchObject({state: 'down'});
      const {word, score} = await one.ready();
      expect([word, score]).toEqual(['ready', (await two.ready()).score]);
      await world.promote(one);
      await world.settle([two]);
      expect(await one.sql('select n from u', timeline)).toBe('1\n1');
    }
  });

  test('becomes a standby when another node is promoted after all', async () => {
    const [world, one, two] = await pair();
    await one.must('stop', 'primary');
    world.primary = null;
    await one.must('start', 'instance');
    await world.promote(two);
    expect(await one.probe('instance')).toMatchObject({state: 'down'});
    await one.must('start', 'instance');
    await world.settle([one]);
  });

  test('begins a timeline if it is forced past a node that is away', async () => {
    const [world, one, two] = await pair();
    await one.must('stop', 'primary');
    [world.primary, world.out] = [null, [two]];
    await one.must('start', 'instance');
    await world.promote(one, {forced: true});
    expect(await one.sql(timeline)).toBe('2');
  });

  test('hands over although its archive hangs, and follows before the promotion', async () => {
    const [world, one, two] = await pair(withArchive);
    await writeFile(`${world.base}/away`, '');
    const file = await one.sql(
      'insert into t values (1)',
      'select pg_walfile_name(pg_switch_wal())',
    );
    const roles = {...world.roles, primary: null, heir: two.name};
    const {durationMs} = await one.act('stop', 'primary', {roles});
    expect(durationMs).toBeLessThan(20_000);
    expect(existsSync(`${one.data}/postmaster.pid`)).toBe(false);
    expect(existsSync(`${one.data}/pg_wal/archive_status/${file}.ready`)).toBe(true);
    await one.must('start', 'instance', {roles});
    await shows(
      two,
      "select application_name from pg_stat_replication where state = 'streaming'",
      'node1',
    );
    await world.promote(two);
    expect(await two.sql(count)).toBe('1');
    await world.settle([one]);
    expect(callsOf(world, 'pg_rewind')).toBe(0);
  });
});

real('a standby', slow, () => {
  test('that admits nobody is judged, follows, and is promoted', async () => {
    const [world, one, two] = await pair();
    const step = 'begin insert into t values (0); exception when others then end;';
    keepOpen(one, 'begin', `do $$ begin for i in 1..100 loop ${step} end loop; end $$`);
    await shows(one, sleepers, '1');
    await one.sql(
      'checkpoint',
      'set synchronous_commit = remote_apply',
      'insert into t values (1)',
    );
    await two.sql('checkpoint');
    await two.crash();
    await two.must('start', 'instance');
    await eventually(async () => {
      await two.probe('instance');
      expect((await one.probe('primary')).quorum?.copies).toEqual([two.name]);
      // It has all commits, but can not be asked whom it would serve.
      expect(await two.ready()).toMatchObject({word: 'unknown', copy: {lacks: {bytes: 0}}});
    });
    await one.sql('insert into t select generate_series(1, 20000)');
    for (const node of [one, two]) await node.crash();
    for (const node of [one, two]) await node.must('start', 'instance');
    for (const node of [one, two]) {
      await expect(node.sql('select 1')).rejects.toThrow(/FATAL/);
      expect(await node.probe('instance')).toMatchObject({state: 'up', role: 'standby'});
      expect(await node.ready()).toMatchObject({word: 'ready'});
    }
    await world.promote(two);
    expect(await two.sql(count)).toBe('20001');
    await world.settle([one]);
  });

  test.each([
    ['a reader', 'max_standby_streaming_delay = -1', []],
    ['a delay', "recovery_min_apply_delay = '1h'", []],
    ['a pause', '', ['select pg_wal_replay_pause()']],
  ])('is promoted although %s holds up its replay', async (_, setting, commands) => {
    const [world, one, two] = await pair();
    await shows(two, count, '0');
    await two.sql(`select 1`, ...(setting === '' ? commands : [`alter system set ${setting}`]));
    await two.sql('select pg_reload_conf()');
    keepOpen(two, 'begin', count);
    await shows(two, sleepers, '1');
    await one.sql(
      setting.startsWith('max') ? 'truncate t' : 'select 1',
      'insert into t values (1)',
    );
    await one.crash();
    await world.promote(two, {deadlineMs: 60_000});
    expect(await two.sql(count)).toBe('1');
  });

  test('ignores the target of an earlier recovery', async () => {
    const lines = "recovery_target_time = '2020-01-01'\nrecovery_target_action = 'promote'\n";
    const [world, one, two] = await pair((_, first) =>
      appendFile(`${first.data}/postgresql.auto.conf`, lines),
    );
    await one.sql('set synchronous_commit = remote_apply', 'insert into t values (1)');
    expect(await two.sql('select pg_is_in_recovery()', count)).toBe('t\n1');
    await one.must('stop', 'primary');
    await world.promote(two);
    expect((await two.probe('instance')).pendingRestart).toBeUndefined();
  });

  test('names the cause of a failed start, wherever the log goes', async () => {
    const [, , two] = await pair();
    await two.must('stop', 'instance');
    await two.configure("logging_collector = on\nlog_destination = 'csvlog'");
    await asOwner('sh', '-c', 'echo broken >"$0/backup_label"', two.data);
    const {kind, detail} = await two.act('start', 'instance');
    expect([kind, detail]).toEqual(['failed', expect.stringContaining('backup_label')]);
  });
});

real('a copy that has parted from the primary', slow, () => {
  async function part(world: World, one: Node, two: Node, changes = {}): Promise<void> {
    await two.must('stop', 'instance');
    await one.sql('set synchronous_commit = local', 'insert into t values (99)', 'checkpoint');
    await one.crash();
    await two.must('start', 'instance');
    await world.promote(two, changes);
  }

  test('is rewound before its start, also with WAL that only the archive has', async () => {
    const [world, one, two] = await pair(withArchive);
    const first = await one.sql('checkpoint', 'select redo_wal_file from pg_control_checkpoint()');
    await one.sql('select pg_switch_wal()', 'insert into t values (1)');
    await shows(one, `select last_archived_wal >= '${first}' from pg_stat_archiver`, 't');
    await part(world, one, two);
    await rm(`${one.data}/pg_wal/${first}`, {force: true});
    await eventually(async () => {
      await two.probe('primary');
      expect(await readdir(`${one.root}/lib/archive`)).toContain('00000002.history');
    });
    await Promise.all([one.must('start', 'instance'), world.settle([one])]);
    await shows(one, 'select array_agg(n) from t', '{1}');
    expect([callsOf(world, 'pg_rewind'), callsOf(world, 'pg_basebackup')]).toEqual([1, 1]);
  });

  test('is rewound if it has replayed past the fork, and has the new timeline too', async () => {
    const world = await World.of(3);
    const [one, two, three] = world.nodes as [Node, Node, Node];
    await world.begin();
    await three.must('stop', 'instance');
    await one.sql('set synchronous_commit = local', 'insert into t values (99)');
    await shows(two, count, '1');
    await two.must('stop', 'instance');
    await one.crash();
    world.out = [one, two];
    world.record = {...world.record!, copies: [three.name], acks: 1};
    await three.must('start', 'instance');
    await world.promote(three);
    await three.sql('insert into t select generate_series(1, 500)', 'checkpoint');
    await asOwner('sh', '-c', 'cp "$0"/pg_wal/00000002* "$1"/pg_wal', three.data, two.data);
    world.out = [one];
    await two.must('start', 'instance');
    await world.settle([two]);
    await shows(two, count, '500');
  });

  test('is kept whole, and the new one gets its link for the WAL', async () => {
    const [world, one, two] = await pair(async (_, {data, root}) => {
      await asOwner('mv', `${data}/pg_wal`, `${root}/lib/fast`);
      await asOwner('ln', '-s', `${root}/lib/fast`, `${data}/pg_wal`);
    });
    await part(world, one, two, {forced: true});
    const before = await readdir(`${one.root}/lib/fast`);
    await one.must('start', 'instance');
    await world.settle([one]);
    const kept = (await readdir(`${one.root}/lib`)).find((name) => name.startsWith('data.kept-'));
    expect(await readlink(`${one.data}/pg_wal`)).toBe(`${one.root}/lib/fast`);
    expect(await readdir(`${one.root}/lib/${kept}/pg_wal`)).toEqual(before);
  });
});

real('the place of a tablespace', slow, () => {
  test('is not taken from data that belongs to no copy of this node', async () => {
    const world = await World.of(2);
    const [one, two] = world.nodes as [Node, Node];
    await one.must('start', 'instance');
    await world.promote(one);
    // The two nodes share their files here.
    await asOwner('mkdir', `${one.root}/lib/fast`);
    await one.sql(
      'set synchronous_commit = local',
      `create tablespace fast location '${one.root}/lib/fast'`,
      'create table t tablespace fast as select 1 n',
    );
    const file = `${one.data}/${await one.sql('checkpoint', "select pg_relation_filepath('t')")}`;
    expect(await two.act('start', 'instance')).toMatchObject({code: 'mismatch'});
    expect(await readFile(file)).toHaveLength(8_192);
  });
});
