/**
 * Handles services that have a disaster site.
 * - The disaster site only starts a service if an operator orders it. The main site also needs an
 * order to take the service back.
 * - Before a takeover from a silent node of the other site, that node must be fenced, or an
 * operator must confirm that it is off (P4). Leases are only valid within one site.
 * - P4 is not needed for class `none`, or for an ordered start of class `address`. The main site
 * also needs no proof if the silent disaster node last reported the service as down.
 */

import {proofNeeded, proofRank, type Verdict} from '../judge/types.ts';
import {isAcross, isDisasterNode} from '../config/times/sites.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isDown} from '../state/claims.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import {no, ours, type Refusal} from './refusal.ts';
import {handedBy, lastOwner} from './epoch.ts';

/**
 * Applies the rules for a service with a disaster site (`drpnodes`). Returns a refusal with the
 * reason if this node must wait for an operator's order to start the service. Returns null if these
 * rules allow an automatic start.
 */
export function awaitsOrder(engine: Engine, service: ServiceRuntime): Refusal | null {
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
  const unheard = drpnodes.find((node) => engine.peers.get(node)?.heardThisLife === false);
  if (last !== null || service.epoch === 0 || unheard === undefined) return null;
  return no(
    'other-site',
    `only an operator can start the service here: it might have last run on ${unheard} at ` +
      `the disaster site, and ${unheard} has been silent since this daemon started`,
  );
}

/**
 * True if `starter` is allowed to start the service without proof that `peer` has stopped it.
 * `starter` must be a node of the main site, and `peer` a silent node of the disaster site whose
 * last heartbeat reported the service as down.
 *
 * This is safe, because the peer can not have started the service unnoticed since that heartbeat.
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
  // With a different configuration, that node may start the service automatically.
  if (peer.isSkewed) return false;
  const isWhole = peer.heardThisLife && peer.complete && holders.latch?.node !== peer.name;
  return isWhole && isDown(claimOf(service, peer)?.state);
}

interface Crossing {
  readonly peer: PeerRuntime;
  readonly verdict: Verdict;
  /** The target of an operator's move. Undefined if this node would start the service. */
  readonly movesTo?: NodeName;
}

/**
 * Returns why the proof is not enough to take a service over from a node of the other site. Null if
 * it is enough.
 */
export function tooWeakAcross(
  engine: Engine,
  service: ServiceRuntime,
  {peer, verdict, movesTo}: Crossing,
): Refusal | null {
  const starter = movesTo ?? engine.node;
  if (verdict.proof === 'P4' || !isAcross(service.config, starter, peer.name)) return null;
  const {serviceClass} = service.config;
  const isOrdered =
    movesTo !== undefined || service.ordered.kind !== null || handedBy(engine, service) !== null;
  const need = proofRank(proofNeeded[serviceClass]);
  if (serviceClass === 'none' || (isOrdered && need < proofRank('P2'))) return null;
  const what =
    `${peer.name} is silent and belongs to the other site, so a takeover needs proof that it ` +
    'is off';
  return ours(
    no(
      'proof-too-weak',
      `${what}: ${peer.name} must be fenced, or an operator must confirm that it is off`,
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
 * the other site may have started the service several times, raising the epoch each time.
 */
export function epochsUnheard(
  engine: Engine,
  service: ServiceRuntime,
  over: readonly {readonly peer: PeerRuntime}[],
): number {
  // Extra epochs are needed only for a peer at the other site that did not shut down cleanly. After
  // a clean shutdown (`peer.left`), we know the peer's last epoch.
  const {config} = service;
  // The record of a forced start must also be newer than any that this node has missed.
  const isOverruled = service.ordered.isForced && service.copies.sent !== null;
  const isUnheard = over.some(
    ({peer: {left, name}}) =>
      (!left && isAcross(config, engine.node, name)) ||
      (isOverruled && service.replica.mayHaveMissed(name)),
  );
  return isUnheard ? startsUnheardMax : 0;
}
