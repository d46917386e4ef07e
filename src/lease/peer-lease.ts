/**
 * Decides whether the lease of an unreachable peer has expired (docs/internals/protocol.md).
 *
 * A node that is cut off may run services only while it can write to its slots, or while a majority
 * of the nodes acknowledges its heartbeats. So its lease has expired when its slots have stayed
 * unchanged for long enough, or when a majority has received nothing from it for long enough.
 */

import type {DiskEvidence, QuorumEvidence} from './evidence.ts';
import {isMajority, reachedBy} from './majority.ts';

export type PeerLease =
  /** Too few stores or nodes can be asked. */
  | {readonly state: 'unknown'}
  /** The lease may last for `restMs`. The value is 0 if only one more read is missing. */
  | {readonly state: 'running'; readonly restMs: number}
  /** The short lease has expired, and the peer has not requested the long one. */
  | {readonly state: 'short-expired'}
  /** The long or extended lease has expired. The peer has been silent for `quietMs`. */
  | {readonly state: 'expired'; readonly quietMs: number};

/** What the network and the short lease add to the evidence from the stores or the quorum. */
export interface PeerSilence {
  readonly links: readonly {
    readonly deadMs: number;
    /** The time since the peer's last heartbeat on the link. Null if there has been none. */
    readonly ageMs: number | null;
    readonly watchedMs: number;
  }[];
  /**
   * Present once the peer's short lease has expired. The fields say whether the stores, and whether
   * a majority of the nodes, show that the peer has not requested the long lease.
   */
  readonly short?: {readonly onDisks: boolean; readonly byMajority: boolean};
}

/**
 * Returns the state of the peer's lease on one group of stores. A majority of the group must be
 * usable. The long lease has expired once each usable slot has been unchanged for the store's
 * *waiting time*, by the end of which the peer has stopped its services or has been reset.
 */
export function leaseOnStores(peer: PeerSilence, group: readonly DiskEvidence[]): PeerLease {
  const usable = group.filter(isUsable);
  if (!isMajority(usable.length, group.length)) return {state: 'unknown'};
  if (peer.short?.onDisks === true) return {state: 'short-expired'};
  const restMs = Math.max(
    ...usable.map((store) => store.waitMs - unchangedMs(store)),
    ...usable.map((store) => promisedRestMs(peer, store.stopMs)),
  );
  if (restMs > 0) return {state: 'running', restMs};
  if (usable.some((store) => seenUnchangedMs(store) < store.waitMs))
    return {state: 'running', restMs: 0};
  return {state: 'expired', quietMs: Math.min(...usable.map(seenUnchangedMs))};
}

/** Returns the state of the peer's lease in a cluster in which quorum acts as the lease. */
export function leaseOfQuorum(peer: PeerSilence, quorum: QuorumEvidence): PeerLease {
  if (peer.short?.byMajority === true) return {state: 'short-expired'};
  if (quorum.quietMs.length < quorum.needed) return {state: 'unknown'};
  // This is the time for which a whole majority has had no heartbeat from the peer.
  const quietMs = reachedBy(quorum.needed, quorum.quietMs);
  const restMs = Math.max(quorum.waitMs - quietMs, promisedRestMs(peer, quorum.stopMs));
  return restMs > 0 ? {state: 'running', restMs} : {state: 'expired', quietMs};
}

/**
 * Returns for how many more ms the peer may rely on our last acknowledgement, by which this node
 * promised not to take over for one dead time. The peer then needs up to `stopMs` to stop its
 * services (timing rule I13). A short lease adds no wait, because the peer then suspends its
 * services within the dead time.
 */
function promisedRestMs({links, short}: PeerSilence, stopMs: number): number {
  if (short !== undefined) return 0;
  const restsMs = links.map(
    ({deadMs, ageMs, watchedMs}) => deadMs + stopMs - Math.min(ageMs ?? Infinity, watchedMs),
  );
  return Math.max(0, ...restsMs);
}

/** Returns true if the store is accessible, and has shown a valid heartbeat of the peer. */
export function isUsable(store: DiskEvidence): boolean {
  return isAccessible(store) && store.watchedMs > 0;
}

/** Returns true if this node has recently read and written the store, and trusts it. */
export function isAccessible({readAgeMs, writeAgeMs, deadMs, fault}: DiskEvidence): boolean {
  return Math.max(readAgeMs ?? Infinity, writeAgeMs ?? Infinity) < deadMs && fault === null;
}

/**
 * How long the peer's disk heartbeat had been unchanged at this node's last read. The time since
 * that read is not counted, because the peer may have written since.
 */
export function seenUnchangedMs(disk: DiskEvidence): number {
  return unchangedMs(disk) - (disk.readAgeMs ?? Infinity);
}

/** Returns how long ago the slot last changed, limited to how long we have been reading it. */
function unchangedMs(disk: DiskEvidence): number {
  return Math.min(disk.changeAgeMs ?? Infinity, disk.watchedMs);
}
