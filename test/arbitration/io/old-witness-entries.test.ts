/** Tests the conversion of the entries that earlier releases have recorded, in a real etcd. */

import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {parsed} from '../../../src/arbitration/etcd-wire.ts';
import {OldWitnessEntries} from '../../../src/daemon/migration/witness-entries.ts';
import {createSeal} from '../../../src/daemon/migration/witness-seal.ts';
import {naming} from '../../naming.ts';
import {recording} from '../../promises/recording.ts';
import {client, closeClients, entriesOf, succeeded} from './etcd-client.ts';
import {honest, openGateway} from './gateway.ts';
import {hasEtcd, post, startEtcd} from './members.ts';

afterAll(closeClients);

const waitMs = 21_000;
const cluster = 'test';
const record = {epoch: 3, version: 2, writer: 'node1', copies: ['node2'], acks: 1};

describe.skipIf(!hasEtcd).each(['0.5', '0.6'])('the entries of release %s', (release) => {
  const {keys, moments} = recording(release, 'etcd');
  const seal = createSeal(() => keys);
  let url = '';
  let close = async (): Promise<void> => undefined;

  beforeAll(async () => {
    const started = await startEtcd({count: 1});
    [url, close] = [started.members[0]!.url, started.close];
  }, 60_000);
  afterAll(async () => close());

  /** Replaces the content of etcd with that of a recorded moment. */
  async function restore(moment: string) {
    await post(url, '/v3/kv/deleterange', {key: 'AA==', range_end: 'AA=='});
    const {kvs} = Object.fromEntries(moments)[moment] as {kvs: {key: string; value: string}[]};
    for (const {key, value} of kvs) await post(url, '/v3/kv/put', {key, value});
    const etcd = entriesOf(url, {cluster});
    const clock = {nowMs: 0};
    const daemon = (node: string, held = keys) =>
      new OldWitnessEntries({node, waitMs, keys: () => held, nowMs: () => clock.nowMs});
    /** Returns node1's entry as a node of that release verifies and reads it. */
    const member = async () => {
      const {text} = (await etcd.read()).get('member/node1')!;
      return parsed(seal.open(`${etcd.root}member/node1`, text) ?? '');
    };
    /** Writes node1's entry as a node of that release does. */
    const rewrite = (content: object) => {
      const text = seal.close(`${etcd.root}member/node1`, JSON.stringify(content));
      return etcd.change({unchanged: {}, write: {'member/node1': text}});
    };
    const start = (endpoint = url) => {
      const old = daemon('node1');
      return client([endpoint], {cluster, beforeRound: (own) => old.retire(own)});
    };
    const seenByPeer = async (held = keys) => {
      await etcd.read();
      return daemon('node2', held).entryOf(etcd, 'node1');
    };
    return {etcd, clock, member, rewrite, start, seenByPeer};
  }

  it('show a peer with its records until it has retired its entry', async () => {
    const {member, rewrite, start, seenByPeer} = await restore('running');
    const before = (await member())!;
    const seen = {incarnation: before['life'], holdsLease: true};
    expect(await seenByPeer()).toMatchObject({...seen, services: []});
    expect((await seenByPeer())?.isTooOld === true).toBe(release === '0.5');
    await rewrite({...before, extraMs: 9, left: true, copies: {db: {record, starts: true}}});
    const services = [{name: 'db', record, isStarting: true}];
    expect(await seenByPeer()).toMatchObject({...seen, services});
    const otherKeys = [{id: 1, secret: new Uint8Array(32).fill(9)}];
    expect(await seenByPeer(otherKeys)).toMatchObject({incarnation: 0, services: []});

    expect(await start().write()).toMatchObject(succeeded);
    expect(await member()).toEqual({...before, keeping: true, retired: true});
    expect(await seenByPeer()).toBeNull();
  });

  it('are retired once, and again after a downgrade', async () => {
    const {etcd, member, rewrite, start, seenByPeer} = await restore('running');
    const before = (await member())!;
    for (const daemon of [start(), start()]) expect(await daemon.write()).toMatchObject(succeeded);
    expect((await etcd.read()).get('member/node1')?.writeCount).toBe(2);

    await rewrite({...before, life: 2_000_000_000});
    expect(await seenByPeer()).toMatchObject({incarnation: 2_000_000_000});
    expect(await start().write()).toMatchObject(succeeded);
    expect(await seenByPeer()).toBeNull();
  });

  it('keep a node from writing its slot until a standing claim has expired', async () => {
    const {etcd, clock, member, start, seenByPeer} = await restore('takenOver');
    expect(await seenByPeer()).toMatchObject({holdsLease: false});
    const own = start();
    const waits = {write: naming('has claimed a takeover'), read: expect.any(String), peer: null};
    expect(await own.write()).toMatchObject(waits);
    expect(await member()).toMatchObject({keeping: true});
    clock.nowMs = waitMs - 1;
    expect(await own.write()).toMatchObject(waits);
    const names = async () =>
      [...(await etcd.read()).keys()].filter((one) => /^(?:out|slot)/.test(one));
    expect(await names()).toEqual(['out/node1']);
    clock.nowMs = waitMs;
    expect(await own.write()).toMatchObject(succeeded);
    expect(await names()).toEqual(['slot/node1.slot']);
  });

  it('keep a node from writing its slot if the conversion was not stored', async () => {
    const {etcd, member, start} = await restore('requested');
    const gateway = await openGateway(url);
    const success = '{"header":{"cluster_id":"1","revision":"1"},"succeeded":true}';
    gateway.lie = (path) => (path === '/v3/kv/txn' ? {status: 200, text: success} : undefined);
    const own = start(gateway.url);
    expect(await own.write()).toMatchObject({write: naming('could not be converted')});
    expect((await etcd.read()).has('slot/node1.slot')).toBe(false);
    gateway.lie = honest;
    expect(await own.write()).toMatchObject(succeeded);
    expect(await member()).toMatchObject({keeping: true});
  });
});
