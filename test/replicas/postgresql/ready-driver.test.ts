/** What a standby must have beside the WAL, on real servers. */

import {existsSync} from 'node:fs';
import {appendFile, copyFile, readFile, rename, rm, writeFile} from 'node:fs/promises';
import {describe, expect, test} from 'vitest';
import {canRun, eventually, World, type Node} from '../../drivers/postgresql/nodes.ts';

const reload = 'select pg_reload_conf()';

async function pair(): Promise<readonly [World, Node, Node]> {
  const world = await World.of(2);
  await world.begin();
  return [world, ...(world.nodes as [Node, Node])];
}

/** Returns what takes the lines out again. */
async function add(node: Node, file: string, lines: string): Promise<() => Promise<void>> {
  const path = `${node.root}/${file}`;
  const before = existsSync(path) ? await readFile(path) : '';
  await appendFile(path, `${lines}\n`);
  await node.sql(reload);
  return async () => {
    await writeFile(path, before);
    await node.sql(reload);
  };
}

/** The standby names the cause, and bars no takeover. */
async function warns({primary}: World, standby: Node, cause: string): Promise<void> {
  await eventually(async () => {
    await primary!.probe('primary');
    expect((await standby.ready()).detail).toContain(cause);
  });
  const found = await standby.ready();
  expect(found).toMatchObject({word: 'not-ready', isMendedByMove: true});
  expect(found.bars).toBeUndefined();
}

const impaired = (primary: Node, cause: string) =>
  eventually(async () =>
    expect(await primary.probe('primary')).toMatchObject({
      state: 'up',
      impaired: true,
      detail: expect.stringContaining(cause),
    }),
  );

describe.skipIf(!canRun)('a standby', {timeout: 400_000}, () => {
  test('is not ready while it would refuse clients of the primary', async () => {
    const [world, one, two] = await pair();
    const method = 'radius radiusservers=127.0.0.1 radiussecrets=hush';
    const line = `host app app 192.0.2.0/24 ${method}\nlocal app all peer map=staff`;
    await add(one, 'pg_hba.conf', line);
    await add(one, 'pg_ident.conf', 'staff  anne app');
    await warns(world, two, 'pg_hba.conf:3');
    const forMove = await two.ready({isForMove: true});
    expect([forMove.word, forMove.isMendedByMove]).toEqual(['not-ready', undefined]);
    const offer = (await readFile(`${one.data}/pg_stat_tmp/ha-offer`, 'utf8')).split(' ')[2]!;
    expect(atob(offer)).toContain('radius');
    expect(atob(offer)).not.toContain('hush');
    await add(two, 'pg_hba.conf', line);
    await warns(world, two, 'staff anne app');
    await add(two, 'pg_ident.conf', 'staff anne app # as on node1');
    await world.settle([two]);

    for (const [file, lines, cause] of [
      ['pg_hba.conf', 'host all all nonsense', 'pg_hba.conf:5'],
      ['postgresql.conf', "search_path = 'shop'", 'search_path'],
      ['postgresql.conf', "work_mem = 'much'", 'work_mem'],
      ['postgresql.conf', "shared_preload_libraries = 'gone'", 'gone'],
      ['postgresql.conf', 'ssl = on', 'server.crt'],
      ['lib/data/postgresql.auto.conf', "synchronous_standby_names = ''", 'synchronous_standby'],
    ] as const) {
      const undo = await add(two, file, lines);
      await warns(world, two, cause);
      await undo();
    }
    await add(two, 'postgresql.conf', "work_mem = '1MB'\nshared_buffers = 3MB");
    await world.settle([two]);

    await add(one, 'postgresql.conf', "shop.key = 'hush'");
    await warns(world, two, 'shop.key');
    await one.crash();
    world.out = [one];
    await eventually(async () => expect(await two.ready()).toMatchObject({word: 'not-ready'}));
    expect((await two.ready()).bars).toBeUndefined();
    await world.promote(two);
  });

  test('needs the libraries of each database', async () => {
    const [world, one, two] = await pair();
    const folder = await one.sql("select setting from pg_config where name = 'PKGLIBDIR'");
    await copyFile(`${folder}/plpgsql.so`, `${one.root}/own.so`);
    for (const node of [one, two])
      await add(node, 'postgresql.conf', `dynamic_library_path = '$libdir:${node.root}'`);
    await one.sql('create database shop');
    await eventually(() => two.sql(String.raw`\c shop`));
    await world.settle([two]);
    await one.sql(
      String.raw`\c shop`,
      "create function f() returns language_handler as 'own', 'plpgsql_call_handler' language c",
    );
    await warns(world, two, 'shop');
    await copyFile(`${one.root}/own.so`, `${two.root}/own.so`);
    await world.settle([two]);
    await rm(`${two.root}/own.so`);
    await warns(world, two, 'own');
  });

  test('is behind while a query holds up much of its replay', async () => {
    const [world, one, two] = await pair();
    await add(two, 'postgresql.conf', 'max_standby_streaming_delay = -1');
    const sleeps = "from pg_stat_activity where wait_event = 'PgSleep'";
    const reader = two.sql('begin', 'select from t', 'select pg_sleep(300)').catch(() => '');
    await eventually(async () => expect(await two.sql(`select count(*) ${sleeps}`)).toBe('1'));
    await one.sql('truncate t');
    await world.settle([two]);
    for (let count = 0; count < 18; count += 1)
      await one.sql("select pg_logical_emit_message(true, 'x', repeat('x', 1000000)) is null");
    await eventually(async () =>
      expect(await two.ready()).toMatchObject({
        word: 'behind',
        detail: expect.stringContaining('max_standby_streaming_delay'),
      }),
    );
    await two.sql(`select pg_terminate_backend(pid) ${sleeps}`);
    await reader;
    await world.settle([two]);
  });

  test('that delays its replay is behind only when that holds much WAL', async () => {
    const [world, one, two] = await pair();
    await add(two, 'postgresql.conf', "recovery_min_apply_delay = '1h'");
    await one.sql('insert into t values (1)');
    await world.settle([two]);
    const message = "select pg_logical_emit_message(true, 'x', repeat('x', 1000000)) is null";
    await one.sql(...Array.from({length: 280}, () => message));
    await eventually(async () =>
      expect(await two.ready()).toMatchObject({
        word: 'behind',
        detail: expect.stringContaining('recovery_min_apply_delay'),
      }),
    );
  });

  test('takes over and commits although a typo blocks each reload', async () => {
    const [world, one, two] = await pair();
    await add(two, 'postgresql.conf', "work_mem = '3MB'\nshop.key = 'it''s'");
    await eventually(async () => expect(await two.sql('show work_mem')).toBe('3MB'));
    // An idle session reads the files only at its next question.
    await world.settle([two]);
    const path = `${two.root}/postgresql.conf`;
    const good = await readFile(path, 'utf8');
    await writeFile(path, good.replace('work_mem', 'work_men'));
    await add(one, 'postgresql.conf', 'no such = = line');
    await impaired(one, `${one.root}/postgresql.conf:`);
    await warns(world, two, 'work_men');
    await one.crash();
    world.out = [one];
    const settled = world.promote(two);
    await eventually(async () => expect(await two.sql('show synchronous_standby_names')).toBe(''));
    await two.sql('insert into t values (1)');
    expect(await two.sql('show work_mem', 'show shop.key')).toBe("3MB\nit's");
    await impaired(two, path);
    // A probe is running, and would take a file that has just been truncated for the correction.
    await writeFile(`${path}.new`, good.replace("'3MB'", "'5MB'"));
    await rename(`${path}.new`, path);
    await settled;
    await eventually(async () => {
      expect((await two.probe('primary')).impaired).toBeUndefined();
      expect(await two.sql('show work_mem')).toBe('5MB');
    });
  });

  test('must listen on the address of the service', async () => {
    const [world, one, two] = await pair();
    world.sections = `[ip#1]\nipname = ${world.network}.100\nipdev = lo\n`;
    await eventually(async () => {
      expect((await one.probe('primary')).impaired).toBeUndefined();
      expect((await one.probe('instance')).unserved).toContain(`${world.network}.100`);
    });
    expect((await one.probe('primary')).impaired).toBeUndefined();
    await warns(world, two, 'listen_addresses');
    world.sections = `[ip#1]\nipname = ${two.address}\nipdev = lo\n`;
    await world.settle([two]);
  });

  test('logs in with a password that clients normalise', async () => {
    const world = await World.of(2);
    // With the emoji libpq would hash the text as it is, and the library of the daemon would not.
    await writeFile(`${world.base}/password`, '\ufeffGro\u0308ße\u00a0\ufb01 \u{1f511}\r\n');
    await world.begin();
    expect(await world.nodes[0]!.sql('select count(*) from pg_stat_replication')).toBe('1');
  });
});
