/** The port of a witness in front of a real etcd, and clusters that do not keep to their own. */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import type {AddressInfo} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, describe, expect, it, onTestFinished, vi} from 'vitest';
import {EtcdSession, trialWrite} from '../../src/arbitration/io/etcd-session.ts';
import {recordBytes} from '../../src/heartbeat/layout.ts';
import type {Frame} from '../../src/heartbeat/types.ts';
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
  client,
  closeClients,
  headOf,
  newSlot,
  node2,
  succeeded,
  hasSucceeded,
  untilTrue,
  type TestNode,
} from '../arbitration/io/etcd-client.ts';
import {hasEtcd, startEtcd} from '../arbitration/io/members.ts';
import {bytesOf, noFlags} from '../heartbeat/cluster-of-frames.ts';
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
    // etcd frees space some time after a compaction, so the quota is four times the port's limit.
    const extra = ['--quota-backend-bytes', '16000000', '--bcrypt-cost', '4'];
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

  it('passes each request of a node, and its largest slot', async () => {
    const {node} = await open();
    const history = {writesPerCheckpoint: 2, bytesMax: Infinity};
    const [first, second] = [node('all', {history}), node('all', {self: node2})];
    for (const slot of [newSlot(64), newSlot(), newSlot()])
      expect(await first.write(slot)).toMatchObject(succeeded);
    // The port refuses the compaction, which the node must not mistake for a growing history.
    await untilTrue(
      async () => hasSucceeded(await first.read()) && first.etcd.entries.has('slot/node1.history'),
    );
    const slot = newSlot();
    expect(await second.write(slot)).toMatchObject(succeeded);
    expect(headOf(await first.read())).toEqual(slot);
    expect(first.etcd.health.warnings).toEqual({});
  });

  it('lists the nodes whose slots are current', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(1);
    onTestFinished(() => clock.mockRestore());
    const {port, node} = await open();
    const [first, second] = [node('listed'), node('listed', {self: node2})];
    const holdersAfter = async (from: TestNode, frame: Partial<Frame>) => {
      const slot = new Uint8Array(recordBytes);
      slot.set(bytesOf(frame));
      expect(await from.write(slot)).toMatchObject(succeeded);
      const {holders} = await askPort(record, port);
      expect(holders('red')).toEqual([]);
      return holders(honest).toSorted();
    };
    expect(await holdersAfter(first, {leaseMs: 5_000})).toEqual(['node1']);
    expect(await holdersAfter(second, {leaseMs: 9_000})).toEqual(['node1', 'node2']);
    clock.mockReturnValue(5_001);
    const keeping = {leaseMs: 600_000, flags: {...noFlags, keeping: true}};
    expect(await holdersAfter(first, keeping)).toEqual(['node2']);
    expect(await holdersAfter(second, {flags: {...noFlags, leaving: true}})).toEqual([]);
  });

  it('keeps a cluster from the keys of another, in a nested transaction too', async () => {
    const {node, as} = await open();
    const own = node('keys');
    await own.write();
    const step = {request_delete_range: {key: base64(`/${honest}/keys/slot/node1.slot`)}};
    const asked = await as('red')('kv/txn', {success: [{request_txn: {success: [step]}}]});
    expect(await own.write()).toMatchObject(succeeded);
    expect(asked).toMatchObject(refused('request_txn'));
  });

  it('keeps a cluster from the leases of a 0.6 node, also after a restart', async () => {
    const before = await open();
    const old = before.as(honest);
    await old('lease/grant', {ID: '31', TTL: 600});
    await old('kv/txn', put(`/${honest}/leases/node/node1`, 1, {lease: '31'}));
    for (const {as} of [before, await open()]) {
      const red = as('red');
      const denied = refused('permission denied');
      expect(await red('lease/keepalive', {ID: '31'})).toMatchObject(denied);
      expect(await red('lease/grant', {ID: '31', TTL: 5})).toMatchObject(denied);
      expect(await red('kv/txn', put('/red/a', 1, {lease: '31'}))).toMatchObject(denied);
      expect(await red('lease/revoke', {ID: '31'})).toMatchObject(denied);
      const renewed = await as(honest)('lease/keepalive', {ID: '31'});
      expect(renewed).toMatchObject({body: {result: {TTL: '600'}}});
    }
    expect(await store.oldHolders(honest)).toEqual(['node1']);
    await old('lease/revoke', {ID: '31'});
    expect(await store.oldHolders(honest)).toEqual([]);
  });

  it('limits the leases and the requests of one cluster, and serves the others', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(1);
    onTestFinished(() => clock.mockRestore());
    const {as, node} = await open();
    const red = as('red');
    const grant = (at: number) => red('lease/grant', {ID: String(1_000 + at), TTL: 600});
    const renew = () => red('lease/keepalive', {ID: '1000'});
    for (let at = 0; at < share.leases; at += 1) expect((await grant(at)).ok).toBe(true);
    expect(await grant(share.leases)).toMatchObject(refused('256 leases'));
    // With the log-in, these are 1,000 requests.
    for (let at = share.leases + 2; at < 1_000; at += 1) expect((await renew()).ok).toBe(true);
    expect(await renew()).toMatchObject(refused('100 requests'));
    expect(await node('rate').write()).toMatchObject(succeeded);
    clock.mockReturnValue(10_002);
    expect((await renew()).ok).toBe(true);
  });

  it('warns a cluster that fills its share, and then refuses only its writes', async () => {
    const {as, node} = await open();
    const large = as('large');
    const all = Array.from({length: 12}, (_, at) => large('kv/txn', put(`/large/${at}`, 44_000)));
    expect((await Promise.all(all)).filter(({ok}) => ok)).toHaveLength(9);
    const {body} = trialWrite('/large');
    expect(await large('kv/txn', body)).toMatchObject({
      body: {witness_warnings: {space: naming('large')}},
    });
    expect(await large('kv/txn', put('/large/rest', 3_500))).toMatchObject({ok: true});
    expect(await large('kv/txn', body)).toMatchObject(refused('database space exceeded'));
    expect(await large('kv/txn', put('/large/x', 50_000))).toMatchObject(refused('64 KB'));
    expect(await store.usedRatio('large')).toBeCloseTo(1, 1);
    const other = node('space');
    expect(await other.write()).toMatchObject(succeeded);
    expect(other.etcd.health.warnings).toEqual({});
  });

  it('limits the number of keys', async () => {
    const many = (await open()).as('many');
    for (let at = 0; at <= share.keys; at += 1) await many('kv/txn', put(`/many/${at}`));
    expect(await store.keyCount('many')).toBe(share.keys);
  });

  it('does not let old values fill etcd', async () => {
    const busy = (await open()).as('busy');
    for (let at = 0; at < 450; at += 1) {
      const answer = await busy('kv/txn', put('/busy/a', 45_000));
      expect(answer.ok ? null : answer.detail).toBeNull();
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
    expect(await node('told').read()).toMatchObject({
      states: [{witness: {warnings: {space: 'no room'}}}],
    });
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
