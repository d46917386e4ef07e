/**
 * Decides when the primary no longer has to honor an older replication record.
 *
 * A record contains a *synchronous set*: a list of replicas (`copies`), of which at least `acks`
 * have every confirmed write. A peer is promoted according to the newest record that it knows. So
 * if the primary drops a replica from the record, its commits must keep waiting for that replica
 * until no peer can act on the older record. `earlierSyncSets` lists the synchronous
 * sets of such records, and is reduced in these steps:
 * 1. Determine whether the new record is stored where a peer can read it after this node has
 *    failed.
 * 2. Find the peers that are unaware of the new record. A peer is not among them if it repeats the
 *    record in its heartbeats, if the record is stored and the peer has promised to read it before
 *    a takeover, or if the peer is known to be down.
 * 3. Keep an earlier set only if the new record does not imply it, and an unaware peer could be
 *    promoted under it. Also keep it while the new record is not stored, if a peer relies on the
 *    stored record after a reboot (ownership/store-promise.ts).
 *
 * For example, the network between node1 and its standby node2 fails, and node1 publishes a record
 * without node2. Once that record is on the heartbeat disk, which node2 has promised to read before
 * a takeover, the earlier set is dropped and node1 can commit alone.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {ServiceState} from '../base/common/words.ts';
import type {HeardReplica} from './facts.ts';
import {
  implies,
  isComplete,
  isCoveredBy,
  type ReplicationRecord,
  type SyncSet,
  isSameRecord,
} from './record.ts';

/** What the primary knows about one peer. */
export interface PeerOfPrimary {
  readonly name: NodeName;
  /** True if the peer is powered off or has shut down. */
  readonly isDown: boolean;
  /** Its last report about its replica, if it has sent one. */
  readonly report: HeardReplica | undefined;
  readonly serviceState: ServiceState | undefined;
  /** True if it has promised to read the stored record before a takeover. */
  readonly willRead: boolean;
}

/** The primary's newest record, and how far it has spread. */
export interface NewRecord {
  readonly record: ReplicationRecord;
  readonly peers: readonly PeerOfPrimary[];
  /** True if a peer that reads the stored record is certain to find this one. */
  readonly isStored: boolean;
  /** True if a peer may boot later, and rely on an older record that the stores still show. */
  readonly isStoreBehind: boolean;
}

/** Returns the earlier synchronous sets under which a node could still be promoted. */
export function setsStillInForce(earlier: readonly SyncSet[], news: NewRecord): readonly SyncSet[] {
  const {record, peers, isStoreBehind} = news;
  const unaware = peers.filter((peer) => mayUseOlderRecord(peer, news)).map(({name}) => name);
  // Include the nodes that are down, because one of them may return and compare its position with
  // that of a node that is unaware of the new record.
  const down = peers.filter(({isDown}) => isDown).map(({name}) => name);
  const mayAllowPromotion = (one: SyncSet): boolean =>
    isStoreBehind ||
    (unaware.some((name) => one.copies.includes(name)) && isCoveredBy(one, [...unaware, ...down]));
  // An earlier set is harmless if every write that satisfies the new set satisfies it too.
  return earlier.filter((one) => !implies(record, one) && mayAllowPromotion(one));
}

/** Returns true if the peer's report contains this very record. */
export function repeatsRecord({report}: PeerOfPrimary, record: ReplicationRecord): boolean {
  return isSameRecord(record, report?.record);
}

function mayUseOlderRecord(peer: PeerOfPrimary, {record, isStored}: NewRecord): boolean {
  // A node that is down will return with a new daemon, which promotes nothing until it has received
  // this node's record or has read it from a store.
  if (peer.isDown) return false;
  // A peer that has announced nothing about its replica is harmless only if that replica has every
  // confirmed write.
  if (peer.report === undefined) return !isComplete(record, peer.name);
  const willFindRecord = isStored && peer.willRead && !isTakingOver(peer);
  return !willFindRecord && !repeatsRecord(peer, record);
}

/**
 * Returns true if the peer has announced a start, and so may have read the stored record before the
 * new one was written. This node's lease does not rule that out, because a machine that was paused
 * may not know yet that its lease has expired, and never finds out if its clock stood still.
 *
 * The peer writes its announcement to the stores before it reads the record, and this node reads
 * the stores after it has written the record, so at least one of them sees the other.
 */
function isTakingOver({serviceState}: PeerOfPrimary): boolean {
  return serviceState === 'START_READY' || serviceState === 'STARTING';
}
