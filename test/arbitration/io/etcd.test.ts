/** The client against a real etcd: what the engine relies on, and each way in which it can fail. */

import {copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {createServer as createTlsServer} from 'node:https';
import {createServer} from 'node:net';
import type {AddressInfo, Server} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import type {TLSSocket} from 'node:tls';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import type {WitnessQuestion} from '../../../src/arbitration/witness.ts';
import type {EtcdWitness} from '../../../src/arbitration/io/etcd.ts';
import {makeAuthority, makeCertificate} from './certificates.ts';
import {
  acquire,
  ask,
  client,
  closeClients,
  good,
  keys,
  mark,
  member,
  node2,
  rowOf,
  untilTrue,
  type Change,
} from './etcd-client.ts';
import {hasEtcd, post, startEtcd, untilHealthy, type Member} from './members.ts';

afterAll(closeClients);

describe.skipIf(!hasEtcd)('etcd with one member', () => {
  let members: readonly Member[] = [];
  let close = async (): Promise<void> => undefined;
  let count = 0;
  const fresh = (change: Change = {}): EtcdWitness =>
    client([members[0]!.url], {cluster: `c${count}`, ...change});

  beforeAll(async () => {
    ({members, close} = await startEtcd({count: 1}));
  }, 60_000);
  afterAll(async () => close());

  it('gives a lease to the first that asks, and shows it to all', async () => {
    count += 1;
    const got = await good(fresh(), acquire('101'));
    expect(got.done).toBe(true);
    expect(got.grantedMs).toBe(3_000);
    const seen = rowOf(await good(fresh({self: node2}), {kind: 'read'}), 'node1');
    expect(seen.present).toMatchObject({life: 1, nonce: 5, leaseId: '101'});
    expect(seen.member).toMatchObject(member);
    expect(seen.mark).toBeNull();
  });

  describe('with a short lease of node1', () => {
    const term = (isShort: boolean, revision?: number): WitnessQuestion => ({
      kind: 'term',
      leaseId: `${count}01`,
      entry: {life: 1, isShort},
      ...(revision !== undefined && {revision}),
    });
    /** Returns the claim of node2, by what it has read. */
    const begin = async (): Promise<() => Promise<boolean>> => {
      count += 1;
      await good(fresh(), acquire(`${count}01`, {ttlMs: 60_000}));
      await good(fresh({self: node2}), acquire(`${count}02`, {ttlMs: 60_000}));
      const row = rowOf(await good(fresh(), term(true, 0)), 'node1');
      const short = {termRevision: row.term!.revision, memberRevision: row.member!.revision};
      const claim = {...mark(`${count}02`), short};
      return async () => (await good(fresh({self: node2}), claim)).done;
    };

    it('lets a claim end the lease, so that no request follows', async () => {
      const claim = await begin();
      expect(await claim()).toBe(true);
      const late = await good(fresh(), term(false));
      expect([late.done, rowOf(late, 'node1').present]).toEqual([false, null]);
    });

    it('refuses the claim after a request, and a late word that the lease is short', async () => {
      const claim = await begin();
      expect((await good(fresh(), term(false))).done).toBe(true);
      expect([await claim(), (await good(fresh(), term(true, 0))).done]).toEqual([false, false]);
    });
  });

  it('refuses a lease where the entry has changed since it was read', async () => {
    count += 1;
    await good(fresh(), acquire('111'));
    const late = await good(fresh(), acquire('112', {entry: {life: 2, nonce: 6}}));
    expect(late.done).toBe(false);
    const nodeRevision = rowOf(late, 'node1').present!.revision;
    const next = await good(fresh(), acquire('113', {nodeRevision, entry: {life: 2, nonce: 6}}));
    expect(next.done).toBe(true);
  });

  it('marks nobody out who holds a lease, or was never a member', async () => {
    count += 1;
    const other = fresh({self: node2});
    await good(other, acquire('121'));
    expect((await good(other, mark('121'))).done).toBe(false);
    await good(fresh(), acquire('122'));
    expect((await good(other, mark('121'))).done).toBe(false);
  });

  it('gives a lease up at once when its holder gives it back, also twice', async () => {
    count += 1;
    const other = fresh({self: node2});
    await good(other, acquire('191'));
    await good(fresh(), acquire('192', {ttlMs: 600_000}));
    expect((await good(other, mark('191'))).done).toBe(false);
    const release = {kind: 'release', leaseId: '192'} as const;
    expect((await good(fresh(), release)).done).toBe(true);
    expect((await good(fresh(), release)).done).toBe(true);
    expect((await good(other, mark('191'))).done).toBe(true);
  });

  it('marks a member out once its lease is over, and gives it none against the mark', async () => {
    count += 1;
    const own = fresh();
    const other = fresh({self: node2});
    await good(own, acquire('131'));
    await good(other, acquire('132'));
    let marked = await good(other, mark('132'));
    await untilTrue(async () => {
      await good(other, {kind: 'renew', leaseId: '132', member: null});
      marked = await good(other, mark('132'));
      return marked.done;
    });
    const {mark: entry} = rowOf(marked, 'node1');
    expect(entry).toMatchObject({by: 'node2', life: 1});
    expect(marked.revision).toBe(entry!.revision);
    expect((await good(own, {kind: 'renew', leaseId: '131', member: null})).done).toBe(false);
    expect((await good(own, acquire('133'))).done).toBe(false);
    const lifted = await good(own, acquire('134', {markRevision: entry!.revision}));
    expect(lifted.done).toBe(true);
    expect(rowOf(lifted, 'node1').mark).toBeNull();
  });

  it('marks nobody out for a node whose own lease is gone', async () => {
    count += 1;
    const other = fresh({self: node2});
    await good(other, acquire('141'));
    await good(fresh(), acquire('142'));
    await post(members[0]!.url, '/v3/lease/revoke', {ID: '141'});
    await post(members[0]!.url, '/v3/lease/revoke', {ID: '142'});
    expect((await good(other, mark('141'))).done).toBe(false);
  });

  it('renews, and writes what has changed of the member with it', async () => {
    count += 1;
    const own = fresh();
    await good(own, acquire('151'));
    const change = {...member, keeping: true};
    const kept = await good(own, {kind: 'renew', leaseId: '151', member: change});
    expect(kept.done).toBe(true);
    expect(rowOf(kept, 'node1').member).toMatchObject({keeping: true});
    await post(members[0]!.url, '/v3/lease/revoke', {ID: '151'});
    expect((await good(own, {kind: 'renew', leaseId: '151', member})).done).toBe(false);
  });

  it('does not believe a lease that another cluster holds under its name', async () => {
    count += 1;
    await good(fresh({keys: [{id: 1, secret: new Uint8Array(32).fill(9)}]}), acquire('161'));
    expect(await ask(fresh(), {kind: 'read'})).toMatchObject({ok: false, fault: 'foreign'});
  });

  it('is known to those that have the new key alone once its daemon signs with that', async () => {
    count += 1;
    const newKey = {id: 2, secret: new Uint8Array(32).fill(9)};
    await good(fresh(), acquire('165', {ttlMs: 600_000}));
    expect(await ask(fresh({keys: [newKey]}), {kind: 'read'})).toMatchObject({fault: 'foreign'});
    const rotated = fresh({keys: [newKey, ...keys]});
    await good(rotated, {kind: 'renew', leaseId: '165', member: null});
    const seen = await good(fresh({self: node2, keys: [newKey]}), {kind: 'read'});
    expect(rowOf(seen, 'node1').present).toMatchObject({life: 1, nonce: 5, leaseId: '165'});
    expect(rowOf(seen, 'node1').member).toMatchObject(member);
    expect((await good(rotated, {kind: 'renew', leaseId: '165', member: null})).done).toBe(true);
  });

  it('takes a node of a key that is no longer held for one that never was a member', async () => {
    count += 1;
    const former = [{id: 2, secret: new Uint8Array(32).fill(9)}];
    await good(fresh({keys: former}), acquire('171'));
    await post(members[0]!.url, '/v3/lease/revoke', {ID: '171'});
    const seen = await good(fresh({self: node2}), {kind: 'read'});
    expect(rowOf(seen, 'node1')).toMatchObject({present: null, member: null});
  });

  it('refuses plain text that a member with TLS does not speak', async () => {
    const url = members[0]!.url.replace('http:', 'https:');
    expect(await ask(client([url]), {kind: 'read'})).toMatchObject({ok: false});
  });
});

describe.skipIf(!hasEtcd)('etcd with three members', () => {
  let members: readonly Member[] = [];
  let close = async (): Promise<void> => undefined;

  beforeAll(async () => {
    ({members, close} = await startEtcd({count: 3}));
  }, 60_000);
  afterAll(async () => close());

  it(
    'renews through the loss of any one member, and through a new leader',
    {timeout: 90_000},
    async () => {
      const own = client(members.map(({url}) => url));
      expect((await good(own, acquire('301', {ttlMs: 60_000}))).done).toBe(true);
      const renew: WitnessQuestion = {kind: 'renew', leaseId: '301', member: null};
      // One of the three is the leader.
      for (const lost of members) {
        await lost.halt();
        await untilTrue(async () => {
          const outcome = await ask(own, renew);
          return outcome.ok && outcome.done;
        });
        lost.goOn();
        await untilHealthy(lost.url);
      }
    },
  );

  it(
    'answers nothing without a majority, and gives the lease back after it',
    {timeout: 90_000},
    async () => {
      const urls = members.map(({url}) => url);
      const own = client(urls, {cluster: 'green', timeoutMs: 1_000});
      await untilTrue(async () => (await ask(own, acquire('311', {ttlMs: 60_000}))).ok);
      await members[0]!.halt();
      await members[1]!.halt();
      const renew: WitnessQuestion = {kind: 'renew', leaseId: '311', member: null};
      expect(await ask(own, {kind: 'read'})).toMatchObject({ok: false, fault: 'unreachable'});
      expect(await ask(own, renew)).toMatchObject({ok: false, fault: 'unreachable'});
      members[0]!.goOn();
      members[1]!.goOn();
      await untilTrue(async () => {
        const outcome = await ask(own, renew);
        return outcome.ok && outcome.done;
      });
    },
  );
});

describe.skipIf(!hasEtcd)('etcd that asks who is there', () => {
  let members: readonly Member[] = [];
  let close = async (): Promise<void> => undefined;
  const folder = mkdtempSync(join(tmpdir(), 'understudy-etcd-auth-'));
  const password = (text: string): string => {
    const path = join(folder, text);
    writeFileSync(path, `${text}\n`, {mode: 0o600});
    return path;
  };

  beforeAll(async () => {
    ({members, close} = await startEtcd({count: 1}));
    const {url} = members[0]!;
    await post(url, '/v3/auth/user/add', {name: 'root', password: 'right'});
    await post(url, '/v3/auth/role/add', {name: 'root'});
    await post(url, '/v3/auth/user/grant', {user: 'root', role: 'root'});
    await post(url, '/v3/auth/enable', {});
  }, 60_000);
  afterAll(async () => {
    await close();
    rmSync(folder, {recursive: true, force: true});
  });

  it.each([
    ['no name', null, null],
    ['a wrong password', 'root', 'wrong'],
    ['an unknown name', 'nobody', 'right'],
  ])('is told as a fault of the credentials: %s', async (_title, user, text) => {
    const files = {user, password: text === null ? null : password(text)};
    const outcome = await ask(client([members[0]!.url], {files}), {kind: 'read'});
    expect(outcome).toMatchObject({ok: false, fault: 'credentials'});
  });

  it('answers who has the right password', async () => {
    const files = {user: 'root', password: password('right')};
    expect((await good(client([members[0]!.url], {files}), acquire('401'))).done).toBe(true);
  });
});

describe.skipIf(!hasEtcd)('etcd over TLS', () => {
  const folder = mkdtempSync(join(tmpdir(), 'understudy-etcd-tls-'));
  const at = (name: string): string => join(folder, name);
  let members: readonly Member[] = [];
  let close = async (): Promise<void> => undefined;
  beforeAll(async () => {
    for (const ca of ['ca', 'other']) makeAuthority(folder, ca);
    makeCertificate(folder, 'server', {issuer: 'ca'});
    makeCertificate(folder, 'node1', {issuer: 'ca'});
    makeCertificate(folder, 'stranger', {issuer: 'other'});
    makeCertificate(folder, 'expired', {issuer: 'ca', agoDays: 30});
    const extra = [
      '--cert-file',
      at('server.crt'),
      '--key-file',
      at('server.key'),
      '--client-cert-auth',
      '--trusted-ca-file',
      at('ca.crt'),
    ];
    ({members, close} = await startEtcd({count: 1, extra}));
  }, 60_000);
  afterAll(async () => {
    await close();
    rmSync(folder, {recursive: true, force: true});
  });

  const with_ = (ca: string, name: string): EtcdWitness =>
    client([members[0]!.url], {
      files: {ca: at(`${ca}.crt`), cert: at(`${name}.crt`), key: at(`${name}.key`)},
    });

  it('answers a node with a certificate', {timeout: 60_000}, async () => {
    const own = with_('ca', 'node1');
    await untilTrue(async () => (await ask(own, {kind: 'read'})).ok);
    expect((await good(own, acquire('501'))).done).toBe(true);
  });

  it('is told as a fault of TLS: a server that another authority vouches for', async () => {
    const outcome = await ask(with_('other', 'node1'), {kind: 'read'});
    expect(outcome).toMatchObject({ok: false, fault: 'tls'});
  });

  it.each(['stranger', 'expired'])('gives no answer to one who is %s', async (name) => {
    expect(await ask(with_('ca', name), {kind: 'read'})).toMatchObject({ok: false});
  });

  it('is told as a fault of TLS: a server whose certificate has expired', async () => {
    const [cert, key] = ['expired.crt', 'expired.key'].map((name) => readFileSync(at(name)));
    const server = createTlsServer({cert, key}, (_request, response) => response.end('{}'));
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', () => resolve());
    });
    const {port} = server.address() as AddressInfo;
    const files = {ca: at('ca.crt')};
    const outcome = await ask(client([`https://127.0.0.1:${port}`], {files}), {kind: 'read'});
    server.close();
    expect(outcome).toMatchObject({ok: false, fault: 'tls'});
    expect(JSON.stringify(outcome)).toContain('expired');
  });

  it('is told as a fault of TLS: a certificate that cannot be read', async () => {
    const outcome = await ask(with_('absent', 'node1'), {kind: 'read'});
    expect(outcome).toMatchObject({ok: false, fault: 'tls'});
  });
});

describe('a proxy that refuses the certificate of a node', () => {
  const folder = mkdtempSync(join(tmpdir(), 'understudy-etcd-proxy-'));
  afterAll(() => rmSync(folder, {recursive: true, force: true}));

  it('gets the new certificate once the file is replaced', async () => {
    makeAuthority(folder, 'ca');
    for (const name of ['server', 'old', 'new']) makeCertificate(folder, name, {issuer: 'ca'});
    const at = (name: string): string => join(folder, name);
    const [ca, cert, key] = ['ca.crt', 'server.crt', 'server.key'].map((name) =>
      readFileSync(at(name)),
    );
    const seen: string[] = [];
    const server = createTlsServer({ca, cert, key, requestCert: true}, (request, response) => {
      const {CN} = (request.socket as TLSSocket).getPeerCertificate().subject;
      seen.push(String(CN));
      response.writeHead(403).end('no such cluster any more');
    });
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', () => resolve());
    });
    const {port} = server.address() as AddressInfo;
    const use = (name: string): void => {
      for (const kind of ['crt', 'key']) copyFileSync(at(`${name}.${kind}`), at(`own.${kind}`));
    };
    use('old');
    const files = {ca: at('ca.crt'), cert: at('own.crt'), key: at('own.key')};
    const own = client([`https://127.0.0.1:${port}`], {files});
    expect(await ask(own, {kind: 'read'})).toMatchObject({ok: false, fault: 'credentials'});
    use('new');
    await ask(own, {kind: 'read'});
    server.closeAllConnections();
    server.close();
    expect(seen).toEqual(['old', 'new']);
  });
});

describe('no etcd', () => {
  let silent: Server | null = null;
  afterAll(() => silent?.close());

  it('is out of reach: refused, silent, or something else, within the deadline', async () => {
    silent = createServer();
    await new Promise<void>((resolve) => {
      silent!.listen(0, '127.0.0.1', () => resolve());
    });
    const {port} = silent.address() as AddressInfo;
    const mute = `http://127.0.0.1:${port}`;
    const outcome = await ask(client(['http://127.0.0.1:9', mute], {timeoutMs: 400}), {
      kind: 'read',
    });
    expect(outcome).toMatchObject({ok: false, fault: 'unreachable'});
  });
});
