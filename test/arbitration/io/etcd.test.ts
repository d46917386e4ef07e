/** Tests the client with a real etcd: what the engine relies on, and each way in which it fails. */

import {copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {createServer as createTlsServer} from 'node:https';
import {createServer} from 'node:net';
import type {AddressInfo, Server} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import type {TLSSocket} from 'node:tls';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {mayHoldRequest, requestRecord} from '../../../src/base/common/lease-request.ts';
import {freePorts} from '../../free-port.ts';
import {naming} from '../../naming.ts';
import {makeAuthority, makeCertificate} from './certificates.ts';
import {client, closeClients, entriesOf, guardOf, hasSucceeded, headOf} from './etcd-client.ts';
import {newSlot, node2, pairConfig, refusedFor, succeeded, untilTrue} from './etcd-client.ts';
import type {Change, TestNode} from './etcd-client.ts';
import {hasEtcd, post, startEtcd, untilHealthy, type Member} from './members.ts';

afterAll(closeClients);

const failed = {write: expect.any(String), read: expect.any(String), peer: null};

describe.skipIf(!hasEtcd)('etcd with one member', () => {
  let url = '';
  let close = async (): Promise<void> => undefined;
  let count = 0;
  const pair = () => {
    const cluster = `c${++count}`;
    const start = (change: Change = {}): TestNode => client([url], {cluster, ...change});
    const [own, other] = [start(), start({self: node2})];
    return {cluster, start, own, other, direct: entriesOf(url, {cluster})};
  };

  beforeAll(async () => {
    const started = await startEtcd({count: 1});
    [url, close] = [started.members[0]!.url, started.close];
  }, 60_000);
  afterAll(async () => close());

  it('shows each write to the peer, and reports the ID of the etcd cluster', async () => {
    const {own, other} = pair();
    expect((await other.read()).peer?.some(Boolean)).toBe(false);
    const status = await post(url, '/v3/maintenance/status', {});
    const identity = (status as {header: {cluster_id: string}}).header.cluster_id;
    for (const slot of [newSlot(), newSlot()]) {
      expect(await own.write(slot)).toMatchObject({...succeeded, states: [{identity}, {identity}]});
      expect(headOf(await other.write())).toEqual(slot);
    }
    const whole = newSlot(64);
    expect(await own.write(whole)).toMatchObject(succeeded);
    expect((await other.read()).peer).toEqual(whole);
  });

  it('lets a new daemon replace the slot of the last one', async () => {
    const {own, other, start} = pair();
    await own.write();
    const slot = newSlot();
    expect(await start().write(slot)).toMatchObject(succeeded);
    expect(headOf(await other.read())).toEqual(slot);
  });

  it('reads only the keys of its own cluster', async () => {
    const {cluster, own, direct} = pair();
    for (const ending of ['.', '0', '-a'])
      await client([url], {cluster: cluster + ending, self: node2}).write();
    await own.write();
    expect([...(await direct.read()).keys()]).toEqual(['slot/node1.slot']);
  });

  it('finds the slots behind more than 64 other keys, but not behind 512', async () => {
    const {own, other, direct} = pair();
    const fill = async (letter: string): Promise<void> => {
      const names = Array.from({length: 127}, (_, at) => [`${letter}/${at}`, 'x'] as const);
      await direct.change({unchanged: {}, write: Object.fromEntries(names)});
    };
    await fill('a');
    const slot = newSlot();
    expect(await own.write(slot)).toMatchObject(succeeded);
    expect(headOf(await other.write())).toEqual(slot);
    expect((await direct.read()).size).toBe(129);
    for (const letter of 'bcde') await fill(letter);
    expect(await own.write()).toMatchObject({...failed, read: naming('too many keys')});
  });

  it('reports a slot that has lost its last write, and repairs it', async () => {
    const {own, direct} = pair();
    await own.write();
    await direct.change({unchanged: {}, write: {'slot/node1.slot': null}});
    const {states} = await own.write();
    expect(states[0]).toMatchObject({action: 'write', isRolledBack: true});
    expect(await own.write()).toMatchObject(succeeded);
  });

  it('fails if TLS is configured for a member that does not use it', async () => {
    expect(await client([url.replace('http:', 'https:')]).write()).toMatchObject(failed);
  });
});

describe.skipIf(!hasEtcd)('etcd with three members', {timeout: 90_000}, () => {
  let members: readonly Member[] = [];
  let urls: readonly string[] = [];
  let close = async (): Promise<void> => undefined;
  const untilWrites = (node: TestNode) => untilTrue(async () => hasSucceeded(await node.write()));

  beforeAll(async () => {
    ({members, close} = await startEtcd({count: 3}));
    urls = members.map(({url}) => url);
  }, 60_000);
  afterAll(async () => close());

  it("stores the guard's request, which goes to all members at once", async () => {
    const cluster = 'red';
    const [own, other] = [client(urls, {cluster}), client(urls, {cluster, self: node2})];
    await untilWrites(own);
    const guards = urls.map((url) => guardOf(pairConfig([url]), cluster));
    const rounds = await Promise.all(guards.map((guard) => guard.write(requestRecord(' 1'))));
    expect(rounds.map(({write}) => write)).toContain(null);
    expect(mayHoldRequest((await other.read()).peer!)).toBe(true);
    expect((await own.write()).states[0]).toMatchObject({fault: null, isAsked: true});
  });

  it('takes writes after the loss of any one member, including the leader', async () => {
    const own = client(urls, {timeoutMs: 1_500});
    await untilWrites(own);
    for (const lost of members) {
      await lost.halt();
      await untilWrites(own);
      lost.goOn();
      await untilHealthy(lost.url);
    }
  });

  it('answers nothing without a majority, and takes writes again after that', async () => {
    const own = client(urls, {cluster: 'green', timeoutMs: 1_000});
    await untilWrites(own);
    await members[0]!.halt();
    await members[1]!.halt();
    expect(await own.read()).toMatchObject({read: expect.any(String), peer: null});
    expect(await own.write()).toMatchObject(failed);
    members[0]!.goOn();
    members[1]!.goOn();
    await untilWrites(own);
  });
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

  async function enableUsers(): Promise<void> {
    const {url} = members[0]!;
    await post(url, '/v3/auth/user/add', {name: 'root', password: 'right'});
    await post(url, '/v3/auth/role/add', {name: 'root'});
    await post(url, '/v3/auth/user/grant', {user: 'root', role: 'root'});
    await post(url, '/v3/auth/enable', {});
  }

  beforeAll(async () => {
    ({members, close} = await startEtcd({count: 1}));
    await enableUsers();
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
    expect(await client([members[0]!.url], {files}).write()).toMatchObject(
      refusedFor('credentials'),
    );
  });

  it('answers who has the right password', async () => {
    const files = {user: 'root', password: password('right')};
    expect(await client([members[0]!.url], {files}).write()).toMatchObject(succeeded);
  });

  it('is used again after it was emptied, although it then ignores the old token', async () => {
    const [member] = members as [Member];
    const files = {user: 'root', password: password('right')};
    // The token must name a later position in etcd's log than the emptied etcd will reach.
    const earlier = client([member.url], {files});
    for (let written = 0; written < 30; written += 1) await earlier.write();
    const own = client([member.url], {files});
    expect(await own.write()).toMatchObject(succeeded);
    await member.kill();
    await member.erase();
    await member.startAgain();
    await enableUsers();
    await untilTrue(async () => hasSucceeded(await own.write()));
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

  const with_ = (ca: string, name: string): TestNode =>
    client([members[0]!.url], {
      files: {ca: at(`${ca}.crt`), cert: at(`${name}.crt`), key: at(`${name}.key`)},
    });

  it('answers a node with a certificate', {timeout: 60_000}, async () => {
    const own = with_('ca', 'node1');
    await untilTrue(async () => hasSucceeded(await own.read()));
    expect(await own.write()).toMatchObject(succeeded);
  });

  it('is told as a fault of TLS: a server that another authority vouches for', async () => {
    expect(await with_('other', 'node1').write()).toMatchObject(refusedFor('tls'));
  });

  it.each(['stranger', 'expired'])('gives no answer to one who is %s', async (name) => {
    expect(await with_('ca', name).write()).toMatchObject(failed);
  });

  it('is told as a fault of TLS: a server whose certificate has expired', async () => {
    const [cert, key] = ['expired.crt', 'expired.key'].map((name) => readFileSync(at(name)));
    const server = createTlsServer({cert, key}, (_request, response) => response.end('{}'));
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', () => resolve());
    });
    const {port} = server.address() as AddressInfo;
    const files = {ca: at('ca.crt')};
    const outcome = await client([`https://127.0.0.1:${port}`], {files}).write();
    server.close();
    expect(outcome).toMatchObject(refusedFor('tls', 'expired'));
  });

  it('is told as a fault of TLS: a certificate that cannot be read', async () => {
    expect(await with_('absent', 'node1').write()).toMatchObject(refusedFor('tls'));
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
    expect(await own.read()).toMatchObject({read: naming('credentials')});
    use('new');
    await own.read();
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
    const [closedPort] = await freePorts(1);
    const endpoints = [`http://127.0.0.1:${closedPort}`, mute];
    const outcome = await client(endpoints, {timeoutMs: 400}).write();
    const state = {witness: {isRefused: false}};
    expect(outcome).toMatchObject({...failed, states: [state, state]});
  });
});
