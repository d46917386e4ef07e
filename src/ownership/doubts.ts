/**
 * Decides, before a replica is promoted, whether an absent node may have newer data than this node
 * knows of (docs/reference/rules.md).
 *
 * Each replicated service has a replication record. It names the last primary (`writer`) and the
 * replicas (`copies`) that have its confirmed writes, and so decides which replica may be promoted.
 * But our record may be outdated. This node therefore keeps a `Doubt` about each peer that may have
 * made a newer one unnoticed, for one of three causes:
 * - `unheard`: the peer has sent no report since this daemon started.
 * - `lapsed`: this node has been without its lease, so the peer may have taken over.
 * - `leased`: the peer is the primary, and may drop this standby from the record at any time,
 *   because this node has promised to read the stored record before a takeover (read-promise.ts).
 *
 * The promotion is refused in these cases, which are checked in order:
 * 1. A doubted peer has lost its saved state, and so cannot tell whether it has been the primary.
 *    If quorum acts as the lease, the other nodes may be able to tell instead.
 * 2. A doubted peer that could have been promoted was removed from the service.
 * 3. An unreachable peer is `unheard` and was not bound to store its records, or it may have
 *    started the service without us.
 * 4. An unreachable peer is doubted, and this node has not read the last record that it stored on
 *    the heartbeat disks, the witness or a majority of the nodes (last-record.ts).
 *
 * These cases do not apply to the last primary of an asynchronous service that had no replica. It
 * only needs evidence that its own saved state was not restored from a backup.
 *
 * For example, node1 loses contact with node2, stores a record without it, accepts more writes, and
 * dies. node2's own record still lists node2, but its doubt makes it read the stored record first.
 * It finds that it was dropped, and is not promoted.
 */

import {isComplete} from '../base/common/replication-record.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isLeasedByMajority} from '../config/times/inequalities.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {Doubt} from '../state/replica.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine} from '../state/state.ts';
import {hasRunSince} from './takeover-claim.ts';
import type {Refusal} from './refusal.ts';
import {type PromotionCheck, dataLossRefusal, bringBackRefusal} from './promotion-check.ts';
import {refuseIfRecordUnread} from './last-record.ts';
import {namesNode, usesStorePromise} from './store-promise.ts';
import {hasStores} from '../lease/groups.ts';

/**
 * Returns a refusal if another node may have newer data than the known record shows, and null
 * otherwise. `gone` lists the unreachable nodes that are proven to have stopped the service.
 */
export function refuseIfNewerDataMayExist(
  check: PromotionCheck,
  gone: readonly PeerRuntime[],
): Refusal | null {
  const {engine, service} = check;
  if (wasAloneAsynchronously(check)) return refuseIfStateMayBeRestored(check, gone);
  const doubted = [...service.replica.doubts.keys()].filter(
    (name) => replicatesToUs(check, name) && doubtAbout(check, name) !== null,
  );
  // First, a node that has lost its saved state cannot resolve our doubt about it.
  const lost = doubted
    .filter((name) => isServiceNode(service, name) && hasLostSavedState(engine, service, name))
    .find((name) => !majorityRulesOutWrites(check, name));
  if (lost !== undefined) {
    const why = `${lost} has an old saved state or none, and its replica might have newer data`;
    return dataLossRefusal('copy-unheard', `${why}: compare the two`);
  }
  // Second, a node that was removed from the service will never send the missing report.
  const removed = doubted.find(
    (name) => !isServiceNode(service, name) && wasInRecord(service, name),
  );
  if (removed !== undefined)
    return bringBackRefusal(removed, `${removed} was removed while it was unreachable`);
  // Third, each unreachable node may have accepted writes before it stopped the service.
  const unreachable = gone.filter(({name}) => replicatesToUs(check, name));
  return (
    unreachable.map((peer) => refuseIfPeerMayBeAhead(check, peer)).find((one) => one !== null) ??
    null
  );
}

/**
 * Ends the doubts about nodes that are powered off or shut down, while their last stored report can
 * still be read.
 */
export function settleDoubts(engine: Engine, service: ServiceRuntime): void {
  const {replica, config} = service;
  const check = {engine, service, scheme: replica.schemeOf(config)!};
  for (const name of replica.doubts.keys()) {
    const peer = engine.peers.get(name);
    if (peer?.state !== 'dead' && peer?.state !== 'left') continue;
    if (!hasLostSavedState(engine, service, name) && refuseIfPeerMayBeAhead(check, peer) === null)
      replica.settle(name);
  }
}

/**
 * Returns true if the saved state of `node` is outdated or lost, so that the node cannot tell
 * whether it has been the primary.
 */
export function hasLostSavedState(
  engine: Engine,
  service: ServiceRuntime,
  node: NodeName,
): boolean {
  const {replication, replica, config} = service;
  const report = replication.heard.get(node);
  const scheme = replica.schemeOf(config);
  // A mirror (DRBD, HAST) needs no saved state, because its two halves compare the metadata on
  // their disks.
  if (report === undefined || scheme === null || scheme.kind === 'mirror') return false;
  if (!replicatesToUs({engine, service, scheme}, node) || isOutsideAllRecords(service, node))
    return false;
  return report.isUnsure || (report.record === null && replica.record !== null);
}

/**
 * Returns true if the other nodes show that the node `name` has confirmed no write since our doubt
 * arose. If quorum acts as the lease, a primary confirms writes only after another node has learned
 * its record. That node still knows the record if its daemon has been running ever since. This
 * node must have heard from that daemon at least a dead time before the doubt arose, because after
 * a stall of our own daemon, the doubt arises only when the stall ends.
 */
function majorityRulesOutWrites(check: PromotionCheck, name: NodeName): boolean {
  const {engine, service, scheme} = check;
  const {cause, sinceMs} = service.replica.doubts.get(name)!;
  if (!isLeasedByMajority(engine.config) || scheme.kind !== 'awaited') return false;
  const remembers = (peer: PeerRuntime): boolean =>
    isAlive(peer) &&
    service.replication.heard.get(peer.name)?.isUnsure === false &&
    hasRunSince(engine, peer, sinceMs - engine.config.timing.deadMs);
  const others = [...engine.peers.values()].filter((peer) => peer.name !== name);
  return cause === 'lapsed' && others.every(remembers);
}

/**
 * Returns true if the node is named neither in the current record, nor in an earlier one
 * that another node may still act on (`earlierSyncSets`). Its replica can then have been promoted
 * only with `--force`.
 */
function isOutsideAllRecords(service: ServiceRuntime, node: NodeName): boolean {
  const {replica, replication} = service;
  return (
    replica.record !== null &&
    !namesNode(replica.record, node) &&
    !replication.earlierSyncSets.some((syncSet) => syncSet.copies.includes(node))
  );
}

/**
 * Returns true if this node was the last primary, replicates asynchronously, and has a record that
 * names no replica. Another replica can then have been promoted only with `--force`, and
 * asynchronous replication accepts the loss of writes in any case.
 */
function wasAloneAsynchronously({engine, service, scheme}: PromotionCheck): boolean {
  const {replica, replication} = service;
  const isAlone = replica.record?.writer === engine.node && replica.record.acks === 0;
  return !scheme.isSynchronous && isAlone && replication.earlierSyncSets.length === 0;
}

/**
 * Decides about a last primary that was alone. Its record needs no confirmation from a peer, unless
 * it stems from a restored state directory: the peer may then have rejoined, taken over and
 * accepted writes since. The record is trusted if this node has run the service since it booted, or
 * if it has read what each unreachable peer has stored, because that would show a newer record.
 */
function refuseIfStateMayBeRestored(
  check: PromotionCheck,
  gone: readonly PeerRuntime[],
): Refusal | null {
  const {engine, service} = check;
  const {config, startedMs: sinceMs} = engine;
  if (service.replication.primaryBoot === engine.bootId) return null;
  const hasStore = hasStores(config) || isLeasedByMajority(config);
  for (const peer of gone) {
    const {name} = peer;
    if (!replicatesToUs(check, name) || doubtAbout(check, name)?.cause !== 'unheard') continue;
    if (!hasStore) return bringBackRefusal(name, unreachableSinceStart(name));
    const unread = refuseIfRecordUnread(check, peer, {cause: 'unheard', sinceMs});
    if (unread !== null) return unread;
  }
  return null;
}

const unreachableSinceStart = (name: NodeName): string =>
  `${name} has been unreachable since this daemon started`;

/**
 * Returns true if the local replica would need the writes that were made on node `name`. Scheduled
 * transfers from the disaster site do not count, because other-site.ts covers that site.
 */
function replicatesToUs({engine, service, scheme}: PromotionCheck, name: NodeName): boolean {
  if (scheme.kind === 'scheduled' && service.config.drpnodes.includes(name)) return false;
  return scheme.feeds.some((feed) => feed.reaches(name, engine.node));
}

/** Returns true if the node is in the service's `nodes`. */
function isServiceNode({config}: ServiceRuntime, name: NodeName): boolean {
  return config.nodes.includes(name);
}

/**
 * Returns true if the record names the node, so that it could have been promoted. If there is no
 * record yet, any node could have started the service while this node had no lease (`lapsed`).
 */
function wasInRecord(service: ServiceRuntime, name: NodeName): boolean {
  const {record, doubts} = service.replica;
  return record === null ? doubts.get(name)!.cause === 'lapsed' : namesNode(record, name);
}

/** Returns the doubt about the node if it could hide a confirmed write, and null otherwise. */
function doubtAbout({service: {replica}, scheme}: PromotionCheck, name: NodeName): Doubt | null {
  const doubt = replica.doubts.get(name) ?? null;
  if (doubt === null || doubt.cause === 'unheard') return doubt;
  // A doubt about the primary matters only if commits wait for the replicas (`awaited`). With the
  // other kinds of replication, a takeover loses the writes that had not arrived in any case.
  if (replica.record?.writer === name) return scheme.kind === 'awaited' ? doubt : null;
  return doubt.cause === 'lapsed' ? doubt : null;
}

/**
 * Returns a refusal if a peer that no longer runs the service may have accepted writes without this
 * node's knowledge, and null otherwise.
 */
function refuseIfPeerMayBeAhead(check: PromotionCheck, peer: PeerRuntime): Refusal | null {
  const {name} = peer;
  const doubt = doubtAbout(check, name);
  if (doubt?.cause === 'unheard') return refuseUnlessStoreShowsAll(check, peer);
  if (peer.left) return null;
  const wasWithoutLease = doubt?.cause === 'lapsed';
  if (mayHaveStartedAlone(check, peer, wasWithoutLease))
    return bringBackRefusal(name, `${name} was about to start the service`);
  if (wasWithoutLease && !storesRecords(check, name))
    return bringBackRefusal(name, `${name} may have taken over while this node had no lease`);
  return doubt === null ? null : refuseIfRecordUnread(check, peer, doubt);
}

/**
 * Decides about a peer that has been unreachable since this daemon started, as after a blackout. If
 * the peer was bound to store its records (store-promise.ts), the store stands in for its report.
 * The store must be the one that the previous daemon knew, and must have lost nothing.
 */
function refuseUnlessStoreShowsAll(check: PromotionCheck, peer: PeerRuntime): Refusal | null {
  const {engine, service} = check;
  const {name} = peer;
  const isBound = service.replication.storePromise.isRelied && usesStorePromise(engine, service);
  if (!isBound || peer.isSkewed) return bringBackRefusal(name, unreachableSinceStart(name));
  const unread = refuseIfRecordUnread(check, peer, {cause: 'unheard', sinceMs: engine.startedMs});
  if (unread !== null) return unread;
  if (!storesRecords(check, name))
    return bringBackRefusal(name, `${name} has left no record on the disk or the witness`);
  return mayHaveStartedAlone(check, peer, true)
    ? bringBackRefusal(name, `${name} was about to start the service`)
    : null;
}

/**
 * Returns true if the peer was starting the service when it last reported, and may have gone on to
 * accept writes that the local replica lacks. `wasWithoutLease` is true if this node has been
 * without a lease since then.
 */
function mayHaveStartedAlone(
  check: PromotionCheck,
  peer: PeerRuntime,
  wasWithoutLease: boolean,
): boolean {
  const {engine, service} = check;
  const {record} = service.replica;
  const state = reportOf(service, peer)?.state;
  if (state !== 'START_READY' && state !== 'STARTING') return false;
  // While this node had no lease, the peer may have started and run the service unnoticed.
  if (wasWithoutLease) return true;
  // If the record lists the local replica as up to date, a start that this node has acknowledged
  // keeps that replica in the record, so no confirmed write can be missing.
  return record !== null && record.writer !== peer.name && !isComplete(record, engine.node);
}

/** Returns true if the node is known to store its records where this node can read them. */
function storesRecords(check: PromotionCheck, name: NodeName): boolean {
  return isLeasedByMajority(check.engine.config) || check.service.replication.heard.has(name);
}
