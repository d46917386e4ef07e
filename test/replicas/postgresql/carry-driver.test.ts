/** What PostgreSQL says of carried files, and which data counts as that of a package. */

import {readdir} from 'node:fs/promises';
import {describe, expect, test} from 'vitest';
import type {DatabaseFact} from '../../../src/config/host-facts.ts';
import {asOwner, canRun, port, programs, World} from '../../drivers/postgresql/nodes.ts';

const keys = ['settings', 'hba', 'ident'].map((one) => `${one}_file = /etc/ha/db.${one}`);
const empty = {settings: '', hba: '', ident: ''};

describe.skipIf(!canRun)('files that the service names', () => {
  test('each fault is told with its file and line', async () => {
    const [node] = (await World.of(2)).nodes;
    node!.keys = keys.join('\n');
    const faultsOf = async (texts: Partial<typeof empty>) =>
      (await node!.tryFiles({...empty, ...texts})).faults.map((one) => one.replace('/etc/ha/', ''));
    const cases: readonly (readonly [Partial<typeof empty>, readonly RegExp[]])[] = [
      [
        {
          settings: '# mine\nwork_men = 1',
          hba: '\nhost all all 10.0.0.0/8 md6\nhost all all all ldap hunter2',
          ident: '\n\nmap onlyone',
        },
        [
          /^db.settings:2: .*work_men/,
          /^db.hba:2: .*md6/,
          /^db.hba:3: (?!.*hunter)/,
          /^db.ident:3: /,
        ],
      ],
      [
        {
          settings: "\nWork_Mem = 'much'",
          hba: 'local all all reject\nhost replication all all reject',
        },
        [
          /^db.settings:2: invalid value/,
          /^db.hba:1: .* health check/,
          /^db.hba:2: .* replication/,
        ],
      ],
      [
        {settings: "wal_level = minimal\nshared_preload_libraries = 'plpgsql, gone'"},
        [/^db.settings:1: wal_level/, /^db.settings:2: the library gone/],
      ],
      [{settings: "\ninclude_dir 'conf.d'"}, [/^db.settings:2: .* absolute path/]],
      [{settings: 'a b hunter2'}, [/^db.settings:1: syntax error$/]],
      [
        {
          settings: 'max_connections = 50',
          hba: `local all all scram-sha-256\nhostssl all app all cert
host replication all 192.0.2.0/24 reject\nhost all all all reject`,
        },
        [],
      ],
    ];
    for (const [texts, wanted] of cases)
      expect(await faultsOf(texts)).toEqual(wanted.map((one) => expect.stringMatching(one)));
    expect((await node!.tryFiles({hba: '', ident: ''})).faults).toEqual([
      expect.stringContaining('/etc/ha/db.settings'),
    ]);
  });

  test.each([
    ['template1', 'create table mine ()'],
    ['postgres', 'create database mine'],
    ['postgres', `select lo_from_bytea(42, 'mine')`],
  ])('data is neither stopped nor set aside after, in %s: %s', async (database, command) => {
    const {two, control, type} = await besidePackage();
    await type(database, command);
    expect((await two.probe('instance')).state).toBe('unknown');
    expect(await two.act('start', 'instance')).toMatchObject({code: 'busy'});
    await control('stop');
    expect(await two.act('start', 'instance')).toMatchObject({code: 'mismatch'});
    expect(await readdir(`${two.root}/lib`)).toEqual(['data', 'data.log', 'socket']);
  });

  test('a server is not stopped while it has a role, a view or the like', async () => {
    const {two, type} = await besidePackage();
    for (const [object, rest] of [
      ['role mine', ''],
      ['schema mine', ''],
      ['view mine', 'as select 1'],
      ['function mine()', `returns int language sql as 'select 1'`],
    ]) {
      await type('postgres', `create ${object} ${rest}`);
      expect((await two.probe('instance')).state, object).toBe('unknown');
      await type('postgres', `drop ${object}`);
      expect((await two.probe('instance')).state, object).toBe('down');
    }
  });

  test('the database of a package is set aside also after its autovacuum has run', async () => {
    const {two, type} = await besidePackage();
    // As that does: long statistics get numbers from the counter of the user's objects.
    await type('postgres', 'analyze');
    await type('postgres', 'checkpoint');
    const counter = await type('postgres', 'select next_oid from pg_control_checkpoint()');
    expect(Number(counter)).toBeGreaterThan(16_384);
    expect((await two.probe('instance')).state).toBe('down');
    await two.must('start', 'instance');
    expect(await readdir(`${two.root}/lib`)).toContainEqual(
      expect.stringMatching(/^data\.unused-/),
    );
  });
});

/** The first node is the primary. On the second one runs a new database that ha has not started. */
async function besidePackage() {
  const world = await World.of(2);
  const [one, two] = [world.nodes[0]!, world.nodes[1]!];
  const databases = new Map([[two.data, {carried: {settings: ''}} as DatabaseFact]]);
  world.host = {inForce: () => ({databases})};
  await two.crash();
  await one.must('start', 'instance');
  await world.promote(one);
  await two.initdb();
  const control = (...words: string[]) =>
    asOwner(`${programs}/pg_ctl`, '-D', two.data, '-l', `${two.data}.log`, ...words);
  const socket = `${two.root}/lib/socket`;
  await asOwner('mkdir', '-p', socket);
  await control('start', '-o', `-p ${port} -k ${socket} -c listen_addresses=`);
  expect((await two.probe('instance')).state).toBe('unknown');
  two.keys = keys[0]!;
  expect((await two.probe('instance')).state).toBe('down');
  const type = (database: string, command: string) =>
    asOwner(`${programs}/psql`, '-h', socket, '-p', port, '-d', database, '-XAtc', command);
  return {two, control, type};
}
