/**
 * Decides, before a replica is promoted, whether an absent node may have newer data than this node
 * knows of (docs/reference/rules.md).
 *
 * Our replication record (record.ts) may be outdated. This node therefore keeps a `Doubt` about
 * each peer that may have made a newer one unnoticed, for one of three causes:
 * - `unheard`: the peer has sent no report since this daemon started.
 * - `lapsed`: this node has been without its lease, so the peer may have taken over.
 * - `leased`: the peer is the primary, and may drop this standby from the record at any time,
 *   because this node has promised to read the stored record before a takeover.
 *
 * The promotion is refused in these cases, which are checked in order:
 * 1. A doubted peer has lost its saved state, and so cannot tell whether it has been the primary.
 *    If quorum acts as the lease, the other nodes may be able to tell instead.
 * 2. A doubted peer that could have been promoted was removed from the service.
 * 3. An unreachable peer is `unheard` and was not bound to store its records, or it may have
 *    started the service without us.
 * 4. An unreachable peer is doubted, and this node has not read the last record that it stored on
 *    the stores or on a majority of the nodes (last-record.ts).
 *
 * These cases do not apply to the last primary of an asynchronous service that had no replica. It
 * only needs evidence that its own saved state was not restored from a backup.
 *
 * For example, node1 loses contact with node2, stores a record without it, accepts more writes, and
 * dies. node2's own record still lists node2, but its doubt makes it read the stored record first.
 * It finds that it was dropped, and is not promoted.
 */

import type {NodeName} from '../base/common/ids.ts';
import {bringBack, mayLoseWrites} from './facts.ts';
import type {Objection, PeerFacts, RecordFacts, ReplicaFacts} from './facts.ts';
import {objectIfRecordUnread} from './last-record.ts';
import {isComplete, namesNode} from './record.ts';
import type {Doubt} from './replica.ts';

/**
 * Returns an objection if another node may have newer data than the known record shows, and null
 * otherwise. `gone` lists the unreachable nodes that are proven to have stopped the service.
 */
export function objectIfNewerDataMayExist(
  facts: ReplicaFacts,
  gone: readonly PeerFacts[],
): Objection | null {
  if (wasAloneAsynchronously(facts)) return objectIfStateMayBeRestored(facts, gone);
  const doubted = [...facts.replica.doubts.keys()].filter(
    (name) => replicatesToUs(facts, name) && doubtAbout(facts, name) !== null,
  );
  // First, a node that has lost its saved state cannot resolve our doubt about it.
  const lost = doubted
    .filter((name) => facts.nodes.includes(name) && hasLostSavedState(facts, name))
    .find((name) => !majorityRulesOutWrites(facts, name));
  if (lost !== undefined) {
    const why = `${lost} has an old saved state or none, and its replica might have newer data`;
    return mayLoseWrites('copy-unheard', `${why}: compare the two`);
  }
  // Second, a node that was removed from the service will never send the missing report.
  const removed = doubted.find((name) => !facts.nodes.includes(name) && wasInRecord(facts, name));
  if (removed !== undefined)
    return bringBack(removed, `${removed} was removed while it was unreachable`);
  // Third, each unreachable node may have accepted writes before it stopped the service.
  const unreachable = gone.filter(({name}) => replicatesToUs(facts, name));
  const objections = unreachable.map((peer) => objectIfPeerMayBeAhead(facts, peer));
  return objections.find((one) => one !== null) ?? null;
}

/** Returns true if a peer that is powered off or shut down has left no newer record than ours. */
export function isBeyondDoubt(facts: ReplicaFacts, peer: PeerFacts): boolean {
  return !hasLostSavedState(facts, peer.name) && objectIfPeerMayBeAhead(facts, peer) === null;
}

/**
 * Returns true if the saved state of `node` is outdated or lost, so that the node cannot tell
 * whether it has been the primary.
 */
export function hasLostSavedState(facts: RecordFacts, node: NodeName): boolean {
  const {heard, scheme, replica} = facts;
  const report = heard.get(node);
  // A mirror (DRBD, HAST) needs no saved state, because its two halves compare the metadata on
  // their disks.
  if (report === undefined || scheme.kind === 'mirror') return false;
  if (!replicatesToUs(facts, node) || isOutsideAllRecords(facts, node)) return false;
  return report.isUnsure || (report.record === null && replica.record !== null);
}

/**
 * Returns true if the other nodes show that the node `name` has confirmed no write since our doubt
 * arose. If quorum acts as the lease, a primary confirms writes only after another node has learned
 * its record. That node still knows the record if its daemon has been running ever since. This
 * node must have heard from that daemon at least a dead time before the doubt arose, because after
 * a stall of our own daemon, the doubt arises only when the stall ends.
 */
function majorityRulesOutWrites(facts: ReplicaFacts, name: NodeName): boolean {
  const {replica, storage, scheme, heard, timing, peers} = facts;
  const {cause, sinceMs} = replica.doubts.get(name)!;
  if (storage.kind !== 'quorum' || scheme.kind !== 'awaited') return false;
  const remembers = (peer: PeerFacts): boolean =>
    peer.isReachable &&
    heard.get(peer.name)?.isUnsure === false &&
    peer.hasRunSince(sinceMs - timing.deadMs);
  const others = [...peers.values()].filter((peer) => peer.name !== name);
  return cause === 'lapsed' && others.every(remembers);
}

/**
 * Returns true if the node is named neither in the current record, nor in an earlier one
 * that another node may still act on (`earlierSyncSets`). Its replica can then have been promoted
 * only with `--force`.
 */
function isOutsideAllRecords({replica, earlierSyncSets}: RecordFacts, node: NodeName): boolean {
  return (
    replica.record !== null &&
    !namesNode(replica.record, node) &&
    !earlierSyncSets.some((syncSet) => syncSet.copies.includes(node))
  );
}

/**
 * Returns true if this node was the last primary, replicates asynchronously, and has a record that
 * names no replica. Another replica can then have been promoted only with `--force`, and
 * asynchronous replication accepts the loss of writes in any case.
 */
function wasAloneAsynchronously({node, replica, scheme, earlierSyncSets}: RecordFacts): boolean {
  const isAlone = replica.record?.writer === node && replica.record.acks === 0;
  return !scheme.isSynchronous && isAlone && earlierSyncSets.length === 0;
}

/**
 * Decides about a last primary that was alone. Its record needs no confirmation from a peer, unless
 * it stems from a restored state directory: the peer may then have rejoined, taken over and
 * accepted writes since. The record is trusted if this node has run the service since it booted, or
 * if it has read what each unreachable peer has stored, because that would show a newer record.
 */
function objectIfStateMayBeRestored(
  facts: ReplicaFacts,
  gone: readonly PeerFacts[],
): Objection | null {
  if (facts.wasPrimarySinceBoot) return null;
  for (const peer of gone) {
    const {name} = peer;
    if (!replicatesToUs(facts, name) || doubtAbout(facts, name)?.cause !== 'unheard') continue;
    if (facts.storage.kind === 'none') return bringBack(name, unreachableSinceStart(name));
    const unread = objectIfRecordUnread(facts, peer, facts.startedMs);
    if (unread !== null) return unread;
  }
  return null;
}

const unreachableSinceStart = (name: NodeName): string =>
  `${name} has been unreachable since this daemon started`;

/**
 * Returns true if the local replica would need the writes that were made on node `name`. Scheduled
 * transfers from the disaster site do not count, because they have their own rule
 * (ownership/other-site.ts).
 */
function replicatesToUs({node, drpnodes, scheme}: RecordFacts, name: NodeName): boolean {
  if (scheme.kind === 'scheduled' && drpnodes.includes(name)) return false;
  return scheme.feeds.some((feed) => feed.reaches(name, node));
}

/**
 * Returns true if the record names the node, so that it could have been promoted. If there is no
 * record yet, any node could have started the service while this node had no lease (`lapsed`).
 */
function wasInRecord({replica: {record, doubts}}: RecordFacts, name: NodeName): boolean {
  return record === null ? doubts.get(name)!.cause === 'lapsed' : namesNode(record, name);
}

/** Returns the doubt about the node if it could hide a confirmed write, and null otherwise. */
function doubtAbout({replica, scheme}: RecordFacts, name: NodeName): Doubt | null {
  const doubt = replica.doubts.get(name) ?? null;
  if (doubt === null || doubt.cause === 'unheard') return doubt;
  // A doubt about the primary matters only if commits wait for the replicas (`awaited`). With the
  // other kinds of replication, a takeover loses the writes that had not arrived in any case.
  if (replica.record?.writer === name) return scheme.kind === 'awaited' ? doubt : null;
  return doubt.cause === 'lapsed' ? doubt : null;
}

/**
 * Returns an objection if a peer that no longer runs the service may have accepted writes without
 * this node's knowledge, and null otherwise.
 */
function objectIfPeerMayBeAhead(facts: ReplicaFacts, peer: PeerFacts): Objection | null {
  const {name} = peer;
  const doubt = doubtAbout(facts, name);
  if (doubt?.cause === 'unheard') return objectUnlessStoreShowsAll(facts, peer);
  if (peer.hasShutDown) return null;
  const wasWithoutLease = doubt?.cause === 'lapsed';
  if (mayHaveStartedAlone(facts, peer, wasWithoutLease))
    return bringBack(name, `${name} was about to start the service`);
  if (wasWithoutLease && !storesRecords(facts, name))
    return bringBack(name, `${name} may have taken over while this node had no lease`);
  return doubt === null ? null : objectIfRecordUnread(facts, peer, doubt.sinceMs);
}

/**
 * Decides about a peer that has been unreachable since this daemon started, as after a blackout. If
 * the peer was bound to store its records, the store stands in for its report.
 * The store must be the one that the previous daemon knew, and must have lost nothing.
 */
function objectUnlessStoreShowsAll(facts: ReplicaFacts, peer: PeerFacts): Objection | null {
  const {name} = peer;
  if (!facts.storage.isPromised || peer.isSkewed)
    return bringBack(name, unreachableSinceStart(name));
  const unread = objectIfRecordUnread(facts, peer, facts.startedMs);
  if (unread !== null) return unread;
  if (!storesRecords(facts, name))
    return bringBack(name, `${name} has left no record on the disk or the witness`);
  return mayHaveStartedAlone(facts, peer, true)
    ? bringBack(name, `${name} was about to start the service`)
    : null;
}

/**
 * Returns true if the peer was starting the service when it last reported, and may have gone on to
 * accept writes that the local replica lacks. `wasWithoutLease` is true if this node has been
 * without a lease since then.
 */
function mayHaveStartedAlone(
  {node, scheme, replica: {record}}: RecordFacts,
  {name, serviceState}: PeerFacts,
  wasWithoutLease: boolean,
): boolean {
  if (serviceState !== 'START_READY' && serviceState !== 'STARTING') return false;
  // While this node had no lease, the peer may have started and run the service unnoticed.
  if (wasWithoutLease) return true;
  if (record === null || record.writer === name) return false;
  // Another named standby leaves this one out if it is paused, and a machine whose clock stands
  // still in a pause does not know that it has been without a lease.
  if (scheme.namesOneStandby && record.writer !== node) return true;
  // If the record lists the local replica as up to date, a start that this node has acknowledged
  // keeps that replica in the record, so no confirmed write can be missing.
  return !isComplete(record, node);
}

/** Returns true if the node is known to store its records where this node can read them. */
function storesRecords({storage, heard}: ReplicaFacts, name: NodeName): boolean {
  return storage.kind === 'quorum' || heard.has(name);
}
