/**
 * Makes the surviving nodes check, before a takeover, whether they already run the service. An
 * operator may have moved it by hand shortly before its *owner*, the node that last ran it, failed,
 * and a stopped service is rarely probed.
 *
 * The check begins while the dead time (the heartbeat timeout) is still running, so it normally
 * adds no delay. It uses the probe requests of probe-freshness.ts, so no node starts the service
 * until each reachable node has answered.
 *
 * `reprobe.takeoverCheck` is null before a check, `'open'` while answers are awaited, and
 * afterwards the time at which the result expires.
 */

import {hasRoles} from '../../replica/roles.ts';
import {lateBeats} from '../../config/times/fence-time.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {hasProbed, refuseUntilOwnProbe} from '../../ownership/fresh-probe.ts';
import type {Refusal} from '../../ownership/refusal.ts';
import {livingPeers} from '../../ownership/start-request.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {requestProbe} from './plans.ts';
import {askAllToProbe} from './probe-freshness.ts';

/** For how many dead times a completed check is valid. */
const validDeadTimes = 2;
/** The reason codes of a takeover that waits for a lease to expire, at a time known in advance. */
const leaseWaits: readonly unknown[] = ['disk-wait', 'arbiter-wait', 'quorum-wait'];

/**
 * Begins the check when the owner's heartbeats are overdue, and notes when the check is complete.
 * Call this before a start is proposed.
 */
export function tendTakeoverCheck(engine: Engine, service: ServiceRuntime): void {
  const {reprobe, config} = service;
  const owner = departingOwner(engine, service);
  if (owner === null) return reprobe.noteTakeoverCheck(null);
  const isFirst = reprobe.takeoverCheck === null && config.orchestrate === 'ha';
  if (isFirst || engine.nowMs >= takeoverCheckDueMs(engine, service))
    beginTakeoverCheck(engine, service, owner);
  if (reprobe.takeoverCheck !== 'open') return;
  const isAnswered = (peer: PeerRuntime): boolean => peer === owner || hasProbed(service, peer);
  // `owed` is null once this node has run its own probe.
  if (reprobe.owed === null && livingPeers(engine, service).every(isAnswered))
    reprobe.noteTakeoverCheck(engine.nowMs + validDeadTimes * engine.config.timing.deadMs);
}

/**
 * Returns when a completed check must be repeated, or Infinity if it need not be. A long lease
 * outlasts the first check, so the check is repeated shortly before the lease ends.
 */
export function takeoverCheckDueMs(engine: Engine, service: ServiceRuntime): number {
  const {takeoverCheck} = service.reprobe;
  if (typeof takeoverCheck !== 'number') return Infinity;
  const endMs = leaseWaits.includes(service.waiting?.reason) ? service.waitUntilMs : null;
  return endMs !== null && endMs > takeoverCheck ? endMs - engine.config.timing.deadMs : Infinity;
}

/**
 * Notes which peers are overdue, and advances the checks of all services. Call this at each
 * heartbeat.
 */
export function tendTakeoverChecks(engine: Engine): void {
  for (const peer of engine.peers.values()) peer.isOverdue = isOverdue(engine, peer);
  for (const service of engine.services) tendTakeoverCheck(engine, service);
}

/** Ends the checks for a peer's services if its heartbeats are no longer overdue. */
export function endChecksIfBack(engine: Engine, peer: PeerRuntime): void {
  if (!peer.isOverdue || isOverdue(engine, peer)) return;
  peer.isOverdue = false;
  for (const service of engine.services) {
    if (departingOwner(engine, service) === null) service.reprobe.noteTakeoverCheck(null);
  }
}

/**
 * Begins a check and returns the reason to wait, if the start is a takeover and no valid check
 * exists. Call this when nothing else keeps this node from starting the service.
 */
export function awaitTakeoverCheck(engine: Engine, service: ServiceRuntime): Refusal | null {
  const owner = service.state === 'STOPPED' ? departingOwner(engine, service) : null;
  const untilMs = service.reprobe.takeoverCheck;
  if (owner === null || untilMs === 'open' || (untilMs ?? -Infinity) >= engine.nowMs) return null;
  beginTakeoverCheck(engine, service, owner);
  return refuseUntilOwnProbe(service);
}

/** Asks the surviving nodes to probe the service. */
function beginTakeoverCheck(engine: Engine, service: ServiceRuntime, owner: PeerRuntime): void {
  const others = livingPeers(engine, service).filter((peer) => peer !== owner);
  service.reprobe.noteTakeoverCheck('open');
  if (others.length > 0) {
    // Unreachable nodes are excused from answering, unless an earlier request still needs their
    // answer.
    const excused = [...engine.peers.values()]
      .filter((peer) => !others.includes(peer) && hasProbed(service, peer))
      .map(({name}) => name);
    askAllToProbe(engine, service, {excused});
  } else if (isAlive(owner)) {
    // A sole survivor cannot cause a split brain, so its start does not wait for this probe. If the
    // result comes in time, a service that runs here is adopted instead of being started again.
    requestProbe(engine, service);
  }
}

/**
 * Returns the peer that last ran the service, if that peer is overdue, unreachable or shutting
 * down. Returns null for a clone (`flex`), which runs on several nodes and is never taken over, and
 * for a service with a primary and standbys (`hasRoles`), whose election already checks each
 * instance.
 */
function departingOwner(engine: Engine, service: ServiceRuntime): PeerRuntime | null {
  const {state, config, holders} = service;
  if ((state !== 'STOPPED' && state !== 'START_READY') || config.flex !== undefined) return null;
  const name = holders.last ?? lastOwner(engine, service);
  const peer = name === null ? undefined : engine.peers.get(name);
  if (peer === undefined) return null;
  // `keepingUntilMs` is set if the peer's daemon exits but leaves its services running.
  const isLeaving = peer.leaving && peer.keepingUntilMs === null;
  return (isLeaving || !isAlive(peer) || peer.isOverdue) && !hasRoles(config) ? peer : null;
}

/**
 * Returns true if no heartbeat has arrived from the peer for half of the dead time. It returns true
 * sooner if a fence device could end the dead time early by reporting the peer as off.
 */
function isOverdue({peerView, nowMs}: Engine, {name, lease, fence}: PeerRuntime): boolean {
  return peerView.tracksOf(name).every((track) => {
    const {medium, lastMs} = track;
    // Ignore the disks if the peer has a short lease, because a takeover then does not wait for
    // their longer dead time.
    if (lease === 'short' && medium.kind === 'disk') return true;
    const isEarly = fence.power.known !== null;
    return nowMs >= (isEarly ? track.freshUntilMs(lateBeats) : lastMs + medium.deadMs / 2);
  });
}
