/**
 * Whether the short lease of a silent node has ended (docs/reference/rules.md). It lasts for less
 * than a dead time from the sending of a heartbeat that we have acknowledged. The node may have
 * asked for the long lease since, so we must check after that time: on the disks, or at the reports
 * of a majority. In etcd the takeover claim fails if there is a request (arbiter.ts).
 */

import {isLeasedByMajority, leasesOf, promiseMs} from '../config/times/inequalities.ts';
import {hasShortLease} from '../config/times/short-lease.ts';
import type {PeerEvidence} from '../judge/types.ts';
import type {PeerRuntime, Witness} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';
import {endsWithGoodbye, lastIncarnation} from './endings.ts';
import {isAnswering, isLaterThanOurs, majorityOf} from './quorum.ts';
import {readsSlotOf} from './slot-trust.ts';

/**
 * When the peer can no longer rely on any acknowledgement. Infinity if it may have the long lease.
 * A slot that is older than a heartbeat which we have heard does not move this time.
 */
export function shortEndMs(engine: Engine, peer: PeerRuntime): number {
  const {config, media} = engine;
  if (!hasShortLease(config)) return Infinity;
  const signsMs = [peer.signMs, ...media.map(({watchedSinceMs}) => watchedSinceMs)];
  for (const {report} of witnessesOf(engine, peer)) {
    if (isLaterThanOurs(report, peer)) signsMs.push(report.advancedMs);
  }
  return Math.max(...signsMs) + promiseMs(config) + unknownMs(engine, peer);
}

/** An earlier daemon of this node may have acknowledged a request, and so given time for a stop. */
function unknownMs(engine: Engine, peer: PeerRuntime): number {
  if (peer.incarnation === 0) {
    const member = engine.arbiter.rows.get(peer.name)?.member;
    return member?.left === true && member.life >= lastIncarnation(engine, peer) ? 0 : Infinity;
  }
  if (peer.lease !== 'short' || peer.incarnation < peer.latestIncarnation) return Infinity;
  if (peer.heardThisLife || endsWithGoodbye(engine, peer)) return 0;
  return Math.max(...leasesOf(engine.config).map(({leaseMs}) => leaseMs)) / 2;
}

export function shortEvidence(engine: Engine, peer: PeerRuntime): Pick<PeerEvidence, 'short'> {
  const endMs = shortEndMs(engine, peer);
  if (engine.nowMs < endMs) return {};
  const onDisks = findsNoRequest(engine, peer, endMs);
  return {short: {onDisks, byMajority: isMissedByMajority(engine, peer, endMs)}};
}

/** Our own request was written before the read. So of two nodes only one can find none. */
function findsNoRequest(engine: Engine, peer: PeerRuntime, endMs: number): boolean {
  const {peerView, nowMs, ownLease, config} = engine;
  if (ownLease.isShort || config.disks.some(({id}) => peer.askedOn.has(id))) return false;
  return readsSlotOf(engine, peer, ({id, readMs, readSequence = 0}) => {
    const hasSlot = peerView.health(peer.name, id, nowMs).watchedMs > 0;
    return hasSlot && (readMs ?? -Infinity) >= endMs && readSequence >= ownLease.askedSequence;
  });
}

/** At that moment the peer had no majority, and a lease that has ended stays ended. */
function isMissedByMajority(engine: Engine, peer: PeerRuntime, endMs: number): boolean {
  const {config, peerView, nowMs} = engine;
  // An earlier daemon of a third node may have granted a request that the present one never heard.
  const knowsAll = ({daemonSinceMs}: PeerRuntime): boolean =>
    (peerView.echoSentMs(peer.name) ?? 0) > daemonSinceMs ||
    nowMs - daemonSinceMs >= config.quorum!.waitMs;
  const sure = witnessesOf(engine, peer).filter(
    ({other}) => other.reportedMs >= endMs && knowsAll(other),
  );
  return isLeasedByMajority(config) && sure.length + 1 >= majorityOf(engine);
}

/**
 * The third nodes that have granted the peer no long lease. That takes the acknowledgement of a
 * later round of heartbeats than the one that asks, so they may be a round ahead of us.
 */
function witnessesOf(
  {peers, config}: Engine,
  peer: PeerRuntime,
): readonly {readonly other: PeerRuntime; readonly report: Witness}[] {
  if (!isLeasedByMajority(config)) return [];
  return [...peers.values()].flatMap((other) => {
    const report = other.witness.get(peer.name);
    if (report?.incarnation !== peer.incarnation || report.sequence === 0) return [];
    const isNear = report.sequence <= peer.appliedSequence + config.links.length;
    const counts = isNear && isAnswering(other) && other.configDigest === config.digest;
    return counts ? [{other, report}] : [];
  });
}

/** What a takeover claim must find in etcd to end the peer's lease there. Null if it must wait. */
export function shortInArbiter(
  engine: Engine,
  peer: PeerRuntime,
): {readonly termRevision: number; readonly memberRevision: number} | null {
  const {term, member} = engine.arbiter.rows.get(peer.name) ?? {};
  if (term?.isShort !== true || term.life !== member?.life) return null;
  if (member.life !== peer.incarnation || engine.nowMs < shortEndMs(engine, peer)) return null;
  return {termRevision: term.revision, memberRevision: member.revision};
}
