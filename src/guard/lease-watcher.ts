/**
 * The helper process in which the guard watches for other nodes while they are off. It says until
 * when no node can take over by a lease. At a sign of life, or if it can not look, it says nothing.
 * A takeover needs the disks and etcd if there are both, so either is enough here.
 */

import type {ArbiterAnswer, ArbiterQuestion, ArbiterRow} from '../arbitration/arbiter.ts';
import type {MemberEntry, NodeEntry} from '../arbitration/arbiter.ts';
import {lastStepsMs} from '../base/common/ending.ts';
import type {DiskId, NodeName} from '../base/common/ids.ts';
import {drive, sleep, type Timers, type Work} from '../base/common/work.ts';
import {heldMs, markEveryMs} from '../config/times/inequalities.ts';
import type {ClusterConfig, DiskConfig} from '../config/types.ts';
import {peekHeader} from '../heartbeat/decode-frame.ts';
import {recordBytes} from '../heartbeat/layout.ts';
import type {FromLeaseWatcher} from './messages.ts';

export interface WatchOrder {
  readonly node: NodeName;
  readonly config: Pick<ClusterConfig, 'name' | 'nodes' | 'timing' | 'disks' | 'arbiter'>;
  /** The heartbeat that the daemon has last read from each slot, by `slotKey`. */
  readonly slots: ReadonlyMap<string, Uint8Array>;
  /** The incarnations that have shut down cleanly. Their last write may come after that read. */
  readonly left: ReadonlyMap<NodeName, number>;
  /** Identifies the daemon's lease in etcd. */
  readonly entry: NodeEntry;
}

/** What `watchOf` reads of the engine. */
interface Known extends Pick<WatchOrder, 'node' | 'config'> {
  readonly peers: ReadonlyMap<NodeName, {readonly left: boolean; readonly incarnation: number}>;
  readonly incarnation: number;
  readonly nonce: NodeEntry['nonce'];
}

export function watchOf(
  {node, config, peers, incarnation, nonce}: Known,
  slots: WatchOrder['slots'],
): WatchOrder {
  const gone = [...peers].filter(([, {left}]) => left);
  const left = new Map(gone.map(([name, peer]) => [name, peer.incarnation]));
  return {node, config, slots: new Map(slots), left, entry: {life: incarnation, nonce}};
}

export function slotKey(disk: DiskId, node: NodeName): string {
  return `${disk} ${node}`;
}

/** The first record of a slot, which changes with every write. */
export function heartbeatIn(slot: Uint8Array): Uint8Array {
  return slot.subarray(0, recordBytes);
}

export function isSameHeartbeat(one: Uint8Array, other: Uint8Array | undefined): boolean {
  return one.every((byte, at) => byte === other?.[at]);
}

/** Gets the slot of each other node, and then the result of that read. */
export interface DiskListener {
  readonly onSlot: (peer: NodeName, slot: Uint8Array) => void;
  readonly onState: (state: {readonly issuedMs: number; readonly fault: string | null}) => void;
}

export interface WatcherPorts {
  readonly timers: Timers;
  /** Reads the disk once in each renewal interval. */
  readDisk(disk: DiskConfig, listener: DiskListener): void;
  /** Null if this node can not ask etcd. */
  readonly ask: ((question: ArbiterQuestion) => Work<ArbiterAnswer>) | null;
  say(message: FromLeaseWatcher): void;
}

type Keep = (keptMs: number) => void;

export function watchLeases(order: WatchOrder, ports: WatcherPorts): void {
  const keep: Keep = (keptMs) => {
    if (keptMs > ports.timers.nowMs()) ports.say({keptMs});
  };
  watchDisks(order, ports, keep);
  drive(ports.timers, watchArbiter(order, ports, keep), () => undefined);
}

/**
 * A node takes over only after it has been able to write to a majority of the disks for longer than
 * a lease. So a read that finds no new write is worth as much as a write of our own.
 */
function watchDisks(
  {config: {disks}, slots, left}: WatchOrder,
  ports: WatcherPorts,
  keep: Keep,
): void {
  const endsMs = disks.map(() => -Infinity);
  const isLastWrite = (peer: NodeName, heartbeat: Uint8Array): boolean => {
    const header = peekHeader(heartbeat, true);
    return typeof header !== 'string' && header.incarnation === left.get(peer);
  };
  for (const [index, disk] of disks.entries()) {
    let isStill = true;
    ports.readDisk(disk, {
      onSlot: (peer, slot) => {
        const heartbeat = heartbeatIn(slot);
        const known = slots.get(slotKey(disk.id, peer));
        isStill &&= isSameHeartbeat(heartbeat, known) || isLastWrite(peer, heartbeat);
      },
      onState: ({issuedMs, fault}) => {
        if (fault !== null || !isStill) return;
        endsMs[index] = issuedMs + disk.leaseMs;
        keep(endsMs.toSorted((one, other) => other - one)[Math.floor(disks.length / 2)]!);
      },
    });
  }
}

/**
 * A node that gets a lease may claim at once, so reading is not enough. The daemon's lease is kept
 * alive instead, for as long as no other node has one.
 */
function* watchArbiter(
  {node, config, entry}: WatchOrder,
  {timers, ask}: WatcherPorts,
  keep: Keep,
): Work<void> {
  if (config.arbiter === null || ask === null) return;
  const {ttlMs} = config.arbiter;
  let leaseId: string | null = null;
  for (; ; yield* sleep(timers, markEveryMs(ttlMs))) {
    const {outcome: read} = yield* ask({kind: 'read'});
    if (!read.ok || read.rows.some((row) => row.node !== node && row.present !== null)) continue;
    const own = read.rows.find((row) => row.node === node);
    leaseId = leaseOf(own, entry.nonce) ?? leaseId;
    if (leaseId === null) continue;
    const member = lapsedMember(own);
    const absent = {nodeRevision: 0, markRevision: 0};
    if (member !== null) yield* ask({kind: 'acquire', leaseId, ttlMs, entry, member, ...absent});
    const {issuedMs, outcome} = yield* ask({kind: 'renew', leaseId, member: null});
    if (!outcome.ok || !outcome.done) continue;
    const grantedMs = Math.min(ttlMs, outcome.grantedMs ?? ttlMs);
    keep(issuedMs + heldMs(grantedMs, config.timing.clockErrorRatio) - lastStepsMs);
  }
}

/** The lease that the daemon with this nonce holds. */
function leaseOf(own: ArbiterRow | undefined, nonce: number): string | null {
  return own?.present?.nonce === nonce ? own.present.leaseId : null;
}

/** Our entry, if the lease has expired in a stall. Without a claim, nothing was taken over. */
function lapsedMember(own: ArbiterRow | undefined): MemberEntry | null {
  if (own?.present !== null || own.mark !== null || own.member === null) return null;
  const {revision: _, ...member} = own.member;
  return member;
}
