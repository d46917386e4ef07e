/**
 * Decides, before a replica is promoted, whether an absent node may have newer data than this node
 * knows of (docs/reference/rules.md).
 *
 * Each replicated service has a replication record, which names the last primary (`writer`) and the
 * replicas (`copies`) that have its confirmed writes. A primary that loses contact with a standby
 * may drop that standby from the record and continue alone, provided that the standby has promised
 * to read the stored record before any takeover. The record is stored on a medium (the shared disks
 * or the witness, `arbiter`), or on a majority of the nodes.
 *
 * For example, node1 loses contact with node2, stores a record without it, accepts more writes, and
 * dies. node2 reads the stored record, finds that it was dropped, and refuses the promotion.
 *
 * A node therefore keeps a `Doubt` about each peer that may have changed the record unnoticed. The
 * doubt ends only with a heartbeat from that peer, or by reading the last record that the peer
 * stored.
 */

import {isComplete} from '../base/common/copy-record.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isLeasedByMajority, leavesByStore} from '../config/times/inequalities.ts';
import {hasReceivedStates} from '../state/claims.ts';
import type {Copying} from '../state/copies.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {Doubt} from '../state/replica.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine, type MediumRuntime} from '../state/state.ts';
import {takeoverClaimAgainst} from './arbiter.ts';
import {isUnbrokenSince, witnessVouches} from './medium-trust.ts';
import {no, asLocalRefusal, type Refusal} from './refusal.ts';
import {hasOtherConfig} from './skew.ts';
import {isDiskless, readsSlotOf} from './slot-trust.ts';

/** The service whose promotion is being checked, and how it replicates its data. */
export interface PromotionCheck {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly copying: Copying;
}

/** Builds the refusal for a start that could lose data. */
export function dataLossRefusal(reason: 'copy-behind' | 'copy-unheard', detail: string): Refusal {
  return asLocalRefusal({...no(reason, detail), exit: exitCodes.unsafe});
}

/**
 * Returns a refusal if another node may have newer data than the known record shows, and null
 * otherwise. `gone` lists the unreachable nodes that are proven to have stopped the service.
 */
export function refuseIfNewerDataMayExist(
  question: PromotionCheck,
  gone: readonly PeerRuntime[],
): Refusal | null {
  const {engine, service} = question;
  if (needsNoOtherNode(question)) return null;
  const doubted = [...service.replica.doubts.keys()].filter(
    (name) => replicatesToUs(question, name) && doubtAbout(question, name) !== null,
  );
  // First, a node that has lost its saved state cannot resolve our doubt about it.
  const lost = doubted.find(
    (name) => isServiceNode(service, name) && hasLostSavedState(engine, service, name),
  );
  if (lost !== undefined) {
    const why = `${lost} has an old saved state or none, and its replica might have newer data`;
    return dataLossRefusal('copy-unheard', `${why}: compare the two`);
  }
  // Second, a node that was removed from the service will never send the missing report.
  const removed = doubted.find(
    (name) => !isServiceNode(service, name) && wasInRecord(service, name),
  );
  if (removed !== undefined) return bringBackRefusal(removed, `${removed} was removed unheard`);
  // Third, each unreachable node may have accepted writes before it stopped the service.
  const unreachable = gone.filter(({name}) => replicatesToUs(question, name));
  return (
    unreachable.map((peer) => refuseIfPeerMayBeAhead(question, peer)).find((one) => one !== null) ??
    null
  );
}

/**
 * Returns true if this node, as a standby, promises the primary that it will read the stored record
 * before a takeover. The promise allows the primary to continue without this standby. So this node
 * registers its doubt BEFORE it announces the promise, and keeps the doubt until the primary has
 * acknowledged that the promise is withdrawn.
 */
export function promisesToRead(engine: Engine, service: ServiceRuntime): boolean {
  const {record, doubts} = service.replica;
  const writer = record === null ? undefined : engine.peers.get(record.writer);
  return writer !== undefined && doubts.has(writer.name) && willReadRecord(engine, service, writer);
}

/**
 * Returns true if this node, as the primary, may rely on the peer to read the stored record before
 * a takeover. Only what the peer has announced counts, because its cluster.conf may differ from
 * ours.
 */
export function hasPromisedToRead(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): boolean {
  // `heard` holds each peer's last report about the replicas, and `readsStore` is its promise.
  const report = service.copies.heard.get(peer.name);
  if (report?.readsStore === true && report.record?.writer === engine.node) return true;
  // peer 0.5: that release announces no promise if the settings that both nodes share (those in the
  // configuration digest) already oblige it to read the record.
  return takesOverByLease(engine, service) && !hasOtherConfig(engine, peer);
}

/**
 * Returns true if a takeover of the service can be based on an expired lease. Only settings that
 * are part of the configuration digest are used, so nodes with the same digest get the same result.
 */
function takesOverByLease({config}: Engine, service: ServiceRuntime): boolean {
  const isExclusive = service.config.serviceClass === 'exclusive';
  const isLeased = isExclusive || isLeasedByMajority(config) || config.fences.length === 0;
  // `leavesByStore` is true if the configuration lets a primary drop a standby by storing a record.
  return isLeased && leavesByStore(config, service.config);
}

/**
 * Chooses whether this node will read the stored record before it takes over from `writer`. Either
 * choice is safe, because it is announced to the primary. A takeover on an expired lease needs the
 * medium anyway, so it always reads. If a takeover requires fencing, this node promises to read
 * only while the medium works, so that a failed medium does not block the takeover.
 */
function willReadRecord(engine: Engine, service: ServiceRuntime, writer: PeerRuntime): boolean {
  const {config} = engine;
  if (takesOverByLease(engine, service)) return true;
  // peer 0.5: if that release has a watchdog in its configuration, it expects us to read the
  // record, even if the watchdog has failed.
  const hasWatchdog = writer.watchdogMs > 0 || config.watchdogs.has(writer.name);
  return hasWatchdog
    ? leavesByStore(config, service.config)
    : canReadRecord(engine, service, writer);
}

/**
 * Returns true if the peer, as the primary, is allowed to continue without this node, and to record
 * that only on a medium. That is so while this node promises to read the stored record, and until
 * the peer knows that the promise is withdrawn.
 */
export function mayContinueWithoutUs(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): boolean {
  const {sent, hasPromised} = service.copies;
  if (willReadRecord(engine, service, peer)) return true;
  if (!hasPromised || sent === null) return false;
  // `sent.word` is the report in our own heartbeats. The promise is in effect if that report still
  // contains it, or if the peer has not acknowledged the report. If our heartbeats have no room for
  // all services (`isPartial`), an acknowledgement does not show that the peer has received it.
  return (
    sent.word.readsStore === true ||
    engine.isPartial ||
    !hasReceivedStates(engine, peer, sent.sequence)
  );
}

/**
 * Returns true if the service replicates synchronously, and this node can currently read the peer's
 * record on the witness or on the shared disks.
 */
function canReadRecord(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const {config, arbiter} = engine;
  // The kind `awaited` means that commits wait for the standbys.
  if (service.replica.copyingOf(service.config)?.kind !== 'awaited') return false;
  if (!leavesByStore(config, service.config)) return false;
  if (arbiter.fault === null && arbiter.rows.get(peer.name)?.member != null) return true;
  return !isDiskless(engine) && readsSlotOf(engine, peer, ({fault}) => fault === null);
}

/**
 * Ends the doubts about nodes that are powered off or shut down, while their last stored report can
 * still be read.
 */
export function settleDoubts(engine: Engine, service: ServiceRuntime): void {
  const {replica, config} = service;
  const question = {engine, service, copying: replica.copyingOf(config)!};
  for (const name of replica.doubts.keys()) {
    const peer = engine.peers.get(name);
    if (peer?.state !== 'dead' && peer?.state !== 'left') continue;
    if (
      !hasLostSavedState(engine, service, name) &&
      refuseIfPeerMayBeAhead(question, peer) === null
    )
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
  const {copies, replica, config} = service;
  const report = copies.heard.get(node);
  const copying = replica.copyingOf(config);
  // A mirror (DRBD, HAST) needs no saved state, because its two halves compare the metadata on
  // their disks.
  if (report === undefined || copying === null || copying.kind === 'mirror') return false;
  if (!replicatesToUs({engine, service, copying}, node) || isOutsideAllRecords(service, node))
    return false;
  return report.isUnsure || (report.record === null && replica.record !== null);
}

/**
 * Returns true if the node is named neither in the current record, nor possibly in an earlier one
 * that another node may still act on (`earlierQuorums`). Its replica can then have been promoted
 * only with `--force`.
 */
function isOutsideAllRecords(service: ServiceRuntime, node: NodeName): boolean {
  const {replica, copies} = service;
  return (
    replica.record !== null && !isNamedInRecord(service, node) && copies.earlierQuorums.length === 0
  );
}

/**
 * Returns true if this node was the last primary, replicates asynchronously, and has a record that
 * names no replica. Another replica can then have been promoted only with `--force`, and
 * asynchronous replication accepts the loss of writes in any case.
 */
function needsNoOtherNode({engine, service: {replica, copies}, copying}: PromotionCheck): boolean {
  const isAlone = replica.record?.writer === engine.node && replica.record.acks === 0;
  return !copying.isSynchronous && isAlone && copies.earlierQuorums.length === 0;
}

/**
 * Returns true if the local replica would need the writes that were made on node `name`. Scheduled
 * transfers from the disaster site do not count, because other-site.ts covers that site.
 */
function replicatesToUs({engine, service, copying}: PromotionCheck, name: NodeName): boolean {
  if (copying.kind === 'scheduled' && service.config.drpnodes.includes(name)) return false;
  return copying.feeds.some((feed) => feed.reaches(name, engine.node));
}

/** Returns true if the node is in the service's `nodes`. */
function isServiceNode({config}: ServiceRuntime, name: NodeName): boolean {
  return config.nodes.includes(name);
}

/** Returns true if the record names the node as the primary or as a replica. */
function isNamedInRecord({replica: {record}}: ServiceRuntime, name: NodeName): boolean {
  return record !== null && (record.writer === name || record.copies.includes(name));
}

/**
 * Returns true if the record names the node, so that it could have been promoted. If there is no
 * record yet, any node could have started the service while this node had no lease (`lapsed`).
 */
function wasInRecord(service: ServiceRuntime, name: NodeName): boolean {
  const {record, doubts} = service.replica;
  return record === null ? doubts.get(name)!.cause === 'lapsed' : isNamedInRecord(service, name);
}

/**
 * Returns the doubt about the node if it could hide a confirmed write, and null otherwise. A doubt
 * has one of three causes:
 * - `unheard`: the node has sent no report since this daemon started.
 * - `lapsed`: this node has been without its lease, so the other node may have taken over.
 * - `leased`: the node is the primary, and may drop this standby at any time.
 */
function doubtAbout({service: {replica}, copying}: PromotionCheck, name: NodeName): Doubt | null {
  const doubt = replica.doubts.get(name) ?? null;
  if (doubt === null || doubt.cause === 'unheard') return doubt;
  // A doubt about the primary matters only if commits wait for the replicas (`awaited`). With the
  // other kinds of replication, a takeover loses the writes that had not arrived in any case.
  if (replica.record?.writer === name) return copying.kind === 'awaited' ? doubt : null;
  return doubt.cause === 'lapsed' ? doubt : null;
}

/** Builds the refusal that asks the operator to bring node `name` back. */
function bringBackRefusal(name: NodeName, why: string): Refusal {
  return dataLossRefusal(
    'copy-unheard',
    `${why}, and its replica might have newer data: bring ${name} back`,
  );
}

/**
 * Returns a refusal if a peer that no longer runs the service may have accepted writes without this
 * node's knowledge, and null otherwise.
 */
function refuseIfPeerMayBeAhead(question: PromotionCheck, peer: PeerRuntime): Refusal | null {
  const {name} = peer;
  const doubt = doubtAbout(question, name);
  if (doubt?.cause === 'unheard')
    return bringBackRefusal(name, `${name} has not been heard since this daemon started`);
  if (peer.left) return null;
  const wasWithoutLease = doubt?.cause === 'lapsed';
  if (mayHaveStartedAlone(question, peer, wasWithoutLease))
    return bringBackRefusal(name, `${name} was about to start the service`);
  if (wasWithoutLease && !storesRecords(question, name))
    return bringBackRefusal(name, `${name} may have taken over while this node had no lease`);
  return doubt === null ? null : refuseIfRecordUnread(question, peer, doubt);
}

/**
 * Returns true if the peer was starting the service when it last reported, and may have gone on to
 * accept writes that the local replica lacks. `wasWithoutLease` is true if this node has been
 * without a lease since then.
 */
function mayHaveStartedAlone(
  question: PromotionCheck,
  peer: PeerRuntime,
  wasWithoutLease: boolean,
): boolean {
  const {engine, service} = question;
  const {record} = service.replica;
  const state = claimOf(service, peer)?.state;
  const wasStarting =
    state === 'START_READY' ||
    state === 'STARTING' ||
    witnessEntryOf(question, peer.name)?.starts === true;
  if (!wasStarting) return false;
  // While this node had no lease, the peer may have started and run the service unnoticed.
  if (wasWithoutLease) return true;
  // If the record lists the local replica as up to date, a start that this node has acknowledged
  // keeps that replica in the record, so no confirmed write can be missing.
  return record !== null && record.writer !== peer.name && !isComplete(record, engine.node);
}

/** Returns what the node has stored on the witness about the service's replicas. */
function witnessEntryOf({engine, service}: PromotionCheck, name: NodeName) {
  return engine.arbiter.rows.get(name)?.member?.copies?.[service.config.name];
}

/** Returns true if the node is known to store its records where this node can read them. */
function storesRecords(question: PromotionCheck, name: NodeName): boolean {
  const {config} = question.engine;
  const hasEntry = config.arbiter === null || witnessEntryOf(question, name) !== undefined;
  return isLeasedByMajority(config) || (question.service.copies.heard.has(name) && hasEntry);
}

/**
 * Returns a refusal unless this node has read every record that the unreachable peer has stored
 * since the doubt arose.
 */
function refuseIfRecordUnread(
  question: PromotionCheck,
  peer: PeerRuntime,
  {sinceMs}: Doubt,
): Refusal | null {
  const {config, nowMs, viewSinceMs, arbiter} = question.engine;
  const {name} = peer;
  const detail = `${name} may have gone on alone, and what it has stored for the cluster`;
  // The media that are in use now cannot show what was stored before a reload set them up.
  if (Math.max(viewSinceMs, arbiter.bornMs) > sinceMs)
    return bringBackRefusal(name, `${detail} was not read before the cluster was changed`);
  if (hasReadLastRecord(question, peer, sinceMs)) return null;
  const broken = [...question.engine.trust.keys()].find(
    (id) => !isUnbrokenSince(question.engine, id, sinceMs),
  );
  if (broken !== undefined)
    return bringBackRefusal(
      name,
      `${detail} may be lost, because ${broken} was replaced or restored`,
    );
  // The read may still be in progress, so wait for it for one heartbeat timeout.
  if (nowMs > peer.stateSinceMs + config.timing.deadMs)
    return bringBackRefusal(name, `${detail} can not be read`);
  return {...no('copy-unheard', `${detail} is being read`), waitMs: config.timing.beatMs};
}

/**
 * Returns true if this node has read the peer's last stored record. A record is written to the
 * disks AND to the witness, so reading either is enough. The read must have happened AFTER the peer
 * became unreachable or went off, and the medium must not have been replaced or restored since
 * `sinceMs`.
 */
function hasReadLastRecord(question: PromotionCheck, peer: PeerRuntime, sinceMs: number): boolean {
  const {engine} = question;
  const {config, arbiter} = engine;
  if (isLeasedByMajority(config)) return hasHeardMajority(question, peer);
  const isRead = ({id, readMs}: MediumRuntime): boolean =>
    (readMs ?? -Infinity) >= peer.stateSinceMs && isUnbrokenSince(engine, id, sinceMs);
  if (readsSlotOf(engine, peer, isRead)) return true;
  // The disks were not enough. A read of the witness is recent enough if we have written a takeover
  // claim (`takeoverClaimAgainst`) against the peer, or if it happened after the peer was known to
  // be off.
  if (!witnessVouches(engine, peer, sinceMs)) return false;
  if (arbiter.rows.get(peer.name)?.member == null || arbiter.fault?.kind === 'foreign')
    return false;
  const isAnswered = arbiter.fault === null && arbiter.answeredMs! >= peer.stateSinceMs;
  return takeoverClaimAgainst(engine, peer.name) !== null || (peer.state === 'dead' && isAnswered);
}

/**
 * Returns true if this node knows the records of a majority of the nodes. Where quorum acts as the
 * lease, the peer must have stored its record on a majority, and two majorities overlap.
 */
function hasHeardMajority({engine: {peers}, service}: PromotionCheck, peer: PeerRuntime): boolean {
  const knowing = [...peers.values()].filter((one) => {
    if (isAlive(one)) return service.copies.heard.get(one.name)?.isUnsure !== true;
    // A node that was already off when the peer's last heartbeat arrived has stored nothing since,
    // so it counts too.
    return (
      (one.state === 'dead' || one.state === 'left') && one.stateSinceMs < peer.lastSignOfLifeMs
    );
  });
  return 2 * (knowing.length + 1) > peers.size + 1;
}
