/**
 * Decides when this node fences a peer automatically. There are two reasons to fence a peer that
 * shares a service with this node: the peer is unreachable (state `silent`), or it has failed to
 * stop a service that this node must start.
 *
 * Two nodes that have lost contact must not fence each other, so one of them may have to wait. This
 * delay is counted in *turns*, where a turn is the time that one node needs to fence the other
 * (fence-turn.ts). No delay applies to a peer that is found powered off (power-check.ts).
 *
 * A peer that has been unreachable ever since this daemon started is a special case. It is fenced
 * only by *startup fencing* (missing-node.ts), which waits for the peer's boot time instead of a
 * turn.
 *
 * A service's *class* determines which level of proof its takeover needs, from P0 (the peer is
 * unreachable) to P4 (it is powered off). A peer is never fenced for a failed stop, or at startup,
 * unless the service needs at least P2, an expired lease.
 *
 * A failed attempt is repeated with exponential backoff. After a fenced node has come back, the
 * `damping` setting may delay its next fencing. A peer that has lost power by itself needs no
 * fencing, but is powered on again as if it had been fenced (`powerOnAgain`).
 */

import {backoff} from '../../base/common/backoff.ts';
import {proofNeeded, proofRank} from '../../judge/types.ts';
import {leasesOf} from '../../config/times/inequalities.ts';
import {isAcross} from '../../config/times/sites.ts';
import type {FenceConfig} from '../../config/types.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import {cause, notice} from '../../state/emit.ts';
import {noteJudged, type TurnEvidence} from '../../ownership/evidence.ts';
import {beginFence, recheckPeer, cancelFencing, whyNotSilent} from './fencing.ts';
import {rememberFences} from './fence-state.ts';
import {testDevices} from './fence-test.ts';
import {bootLeftMs, isMissing} from './missing-node.ts';
import {betterPlaced} from '../placement/candidates.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {checkPower, powerDueMs} from './power-check.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {fencesOf, isInFenceCooldown} from '../../state/fences.ts';
import {isFrozenPeer} from '../../ownership/directives-rule.ts';
import {isBooting, switchOn} from './switch-on.ts';
import {
  isStartedOrStarting,
  fencingDelayMs,
  lastOffMs,
  peerMayFenceUs,
  turnEndsMs,
  turnsOf,
} from './fence-turn.ts';
import {noteExpectedPower, powerOnIfAwaited} from './awaited-node.ts';
import type {Cause} from '../../base/common/words.ts';
import {takeDrillExemption} from '../../state/drill.ts';

/** The first and the longest pause after a failed fencing attempt, in ms. */
const firstRetryMs = 30_000;
const retryMsMax = 300_000;

/**
 * Schedules the fencing of each peer that needs it, and begins the fencing when its delay has
 * passed. It also runs the due tests and power checks of the fence devices. The engine calls it
 * once per step if fencing is configured.
 */
export function driveFencing(engine: Engine, reading: () => TurnEvidence): void {
  const isAllowedToFence = mayThisNodeFence(engine);
  for (const peer of engine.peers.values()) {
    // Forget the last automatic fencing once `damping` no longer applies to it.
    if (peer.fence.autoAtMs !== null && !isInFenceCooldown(engine, peer))
      peer.fence.autoAtMs = null;
    enforceTurnDeadline(engine, peer);
    // Cancel a running attempt if the peer shows a sign of life, or let it send `off` when due.
    recheckPeer(engine, peer);
    const why = isAllowedToFence ? whyFence(engine, peer, reading) : null;
    // `deviceThatFoundOff` is the fence device that has just found the peer powered off, if any.
    if (isAllowedToFence && peer.fence.power.deviceThatFoundOff !== null)
      powerOnAgain(engine, peer, peer.fence.power.deviceThatFoundOff);
    peer.fence.power.deviceThatFoundOff = null;
    noteExpectedPower(engine, peer);
    if (isAllowedToFence) powerOnIfAwaited(engine, peer, reliesOnFencing);
    scheduleFencing(engine, peer, why);
    if (engine.nowMs >= peer.fence.dueMs) beginAutomaticFencing(engine, peer, why ?? '');
    testDevices(engine, peer);
    checkPower(engine, peer);
  }
  rememberFences(engine);
}

/** Returns the time of the next automatic fencing or power check, or Infinity if none is due. */
export function fencingDueMs(engine: Engine): number {
  if (engine.config.fences.length === 0) return Infinity;
  let dueMs = Infinity;
  for (const peer of engine.peers.values()) {
    const {fence} = peer;
    dueMs = Math.min(dueMs, fence.dueMs, fence.recheck?.goMs ?? Infinity);
    dueMs = Math.min(dueMs, powerDueMs(engine, peer));
  }
  return dueMs;
}

/**
 * Returns true if this node may fence other nodes. It may not while it is frozen, drained, shutting
 * down or possibly faulty.
 */
function mayThisNodeFence(engine: Engine): boolean {
  const {frozen, drained, clusterFrozen} = engine.facts;
  return (
    engine.leaving === 'no' &&
    (frozen ?? drained ?? clusterFrozen) === null &&
    engine.storageFault === null &&
    !engine.duplicateNode &&
    engine.nowMs >= engine.stall.graceEndsMs
  );
}

/** Returns the reason why some service requires `peer` to be fenced, or null if none does. */
function whyFence(engine: Engine, peer: PeerRuntime, reading: () => TurnEvidence): string | null {
  const {fence} = peer;
  if (peer.state !== 'silent' && !isAlive(peer)) return null;
  // Do not begin an attempt while another is running, or after one has succeeded.
  const mayAttempt = fence.state === 'none' || fence.state === 'failed';
  if (!mayAttempt || !isFenceable(engine, peer)) return null;
  // An unreachable peer is spared if it has shown any sign of life, which `whyNotSilent` describes.
  const isSpared =
    peer.state === 'silent'
      ? whyNotSilent(engine, peer) !== null
      : !mayFenceReachablePeer(engine, peer);
  if (isSpared) return null;
  for (const service of engine.services) {
    if (!failsOverBetween(engine, service, peer)) continue;
    const why =
      peer.state === 'silent'
        ? whyFenceUnreachable(engine, {service, peer, reading})
        : whyFenceReachable(engine, {service, peer, reading});
    if (why !== null) return why;
  }
  return null;
}

/**
 * Returns true if nothing about the peer itself rules out automatic fencing. For example, the peer
 * must have a fence device, must not be frozen, and must not have been fenced too recently. Its
 * device must also not have reported it as off while it was running (`lied`).
 */
function isFenceable(engine: Engine, peer: PeerRuntime): boolean {
  if (fencesOf(engine, peer.name).length === 0 || isFrozenPeer(engine, peer)) return false;
  // Either startup fencing applies to the peer (`isMissing`), or this daemon has been in contact
  // with it (`wasEverConnected`) and has no reason to think that its configuration differs
  // (`isSkewed`).
  const isKnown = isMissing(engine, peer) || (peer.wasEverConnected && !peer.isSkewed);
  return (
    isKnown && !peer.fence.lied && !isInFenceCooldown(engine, peer) && !isBooting(engine, peer)
  );
}

/**
 * Returns true if the service can fail over automatically between this node and the peer. Across
 * sites, that is so only while an operator's start command is pending here (`pendingStart`).
 */
function failsOverBetween({node}: Engine, service: ServiceRuntime, {name}: PeerRuntime): boolean {
  const {config, pendingStart, freeze} = service;
  if (pendingStart.kind === null && isAcross(config, node, name)) return false;
  return config.nodes.includes(name) && freeze === null && config.orchestrate === 'ha';
}

/**
 * Powers a peer on again after `device` has reported that the peer lost power. This is done only if
 * the peer would otherwise have been fenced, because that fencing would have rebooted it too. A
 * peer that an operator has taken out of service, for example with `ha drain`, stays off.
 */
function powerOnAgain(engine: Engine, peer: PeerRuntime, device: FenceConfig): void {
  if (!isFenceable(engine, peer) || engine.config.takeover === 'manual') return;
  if (peer.fence.expected === 'off') return;
  if (!engine.services.some((service) => reliesOnFencing(engine, service, peer))) return;
  if (!takeDrillExemption(engine, `fence ${peer.name}`)) peer.fence.autoAtMs = engine.nowMs;
  switchOn(engine, peer, {device, hasFailed: true});
}

/**
 * Returns true if the service fails over between this node and the peer, and its takeover needs
 * strong evidence that the peer has stopped it: an expired lease (level P2) or better.
 */
function reliesOnFencing(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const needed = proofNeeded[service.config.serviceClass];
  return failsOverBetween(engine, service, peer) && proofRank(needed) >= proofRank('P2');
}

/**
 * A service and a peer to examine. `reading` returns a snapshot of the leases and the peers'
 * liveness.
 */
interface FencingCase {
  readonly service: ServiceRuntime;
  readonly peer: PeerRuntime;
  readonly reading: () => TurnEvidence;
}

/** Returns the reason why `service` requires an unreachable peer to be fenced, or null. */
function whyFenceUnreachable(engine: Engine, {service, peer, reading}: FencingCase): string | null {
  const {name, serviceClass} = service.config;
  // Ask the takeover rules (src/judge) what is needed before the service may be taken from the
  // peer.
  const judged = reading().judgePeer(peer, name, serviceClass);
  noteJudged(engine, peer, judged);
  const {decision, cause: found} = judged.verdict;
  if (!peer.wasEverConnected) return whyFenceNeverSeen(engine, {service, peer, found});
  // Go on only if the rules call for fencing, or if an earlier attempt has failed.
  if (decision !== 'fence' && found.reason !== 'fence-failed') return null;
  if (isStartedOrStarting(service))
    return `is unreachable and might start ${name}, which already runs here`;
  const waits = isWaitingFor(engine, service, ['fencing', 'fence-failed', 'fenced-recently']);
  return waits
    ? `is unreachable, and ${name} cannot start here until ${peer.name} is known to be off`
    : null;
}

/**
 * Returns the reason to fence a peer that has been unreachable since this daemon started, or null.
 * The only possible reason is that `service` cannot start here until the peer is known to be off.
 */
function whyFenceNeverSeen(
  engine: Engine,
  {service, peer, found}: Pick<FencingCase, 'service' | 'peer'> & {readonly found: Cause},
): string | null {
  const {name, serviceClass} = service.config;
  if (proofRank(proofNeeded[serviceClass]) < proofRank('P2')) return null;
  // `keepingUntilMs` is set while the peer is in maintenance, with its services left running.
  if (engine.config.takeover === 'manual' || peer.keepingUntilMs !== null) return null;
  if (!isWaitingFor(engine, service, [found.reason])) return null;
  return (
    `has not been heard since this daemon started, and ${name} cannot start here until ` +
    `${peer.name} is known to be off`
  );
}

/**
 * Returns the reason to fence a peer that is still alive, or null. The only such reason is that the
 * peer has failed to stop a service which this node is waiting to start. With `stop_failed =
 * latch`, the peer is not fenced for this, and an operator must decide.
 */
function whyFenceReachable(engine: Engine, {service, peer, reading}: FencingCase): string | null {
  const {name, serviceClass} = service.config;
  if (proofRank(proofNeeded[serviceClass]) < proofRank('P2')) return null;
  if (reportOf(service, peer)?.state !== 'STOP_FAILED') return null;
  if (!isWaitingFor(engine, service, ['peer-stop-failed'])) return null;
  // Do not fence if this node may be the faulty one.
  const {stalled, pingReachable} = reading().own;
  if (stalled || pingReachable === false) return null;
  return `could not stop ${name}, and this node is waiting to start ${name}`;
}

/**
 * Returns true if the configuration allows a node to be fenced because it failed to stop a service.
 */
export function fencesFailedStops({config}: Engine): boolean {
  return config.stopFailed === 'fence' && config.takeover !== 'manual';
}

/**
 * Returns true if a reachable peer may be fenced. `proven` means that heartbeats pass both ways.
 */
function mayFenceReachablePeer(engine: Engine, {proven}: PeerRuntime): boolean {
  return fencesFailedStops(engine) && proven;
}

/**
 * Returns true if the service is waiting to start here, and its only obstacle is one of `reasons`.
 */
function isWaitingFor(
  engine: Engine,
  service: ServiceRuntime,
  reasons: readonly ReasonCode[],
): boolean {
  const reason = service.waiting?.reason;
  if (service.state !== 'STOPPED' || betterPlaced(engine, service) !== null) return false;
  return reason !== undefined && reasons.includes(reason);
}

/**
 * Sets the time at which `peer` will be fenced, or cancels the fencing if `why` is null. The time
 * is recomputed in every step, because the delay depends on the fence devices' response times.
 */
function scheduleFencing(engine: Engine, peer: PeerRuntime, why: string | null): void {
  const {fence} = peer;
  const {nowMs} = engine;
  if (why === null) {
    fence.dueMs = Infinity;
    return;
  }
  // `aimed` holds when the wait began and how many turns it lasts. It is chosen only once.
  const isNew = fence.dueMs === Infinity;
  if (isNew) fence.aimed = chooseTurn(engine, peer);
  const {atMs, turns} = fence.aimed;
  const backoffMs =
    fence.state === 'failed' ? backoff(firstRetryMs, fence.failures - 1, retryMsMax) : 0;
  // A peer that was never seen gets the time to boot. Any other peer is fenced after the turns.
  const delayEndMs = isMissing(engine, peer)
    ? nowMs + bootLeftMs(engine)
    : atMs + fencingDelayMs(engine, peer, turns);
  fence.dueMs = Math.max(fence.sinceMs + backoffMs, delayEndMs);
  if (!isNew || fence.dueMs <= nowMs) return;
  // A new wait has begun. Read the heartbeat disks again at once, and log the plan.
  engine.readsAgain = true;
  const seconds = Math.ceil((fence.dueMs - nowMs) / 1_000);
  const mayEndWithLease =
    leasesOf(engine.config).length > 0 &&
    delayEndMs > fence.sinceMs + backoffMs &&
    peer.wasEverConnected;
  const next = mayEndWithLease
    ? `will be fenced once its lease has run out, and at the latest in ${seconds} s`
    : `will be fenced in ${seconds} s if nothing changes`;
  notice(engine, 'warning', null, cause('fencing', `${peer.name} ${why}; ${peer.name} ${next}`));
}

/**
 * Returns how many turns this node must wait before it fences the peer, and when that wait begins.
 * If this node should have gone first but is already too late for that, it goes last.
 */
function chooseTurn(engine: Engine, peer: PeerRuntime): PeerRuntime['fence']['aimed'] {
  const turns = peerMayFenceUs(engine, peer) ? turnsOf(engine, peer) : 0;
  const isLate =
    turns === 0 && peer.fence.state === 'none' && engine.nowMs > turnEndsMs(engine, peer);
  return isLate ? {atMs: peer.stateSinceMs, turns: 'last'} : {atMs: engine.nowMs, turns};
}

/**
 * Cancels this node's fencing attempt if it was meant to go first but has overrun its turn. By then
 * the peer's delay may have ended, so the peer may be fencing this node, and both could lose power.
 */
function enforceTurnDeadline(engine: Engine, peer: PeerRuntime): void {
  const {state, recheck, aimed, failures, asked} = peer.fence;
  // Ignore an attempt that has already sent `off`, or that an operator has requested (`asked`).
  if (state !== 'pending' || recheck?.isSent !== false || asked.length > 0) return;
  // Only the first attempt of the node that does not wait has a deadline.
  if (aimed.turns !== 0 || failures > 0) return;
  const lastMs = lastOffMs(engine, peer);
  if (engine.nowMs > lastMs) {
    cancelFencing(engine, peer, `it is late, and ${peer.name} may be fencing this node by now`);
  } else if (recheck.goMs !== Infinity) {
    // The fence agent is waiting to send `off` at `goMs`. Bring that forward to meet the deadline.
    recheck.goMs = Math.min(recheck.goMs, lastMs - engine.config.timing.beatMs / 4);
  }
}

/** Begins to fence the peer, and marks the attempt as one that no operator has requested. */
function beginAutomaticFencing(engine: Engine, peer: PeerRuntime, why: string): void {
  peer.fence.automatic = true;
  beginFence(engine, peer, cause('fencing', `${peer.name} ${why}; fencing ${peer.name}`));
}
