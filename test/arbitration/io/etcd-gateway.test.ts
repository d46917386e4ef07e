/** Tests the client with a real etcd behind a gateway that lies, or delays and repeats requests. */

import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {mayHoldRequest, requestRecord} from '../../../src/base/common/lease-request.ts';
import {naming} from '../../naming.ts';
import {client, closeClients, entriesOf, headOf, newSlot, node2, succeeded} from './etcd-client.ts';
import {guardOf, pairConfig, type TestNode} from './etcd-client.ts';
import {deliver, honest, openGateway, type Answer, type Lie, type Passed} from './gateway.ts';
import {hasEtcd, startEtcd} from './members.ts';

afterAll(closeClients);

const [txn, range] = ['/v3/kv/txn', '/v3/kv/range'];
const saying = (text: string): Answer => ({status: 200, text});
const failed = {write: expect.any(String), read: expect.any(String), peer: null};

const lies: Readonly<Record<string, (passed: readonly Passed[]) => Lie>> = {
  'a page of apology': () => () => saying('Back soon.'),
  'a claim of success': () => () => saying('{"succeeded":true}'),
  'the last answer for the path': (passed) => (path) =>
    passed.findLast((one) => one.path === path)?.answer,
  'the first answer for the path': (passed) => (path) =>
    passed.find((one) => one.path === path)?.answer,
};

describe.skipIf(!hasEtcd)('etcd behind a gateway', {timeout: 30_000}, () => {
  let url = '';
  let close = async (): Promise<void> => undefined;
  let count = 0;

  beforeAll(async () => {
    const started = await startEtcd({count: 1});
    [url, close] = [started.members[0]!.url, started.close];
  }, 60_000);
  afterAll(async () => close());

  /** node1 has written its slot through the gateway. node2 reaches etcd directly. */
  async function pair() {
    const cluster = `c${++count}`;
    const gateway = await openGateway(url);
    const [own, other] = [client([gateway.url], {cluster}), client([url], {cluster, self: node2})];
    expect(await own.write()).toMatchObject(succeeded);
    /** The gateway keeps the transaction of a write. Returns a function that delivers it. */
    const delay = async (from: TestNode, bytes: Uint8Array) => {
      let kept = '';
      gateway.lie = (path, body) => (path === txn ? ((kept = body), null) : undefined);
      expect(await from.write(bytes)).toMatchObject({write: naming('unreachable')});
      gateway.lie = honest;
      return async () => (await deliver(url, txn, kept)).text;
    };
    return {gateway, cluster, own, other, delay};
  }

  it('needs one transaction and one read for a round, and never sends a text twice', async () => {
    const {gateway, own} = await pair();
    gateway.passed.length = 0;
    await own.write();
    await own.write();
    expect(gateway.passed.map(({path}) => path)).toEqual([txn, range, txn, range]);
    expect(new Set(gateway.passed.map(({body}) => body)).size).toBe(4);
  });

  it.each(Object.entries(lies))('counts no round that is answered with %s', async (_, lieOf) => {
    const {gateway, own} = await pair();
    expect(await own.write()).toMatchObject(succeeded);
    gateway.lie = lieOf(gateway.passed);
    expect(await own.write()).toMatchObject(failed);
    expect(await own.write()).toMatchObject(failed);
  });

  it('counts no write that the gateway has confirmed without passing it on', async () => {
    const {gateway, own, other} = await pair();
    const confirmed = gateway.passed.findLast(({path}) => path === txn)!;
    gateway.lie = (path) => (path === txn ? confirmed.answer : undefined);
    expect(await own.write()).toMatchObject({...failed, write: naming('a read does not show it')});
    gateway.lie = honest;
    const slot = newSlot();
    expect(await own.write(slot)).toMatchObject(succeeded);
    expect(headOf(await other.read())).toEqual(slot);
  });

  it('does not take a response that lacks a key for a witness that has lost it', async () => {
    const {gateway, own, other} = await pair();
    await other.write();
    await own.write();
    const body = JSON.parse(gateway.passed.at(-1)!.answer.text) as {kvs: readonly unknown[]};
    gateway.lie = () => saying(JSON.stringify({...body, kvs: body.kvs.slice(0, 1)}));
    expect(await own.read()).toMatchObject({read: naming('may not come from etcd'), peer: null});
  });

  it("does not let a cache show unchanged slots to the guard's lease watcher", async () => {
    const {gateway, cluster} = await pair();
    const watcher = client([gateway.url], {cluster, isWatcher: true});
    expect(await watcher.read()).toMatchObject({read: null, peer: expect.any(Uint8Array)});
    gateway.lie = lies['the last answer for the path']!(gateway.passed);
    expect(await watcher.read()).toMatchObject({read: expect.any(String), peer: null});
  });

  it.each(['a claim of success', 'the last answer for the path'])(
    'turns to another member after %s',
    async (name) => {
      const {gateway, cluster} = await pair();
      const own = client([gateway.url, url], {cluster});
      expect(await own.write()).toMatchObject(succeeded);
      gateway.lie = lies[name]!(gateway.passed);
      expect(await own.write()).toMatchObject({write: expect.any(String)});
      expect(await own.write()).toMatchObject(succeeded);
    },
  );

  it('changes nothing when any transaction is delivered again, at any later time', async () => {
    const {gateway, cluster, own, other} = await pair();
    const config = pairConfig([gateway.url]);
    const direct = entriesOf(url, {cluster});
    const request = () => guardOf(config, cluster).write(requestRecord(` ${++count}`));
    const whole = () => own.write(Uint8Array.from([...newSlot(), ...new Uint8Array(63 * 512)]));
    const steps = [() => own.write(), request, () => own.write(), whole, request, request];
    const requested: boolean[] = [];
    for (const step of steps) {
      expect(await step()).toMatchObject(succeeded);
      const before = await direct.read();
      for (const {path, body} of gateway.passed) if (path === txn) await deliver(url, path, body);
      expect(await direct.read()).toEqual(before);
      requested.push(mayHoldRequest((await other.read()).peer!));
    }
    expect(requested).toEqual([false, true, true, false, true, true]);
  });

  it('does not let a late write replace a newer one', async () => {
    const {own, other, delay} = await pair();
    const late = await delay(own, newSlot());
    const newer = newSlot();
    expect(await own.write(newer)).toMatchObject(succeeded);
    expect(await late()).not.toContain('"succeeded":true');
    expect(headOf(await other.read())).toEqual(newer);
  });

  it('stores the newer write all the same if the late one arrives first', async () => {
    const {own, other, delay} = await pair();
    const late = await delay(own, newSlot());
    expect(await late()).toContain('"succeeded":true');
    const newer = newSlot();
    expect(await own.write(newer)).toMatchObject(succeeded);
    expect(headOf(await other.read())).toEqual(newer);
  });
});
