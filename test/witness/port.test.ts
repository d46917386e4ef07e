/** The port of a witness in front of a real etcd, and clusters that do not keep to their own. */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import type {AddressInfo} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, describe, expect, it, onTestFinished, vi} from 'vitest';
import {EtcdSession, trialWrite} from '../../src/arbitration/io/etcd-session.ts';
import {accessText} from '../../src/witness/code.ts';
import {askPort} from '../../src/witness/io/ask-port.ts';
import {clusterIdentity, newAuthority, portIdentity} from '../../src/witness/io/certificates.ts';
import {Gate} from '../../src/witness/io/gate.ts';
import {listen} from '../../src/witness/io/port.ts';
import {WitnessStore} from '../../src/witness/io/store.ts';
import {survey} from '../../src/witness/io/survey.ts';
import {share} from '../../src/witness/share.ts';
import type {Trouble} from '../../src/witness/troubles.ts';
import {
  acquire,
  client,
  closeClients,
  good,
  mark,
  member,
  node2,
} from '../arbitration/io/etcd-client.ts';
import {hasEtcd, startEtcd} from '../arbitration/io/members.ts';
import {naming} from '../naming.ts';

const address = '127.0.0.1';
const password = 'the same for all';
const authority = newAuthority(Date.now());
/** The client of a node has this prefix. */
const honest = 'understudy';
const clusters = [honest, 'red', 'large', 'many', 'busy'].map((name) => ({
  name,
  pass: `${name}.1`,
  password,
  sinceMs: 0,
}));
const record = {version: 1, address, password, authority, clusters, ended: []} as const;
const dayMs = 86_400_000;

let folder: string;
let store: WitnessStore;
let closeEtcd: () => Promise<void>;

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const put = (key: string, bytes = 1, more = {}): object => ({
  success: [{request_put: {key: base64(key), value: base64('x'.repeat(bytes)), ...more}}],
});
const renew = (leaseId: string) =>
  ({kind: 'renew', leaseId, member: null, testsWrite: true}) as const;
const refused = (words: string) => ({ok: false, detail: naming(words)});

function filesOf(name: string, pass = `${name}.1`, issuer = authority) {
  const path = join(folder, `${pass}.pem`);
  const identity = clusterIdentity(issuer, pass, Date.now());
  const grant = {name, address, password, authority: authority.cert, identity};
  writeFileSync(path, accessText(grant), {mode: 0o600});
  return {ca: path, cert: path, key: path, user: name, password: path};
}

/** A port that has just started, and so knows nothing about the leases in etcd. */
async function open(troubles: readonly Trouble[] = [], issuedMs = Date.now()) {
  const {cert, key} = portIdentity(authority, address, issuedMs);
  const gate = new Gate(store, () => troubles);
  const files = {identity: cert + key, authority: authority.cert, ended: new Set(['red.0'])};
  const server = await listen({...files, host: address, port: 0, version: '7.0.0', gate});
  onTestFinished(() => {
    gate.close();
    server.close().closeAllConnections();
  });
  const {port} = server.address() as AddressInfo;
  const url = `https://${address}:${port}`;
  const as = (...who: Parameters<typeof filesOf>) => {
    const session = new EtcdSession(filesOf(...who), () => performance.now());
    return (path: string, body: object) => session.ask(url, {path: `/v3/${path}`, body}, 30_000);
  };
  const node = (cluster: string, more = {}) =>
    client([url], {cluster, files: filesOf(honest), timeoutMs: 30_000, ...more});
  return {port, as, node};
}

describe.skipIf(!hasEtcd)('the port of a witness', {timeout: 120_000}, () => {
  beforeAll(async () => {
    const extra = ['--quota-backend-bytes', '4000000', '--bcrypt-cost', '4'];
    const {members, close} = await startEtcd({count: 1, extra});
    closeEtcd = close;
    folder = mkdtempSync(join(tmpdir(), 'understudy-witness-'));
    store = new WitnessStore(password, members[0]!.url);
    const fault = await store.settle(record, []);
    if (fault !== null) throw new Error(fault);
  }, 60_000);

  afterAll(async () => {
    closeClients();
    store.close();
    await closeEtcd();
    rmSync(folder, {recursive: true});
  });

  it('passes each request of a node', async () => {
    const {node} = await open();
    const [first, second] = [node('all'), node('all', {self: node2})];
    const answers = [
      await good(first, acquire('11', {ttlMs: 600_000})),
      await good(second, acquire('9223372036854775807', {ttlMs: 600_000})),
      await good(first, renew('11')),
      await good(first, {...renew('11'), member: {...member, keeping: true}}),
      await good(first, {kind: 'release', leaseId: '11'}),
      await good(second, mark('9223372036854775807')),
    ];
    expect(answers.filter((one) => !one.done || one.writeFault || one.warnings)).toEqual([]);
    expect(await good(first, renew('11'))).toMatchObject({done: false});
  });

  it('keeps a cluster from the keys of another, in a nested transaction too', async () => {
    const {node, as} = await open();
    const own = node('keys');
    await good(own, acquire('21', {ttlMs: 600_000}));
    const step = {request_delete_range: {key: base64(`/${honest}/keys/node/node1`)}};
    const asked = await as('red')('kv/txn', {success: [{request_txn: {success: [step]}}]});
    expect(await good(own, renew('21'))).toMatchObject({done: true});
    expect(asked).toMatchObject(refused('request_txn'));
  });

  it('keeps a cluster from the leases of another, also after a restart', async () => {
    const before = await open();
    await good(before.node('leases'), acquire('31', {ttlMs: 600_000}));
    for (const {as, node} of [before, await open()]) {
      const red = as('red');
      const denied = refused('permission denied');
      expect(await red('lease/keepalive', {ID: '31'})).toMatchObject(denied);
      expect(await red('lease/grant', {ID: '31', TTL: 5})).toMatchObject(denied);
      expect(await red('kv/txn', put('/red/a', 1, {lease: '31'}))).toMatchObject(denied);
      expect(await red('lease/revoke', {ID: '31'})).toMatchObject(denied);
      expect(await good(node('leases'), renew('31'))).toMatchObject({done: true});
    }
  });

  it('limits the leases and the requests of one cluster, and serves the others', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(1);
    onTestFinished(() => clock.mockRestore());
    const {as, node} = await open();
    const red = as('red');
    const grant = (at: number) => red('lease/grant', {ID: String(1_000 + at), TTL: 600});
    for (let at = 0; at < share.leases; at += 1) expect((await grant(at)).ok).toBe(true);
    expect(await grant(share.leases)).toMatchObject(refused('256 leases'));
    // With the log-in, these are 450 requests.
    for (let at = share.leases + 2; at < 450; at += 1) expect((await grant(0)).ok).toBe(true);
    expect(await grant(0)).toMatchObject(refused('45 requests'));
    expect(await good(node('rate'), acquire('41', {ttlMs: 600_000}))).toMatchObject({done: true});
    clock.mockReturnValue(10_002);
    expect((await grant(0)).ok).toBe(true);
  });

  it('warns a cluster that fills its share, and then refuses only its writes', async () => {
    const {as, node} = await open();
    const large = as('large');
    const all = Array.from({length: 12}, (_, at) => large('kv/txn', put(`/large/${at}`, 22_000)));
    expect((await Promise.all(all)).filter(({ok}) => ok)).toHaveLength(7);
    const {body} = trialWrite('/large');
    expect(await large('kv/txn', body)).toMatchObject({
      body: {witness_warnings: {space: naming('large')}},
    });
    expect(await large('kv/txn', put('/large/rest', 5_500))).toMatchObject({ok: true});
    expect(await large('kv/txn', body)).toMatchObject(refused('database space exceeded'));
    expect(await large('kv/txn', put('/large/x', 30_000))).toMatchObject(refused('32 KB'));
    expect(await store.usedRatio('large')).toBeCloseTo(1, 1);
    const other = await good(node('space'), acquire('51', {ttlMs: 600_000}));
    expect([other.done, other.warnings]).toEqual([true, undefined]);
  });

  it('limits the number of keys', async () => {
    const many = (await open()).as('many');
    for (let at = 0; at <= share.keys; at += 1) await many('kv/txn', put(`/many/${at}`));
    expect(await store.keyCount('many')).toBe(share.keys);
  });

  it('does not let old values fill etcd', async () => {
    const busy = (await open()).as('busy');
    for (let at = 0; at < 280; at += 1) {
      expect(await busy('kv/txn', put('/busy/a', 24_000))).toMatchObject({ok: true});
    }
    expect(await store.isFull()).toBe(false);
  });

  it('takes a password only with a valid certificate of the same cluster', async () => {
    const {as} = await open();
    const read = (pass: string, issuer = authority) =>
      as('red', pass, issuer)('kv/range', {key: base64('/red/')});
    expect(await read('red.1')).toMatchObject({ok: true});
    expect(await read('red.0')).toMatchObject({fault: 'credentials'});
    expect(await read('busy.1')).toMatchObject({fault: 'credentials'});
    expect(await read('red.1', newAuthority(Date.now()))).toMatchObject({ok: false});
  });

  it('tells its troubles to a node, as plain text', async () => {
    const {node} = await open([{code: 'disk', isFault: false, text: 'no\u001Broom'}]);
    expect(await good(node('told'), {kind: 'read'})).toMatchObject({warnings: {space: 'no room'}});
  });

  it('shows its version and its certificate to its own machine', async () => {
    const {port} = await open();
    const answer = await askPort(record, port);
    expect(answer).toMatchObject({fault: null, version: '7.0.0'});
    const {etcd, diskFreeBytes} = await survey(store, answer);
    expect(etcd).toEqual({running: expect.stringMatching(/^3\./), installed: etcd.running});
    expect(diskFreeBytes).toBeGreaterThan(0);
    const elsewhere = await askPort({...record, address: '192.0.2.1'}, port);
    expect(elsewhere.fault).toBe('ERR_TLS_CERT_ALTNAME_INVALID');
  });

  it('with an expired certificate makes a node name the remedy', async () => {
    const {port, as} = await open([], Date.now() - 400 * dayMs);
    expect((await askPort(record, port)).certificateUntilMs).toBeLessThan(Date.now());
    expect(await as('red')('kv/range', {})).toMatchObject(refused('ha witness renew'));
  });
});
