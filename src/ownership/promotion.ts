/**
 * Decides whether the local replica of a replicated service may be promoted without losing writes
 * (docs/reference/rules.md).
 *
 * The decision rests on the replication record (base/common/replication-record.ts), which names the
 * last primary and the replicas that have its confirmed writes, like the in-sync set in Kafka.
 * Without `--force`, a replica is promoted only if the newest record that can exist lists it as up
 * to date. This file checks the newest record that this node knows, and doubts.ts checks that no
 * newer one can exist.
 *
 * If the record does not settle the question, the nodes compare their replication positions. Each
 * node reports its position as the `score` of a `Bid`, which is final once it was measured while
 * there was no primary.
 *
 * `scheme` describes how the service replicates: through which resources (`feeds`), and whether
 * synchronously (`isSynchronous`). `replication.heard` holds each peer's last report about its
 * replica, and `replication.isReloaded` is true if a database instance has crashed or exited since
 * it last was a standby or the primary.
 */

import {isComplete, isRival, type ReplicationRecord} from '../base/common/replication-record.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {Bid} from '../base/common/roles.ts';
import {isAcross} from '../config/times/sites.ts';
import {whyDataStaysBehind} from '../state/replication.ts';
import {isAlive, acceptsNoServices, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine} from '../state/state.ts';
import {refuseIfNewerDataMayExist} from './doubts.ts';
import {dataLossRefusal, type PromotionCheck} from './promotion-check.ts';
import {no, type Refusal} from './refusal.ts';

const noBid = {isFinal: false, score: 0};

/**
 * Returns a refusal if starting the service on this node could lose writes, and null otherwise.
 * `gone` lists the unreachable nodes that are proven to have stopped the service.
 */
export function refuseUnsafePromotion(
  engine: Engine,
  service: ServiceRuntime,
  gone: readonly PeerRuntime[],
): Refusal | null {
  const {config, replica, pendingStart} = service;
  const scheme = replica.schemeOf(config);
  if (scheme === null || pendingStart.isForced) return null;
  const question = {engine, service, scheme};
  const {record} = replica;
  const lack =
    record && (refuseIfRecordsConflict(question, record) ?? refuseIfReplicaStale(question, record));
  return lack ?? refuseIfNewerDataMayExist(question, gone);
}

/** Refuses if another node's record names a different primary for the same epoch. */
function refuseIfRecordsConflict(
  {engine: {node}, service}: PromotionCheck,
  record: ReplicationRecord,
): Refusal | null {
  const {writer} = record;
  for (const [name, {record: other}] of service.replication.heard) {
    if (!isRival(record, other)) continue;
    const both = `${node} has ${writer} as the last writer, and ${name} has ${other!.writer}`;
    return dataLossRefusal(
      'copy-behind',
      `the replicas' records disagree (${both}). Compare the data on both nodes`,
    );
  }
  return null;
}

/**
 * Refuses if the record indicates that the local replica may lack writes. While the last primary is
 * reachable, a mirror (DRBD, HAST) or a scheduled replica (such as rsync) need not be up to date,
 * because its start fetches from that primary or compares itself with it.
 */
function refuseIfReplicaStale(question: PromotionCheck, record: ReplicationRecord): Refusal | null {
  const {engine, service, scheme} = question;
  const {node} = engine;
  const {writer} = record;
  const barred = writer === node ? null : refuseIfDataStaysBehind(question, writer);
  if (barred !== null) return barred;
  // No replication is needed between two nodes that share their storage.
  if (writer !== node && !scheme.feeds.some((feed) => feed.reaches(writer, node))) return null;
  const isPrimaryReachable = livingPeer(question, writer) !== null;
  if (isPrimaryReachable && scheme.kind === 'mirror') return null;
  // `isUnsure` means that this node's saved state may have been lost or restored from a backup.
  if (service.replica.isUnsure) {
    const why = `the saved state of ${node} is older than the last run on ${writer}, or was lost`;
    return dataLossRefusal('copy-behind', `${why}, so its replica may be old too. Check its data`);
  }
  if (isPrimaryReachable && scheme.kind === 'scheduled') return null;
  if (writer === node) return refuseIfCrashLostWrites(question, record);
  return refuseIfIncomplete(question, record) ?? refuseIfBehindPrimary(question, writer);
}

/**
 * Refuses if a driver has found that its data does not reach this node, as for a local volume. If
 * the last primary is reachable, the driver refuses the start instead, which sends the service back
 * at once. That would be too late for a mirror, which is promoted before the volume starts.
 */
function refuseIfDataStaysBehind(question: PromotionCheck, writer: NodeName): Refusal | null {
  const {service, scheme} = question;
  if (scheme.kind !== 'mirror' && livingPeer(question, writer) !== null) return null;
  const checks = [...service.ready.answers.values()].map(({check}) => check);
  const why = whyDataStaysBehind(scheme, checks);
  return why === null ? null : dataLossRefusal('copy-behind', why);
}

/**
 * Refuses to restart a primary that has crashed while one of its standbys stayed up. The primary
 * may have reloaded an older file, and would then overwrite the standby's newer data.
 */
function refuseIfCrashLostWrites(
  question: PromotionCheck,
  {copies}: ReplicationRecord,
): Refusal | null {
  const {engine, service} = question;
  if (!service.replication.isReloaded) return null;
  const standby = copies.find((name) => hasStayedUp(question, name));
  if (standby === undefined) return null;
  const what = `the instance on ${engine.node} has crashed, and may have lost writes`;
  return dataLossRefusal(
    'copy-behind',
    `${what} that ${standby} still has. Start the service there`,
  );
}

/**
 * Returns true if the standby on node `name` has not crashed, and could be promoted instead. A
 * standby does not count if its resource agent has barred it or has refused its promotion, because
 * the agent may know more about its data than this daemon does.
 */
function hasStayedUp(question: PromotionCheck, name: NodeName): boolean {
  const {engine, service} = question;
  const peer = livingPeer(question, name);
  if (peer === null || isAcross(service.config, engine.node, name)) return false;
  const bid = service.ready.election?.bids.get(name);
  const isRefused =
    reportOf(service, peer)?.state === 'START_FAILED' || (bid?.isFinal && bid.isBarred);
  return isRefused !== true && service.replication.heard.get(name)?.isReloaded !== true;
}

/**
 * Refuses if the local replica's position is behind that of the last primary, while that node is
 * reachable. A replica that the daemon did not monitor continuously may have been restored to an
 * older state together with its record, so the record alone is not enough. A replica that was
 * monitored (`hasRunUninterrupted`) can only lack writes that were never confirmed to a client.
 */
function refuseIfBehindPrimary(question: PromotionCheck, writer: NodeName): Refusal | null {
  const {engine, service, scheme} = question;
  const peer = livingPeer(question, writer);
  const bids = service.ready.election?.bids;
  if (
    peer === null ||
    bids === undefined ||
    !scheme.isSynchronous ||
    service.replication.hasRunUninterrupted
  )
    return null;
  const [own, theirs] = [bids.get(engine.node) ?? noBid, bids.get(writer) ?? noBid];
  if (!own.isFinal || (!theirs.isFinal && willReportPosition(service, peer)))
    return no('waiting-for-probe', `the local replica is being compared with that of ${writer}`);
  if (own.score >= theirs.score) return null;
  const why = `the local replica ends before that of ${writer}, which has written last`;
  return dataLossRefusal('copy-behind', `${why}. Start the service on ${writer}`);
}

/**
 * Returns true if the last primary is going to report its replication position, either by starting
 * its database instance or by reading the position from the files.
 */
function willReportPosition(service: ServiceRuntime, writer: PeerRuntime): boolean {
  const state = reportOf(service, writer)?.state;
  const reportsInThisState = state === 'STOPPED' || state === 'FROZEN_STOP';
  return reportsInThisState && !acceptsNoServices(writer) && !writer.unfit;
}

/**
 * Refuses unless the record and the reported positions show that the local replica has every
 * confirmed write.
 */
function refuseIfIncomplete(question: PromotionCheck, record: ReplicationRecord): Refusal | null {
  const {node} = question.engine;
  const {writer} = record;
  if (isComplete(record, node, positionsOf(question))) return null;
  const isPrimaryReachable = livingPeer(question, writer) !== null;
  const way = isPrimaryReachable ? `start the service on ${writer}` : `bring ${writer} back online`;
  if (!record.copies.includes(node)) {
    return dataLossRefusal(
      'copy-behind',
      `the local replica lacks the last writes of ${writer}. To keep them, ${way}`,
    );
  }
  const others = record.copies.filter((name) => name !== node).join(', ');
  const detail = `the last writes of ${writer} may only be on ${others}`;
  return livingBids(question).every(([, bid]) => bid.isFinal)
    ? dataLossRefusal('copy-behind', `${detail}. Start the service there, or ${way}`)
    : no('waiting-for-probe', `${detail}, and the replicas are being compared`);
}

/**
 * Returns the replication position of each reachable node that has reported one. The result is
 * empty unless the replication is synchronous (`isSynchronous`).
 */
function positionsOf(question: PromotionCheck): ReadonlyMap<NodeName, number> {
  const bids = question.scheme.isSynchronous ? livingBids(question) : [];
  return new Map(
    bids.flatMap(([name, {isFinal, score}]) => (isFinal && score > 0 ? [[name, score]] : [])),
  );
}

/** Returns the position reports of this node and of the reachable peers. */
function livingBids({engine: {node, peers}, service}: PromotionCheck): readonly [NodeName, Bid][] {
  const bids = [...(service.ready.election?.bids ?? [])];
  return bids.filter(([name]) => name === node || (peers.has(name) && isAlive(peers.get(name)!)));
}

/** Returns the named peer if it is reachable and is one of the service's nodes, otherwise null. */
function livingPeer({engine, service}: PromotionCheck, name: NodeName): PeerRuntime | null {
  const peer = engine.peers.get(name);
  return peer !== undefined && isAlive(peer) && service.config.nodes.includes(name) ? peer : null;
}
