/**
 * Applies the rules for services that have a disaster recovery site (`drpnodes`).
 * - The disaster site starts a service only on an operator's command. The main site also needs a
 *   command to take the service back.
 * - Before a takeover from an unreachable node of the other site, that node must be fenced, or an
 *   operator must confirm that it is off. This is the strongest proof level, P4. An expired lease
 *   is not enough, because leases are only valid within one site.
 * - P4 is not needed for a service of class `none`, or when an operator starts a service of class
 *   `address`. The main site also needs no proof if the unreachable node at the disaster site last
 *   reported the service as down.
 *
 * A service's *class* determines the proof that a takeover needs. Class `none` may run on two nodes
 * and `address` does no harm there, whereas all other classes need at least level P2, an expired
 * lease. The *epoch* grows with each start of the service, like a term in Raft.
 */

import {proofNeeded, proofRank, type Verdict} from '../judge/types.ts';
import {isAcross, isDisasterNode} from '../config/times/sites.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isDown} from '../state/reports.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine} from '../state/state.ts';
import {no, asLocalRefusal, type Refusal} from './refusal.ts';
import {handedBy, lastOwner} from './epoch.ts';

/**
 * Returns a refusal if the disaster site's rules allow only an operator to start the service on
 * this node. Returns null if they allow an automatic start.
 */
export function refuseAutomaticSiteStart(engine: Engine, service: ServiceRuntime): Refusal | null {
  const {config} = service;
  const {drpnodes} = config;
  if (drpnodes.length === 0) return null;
  if (isDisasterNode(config, engine.node)) {
    return no(
      'other-site',
      `${engine.node} belongs to the disaster site, where only an operator can start the service`,
    );
  }
  const last = lastOwner(engine, service);
  if (last !== null && isDisasterNode(config, last)) {
    return no(
      'other-site',
      `the service last ran on ${last} at the disaster site, so only an operator can start it here`,
    );
  }
  // If the service has run before (epoch above 0) and no node says where, it may have been on a
  // disaster node that this daemon has never been in contact with.
  const unheard = drpnodes.find((node) => engine.peers.get(node)?.wasEverConnected === false);
  if (last !== null || service.epoch === 0 || unheard === undefined) return null;
  return no(
    'other-site',
    `only an operator can start the service here: it might have last run on ${unheard} at ` +
      `the disaster site, and ${unheard} has been unreachable since this daemon started`,
  );
}

/**
 * Returns true if `starter` is allowed to start the service without proof that `peer` has stopped
 * it. `starter` must be a node of the main site, and `peer` an unreachable node of the disaster
 * site whose last heartbeat reported the service as down.
 *
 * This is safe, because the peer cannot have started the service unnoticed since that heartbeat.
 * For a start, it would have needed either our acknowledgement or proof that the service is down at
 * the main site.
 */
export function isDownByReport(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
  starter = engine.node,
): boolean {
  const {config, holders} = service;
  if (!isDisasterNode(config, peer.name) || isDisasterNode(config, starter)) return false;
  // A peer with a different configuration might start the service automatically.
  if (peer.isSkewed) return false;
  // This daemon must have been in contact with the peer and have all its reports, and the peer must
  // not have reported a freeze or a failed stop earlier (`latch`).
  const isReportReliable =
    peer.wasEverConnected && peer.complete && holders.latch?.node !== peer.name;
  return isReportReliable && isDown(reportOf(service, peer)?.state);
}

/** A takeover from `peer` that may cross sites, with the verdict on that peer. */
interface Crossing {
  readonly peer: PeerRuntime;
  readonly verdict: Verdict;
  /** The target node of a switchover. Undefined if this node would start the service. */
  readonly movesTo?: NodeName;
}

/**
 * Returns why the proof is not enough to take a service over from a node of the other site. Null if
 * it is enough.
 */
export function refuseWeakCrossSiteProof(
  engine: Engine,
  service: ServiceRuntime,
  {peer, verdict, movesTo}: Crossing,
): Refusal | null {
  const starter = movesTo ?? engine.node;
  if (verdict.proof === 'P4' || !isAcross(service.config, starter, peer.name)) return null;
  const {serviceClass} = service.config;
  // An operator has asked for this start if it is part of a switchover or of a pending command.
  const isOrdered =
    movesTo !== undefined ||
    service.pendingStart.kind !== null ||
    handedBy(engine, service) !== null;
  const need = proofRank(proofNeeded[serviceClass]);
  const isHarmlessOnTwoNodes = need < proofRank('P2');
  if (serviceClass === 'none' || (isOrdered && isHarmlessOnTwoNodes)) return null;
  const what =
    `${peer.name} is unreachable and belongs to the other site, so a takeover needs proof that ` +
    `it ` +
    'is off';
  return asLocalRefusal(
    no(
      'proof-too-weak',
      `${what}. ${peer.name} must be fenced, or an operator must confirm that it is powered off`,
    ),
  );
}

/**
 * We assume that the other site starts a service at most this many times while the sites are
 * disconnected. Each start raises the epoch, so a takeover from that site skips this many epochs.
 */
const startsUnheardMax = 1_000;

/**
 * Returns how much to add to the epoch when the service is taken over from the other site. The new
 * epoch must be higher than any that the other site has used. While the sites were disconnected,
 * the other site may have started the service several times, raising the epoch each time. `over`
 * lists the peers from which the service is taken over.
 */
export function epochsUnheard(
  engine: Engine,
  service: ServiceRuntime,
  over: readonly {readonly peer: PeerRuntime}[],
): number {
  const {config} = service;
  // A forced promotion of a replica needs extra epochs even within one site, because its record of
  // the replicas must be newer than any record that this node may have missed.
  const isForcedPromotion = service.pendingStart.isForced && service.replication.sent !== null;
  // A peer at the other site needs no extra epochs if it has shut down cleanly (`left`), because we
  // then know its last epoch.
  const isUnheard = over.some(
    ({peer: {left, name}}) =>
      (!left && isAcross(config, engine.node, name)) ||
      (isForcedPromotion && service.replica.mayHaveMissed(name)),
  );
  return isUnheard ? startsUnheardMax : 0;
}
