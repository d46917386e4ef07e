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
        [/^db.settings:2: invalid value/, /^db.hba:1: .* the check/, /^db.hba:2: .* replication/],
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

  test('a database in which anything was made is neither stopped nor set aside', async () => {
    const world = await World.of(2);
    const [one, two] = world.nodes;
    const databases = new Map([[two!.data, {carried: {settings: ''}} as DatabaseFact]]);
    world.host = {inForce: () => ({databases})};
    await two!.crash();
    await one!.must('start', 'instance');
    await world.promote(one!);
    await two!.initdb();
    const control = (...words: string[]) =>
      asOwner(`${programs}/pg_ctl`, '-D', two!.data, '-l', `${two!.data}.log`, ...words);
    await asOwner('mkdir', '-p', `${two!.root}/lib/socket`);
    const start = ['start', '-o', `-p ${port} -k ${two!.root}/lib/socket -c listen_addresses=`];
    await control(...start);
    expect((await two!.probe('instance')).state).toBe('unknown');
    two!.keys = keys[0]!;
    expect((await two!.probe('instance')).state).toBe('down');

    const client = ['-h', `${two!.root}/lib/socket`, '-p', port, '-d', 'template1'];
    await asOwner(`${programs}/psql`, ...client, '-c', 'create table mine ()');
    expect((await two!.probe('instance')).state).toBe('unknown');
    expect(await two!.act('start', 'instance')).toMatchObject({code: 'busy'});
    await control('stop');
    expect(await two!.act('start', 'instance')).toMatchObject({code: 'mismatch'});
    expect(await readdir(`${two!.root}/lib`)).toEqual(['data', 'data.log', 'socket']);
  });
});
