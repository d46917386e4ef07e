/**
 * Handles a service that an operator has moved by hand, without the daemon. The daemons start
 * nothing. The new node reports the service as running, and the old one reports it as stopped,
 * after the stop that it owes (owed-stop.ts).
 *
 * To find out where the service runs, the daemons probe it again, because an earlier report could
 * be from before the move.
 */

import type {ServiceProbe} from '../../failover/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {claimsToRun} from '../../state/claims.ts';
import {cause, notice} from '../../state/emit.ts';
import {isRunning} from './check-times.ts';
import {ask} from './probe-freshness.ts';
import {sendEvent} from './machine.ts';
import {runnerOf} from './orders.ts';
import {owesStop, wasStartedHere} from './owed-stop.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, type Engine} from '../../state/state.ts';
import {awaitedProbe, hasProbed} from '../../ownership/fresh-probe.ts';
import type {Refusal} from '../../ownership/refusal.ts';
import {livingPeers} from '../../ownership/start-request.ts';
import {takeOwnership} from '../../ownership/epoch.ts';

/** The pause between two probes of a service that is sought, ms. */
const soughtMs = 1_000;

/**
 * True if an operator has frozen the service, this node or the cluster. Then the daemon must not
 * change the service.
 */
export function isHandsOff({facts}: Engine, {freeze}: ServiceRuntime): boolean {
  return freeze !== null || facts.frozen !== null || facts.clusterFrozen !== null;
}

/**
 * Call this when a probe finds the service running, but an operator or another program started it.
 */
export function onFoundRunning(engine: Engine, service: ServiceRuntime): void {
  const peers = [...engine.peers.values()];
  const other = peers.find((peer) => claimsToRun(service, peer));
  const elsewhere =
    other === undefined ? '' : `; asking ${other.name} whether the service also runs there`;
  const detail = `the service is running here, although this daemon did not start it${elsewhere}`;
  const why = cause('adopted', detail);
  notice(engine, 'warning', service, why);
  if (service.state === 'START_READY') sendEvent(engine, service, {type: 'yield', cause: why});
  if (other === undefined) takeOwnership(service);
  else ask(engine, service);
  sendEvent(engine, service, {type: 'probe.done', probed: 'up', cause: why});
}

/**
 * Marks the service as stopped here if it was moved to another node by hand. That is assumed if the
 * service should be running here according to its state, but our probe finds it down, and a living
 * peer claims to run the service.
 */
export function leaveMoved(engine: Engine, service: ServiceRuntime): void {
  const {state, plan, probe, reprobe} = service;
  if (state !== 'STARTED' && state !== 'FROZEN_START') return;
  if (plan !== null || reprobe.owed !== null || probe === null || !isDownForSure(probe)) return;
  const owner = [...engine.peers.values()].find(
    (peer) => isAlive(peer) && claimsToRun(service, peer) && hasProbed(service, peer),
  );
  if (owner === undefined) return;
  const why = cause('found-stopped', `the service is down here, and runs on ${owner.name}`);
  notice(engine, 'info', service, why);
  // If the daemon over there has started it, nobody has moved it by hand. Then a freeze of this
  // node does not save it the stop, just as it would not if the probe reported "up" (conflict.ts).
  const isTakenOver = state === 'STARTED' && claimOf(service, owner)?.owner === true;
  leaveStopped(engine, service, {why, mayStop: isTakenOver || !isHandsOff(engine, service)});
}

/**
 * Handles the first probe after a freeze has ended. An operator may have stopped the service by
 * hand during the freeze, while the daemon still counted it as running. If the probe shows for
 * certain that the service is down, it gets the stop that it is owed, its state becomes STOPPED,
 * and the result is true. The service can then be started as usual if no other node runs it.
 */
export function isFoundStopped(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  if (!service.reprobe.isThawed || isHandsOff(engine, service) || !isDownForSure(probe))
    return false;
  const why = cause('found-stopped', 'the service was found stopped here after the freeze ended');
  return leaveStopped(engine, service, {why, mayStop: true});
}

/**
 * Call this before a service is repaired or moved. If all of it is down, somebody may have moved it
 * by hand, so the other nodes probe it first. Returns what is awaited, or null.
 */
export function awaitOtherProbes(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): Refusal | null {
  const others = livingPeers(engine, service);
  if (!isDownForSure(probe) || service.config.flex !== undefined || others.length === 0)
    return null;
  askWhereItIs(engine, service);
  // When their time is over, a move may go on. A restart here still needs their answers.
  const awaited = others.map((peer) => awaitedProbe(engine, service, peer));
  return awaited.find((one) => one?.waitMs != null) ?? null;
}

/**
 * During a freeze, a service that is wholly down here has likely been moved by hand. True while the
 * other nodes look for it: until then its absence is no alarm.
 */
export function isSought(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  if (!isRunning(service) || !isHandsOff(engine, service)) return false;
  if (probe.state === 'up') service.reprobe.noteUp();
  const waitMs = awaitOtherProbes(engine, service, probe)?.waitMs;
  if (waitMs == null) return false;
  const againMs = engine.nowMs + Math.min(waitMs, soughtMs);
  service.probes.planBy(againMs);
  return true;
}

/** Call this when the service has stopped by itself. No start comes before the others' probes. */
export function askWhereItIs(engine: Engine, service: ServiceRuntime): void {
  if (service.config.flex === undefined && !service.reprobe.isAskedSinceUp) ask(engine, service);
}

/** Stops the resources that a move by hand has left running here. True if there are any. */
export function stopRemains(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  if (!probe.partial || isHandsOff(engine, service) || service.failed !== null) return false;
  // Only an operator can choose between two copies of the data: see conflict.ts.
  if (service.config.serviceClass === 'data') return false;
  const runner = runnerOf(engine, service, ['STARTED', 'FROZEN_START']);
  if (runner === null || !wasStartedHere(engine, service)) return false;
  const why = cause('dual-active', `the service runs on ${runner}; stopping what is left here`);
  notice(engine, 'alarm', service, why);
  return sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

/** Lets a service that was found down count as stopped, after the stop that it is owed. */
function leaveStopped(
  engine: Engine,
  service: ServiceRuntime,
  {why, mayStop}: {readonly why: Cause; readonly mayStop: boolean},
): boolean {
  if (mayStop && owesStop(engine, service)) {
    return sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  }
  return sendEvent(engine, service, {type: 'probe.done', probed: 'down', cause: why});
}

function isDownForSure({state, verifiable}: ServiceProbe): boolean {
  return state === 'down' && verifiable;
}
