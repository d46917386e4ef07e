/**
 * Lets the original owner keep a service of class `address` or `none` after a network partition.
 *
 * These classes start without proof that the owner is down, so during a partition a second node may
 * start a service that is running well. When the partition heals, the later start has the higher
 * epoch and would normally win. If the original owner has served clients all along, it is *senior*,
 * and takes an even higher epoch. Deciding by epoch means that nodes of every release agree on the
 * winner.
 *
 * The owner forfeits its seniority if clients may have lost access to it (`wasAway`). The node that
 * gives the service back may take it over again without the usual pause (`forgiveTakeover`).
 *
 * The epoch is a number that grows with each start of the service, like a term in Raft.
 */

import {familyOf} from '../../base/common/families.ts';
import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import {hasRoles} from '../../replica/roles.ts';
import {leasesOf} from '../../config/times/inequalities.ts';
import {traitsOf} from '../../drivers/traits.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import type {NodeLease} from '../../ownership/node-lease.ts';
import {isAlive, type PeerReport, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isMajority} from '../../lease/majority.ts';

/**
 * Sets `wasAway` if clients may have lost access to the service on this node, which forfeits this
 * node's seniority. The flag stays set until `endAbsence` clears it.
 */
export function noteAbsence(engine: Engine, service: ServiceRuntime, reading: TurnEvidence): void {
  if (service.state !== 'STARTED' || !toleratesSplitBrain(service)) service.wasAway = false;
  else if (mayHaveLostClients(engine, service, reading)) service.wasAway = true;
}

/** Returns when a lease that is not renewed will forfeit this node's seniority, or Infinity. */
export function absenceDueMs(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: NodeLease,
): number {
  const isSeniorSoFar =
    service.state === 'STARTED' && !service.wasAway && toleratesSplitBrain(service);
  const hasLeases = isSeniorSoFar && leasesOf(engine.config).length > 0;
  return hasLeases ? nodeLease.stopBeginsMs(service) : Infinity;
}

/**
 * Clears `wasAway` once this node is healthy and has current reports from all peers. Call this only
 * if no other node runs the service.
 */
export function endAbsence(engine: Engine, service: ServiceRuntime, reading: TurnEvidence): void {
  const {peers, stall} = engine;
  // A peer's reports are current if none is missing (`complete`), and the peer has acknowledged a
  // heartbeat that we sent after the last stall of this daemon.
  const isCurrent = (peer: PeerRuntime): boolean =>
    isAlive(peer) && peer.complete && stall.isBefore(peer.ackSequence);
  service.wasAway &&=
    mayHaveLostClients(engine, service, reading) || ![...peers.values()].every(isCurrent);
}

/**
 * Returns true if clients may be unable to use this node now, because it was paused, is in a
 * minority, has lost its lease or is cut off from the network.
 */
function mayHaveLostClients(
  engine: Engine,
  service: ServiceRuntime,
  {own, nodeLease}: TurnEvidence,
): boolean {
  const {config, nowMs, peers} = engine;
  const {sinceMs, lastMs} = engine.stall.history;
  // A stall is a pause of this daemon. It counts if it lasted for half the heartbeat timeout.
  const wasPaused = own.stalled && (lastMs ?? 0) - sinceMs >= config.timing.deadMs / 2;
  const silent = [...peers.values()].filter(({state}) => state === 'silent');
  const isOutnumbered = isMajority(silent.length, peers.size + 1);
  const lacksLease = leasesOf(config).length > 0 && nowMs >= nodeLease.stopBeginsMs(service);
  const isCut = own.isolated || own.pingReachable === false || service.reach.isUnreachableNow;
  return wasPaused || isOutnumbered || lacksLease || isCut;
}

/**
 * Exempts from damping a takeover that this node has given back. Damping is the minimum time
 * between two takeovers of a service by the same node, and it would otherwise delay a later
 * takeover that is really needed. The exemption is granted only once within that time, so a
 * flapping link is still damped.
 */
export function forgiveTakeover({nowMs, config}: Engine, service: ServiceRuntime): void {
  const isRecent = nowMs - (service.forgivenMs ?? -Infinity) < config.timing.dampingMs;
  const hasTaken = service.state === 'STARTED' && service.takenOverAtMs !== null;
  if (!toleratesSplitBrain(service) || !hasTaken || isRecent) return;
  [service.takenOverAtMs, service.forgivenMs] = [null, nowMs];
}

/** Returns true if the service's class allows a takeover without proof that the owner is down. */
function toleratesSplitBrain({config}: ServiceRuntime): boolean {
  return proofRank(proofNeeded[config.serviceClass]) < proofRank('P2');
}

/**
 * Returns true if the service ran here before the peer started it, and has served clients without
 * interruption.
 */
export function isSenior(
  engine: Engine,
  service: ServiceRuntime,
  {peer, report}: {readonly peer: PeerRuntime; readonly report: PeerReport},
): boolean {
  const {state, wasAway, isStartedByHand, config, sinceMs} = service;
  // Raise the epoch only once per conflict (`hasOutbid`). Otherwise two nodes that both consider
  // themselves senior would outbid each other forever.
  if (state !== 'STARTED' || wasAway === true || isStartedByHand || service.hasOutbid === true)
    return false;
  // A peer whose instance is frozen would not stop it, so outbidding that peer is pointless.
  if (!toleratesSplitBrain(service) || report.state === 'FROZEN_START') return false;
  // Storage and replication resources record the epoch of their start, so it must not change.
  const hasData = config.resources.some(
    (one) =>
      ['sync', 'volume', 'disk', 'fs'].includes(familyOf(one.type)) ||
      traitsOf(one).isCopy === true ||
      traitsOf(one).keepsCopy?.(one) === true,
  );
  if (hasData || hasRoles(config) || report.sinceMs <= sinceMs) return false;
  // If the peer's daemon already ran the service when we first saw it, the time of its start is
  // unknown. It then counts as the later one if it has sent clearly fewer heartbeats than we have.
  const {deadMs, beatMs} = engine.config.timing;
  const wasKnown = report.sinceMs - peer.daemonSinceMs >= deadMs;
  return wasKnown || engine.sequence - peer.appliedSequence >= deadMs / beatMs;
}
