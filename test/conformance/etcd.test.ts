/**
 * What we rely on of etcd, asked of Debian's own (3.4). What that version does not say stands in
 * test/arbitration/etcd-answer.test.ts, with the source named.
 */

import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {request} from 'node:https';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {makeAuthority, makeCertificate} from '../arbitration/io/certificates.ts';
import {
  client,
  closeClients,
  hasSucceeded,
  headOf,
  newSlot,
} from '../arbitration/io/etcd-client.ts';
import {node2, refusedFor, succeeded, untilTrue} from '../arbitration/io/etcd-client.ts';
import type {TestNode} from '../arbitration/io/etcd-client.ts';
import {hasEtcd, post, startEtcd, type Member} from '../arbitration/io/members.ts';
import {naming} from '../naming.ts';

const folder = mkdtempSync(join(tmpdir(), 'understudy-conformance-etcd-'));
const at = (name: string): string => join(folder, name);
const ends: (() => Promise<void>)[] = [];

async function startOne(extra: readonly string[] = []): Promise<Member> {
  const {members, close} = await startEtcd({count: 1, extra});
  ends.push(close);
  return members[0]!;
}

function passwordFile(name: string, text: string): string {
  writeFileSync(at(name), `${text}\n`, {mode: 0o600});
  return at(name);
}

type Post = (path: string, body: object) => Promise<unknown>;

/** The first user is root, who may do everything; from then on etcd asks who is there. */
async function turnUsersOn(tell: Post): Promise<void> {
  await tell('/v3/auth/user/add', {name: 'root', password: 'right'});
  await tell('/v3/auth/role/add', {name: 'root'});
  await tell('/v3/auth/user/grant', {user: 'root', role: 'root'});
  await tell('/v3/auth/enable', {});
}

/** What root changes later on. */
async function change(url: string, path: string, body: object, password = 'right'): Promise<void> {
  const entered = await post(url, '/v3/auth/authenticate', {name: 'root', password});
  const {token} = entered as {readonly token: string};
  const headers = {authorization: token};
  const answer = await fetch(`${url}${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
  if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
}

beforeAll(() => {
  makeAuthority(folder, 'ca');
  makeCertificate(folder, 'server', {issuer: 'ca'});
  makeCertificate(folder, 'server-only', {issuer: 'ca', usage: 'serverAuth'});
  makeCertificate(folder, 'named', {issuer: 'ca', subject: '/CN=node1'});
  makeCertificate(folder, 'nameless', {issuer: 'ca', subject: '/O=understudy'});
});

afterAll(async () => {
  closeClients();
  await Promise.all(ends.map(async (end) => end()));
  rmSync(folder, {recursive: true, force: true});
});

describe.skipIf(!hasEtcd).each(['simple', 'jwt'])('etcd with users and %s tokens', (kind) => {
  let etcd: Member;
  let own: TestNode;

  beforeAll(async () => {
    const {key, crt} = {key: at('server.key'), crt: at('server.crt')};
    const jwt = `jwt,pub-key=${crt},priv-key=${key},sign-method=RS256,ttl=5m`;
    etcd = await startOne(['--auth-token', kind === 'jwt' ? jwt : 'simple']);
    await turnUsersOn(async (path, body) => post(etcd.url, path, body));
    const files = {user: 'root', password: passwordFile(`password-${kind}`, 'right')};
    own = client([etcd.url], {files});
    expect(await own.write()).toMatchObject(succeeded);
  });

  it('takes the next write after any change of users', async () => {
    await change(etcd.url, '/v3/auth/user/add', {name: 'bob', password: 'x'});
    expect(await own.write()).toMatchObject(succeeded);
    await change(etcd.url, '/v3/auth/user/delete', {name: 'bob'});
    expect(await own.write()).toMatchObject(succeeded);
  });

  it('keeps the slot through its restart, after which the node logs in again', async () => {
    await etcd.kill();
    await etcd.startAgain();
    expect(await own.write()).toMatchObject(succeeded);
  });

  it('lets in who is configured with a user while it has none', async () => {
    await change(etcd.url, '/v3/auth/disable', {});
    expect(await own.write()).toMatchObject(succeeded);
    const files = {user: 'root', password: at(`password-${kind}`)};
    const later = client([etcd.url], {files, self: node2});
    expect(await later.write()).toMatchObject(succeeded);
    await post(etcd.url, '/v3/auth/enable', {});
    expect(await own.write()).toMatchObject(succeeded);
    expect(await later.write()).toMatchObject(succeeded);
  });

  it('wants a new password as soon as it was changed, and takes it from the file', async () => {
    await change(etcd.url, '/v3/auth/user/changepw', {name: 'root', password: 'new'});
    await etcd.kill();
    await etcd.startAgain();
    expect(await own.write()).toMatchObject(refusedFor('credentials', 'authentication failed'));
    passwordFile(`password-${kind}`, 'new');
    expect(await own.write()).toMatchObject(succeeded);
  });

  it('says so where a role does not allow the prefix', async () => {
    await change(etcd.url, '/v3/auth/user/add', {name: 'poor', password: 'x'}, 'new');
    const files = {user: 'poor', password: passwordFile('poor', 'x')};
    const outcome = await client([etcd.url], {files}).write();
    expect(outcome).toMatchObject(refusedFor('credentials', 'permission denied'));
  });
});

describe.skipIf(!hasEtcd)('etcd that asks for certificates', () => {
  const tls = (server: string): readonly string[] => {
    const own = `--cert-file ${at(`${server}.crt`)} --key-file ${at(`${server}.key`)}`;
    return `${own} --client-cert-auth --trusted-ca-file ${at('ca.crt')}`.split(' ');
  };
  const with_ = (etcd: Member, name: string, user: string | null = null): TestNode => {
    const password = user === null ? null : passwordFile('password-tls', 'right');
    const own = {ca: at('ca.crt'), cert: at(`${name}.crt`), key: at(`${name}.key`)};
    return client([etcd.url], {files: {...own, user, password}});
  };

  it('takes one with a common name only as long as it has no users', async () => {
    const etcd = await startOne(tls('server'));
    await untilTrue(async () => hasSucceeded(await with_(etcd, 'named').read()));
    await turnUsersOn(async (path, body) => {
      expect(await postOverTls(`${etcd.url}${path}`, body)).toBe(200);
    });
    const named = await with_(etcd, 'named', 'root').write();
    expect(named).toMatchObject(refusedFor('credentials', 'CommonName of client'));
    expect(await with_(etcd, 'nameless', 'root').write()).toMatchObject(succeeded);
  });

  it('needs one of its own that is good for clients as well', async () => {
    const etcd = await startOne(tls('server-only'));
    const own = with_(etcd, 'nameless');
    let said = '';
    await untilTrue(async () => {
      said = (await own.read()).read ?? '';
      return said.includes('gateway');
    });
    expect(said).toEqual(naming('valid', 'client authentication'));
  });

  async function postOverTls(url: string, body: object): Promise<unknown> {
    const [ca, cert, key] = ['ca.crt', 'nameless.crt', 'nameless.key'].map((name) =>
      readFileSync(at(name)),
    );
    return new Promise((resolve, reject) => {
      const asked = request(url, {method: 'POST', ca, cert, key}, (answer) => {
        answer.resume();
        resolve(answer.statusCode);
      });
      asked.on('error', reject);
      asked.end(JSON.stringify(body));
    });
  }
});

describe.skipIf(!hasEtcd)('etcd and its data', () => {
  it('keeps the slots and their revisions through a compaction', async () => {
    const etcd = await startOne();
    const [own, other] = [client([etcd.url]), client([etcd.url], {self: node2})];
    const slot = newSlot();
    await own.write(slot);
    await other.write();
    const before = other.etcd.entries;
    const compacted = {revision: String(other.etcd.health.revision), physical: true};
    expect(await post(etcd.url, '/v3/kv/compaction', compacted)).toHaveProperty('header');
    expect(headOf(await other.read())).toEqual(slot);
    expect(other.etcd.entries).toEqual(before);
    expect(await own.write()).toMatchObject(succeeded);
  });

  it('refuses every write while it is full, but still answers reads', async () => {
    const etcd = await startOne(['--quota-backend-bytes', '1000000']);
    const [own, other] = [client([etcd.url]), client([etcd.url], {self: node2})];
    const slot = newSlot();
    await own.write(slot);
    const value = Buffer.alloc(900_000).toString('base64');
    // etcd counts a write only after it has committed it, so it is filled until it refuses one.
    await untilTrue(async () => {
      const answer = await post(etcd.url, '/v3/kv/put', {key: 'YQ==', value});
      return JSON.stringify(answer).includes('database space exceeded');
    });
    const full = {write: naming('database space exceeded'), read: null};
    expect(await own.write()).toMatchObject(full);
    const seen = await other.write();
    expect([seen, headOf(seen)]).toMatchObject([full, slot]);
  });

  it('has no JSON gateway when started from a configuration file that names none', async () => {
    const {members, close} = await startEtcd({count: 1, isFromFile: true});
    ends.push(close);
    const {read} = await client([members[0]!.url]).read();
    expect(read).toMatch(/^unreachable: .*enable-grpc-gateway: true/);
  });
});
