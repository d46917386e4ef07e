/**
 * Before a takeover, the surviving nodes check whether they run the service. An operator may have
 * moved it by hand shortly before its owner failed, and a stopped service is rarely probed.
 *
 * The check begins while the dead time is still running. It uses the requests of
 * probe-freshness.ts, so no node starts the service until each living node has answered.
 */

import {hasRoles} from '../../base/common/roles.ts';
import {lateBeats} from '../../config/times/fence-time.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {hasProbed, owedProbe} from '../../ownership/fresh-probe.ts';
import type {Refusal} from '../../ownership/refusal.ts';
import {livingPeers} from '../../ownership/start-request.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {requestProbe} from './plans.ts';
import {ask} from './probe-freshness.ts';

/** For how many dead times a completed check is valid. */
const validDeads = 2;
/** The waits for a lease, whose end is known in advance. */
const leaseWaits: readonly unknown[] = ['disk-wait', 'arbiter-wait', 'quorum-wait'];

/** Begins the check when the owner is overdue. Call it at each heartbeat, and before a proposal. */
export function tendTakeoverCheck(engine: Engine, service: ServiceRuntime): void {
  const {reprobe, config, waiting, waitUntilMs} = service;
  const owner = departingOwner(engine, service);
  if (owner === null) return reprobe.noteTakeoverCheck(null);
  if (reprobe.takeoverCheck === null) {
    if (config.orchestrate === 'ha') check(engine, service, owner);
    return;
  }
  const isAnswered = (peer: PeerRuntime): boolean => peer === owner || hasProbed(service, peer);
  if (reprobe.takeoverCheck === 'open') {
    const isDone = reprobe.owed === null && livingPeers(engine, service).every(isAnswered);
    if (isDone) reprobe.noteTakeoverCheck(engine.nowMs + validDeads * engine.config.timing.deadMs);
    return;
  }
  // A long lease outlasts the first check, so the check is repeated shortly before the lease ends.
  const endMs = leaseWaits.includes(waiting?.reason) ? (waitUntilMs ?? Infinity) : Infinity;
  const isNear = endMs - engine.nowMs < engine.config.timing.deadMs;
  if (isNear && endMs > reprobe.takeoverCheck) check(engine, service, owner);
}

/**
 * Call it when nothing else keeps this node from starting the service. If the start is a takeover
 * and no valid check exists, it begins one and returns the reason to wait.
 */
export function awaitTakeoverCheck(engine: Engine, service: ServiceRuntime): Refusal | null {
  const owner = service.state === 'STOPPED' ? departingOwner(engine, service) : null;
  const untilMs = service.reprobe.takeoverCheck;
  if (owner === null || untilMs === 'open' || (untilMs ?? -Infinity) >= engine.nowMs) return null;
  check(engine, service, owner);
  return owedProbe(service);
}

function check(engine: Engine, service: ServiceRuntime, owner: PeerRuntime): void {
  const others = livingPeers(engine, service).filter((peer) => peer !== owner);
  service.reprobe.noteTakeoverCheck('open');
  if (others.length > 0) {
    // An earlier request may still need the answer of a node that is unreachable now.
    const excused = [...engine.peers.values()]
      .filter((peer) => !others.includes(peer) && hasProbed(service, peer))
      .map(({name}) => name);
    ask(engine, service, {excused});
  } else if (isAlive(owner)) {
    // The last node cannot cause a split brain, so its start does not wait for this probe. If the
    // result comes in time, a service that runs here is adopted instead of being started again.
    requestProbe(engine, service);
  }
}

/**
 * The peer that ran the service last, if it is overdue, unreachable or shutting down. A clone has
 * no takeover, and the election before a promotion already checks each instance.
 */
function departingOwner(engine: Engine, service: ServiceRuntime): PeerRuntime | null {
  const {state, config, holders} = service;
  if ((state !== 'STOPPED' && state !== 'START_READY') || config.flex !== undefined) return null;
  const name = holders.last ?? lastOwner(engine, service);
  const peer = name === null ? undefined : engine.peers.get(name);
  if (peer === undefined) return null;
  const isLeaving = peer.leaving && peer.keepingUntilMs === null;
  return (isLeaving || !isAlive(peer) || isOverdue(engine, peer)) && !hasRoles(config)
    ? peer
    : null;
}

/** True after half of the dead time, or sooner if a fence device can end the dead time early. */
function isOverdue({peerView, nowMs}: Engine, {name, lease, fence}: PeerRuntime): boolean {
  return peerView.tracksOf(name).every((track) => {
    const {medium, lastMs} = track;
    // The short lease ends the dead time of the disks.
    if (lease === 'short' && medium.kind === 'disk') return true;
    const isEarly = fence.power.known !== null;
    return nowMs >= (isEarly ? track.freshUntilMs(lateBeats) : lastMs + medium.deadMs / 2);
  });
}
