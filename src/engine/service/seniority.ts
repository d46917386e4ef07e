/**
 * Services of the classes `address` and `none` start without a proof, so in a split a node may take
 * one that runs well. Its start has the higher epoch. The node that has served all the time answers
 * with a still higher one, so nodes of every release come to the same winner.
 */

import {familyOf} from '../../base/common/families.ts';
import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import {hasRoles} from '../../base/common/roles.ts';
import {leasesOf} from '../../config/times/inequalities.ts';
import {traitsOf} from '../../drivers/traits.ts';
import type {Reading} from '../../ownership/evidence.ts';
import {isAlive, type PeerClaim, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/** Notes whether clients may have lost this node. That stands until it hears all others again. */
export function noteAbsence(engine: Engine, service: ServiceRuntime, reading: Reading): void {
  if (service.state !== 'STARTED' || !needsNoProof(service)) service.wasAway = false;
  else if (isAway(engine, service, reading)) service.wasAway = true;
}

/** Call this if no other node runs the service. */
export function endAbsence(engine: Engine, service: ServiceRuntime, reading: Reading): void {
  const {peers, stall} = engine;
  const isCurrent = (peer: PeerRuntime): boolean =>
    isAlive(peer) && peer.complete && stall.isBefore(peer.ackSequence);
  service.wasAway &&= isAway(engine, service, reading) || ![...peers.values()].every(isCurrent);
}

function isAway(engine: Engine, service: ServiceRuntime, {own, nodeLease}: Reading): boolean {
  const {config, nowMs, peers} = engine;
  const {sinceMs, lastMs} = engine.stall.history;
  const wasPaused = own.stalled && (lastMs ?? 0) - sinceMs >= config.timing.deadMs / 2;
  const silent = [...peers.values()].filter(({state}) => state === 'silent');
  const isOutnumbered = 2 * silent.length > peers.size + 1;
  const lacksLease = leasesOf(config).length > 0 && nowMs >= nodeLease.stopBeginsMs(service);
  const isCut = own.isolated || own.pingReachable === false || service.reach.isOut;
  return wasPaused || isOutnumbered || lacksLease || isCut;
}

/**
 * A takeover that was given back must not keep this node from one that is needed. That holds once
 * within the damping time, so that a link that flaps is still damped.
 */
export function forgiveTakeover({nowMs, config}: Engine, service: ServiceRuntime): void {
  const isRecent = nowMs - (service.forgivenMs ?? -Infinity) < config.timing.dampingMs;
  const hasTaken = service.state === 'STARTED' && service.takenOverAtMs !== null;
  if (!needsNoProof(service) || !hasTaken || isRecent) return;
  [service.takenOverAtMs, service.forgivenMs] = [null, nowMs];
}

function needsNoProof({config}: ServiceRuntime): boolean {
  return proofRank(proofNeeded[config.serviceClass]) < proofRank('P2');
}

/** True if the service ran here before the rival took it, and has served without a break. */
export function isSenior(
  engine: Engine,
  service: ServiceRuntime,
  {peer, claim}: {readonly peer: PeerRuntime; readonly claim: PeerClaim},
): boolean {
  const {state, wasAway, byHand, config, sinceMs} = service;
  // One conflict has one answer, so two nodes that both think so do not outbid each other for ever.
  if (state !== 'STARTED' || wasAway === true || byHand || service.hasOutbid === true) return false;
  // A frozen rival would not stop.
  if (!needsNoProof(service) || claim.state === 'FROZEN_START') return false;
  // Storage and copies know the epoch of the start.
  const hasData = config.resources.some(
    (one) =>
      ['sync', 'volume', 'disk', 'fs'].includes(familyOf(one.type)) ||
      traitsOf(one).isCopy === true ||
      traitsOf(one).keepsCopy?.(one) === true,
  );
  if (hasData || hasRoles(config) || claim.sinceMs <= sinceMs) return false;
  // A daemon that is first heard with the service came later if it has sent clearly fewer frames.
  const {deadMs, beatMs} = engine.config.timing;
  const wasKnown = claim.sinceMs - peer.daemonSinceMs >= deadMs;
  return wasKnown || engine.sequence - peer.appliedSequence >= deadMs / beatMs;
}
