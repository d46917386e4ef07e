/** The driver on real servers, with faults that must come at an exact moment. */

import {existsSync} from 'node:fs';
import {appendFile, readdir, readFile, rm, writeFile} from 'node:fs/promises';
import {describe, expect, test} from 'vitest';
import {major, asOwner, canRun, eventually, World, type Node} from '../drivers/postgresql/nodes.ts';

async function running(count = 2): Promise<readonly [World, Node, Node, Node]> {
  const world = await World.of(count);
  await world.begin();
  return [world, ...(world.nodes as [Node, Node, Node])];
}

async function restartWhenBroken(node: Node, seen: object = {broken: true}): Promise<void> {
  await eventually(async () => expect(await node.probe('instance')).toMatchObject(seen));
  await node.must('stop', 'instance');
  await node.must('start', 'instance');
}

const rows = (node: Node, wanted: string) =>
  eventually(async () =>
    expect(await node.sql('select array_agg(n order by n) from t')).toBe(wanted),
  );
const untilNames = (node: Node, names: string) =>
  eventually(async () => {
    await node.probe('primary');
    expect(await node.sql('show synchronous_standby_names')).toBe(names);
  });
const outdated = {code: 'outdated', untouched: true};
const real = describe.skipIf(!canRun);
const slow = {timeout: 240_000};

real('the data of a node', slow, () => {
  test('is not touched if it is of another cluster or version, or no database', async () => {
    const world = await World.of(2);
    const [one, two] = world.nodes as [Node, Node];
    const isRefused = async (code: string): Promise<void> => {
      const list = () => asOwner('find', `${two.root}/lib`, '-printf', '%p %s %C@\n');
      const before = await list();
      expect(await two.act('start', 'instance')).toMatchObject({code, untouched: true});
      await two.must('stop', 'instance');
      expect(await two.ready()).toMatchObject({word: 'not-ready', bars: true});
      expect(await list()).toBe(before);
    };
    await two.initdb();
    world.host = {dataOn: () => one.stored()};
    await two.crash();
    await isRefused('awaits-primary');
    await one.must('start', 'instance');
    await world.promote(one);
    await isRefused('mismatch');
    world.primary = null;
    await writeFile(`${two.data}/PG_VERSION`, '12\n');
    await isRefused('mismatch');
    await rm(`${two.data}/PG_VERSION`);
    await isRefused('mismatch');
  });

  test('is kept if a start by force has left its commits out', async () => {
    const [world, one, two] = await running();
    await two.crash();
    await untilNames(one, '');
    await one.sql('insert into t values (1)');
    await one.crash();
    world.out = [one];
    await two.must('start', 'instance');
    expect(await two.act('start', 'primary')).toMatchObject(outdated);
    await world.promote(two, {forced: true});
    world.out = [];
    await one.must('start', 'instance');
    await world.settle([one]);
    const kept = (await readdir(`${one.root}/lib`)).find((name) => name.startsWith('data.kept-'));
    const table = await two.sql(`select pg_relation_filepath('t')`);
    expect(await readFile(`${one.root}/lib/${kept}/${table}`)).toHaveLength(8_192);
    await rows(one, '');
    const paths = [`${one.root}/lib/${kept}`];
    await eventually(async () => {
      const [copy] = (await one.probe('instance')).kept!;
      expect([copy?.paths, copy!.bytes! > 2 ** 20]).toEqual([paths, true]);
    });
    await rm(paths[0]!, {recursive: true});
    expect(await one.probe('instance')).not.toHaveProperty('kept');
  });

  test('is fetched again if it lacks more than its slot may keep', async () => {
    const [world, one, two] = await running();
    await two.crash();
    await untilNames(one, '');
    await one.sql(
      ...Array.from({length: 24}, () => ['select pg_switch_wal()', 'checkpoint']).flat(),
    );
    // The first probe may share a look that the watch has taken during those writes.
    await eventually(async () => {
      await one.probe('primary');
      expect(await one.sql('checkpoint', 'select count(*) from pg_replication_slots')).toBe('0');
    });
    await two.must('start', 'instance');
    if (!existsSync(`${two.data}.old`)) await restartWhenBroken(two);
    await world.settle([two]);
    expect(await one.sql('select wal_status from pg_replication_slots')).toBe('reserved');
    // The slot that the standby has ready must not fill its disk.
    const end = await one.sql('select pg_current_wal_lsn()', 'checkpoint');
    await eventually(async () => {
      await two.probe('instance');
      const moved = `select restart_lsn >= '${end}' from pg_replication_slots`;
      expect(await two.sql('checkpoint', moved)).toBe('t');
    });
  });
});

real('a promotion', slow, () => {
  test('is for the last writer, and without a record once it has seen the other', async () => {
    const [world, one, two] = await running();
    await one.must('stop', 'primary');
    world.out = [one];
    await world.promote(two);
    await two.sql('insert into t values (1)');
    for (const node of [one, two]) await node.crash();
    world.out = [];
    await two.must('start', 'instance');
    expect(await two.ready()).toMatchObject({word: 'ready'});
    world.record = undefined;
    expect(await two.act('start', 'primary')).toMatchObject(outdated);
    await one.must('start', 'instance');
    expect(await one.act('start', 'primary')).toMatchObject(outdated);
    await world.promote(two);
    await world.settle([one]);
    await rows(one, '{1}');
  });

  test('that nobody has followed does not mix with the next one', async () => {
    const [world, one, two] = await running();
    await one.must('stop', 'primary');
    await world.promote(two);
    await two.sql('set synchronous_commit = local', 'insert into t values (99)');
    await two.crash();
    // Its wish to go on alone has reached nobody.
    world.record = {...world.record!, copies: [one.name], acks: 1};
    world.out = [two];
    await one.must('start', 'instance');
    await world.promote(one);
    await one.sql('insert into t values (1)', 'select pg_switch_wal()');
    world.out = [];
    await two.must('start', 'instance');
    await world.settle([two]);
    await rows(two, '{1}');
  });

  test('among three nodes is for the standby that stayed in step', async () => {
    const [world, one, two, three] = await running(3);
    await three.must('stop', 'instance');
    await untilNames(one, '1 ("node2")');
    await world.settle([two]);
    await one.sql('insert into t values (1)');
    await one.crash();
    world.out = [one];
    await three.must('start', 'instance');
    world.out = [one, two];
    expect(await three.act('start', 'primary')).toMatchObject(outdated);
    world.out = [one];
    await world.promote(two);
    await world.settle([three]);
    await rows(three, '{1}');
  });
});

real('the primary', slow, () => {
  test('shows that commits wait, frees them by a record, and hangs up on a proof', async () => {
    const [world, one, two] = await running();
    const receiver = Number(await two.sql('select pid from pg_stat_wal_receiver'));
    expect(receiver).toBeGreaterThan(1);
    process.kill(receiver, 'SIGSTOP');
    const commit = one.sql('insert into t values (1)');
    await eventually(async () =>
      expect((await one.probe('instance')).replica?.commitsWait).toContain('node2'),
    );
    await eventually(async () =>
      expect(await one.probe('primary')).toMatchObject({quorum: {acks: 0}}),
    );
    expect(await one.sql('show synchronous_standby_names')).toBe('1 ("node2")');
    await one.probe('primary');
    await commit;
    expect(await one.sql('select active from pg_replication_slots')).toBe('t');
    world.out = [two];
    await one.probe('primary');
    await eventually(async () =>
      expect(await one.sql('select active from pg_replication_slots')).toBe('f'),
    );
    process.kill(receiver, 'SIGCONT');
  });

  test('can raise and lower a limit, and change the password', async () => {
    const [world, one, two] = await running();
    await writeFile(`${world.base}/password`, 'another\n');
    for (const value of ['150', '50']) {
      await one.configure(`max_connections = ${value}`);
      await one.sql('select pg_reload_conf()');
      await eventually(async () =>
        expect((await one.probe('instance')).pendingRestart).toContain('max_connections'),
      );
      await one.must('stop', 'primary');
      await one.must('start', 'instance');
      await world.promote(one);
      // Before version 14, a standby with too low a limit exits instead of pausing its replay.
      if (value === '150') await restartWhenBroken(two, major < 14 ? {state: 'down'} : undefined);
      await world.settle([two]);
      expect(await one.sql('show max_connections')).toBe(value);
    }
  });

  test('may have its configuration in the data directory, as on RHEL', async () => {
    const world = await World.of(2);
    const [one, two] = world.nodes as [Node, Node];
    await appendFile(`${one.data}/postgresql.conf`, `include '../../postgresql.conf'\n`);
    await writeFile(`${one.data}/pg_hba.conf`, await readFile(`${one.root}/pg_hba.conf`));
    for (const node of [one, two]) node.configFile = null;
    await world.begin();
    await one.must('stop', 'primary');
    await world.promote(two);
    await one.must('start', 'instance');
    await world.settle([one]);
    expect(await two.sql('show hba_file')).toBe(`${two.data}/pg_hba.conf`);
  });
});
