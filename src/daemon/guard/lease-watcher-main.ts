/**
 * The process in which the guard watches for other nodes while they are off. It says until when no
 * node can take over by a lease. At a sign of life, or if it can not look, it says nothing. A
 * takeover needs the disks and etcd if there are both, so either is enough here.
 */

import {createInterface} from 'node:readline';
import {setTimeout as delay} from 'node:timers/promises';
import {EtcdArbiter} from '../../arbitration/io/etcd.ts';
import {createSeal} from '../../arbitration/io/seal.ts';
import {heldMs, markEveryMs} from '../../config/times/inequalities.ts';
import {lineOf, machineMs} from '../../guard/io/wire.ts';
import {peekHeader} from '../../heartbeat/decode-frame.ts';
import {DiskClient} from '../../heartbeat/io/disk-client.ts';
import {recordBytes} from '../../heartbeat/layout.ts';
import {lastStepsMs} from '../../base/common/ending.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {heartbeatIn, slotKey, unpackWatch, type WatchOrder} from './watch-order.ts';

function keep(keptMs: number): void {
  if (keptMs > machineMs()) process.stdout.write(lineOf({keptMs}));
}

/**
 * A node takes over only after it has been able to write to a majority of the disks for longer than
 * a lease. So a read that finds no new write is worth as much as a write of our own.
 */
function watchDisks({node, config: {disks}, slots, left}: WatchOrder): DiskClient[] {
  const endsMs = disks.map(() => -Infinity);
  const isGoodbye = (peer: NodeName, slot: Uint8Array): boolean => {
    const header = peekHeader(slot.subarray(0, recordBytes), true);
    return typeof header !== 'string' && header.incarnation === left.get(peer);
  };
  return disks.map((disk, index) => {
    let isStill = true;
    return new DiskClient({
      disk,
      node,
      nowMs: machineMs,
      onSlot: (peer, slot) => {
        isStill &&=
          heartbeatIn(slot) === slots.get(slotKey(disk.id, peer)) || isGoodbye(peer, slot);
      },
      onState: ({issuedMs, fault}) => {
        if (fault !== null || !isStill) return;
        endsMs[index] = issuedMs + disk.leaseMs;
        keep(endsMs.toSorted((one, other) => other - one)[Math.floor(disks.length / 2)]!);
      },
      onNote: () => undefined,
    });
  });
}

/**
 * A node that gets a lease may claim at once, so reading is not enough. The daemon's lease is kept
 * alive instead, for as long as no other node has one.
 */
async function watchArbiter({node, config, entry, keys}: WatchOrder): Promise<void> {
  const {arbiter, name: cluster, nodes, timing} = config;
  const files = arbiter?.files.get(node);
  if (arbiter === null || files === undefined) return;
  const seal = createSeal(() => keys);
  const names = {cluster, self: node, nodes};
  const etcd = new EtcdArbiter({...names, config: arbiter, files, seal, nowMs: machineMs});
  const {ttlMs} = arbiter;
  let leaseId: string | null = null;
  for (; ; await delay(markEveryMs(ttlMs))) {
    const {outcome: read} = await etcd.ask(0, {kind: 'read'});
    if (!read.ok || read.rows.some((row) => row.node !== node && row.present !== null)) continue;
    const own = read.rows.find((row) => row.node === node);
    if (own?.present?.nonce === entry.nonce) leaseId = own.present.leaseId;
    if (leaseId === null) continue;
    // The lease has expired in a stall. If no claim was written, nothing was taken over.
    if (own?.present === null && own.mark === null && own.member !== null) {
      const {revision: _, ...member} = own.member;
      const absent = {nodeRevision: 0, markRevision: 0};
      await etcd.ask(0, {kind: 'acquire', leaseId, ttlMs, entry, member, ...absent});
    }
    const {issuedMs, outcome} = await etcd.ask(0, {kind: 'renew', leaseId, member: null});
    if (!outcome.ok || !outcome.done) continue;
    const grantedMs = Math.min(ttlMs, outcome.grantedMs ?? ttlMs);
    keep(issuedMs + heldMs(grantedMs, timing.clockErrorRatio) - lastStepsMs);
  }
}

process.title = 'ha-lease-watch';
createInterface({input: process.stdin})
  .once('line', (line) => {
    const order = unpackWatch(line);
    watchDisks(order);
    void watchArbiter(order);
  })
  .once('close', () => process.exit(0));
