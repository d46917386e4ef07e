/** The conversion of a Patroni cluster. A small local server stands in for its REST API. */

import {execFileSync} from 'node:child_process';
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import {createServer} from 'node:http';
import {createServer as createTlsServer} from 'node:https';
import type {AddressInfo} from 'node:net';
import {join} from 'node:path';
import {afterEach, describe, expect, onTestFinished, test, vi} from 'vitest';
import {managerUnits} from '../../src/drivers/app/postgresql/rules/former-manager.ts';
import {IniView} from '../../src/tools/import/ini-view.ts';
import {askPatroni} from '../../src/tools/import/io/patroni-api.ts';
import {readPatroni} from '../../src/tools/import/io/read-patroni.ts';
import {variablesIn} from '../../src/tools/import/patroni/environment.ts';
import {whyNotReady, whyNotStoppable} from '../../src/tools/import/patroni/handover-rules.ts';
import {readYaml} from '../../src/tools/import/patroni/yaml.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {accepted, folderOf, notesOf, textsOf} from './kit.ts';

afterEach(() => void vi.unstubAllEnvs());

const secret = 'hunter2-0123';
const member = (number: number, more = {}) => ({
  name: `node${number}`,
  role: number === 2 ? 'leader' : 'replica',
  host: `10.0.0.${number}`,
  port: 5432,
  api_url: `http://10.0.0.${number}:8008/patroni`,
  ...more,
});

interface Site {
  /** More lines for patroni.yml, which are read from a second file of its directory. */
  readonly local?: string;
  readonly store?: string;
  readonly dynamic?: object;
  /** Null if the REST API fails. */
  readonly members?: readonly object[] | null;
  readonly nodes?: readonly string[];
  readonly save?: (text: string) => string | Buffer;
}

async function read(site: Site = {}): Promise<Imported | string> {
  const {local = '', store = 'etcd3: {hosts: "a:2379,b"}', members = [member(1), member(2)]} = site;
  const {dynamic = {synchronous_mode: true}, save = (text) => text} = site;
  const server = createServer(({url}, response) =>
    response
      .writeHead(members ? 200 : 503)
      .end(JSON.stringify(url === '/config' ? dynamic : {members})),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const data = folderOf({
    'pg_hba.conf': `host all all all ldap ldapbindpasswd=${secret}\n`,
    'patroni.dynamic.json': '{"slots": {"saved": null}}',
    'postmaster.opts': '/opt/pg/bin/postgres "-D" "."\n',
  });
  const main = `scope: db\nname: node1\n${store}
restapi:\n  listen: 0.0.0.0:8008
  connect_address: 127.0.0.1:${(server.address() as AddressInfo).port}
postgresql:\n  listen: '*:5432'\n  data_dir: ${data}
  authentication:\n    replication: {username: replicator, password: ${secret}}\n`;
  const path = folderOf({'1.yml': save(main), '2.yaml': local, '3.yml.old': '\t{'});
  const result = await readPatroni({
    path,
    conf: '/etc/ha',
    ownNode: 'node1',
    nodes: site.nodes ?? null,
  });
  return result.ok ? result.value : result.error;
}

async function converted(site?: Site) {
  const result = await read(site);
  if (typeof result === 'string') throw new Error(result);
  accepted(result);
  const texts = textsOf(result);
  expect(JSON.stringify([texts, result.shown, result.notes]).includes(secret)).toBe(false);
  return {
    cluster: new IniView(texts['cluster.conf']!),
    service: new IniView(texts['db.conf']!),
    file: (name: string) => result.copies!.find((one) => one.name === name),
    /** The settings that the notes of that kind begin with. */
    named: (kind: string) =>
      notesOf(result, kind)
        .split('\n')
        .map((note) => note.split(/[:,]| on /)[0]),
  };
}

describe('the conversion', () => {
  test('a pair fails over on a lease in its etcd, and keeps its REST port', async () => {
    const {cluster, service, file} = await converted();
    expect(cluster.get('arbitrator#1', 'endpoints')).toBe('http://a:2379 http://b:2379');
    expect([cluster.get('web', 'listen'), cluster.get('web', 'patroni')]).toEqual(['*:8008', 'db']);
    expect(service.get('DEFAULT', 'nodes')).toBe('node2 node1');
    expect(service.get('DEFAULT', 'class')).toBeNull();
    expect(service.get('app#1', 'programs')).toBe('/opt/pg/bin');
    expect(file('db.hba')).toMatchObject({
      isSecret: true,
      text: expect.stringContaining(secret) as string,
    });
    expect(file('db.settings')!.text).toMatch(/^#.*\n$/);
  });

  test('three nodes get no weak class, even if they were asynchronous', async () => {
    const members = [1, 2, 3].map((number) => member(number));
    const {service} = await converted({members, dynamic: {synchronous_mode: false}});
    expect(service.get('DEFAULT', 'class')).toBeNull();
  });

  test('a server that listens on its own address must not pass that on to a clone', async () => {
    const {service, file} = await converted({
      local: 'postgresql: {listen: "10.0.0.1,127.0.0.1:5433"}',
    });
    expect(file('db.settings')!.text).toMatch(/^listen_addresses = '\*'$/m);
    expect(service.get('app#1', 'port')).toBe('5433');
  });

  test("etcd's TLS and login carry over", async () => {
    const store = `namespace: /pg/\netcd3: {protocol: https, hosts: ['[::1]:1', b], cacert: /ca,
      cert: /c, key: /k, username: me, password: ${secret}}`;
    const {cluster, file} = await converted({store});
    const keys = [
      'endpoints',
      'prefix',
      'ca_file',
      'cert_file',
      'key_file',
      'user',
      'password_file',
    ];
    expect(keys.map((key) => cluster.get('arbitrator#1', key))).toEqual([
      'https://[::1]:1 https://b:2379',
      '/pg/db.understudy',
      '/ca',
      '/c',
      '/k',
      'me',
      '/etc/ha/etcd.password',
    ]);
    expect(file('etcd.password')).toMatchObject({text: `${secret}\n`, isSecret: true});
  });

  test('a password in the URL of etcd is moved to a file', async () => {
    const {file} = await converted({store: `etcd: {url: 'http://me:${secret}@a:2379'}`});
    expect(file('etcd.password')!.text).toBe(`${secret}\n`);
  });

  test('strict mode and the physical slots become keys', async () => {
    const slots = {
      barman: {type: 'physical'},
      bare: null,
      node2: null,
      cdc: {database: 'app', plugin: 'x'},
    };
    const {service, named} = await converted({
      dynamic: {synchronous_mode: 'quorum', synchronous_mode_strict: true, slots},
    });
    expect(service.get('app#1', 'synchronous_strict')).toBe('yes');
    expect(service.words('app#1', 'physical_slots')).toEqual(['barman', 'bare']);
    expect(named('missing')).toContain('slots.cdc');
  });

  test('strict mode needs synchronous mode in the dynamic configuration', async () => {
    const {service, named} = await converted({
      dynamic: {synchronous_mode_strict: true},
      local: 'synchronous_mode: true',
    });
    expect(service.get('app#1', 'synchronous_strict')).toBeNull();
    expect(named('changed').some((name) => name!.startsWith('synchronous_mode'))).toBe(true);
  });

  test('tags decide which nodes may take over, and in which order', async () => {
    const members = [
      member(1, {tags: {failover_priority: 5, noloadbalance: true, clonefrom: false}}),
      member(2),
      member(3, {tags: {nofailover: true, nosync: true}}),
    ];
    const {service, named} = await converted({members});
    expect([service.get('DEFAULT', 'nodes'), service.get('app#1', 'read_replicas')]).toEqual([
      'node1 node2 node3',
      'node3',
    ]);
    expect(named('missing').filter((name) => name!.startsWith('tags'))).toEqual([
      'tags.noloadbalance',
    ]);
  });

  test('each feature that we lack is named, without its value', async () => {
    const local = `watchdog: {mode: required}\nsomething_new: ${secret}
postgresql: {callbacks: {on_start: 'vip ${secret}'}, recovery_conf: {restore_command: ${secret}}}`;
    const {named, cluster} = await converted({local, store: `consul: {token: ${secret}}`});
    expect(named('missing')).toEqual(
      expect.arrayContaining([
        'consul',
        'postgresql.callbacks',
        'postgresql.recovery_conf',
        'something_new',
      ]),
    );
    expect(named('changed')).toContain('watchdog');
    expect(cluster.family('arbitrator')).toEqual([]);
  });

  test('a standby cluster and Citus are refused', async () => {
    expect(await read({dynamic: {standby_cluster: {host: 'far'}}})).toMatch(/^standby_cluster:/);
    expect(await read({local: 'citus: {group: 0, database: app}'})).toMatch(/^citus:/);
  });

  test('environment variables override the files, and are named', async () => {
    vi.stubEnv('PATRONI_ETCD3_HOSTS', "'x:1','y:2'");
    vi.stubEnv('PATRONI_SUPERUSER_PASSWORD', secret);
    vi.stubEnv('PATRONI_admin_OPTIONS', 'createdb');
    const {cluster, named} = await converted();
    expect(cluster.get('arbitrator#1', 'endpoints')).toBe('http://x:1 http://y:2');
    expect(named('changed')).toContain('PATRONI_ETCD3_HOSTS');
    expect(named('missing')).toContain('PATRONI_admin_OPTIONS');
  });

  test('without the REST API, it needs the nodes, and reads the saved configuration', async () => {
    expect(await read({members: null})).toContain('--nodes');
    const {service} = await converted({members: null, nodes: ['node1', 'localhost']});
    expect(service.get('app#1', 'physical_slots')).toBe('saved');
  });

  test('--nodes names the hosts of members that have other names', async () => {
    const site = {local: 'name: a', members: [member(2, {name: 'b'}), member(1, {name: 'a'})]};
    const {service} = await converted({...site, nodes: ['localhost', 'node1']});
    expect(service.get('DEFAULT', 'nodes')).toBe('localhost node1');
    expect(await read({...site, nodes: ['node1']})).toContain('--nodes');
  });
});

test('the REST API is reached with TLS, a client certificate and a login', async () => {
  const pem = join(folderOf(), 'rest.pem');
  const subject = ['-subj', '/CN=patroni', '-addext', 'subjectAltName=IP:127.0.0.1'];
  const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
  execFileSync('openssl', ['req', '-x509', ...kind, ...subject, '-keyout', pem, '-out', pem], {
    stdio: 'ignore',
  });
  const both = readFileSync(pem);
  const server = createTlsServer(
    {cert: both, key: both, ca: both, requestCert: true},
    (request, response) =>
      response.end(JSON.stringify({login: request.headers.authorization, method: request.method})),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const restapi = {
    listen: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    certfile: pem,
    authentication: {username: 'me', password: secret},
  };
  expect((await askPatroni({restapi}, '/config')).ok).toBe(false);
  expect(
    await askPatroni({restapi: {...restapi, verify_client: 'required'}}, '/config', {}),
  ).toEqual({
    ok: true,
    value: {login: `Basic ${btoa(`me:${secret}`)}`, method: 'PATCH'},
  });
});

describe('files as people save them', () => {
  test.each([
    ['a BOM and CRLF', (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
    ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
    [
      'a repeated key and a merge key',
      (text: string) => `scope: old\nx: &x {a: 1}\nlog: {<<: *x}\n${text}`,
    ],
  ])('%s is read', async (_, save) => {
    expect((await converted({save})).cluster.get('cluster', 'name')).toBe('db');
  });

  test.each([
    [`a:\n\tpassword: ${secret}`, 2],
    [`a: 1\nb: 2\npassword: *${secret}`, 3],
    [`a: 1\npassword: "\\q${secret}"`, 2],
    [`a: 1\npassword: @${secret}`, 2],
    [`a: 1\npassword: ${secret}: x`, 2],
    [`- ${secret}`, 1],
  ])('%j gets its line, and is not quoted', (text, line) => {
    const result = readYaml('p.yml', text);
    const message = result.ok ? '' : result.error;
    expect([message.split(': ')[0], message.includes(secret)]).toEqual([`p.yml:${line}`, false]);
  });

  test('a password that looks like a number stays as it is', () => {
    expect(readYaml('', 'password: 0123')).toEqual({ok: true, value: {password: '0123'}});
  });

  test("a unit's properties and its environment file are read", () => {
    const shown = `MainPID=7
ExecStart={ path=/usr/bin/patroni ; argv[]=/usr/bin/patroni /etc/p.yml ; ignore_errors=no }
Environment=A=1 "PATRONI_NAME=a b"
EnvironmentFiles=/etc/p.env (ignore_errors=yes)
Id=patroni@15-main.service\n\nMainPID=1\nExecStart=\nId=cron.service\n`;
    expect(managerUnits(shown)).toMatchObject([
      {
        name: 'patroni@15-main.service',
        pid: 7,
        command: {words: ['/etc/p.yml']},
        variables: ['A=1', 'PATRONI_NAME=a b'],
        environmentFiles: ['/etc/p.env'],
      },
      {name: 'cron.service', command: null, isWrapper: false},
    ]);
    expect(variablesIn('# A=1\r\nB = "x y"\r\n')).toEqual(['B=x y']);
  });
});

describe('the checks before the handover', () => {
  const states = (...all: readonly string[]) =>
    all.map((words, at) => {
      const [patroni, server, obstacle = null] = words.split(' ');
      return {node: `node${at + 1}`, patroni, server, obstacle} as never;
    });

  test.each([
    [['active primary', 'active standby'], 2, true],
    [['paused primary', 'stopped standby'], 0, true],
    [['stopped stopped', 'stopped standby'], 0, true],
    [['active primary', 'active standby'], 3, false],
    [['active primary', 'active primary'], 2, false],
    [['active stopped', 'active standby'], 2, false],
    [['active primary', 'active standby work_mem'], 2, false],
  ])('%j with %i members may be stopped: %s', (all, count, may) => {
    const members = Array.from({length: count}, () => ({name: 'x'}));
    expect(whyNotStoppable(states(...all), members) === null).toBe(may);
  });

  test.each([
    [{}, {}, true],
    [{joining: true}, {}, false],
    [{}, {frozen: true}, false],
    [{}, {orders: [{}]}, false],
    [{}, {orchestrate: 'no'}, false],
    [{}, {instances: [{state: 'STOP_FAILED'}]}, false],
    [{nodes: [{name: 'node1', drained: true}]}, {}, false],
    [{arbiter: {state: 'failed', detail: '', nodes: []}}, {}, false],
    [{arbiter: {state: 'held', nodes: [{node: 'node1', lease: 'never-seen'}]}}, {}, false],
  ])('with %j and %j, ha is ready: %s', (cluster, own, isReady) => {
    const view = {nodes: [], clusterFrozen: null, arbiter: {state: 'held', nodes: []}, ...cluster};
    const service = {name: 'db', nodes: ['node1'], instances: [{state: 'UNKNOWN'}], ...own};
    expect(whyNotReady(view as never, service as never) === null).toBe(isReady);
  });
});
