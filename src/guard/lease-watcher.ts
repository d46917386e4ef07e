/**
 * The lease watcher, a helper process that keeps services running without a daemon while all other
 * nodes are off. It belongs to the guard, the process that suspends or stops the services when the
 * node's lease expires.
 *
 * The watcher repeatedly tells the guard until when no other node can take over on an expired
 * lease, and the guard postpones its deadlines to that time. If another node shows a sign of life,
 * or if the watcher cannot read, it reports nothing, so the deadlines stay. If the cluster has both
 * shared disks and a witness (an etcd server), a takeover needs both, so a result from either is
 * enough here.
 */

import type {WitnessAnswer, WitnessQuestion, WitnessRow} from '../arbitration/witness.ts';
import type {MemberEntry, NodeEntry} from '../arbitration/witness.ts';
import {lastStepsMs} from '../base/common/ending.ts';
import type {DiskId, NodeName} from '../base/common/ids.ts';
import {drive, sleep, type Timers, type Work} from '../base/common/work.ts';
import {heldMs, markEveryMs} from '../config/times/inequalities.ts';
import type {ClusterConfig, DiskConfig} from '../config/types.ts';
import {peekHeader} from '../heartbeat/decode-frame.ts';
import {recordBytes} from '../heartbeat/layout.ts';
import {reachedByMajority} from '../lease/majority.ts';
import type {FromLeaseWatcher} from './messages.ts';

/** What the daemon tells the lease watcher. A slot is one node's heartbeat area on a disk. */
export interface WatchInstructions {
  readonly node: NodeName;
  readonly config: Pick<ClusterConfig, 'name' | 'nodes' | 'timing' | 'disks' | 'witness'>;
  /** The heartbeat that the daemon last read from each slot, by `slotKey`. */
  readonly slots: ReadonlyMap<string, Uint8Array>;
  /**
   * For each peer that has shut down cleanly, the incarnation (start number) of its daemon. That
   * daemon's last write may arrive after our last read, and is no sign of life.
   */
  readonly left: ReadonlyMap<NodeName, number>;
  /** Identifies the daemon's lease in etcd. */
  readonly entry: NodeEntry;
}

/** The parts of the engine's state that `watchOf` reads. */
interface Known extends Pick<WatchInstructions, 'node' | 'config'> {
  readonly peers: ReadonlyMap<NodeName, {readonly left: boolean; readonly incarnation: number}>;
  readonly incarnation: number;
  readonly nonce: NodeEntry['nonce'];
}

/** Builds the lease watcher's instructions from the engine's state and the last slots read. */
export function watchOf(
  {node, config, peers, incarnation, nonce}: Known,
  slots: WatchInstructions['slots'],
): WatchInstructions {
  const gone = [...peers].filter(([, {left}]) => left);
  const left = new Map(gone.map(([name, peer]) => [name, peer.incarnation]));
  return {node, config, slots: new Map(slots), left, entry: {life: incarnation, nonce}};
}

/** Returns the key of a node's slot in `WatchInstructions.slots`. */
export function slotKey(disk: DiskId, node: NodeName): string {
  return `${disk} ${node}`;
}

/** Returns the first record of a slot, which changes with every write. */
export function heartbeatIn(slot: Uint8Array): Uint8Array {
  return slot.subarray(0, recordBytes);
}

/** Returns true if `other` begins with the same bytes as `one`. */
export function isSameHeartbeat(one: Uint8Array, other: Uint8Array | undefined): boolean {
  return one.every((byte, at) => byte === other?.[at]);
}

/** Receives the slot of each other node, and then the result of that read. */
export interface DiskListener {
  readonly onSlot: (peer: NodeName, slot: Uint8Array) => void;
  readonly onState: (state: {readonly issuedMs: number; readonly fault: string | null}) => void;
}

/** The watcher's access to the disks, to etcd and to the guard. */
export interface WatcherPorts {
  readonly timers: Timers;
  /** Reads the disk once in each renewal interval. */
  readDisk(disk: DiskConfig, listener: DiskListener): void;
  /** Sends a request to etcd. Null if this node cannot use etcd. */
  readonly ask: ((question: WitnessQuestion) => Work<WitnessAnswer>) | null;
  say(message: FromLeaseWatcher): void;
}

/** Reports that no other node can take over before `keptMs`. */
type Keep = (keptMs: number) => void;

/** Starts watching the disks and the witness, and reports each extension to the guard. */
export function watchLeases(instructions: WatchInstructions, ports: WatcherPorts): void {
  const keep: Keep = (keptMs) => {
    if (keptMs > ports.timers.nowMs()) ports.say({keptMs});
  };
  watchDisks(instructions, ports, keep);
  drive(ports.timers, watchWitness(instructions, ports, keep), () => undefined);
}

/**
 * Reports an extension after each read that finds the other nodes' slots unchanged. A node takes
 * over only after it has been able to write to a majority of the disks for longer than a lease
 * period. So a read that finds no new write is as good as a renewal of our own lease.
 */
function watchDisks(
  {config: {disks}, slots, left}: WatchInstructions,
  ports: WatcherPorts,
  keep: Keep,
): void {
  const endsMs = disks.map(() => -Infinity);
  const isLastWrite = (peer: NodeName, heartbeat: Uint8Array): boolean => {
    const header = peekHeader(heartbeat, true);
    return typeof header !== 'string' && header.incarnation === left.get(peer);
  };
  for (const [index, disk] of disks.entries()) {
    let isUnchanged = true;
    ports.readDisk(disk, {
      onSlot: (peer, slot) => {
        const heartbeat = heartbeatIn(slot);
        const known = slots.get(slotKey(disk.id, peer));
        isUnchanged &&= isSameHeartbeat(heartbeat, known) || isLastWrite(peer, heartbeat);
      },
      onState: ({issuedMs, fault}) => {
        if (fault !== null || !isUnchanged) return;
        // This disk extends the lease. Report the time that a majority of the disks has reached.
        endsMs[index] = issuedMs + disk.leaseMs;
        keep(reachedByMajority(endsMs, disks.length));
      },
    });
  }
}

/**
 * Renews the daemon's lease in etcd for as long as no other node holds a lease. Reading alone would
 * not be enough here, because a node that gets a lease may take over at once if ours has expired.
 */
function* watchWitness(
  {node, config, entry}: WatchInstructions,
  {timers, ask}: WatcherPorts,
  keep: Keep,
): Work<void> {
  if (config.witness === null || ask === null) return;
  const {ttlMs} = config.witness;
  let leaseId: string | null = null;
  for (; ; yield* sleep(timers, markEveryMs(ttlMs))) {
    const {outcome: read} = yield* ask({kind: 'read'});
    // A node's row has `present` while it holds a lease, and `member` is its permanent entry.
    if (!read.ok || read.rows.some((row) => row.node !== node && row.present !== null)) continue;
    const own = read.rows.find((row) => row.node === node);
    leaseId = leaseOf(own, entry.nonce) ?? leaseId;
    if (leaseId === null) continue;
    // If our entry has expired, acquire it again, provided that neither a lease entry nor
    // another node's claim to take over has appeared since the read (revision 0).
    const member = memberToReacquire(own);
    const absent = {nodeRevision: 0, markRevision: 0};
    if (member !== null) yield* ask({kind: 'acquire', leaseId, ttlMs, entry, member, ...absent});
    const {issuedMs, outcome} = yield* ask({kind: 'renew', leaseId, member: null});
    if (!outcome.ok || !outcome.done) continue;
    const grantedMs = Math.min(ttlMs, outcome.grantedMs ?? ttlMs);
    // Subtract a margin for clock errors, and the time for the guard's last steps.
    keep(issuedMs + heldMs(grantedMs, config.timing.clockErrorRatio) - lastStepsMs);
  }
}

/** Returns the id of the lease that the daemon with this nonce holds, or null. */
function leaseOf(own: WitnessRow | undefined, nonce: number): string | null {
  return own?.present?.nonce === nonce ? own.present.leaseId : null;
}

/**
 * Returns our `member` entry if our lease has expired, for example during a stall, and may be
 * acquired again. Returns null otherwise. A node writes a takeover claim (`mark`) to etcd before it
 * takes over, so the absence of a claim against this node shows that nothing was taken over.
 */
function memberToReacquire(own: WitnessRow | undefined): MemberEntry | null {
  if (own?.present !== null || own.mark !== null || own.member === null) return null;
  const {revision: _, ...member} = own.member;
  return member;
}
