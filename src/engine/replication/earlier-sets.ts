/**
 * Decides when the primary no longer has to honor an older replication record.
 *
 * A record contains a *synchronous set*: a list of replicas (`copies`), of which at least `acks`
 * have every confirmed write. A peer is promoted according to the newest record that it knows. So
 * if the primary drops a replica from the record, its commits must keep waiting for that replica
 * until no peer can act on the older record. `replication.earlierSyncSets` lists the synchronous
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
 *
 * `replication.heard` holds what each peer announces about its replica, and `replication.sent` is
 * what this node has announced.
 */

import {
  implies,
  isComplete,
  isCoveredBy,
  type SyncSet,
} from '../../base/common/replication-record.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import {hasPromisedToRead} from '../../ownership/read-promise.ts';
import {peerAwaitingStore} from '../../ownership/store-promise.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {persistChanged} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {hasReadStoresSince} from '../../ownership/takeover-claim.ts';
import {isMajority} from '../../lease/majority.ts';
import {isNodeDown} from './status.ts';

/**
 * Removes from `replication.earlierSyncSets` the older records under which no node can be promoted
 * any more.
 */
export function dropHarmlessSyncSets(engine: Engine, service: ServiceRuntime): void {
  const {replication, replica} = service;
  if (replication.earlierSyncSets.length === 0) return;
  const record = replica.record!;
  const peers = [...engine.peers.values()];
  const announcesRecord = ({name}: PeerRuntime): boolean => {
    const {epoch, version} = replication.heard.get(name)?.record ?? {};
    return epoch === record.epoch && version === record.version;
  };
  // The new record is written once it is on the stores,
  // where a peer can read it after this node has failed. If a majority of the nodes grants the
  // leases, it counts as written once a majority, including this node, announces it.
  const isWritten = isLeasedByMajority(engine.config)
    ? isMajority(peers.filter(announcesRecord).length + 1, peers.length + 1)
    : replication.sent?.stored === 'yes' && hasReadStoresSince(engine, replication.sent.sequence);
  // It counts as stored only while this node holds its lease, because a delayed write may have
  // reached the disk or witness after a takeover.
  const isStored = isWritten && !new NodeLease(engine).mustBeginStop(service);
  const cannotUseOlderRecord = (peer: PeerRuntime): boolean => {
    // A node that is down will return with a new daemon, which promotes nothing until it has
    // received this node's record or has read it from the medium.
    if (isNodeDown(engine, peer.name)) return true;
    // A peer knows the record if it announces it. It is also enough that the record is stored, if
    // the peer has announced that it reads the stored record before any takeover.
    const willRead =
      isStored && hasPromisedToRead(engine, service, peer) && !isTakingOver(service, peer);
    if (replication.heard.has(peer.name)) return willRead || announcesRecord(peer);
    // A peer that has announced nothing about its replica is harmless only if that replica has
    // every confirmed write.
    return isComplete(record, peer.name);
  };
  const unaware = peers.filter((peer) => !cannotUseOlderRecord(peer)).map(({name}) => name);
  // Include the nodes that are down, because one of them may return and compare its position with
  // that of a node that is unaware of the new record.
  const downNodes = peers.map(({name}) => name).filter((name) => isNodeDown(engine, name));
  // Whatever a peer knows now, it may boot later and rely on the record that the medium shows.
  const isStoreBehind = peerAwaitingStore(engine, service) !== null;
  const mayAllowPromotion = (one: SyncSet): boolean =>
    isStoreBehind ||
    (unaware.some((name) => one.copies.includes(name)) &&
      isCoveredBy(one, [...unaware, ...downNodes]));
  // Keep an earlier set if an unaware peer could be promoted under it, unless the new record
  // implies it, that is, unless every write that satisfies the new set satisfies it too.
  replication.earlierSyncSets = replication.earlierSyncSets.filter(
    (one) => !implies(record, one) && mayAllowPromotion(one),
  );
  if (replication.earlierSyncSets.length === 0) persistChanged(engine, service);
}

/**
 * Returns true if the peer has announced a start, and so may have read the stored record before the
 * new one was written. This node's lease does not rule that out, because a machine that was paused
 * may not know yet that its lease has expired, and never finds out if its clock stood still.
 *
 * The peer writes its announcement to the stores before it reads the record, and this node reads
 * the stores after it has written the record, so at least one of them sees the other.
 */
function isTakingOver(service: ServiceRuntime, peer: PeerRuntime): boolean {
  const state = reportOf(service, peer)?.state;
  return state === 'START_READY' || state === 'STARTING';
}
