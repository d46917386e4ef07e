/**
 * Decides whether the local replica of a replicated service may be promoted without losing writes
 * (docs/reference/rules.md).
 *
 * The decision rests on the replication record (record.ts), which names the last primary
 * and the replicas that have its confirmed writes, like the in-sync set in Kafka.
 * Without `--force`, a replica is promoted only if the newest record that can exist lists it as up
 * to date. This file checks the newest record that this node knows, and doubts.ts checks that no
 * newer one can exist.
 *
 * If the record does not settle the question, the nodes compare their replication positions. Each
 * node reports its position as the `score` of a `Bid`, which is final once it was measured while
 * there was no primary.
 */

import type {NodeName} from '../base/common/ids.ts';
import {objectIfNewerDataMayExist} from './doubts.ts';
import {mayLoseWrites, type Objection, type PeerFacts, type ReplicaFacts} from './facts.ts';
import {isComplete, isRival, type ReplicationRecord} from './record.ts';
import type {Bid} from './roles.ts';

const noBid = {isFinal: false, score: 0};

/**
 * Returns an objection if starting the service on this node could lose writes, and null otherwise.
 * `gone` lists the unreachable nodes that are proven to have stopped the service.
 */
export function objectToPromotion(
  facts: ReplicaFacts,
  gone: readonly PeerFacts[],
): Objection | null {
  const {record} = facts.replica;
  const lack =
    record && (objectIfRecordsConflict(facts, record) ?? objectIfReplicaStale(facts, record));
  return lack ?? objectIfNewerDataMayExist(facts, gone);
}

/** Objects if another node's record names a different primary for the same epoch. */
function objectIfRecordsConflict(
  {node, heard}: ReplicaFacts,
  record: ReplicationRecord,
): Objection | null {
  const {writer} = record;
  for (const [name, {record: other}] of heard) {
    if (!isRival(record, other)) continue;
    const both = `${node} has ${writer} as the last writer, and ${name} has ${other!.writer}`;
    return behind(`the replicas' records disagree (${both}). Compare the data on both nodes`);
  }
  return null;
}

/**
 * Objects if the record indicates that the local replica may lack writes. While the last primary is
 * reachable, a mirror (DRBD, HAST) or a scheduled replica (such as rsync) need not be up to date,
 * because its start fetches from that primary or compares itself with it.
 */
function objectIfReplicaStale(facts: ReplicaFacts, record: ReplicationRecord): Objection | null {
  const {node, scheme} = facts;
  const {writer} = record;
  const barred = writer === node ? null : objectIfDataStaysBehind(facts, writer);
  if (barred !== null) return barred;
  // No replication is needed between two nodes that share their storage.
  if (writer !== node && !scheme.feeds.some((feed) => feed.reaches(writer, node))) return null;
  const isPrimaryReachable = livingPeer(facts, writer) !== null;
  if (isPrimaryReachable && scheme.kind === 'mirror') return null;
  // `isUnsure` means that this node's saved state may have been lost or restored from a backup.
  if (facts.replica.isUnsure) {
    const why = `the saved state of ${node} is older than the last run on ${writer}, or was lost`;
    return behind(`${why}, so its replica may be old too. Check its data`);
  }
  if (isPrimaryReachable && scheme.kind === 'scheduled') return null;
  if (writer === node) return objectIfCrashLostWrites(facts, record);
  return objectIfIncomplete(facts, record) ?? objectIfBehindPrimary(facts, writer);
}

/**
 * Objects if a driver has found that its data does not reach this node, as for a local volume. If
 * the last primary is reachable, the driver refuses the start instead, which sends the service back
 * at once. That would be too late for a mirror, which is promoted before the volume starts.
 */
function objectIfDataStaysBehind(facts: ReplicaFacts, writer: NodeName): Objection | null {
  const {scheme, whyDataStaysBehind: why} = facts;
  if (scheme.kind !== 'mirror' && livingPeer(facts, writer) !== null) return null;
  return why === null ? null : behind(why);
}

/**
 * Objects to the restart of a primary that has crashed while one of its standbys stayed up. The
 * primary may have reloaded an older file, and would then overwrite the standby's newer data.
 */
function objectIfCrashLostWrites(
  facts: ReplicaFacts,
  {copies}: ReplicationRecord,
): Objection | null {
  if (!facts.isReloaded) return null;
  const standby = copies.find((name) => hasStayedUp(facts, name));
  if (standby === undefined) return null;
  const what = `the instance on ${facts.node} has crashed, and may have lost writes`;
  return behind(`${what} that ${standby} still has. Start the service there`);
}

/**
 * Returns true if the standby on node `name` has not crashed, and could be promoted instead. A
 * standby does not count if its resource agent has barred it or has refused its promotion, because
 * the agent may know more about its data than this daemon does.
 */
function hasStayedUp(facts: ReplicaFacts, name: NodeName): boolean {
  const peer = livingPeer(facts, name);
  if (peer === null || peer.isAtOtherSite) return false;
  const bid = facts.bids?.get(name);
  const isRefused = peer.serviceState === 'START_FAILED' || (bid?.isFinal && bid.isBarred);
  return isRefused !== true && facts.heard.get(name)?.isReloaded !== true;
}

/**
 * Objects if the local replica's position is behind that of the last primary, while that node is
 * reachable. A replica that the daemon did not monitor continuously may have been restored to an
 * older state together with its record, so the record alone is not enough. A replica that was
 * monitored (`hasRunUninterrupted`) can only lack writes that were never confirmed to a client.
 */
function objectIfBehindPrimary(facts: ReplicaFacts, writer: NodeName): Objection | null {
  const {node, bids, scheme, hasRunUninterrupted} = facts;
  const peer = livingPeer(facts, writer);
  if (peer === null || bids === undefined || !scheme.isSynchronous || hasRunUninterrupted)
    return null;
  const [own, theirs] = [bids.get(node) ?? noBid, bids.get(writer) ?? noBid];
  if (!own.isFinal || (!theirs.isFinal && willReportPosition(peer)))
    return comparing(`the local replica is being compared with that of ${writer}`);
  if (own.score >= theirs.score) return null;
  const why = `the local replica ends before that of ${writer}, which has written last`;
  return behind(`${why}. Start the service on ${writer}`);
}

/**
 * Returns true if the last primary is going to report its replication position, either by starting
 * its database instance or by reading the position from the files.
 */
function willReportPosition({serviceState, acceptsServices}: PeerFacts): boolean {
  return (serviceState === 'STOPPED' || serviceState === 'FROZEN_STOP') && acceptsServices;
}

/**
 * Objects unless the record and the reported positions show that the local replica has every
 * confirmed write.
 */
function objectIfIncomplete(facts: ReplicaFacts, record: ReplicationRecord): Objection | null {
  const {node} = facts;
  const {writer} = record;
  if (isComplete(record, node, positionsOf(facts, record))) return null;
  const isPrimaryReachable = livingPeer(facts, writer) !== null;
  const way = isPrimaryReachable ? `start the service on ${writer}` : `bring ${writer} back online`;
  if (facts.scheme.namesOneStandby && record.acks === 1 && record.copies.length === 1)
    return behind(`only ${record.copies[0]} was a synchronous standby of ${writer}`);
  if (!record.copies.includes(node))
    return behind(`the local replica lacks the last writes of ${writer}. To keep them, ${way}`);
  const others = record.copies.filter((name) => name !== node).join(', ');
  const detail = `the last writes of ${writer} may only be on ${others}`;
  return livingBids(facts).every(([, bid]) => bid.isFinal)
    ? behind(`${detail}. Start the service there, or ${way}`)
    : comparing(`${detail}, and the replicas are being compared`);
}

/**
 * Returns the replication position of each reachable node that has reported one. The result is
 * empty unless the replication is synchronous (`isSynchronous`).
 */
function positionsOf(
  facts: ReplicaFacts,
  {writer}: ReplicationRecord,
): ReadonlyMap<NodeName, number> {
  const {node, scheme} = facts;
  // On a lease alone, it is not enough to have caught up with another standby, because that one
  // could go on to acknowledge the commits of a primary that wakes up (named-standby.ts).
  const counts = (name: NodeName): boolean =>
    scheme.isSynchronous && (!scheme.namesOneStandby || name === node || name === writer);
  return new Map(
    livingBids(facts).flatMap(([name, {isFinal, score}]) =>
      counts(name) && isFinal && score > 0 ? [[name, score]] : [],
    ),
  );
}

/** Returns the position reports of this node and of the reachable peers. */
function livingBids({node, peers, bids}: ReplicaFacts): readonly [NodeName, Bid][] {
  return [...(bids ?? [])].filter(([name]) => name === node || peers.get(name)?.isReachable);
}

/** Returns the named peer if it is reachable and is one of the service's nodes, otherwise null. */
function livingPeer({peers, nodes}: ReplicaFacts, name: NodeName): PeerFacts | null {
  const peer = peers.get(name);
  return peer?.isReachable === true && nodes.includes(name) ? peer : null;
}

function behind(detail: string): Objection {
  return mayLoseWrites('copy-behind', detail);
}

function comparing(detail: string): Objection {
  return {kind: 'wait', reason: 'waiting-for-probe', detail, waitMs: null};
}
