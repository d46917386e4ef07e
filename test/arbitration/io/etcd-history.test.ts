/** Tests that a node does not fill a real etcd that has the default settings. */

import {afterAll, describe, expect, it, onTestFinished} from 'vitest';
import {field, numberIn} from '../../../src/arbitration/etcd-wire.ts';
import {naming} from '../../naming.ts';
import {client, closeClients, newSlot, node2, succeeded} from './etcd-client.ts';
import type {Round, TestNode} from './etcd-client.ts';
import {openGateway} from './gateway.ts';
import {hasEtcd, post, startEtcd} from './members.ts';

afterAll(closeClients);

/** A slot of this many records takes about 22 KB in etcd. */
const records = 32;
const slotTextBytes = 22_000;

async function startOne(): Promise<string> {
  // etcd counts and reuses its pages only after a commit, which by default it delays by 100 ms.
  const {members, close} = await startEtcd({count: 1, extra: ['--backend-batch-limit', '1']});
  onTestFinished(close);
  return members[0]!.url;
}

const warningOf = ({states}: Round): string | undefined => states.at(-1)!.witness?.warnings.space;

/** Writes until a round satisfies the condition, and returns all rounds. */
async function writeUntil(own: TestNode, isMet: (round: Round) => boolean) {
  const rounds: Round[] = [];
  do {
    rounds.push(await own.write(newSlot(records)));
    expect(rounds.length).toBeLessThan(40);
  } while (!isMet(rounds.at(-1)!));
  return rounds;
}

describe.skipIf(!hasEtcd)('the history of etcd', {timeout: 90_000}, () => {
  const history = {writesPerCheckpoint: 4, bytesMax: 24 * slotTextBytes};

  it('stops growing, although the daemon restarts between two checkpoints', async () => {
    const url = await startOne();
    const writeCount = 150;
    for (let written = 0; written < writeCount; written += 3) {
      const own = client([url], {history});
      for (let round = 0; round < 3; round += 1) {
        const result = await own.write(newSlot(records));
        expect([result, warningOf(result)]).toMatchObject([succeeded, undefined]);
      }
    }
    const bytes = numberIn(await post(url, '/v3/maintenance/status', {}), 'dbSize');
    expect(bytes).toBeLessThan((writeCount * slotTextBytes) / 3);
  });

  it('is kept since the last checkpoint, because other clients of etcd may need it', async () => {
    const url = await startOne();
    const own = client([url], {history});
    const readAt = (revision: number) =>
      post(url, '/v3/kv/range', {key: own.etcd.keyOf('slot/node1.slot'), revision});
    for (let round = 0; round < 20; round += 1) await own.write();
    const {revision} = own.etcd.health;
    expect(await readAt(revision - history.writesPerCheckpoint + 1)).toHaveProperty('kvs');
    expect(await readAt(2)).toMatchObject({message: naming('has been compacted')});
  });

  it('makes a node warn and then stop writing, until someone else compacts it', async () => {
    const url = await startOne();
    const gateway = await openGateway(url);
    const denied = {status: 403, text: '{"code":7,"message":"etcdserver: permission denied"}'};
    gateway.lie = (path) => (path === '/v3/kv/compaction' ? denied : undefined);
    const own = client([gateway.url], {history});
    const early = await writeUntil(own, (round) => warningOf(round) !== undefined);
    expect(early).toHaveLength(13);
    expect(early.at(-1)).toMatchObject(succeeded);
    expect(warningOf(early.at(-1)!)).toContain('--auto-compaction-retention');

    await writeUntil(own, ({write}) => write !== null);
    await client([url], {self: node2}).write();
    const stopped = {write: naming('could fill etcd'), read: null, peer: expect.any(Uint8Array)};
    for (const node of [own, client([gateway.url], {history, beforeRound: readFirst})])
      expect(await node.write()).toMatchObject(stopped);
    expect(own.etcd.entries.get('slot/node1.slot')?.writeCount).toBe(25);

    const {revision} = own.etcd.health;
    expect(field(await post(url, '/v3/kv/compaction', {revision}), 'header')).toBeDefined();
    const resumed = (await writeUntil(own, ({write}) => write === null)).at(-1)!;
    expect([resumed, warningOf(resumed)]).toMatchObject([succeeded, undefined]);
  });
});

/** A daemon reads all entries before its first round (daemon/migration/witness-entries.ts). */
async function readFirst(etcd: TestNode['etcd']): Promise<void> {
  await etcd.read();
}
