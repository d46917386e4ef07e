/**
 * Decides the state of a service that is UNKNOWN on this node, from the result of a *probe*, which
 * checks whether its resources are up.
 *
 * Every service is UNKNOWN after a start of the daemon. The probe alone does not always tell the
 * truth then, because the previous daemon may have exited in the middle of an action
 * (`service.interrupted`), or a resource may have failed while no daemon was running.
 * `resolveUnknownState` takes the first of these steps that applies:
 * 1. It waits while the previous daemon's scripts may still change the result, or while another
 *    service occupies one of this service's resources.
 * 2. It stops a service that an interrupted start or stop has left partly running.
 * 3. It deals with a stray primary (a database that is promoted although its service does not run
 *    here), and with processes that the guard has left suspended (paused).
 * 4. If a resource has failed, it *adopts* a service that last ran here, which means that the
 *    service counts as started, and repairs it. It stops any other service with a failed resource.
 * 5. It stops a service that is down but whose stop commands have not run since its start.
 * 6. It stops the resources that a manual move has left running here or that systemd has started,
 *    or a service whose probes have been inconclusive for too long.
 * 7. Otherwise it passes the probe's result to the state machine.
 *
 * For example, the daemon on node1 crashes after it has added the address of `web`, but before it
 * has started the program. The next daemon finds `web` partly up, and stops it in step 2.
 *
 * A probe is `partial` if some resources are up and some are down, and `verifiable` if they can be
 * checked at all. A *freeze* is an operator's maintenance mode. The *guard* is the process that
 * stops services when this node's lease expires.
 */

import {countsAtAll} from '../../failover/merge-probes.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import {cause, notice} from '../../state/emit.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {mustTakeDown} from '../service/leftovers.ts';
import {ranHere, sendEvent} from '../service/machine.ts';
import {failedResourceProbes} from '../resources/dead-resources.ts';
import {checkPeersAllowStart} from '../../ownership/instance.ts';
import {mustStayUnknownWhileHeld} from '../inventory/effective-resources.ts';
import {finishGuardStop} from '../resources/guard-stop.ts';
import {stopIfLeftSuspended} from '../resources/suspension.ts';
import {askWhereItIs, isUnderFreeze, stopRemainingResources} from '../service/moved-by-hand.ts';
import {stopStrayUnits} from '../service/moved-by-hand.ts';
import {stopUnclear} from '../service/unclear.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {owesStop, wasStartedHere} from '../service/owed-stop.ts';
import {restoreAddresses} from '../resources/removed-addresses.ts';
import {onResourceDown} from '../resources/repair.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {frozenOf} from '../../state/facts.ts';
import {handleStrayPrimaryAtStartup} from '../resources/stray-primary.ts';
import type {Cause, ProbeState} from '../../base/common/words.ts';
import {needsRepair} from './state-from-probe.ts';

/**
 * Acts on the probe of an UNKNOWN service. `derived` is the state that the probe alone suggests.
 * Each special case returns true if it has dealt with the service.
 */
export function resolveUnknownState(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
  derived: {readonly state: ProbeState; readonly cause: Cause},
): void {
  // `leftover` is set while processes of the previous daemon may still run.
  if (service.leftover !== null) return;
  // A service that another cluster manager runs must not count as started here, even if frozen.
  if (probe.resources.some(({watched}) => watched)) return;
  if (mustStayUnknownWhileHeld(engine, service, probe)) return;
  if (mayStillChange(engine, service, probe)) return;
  if (finishInterrupted(engine, service, probe)) return;
  if (handleStrayPrimaryAtStartup(engine, service)) return;
  if (stopIfLeftSuspended(engine, service, probe)) return;
  if (finishGuardStop(engine, service, probe)) return;
  if (resolveBrokenResources(engine, service, probe)) return;
  if (stopIfNeverStopped(engine, service, probe)) return;
  if (stopRemainingResources(engine, service, probe)) return;
  if (stopStrayUnits(engine, service, probe)) return;
  if (stopUnclear(engine, service, probe)) return;
  sendEvent(engine, service, {
    type: 'probe.done',
    probed: derived.state,
    cause: derived.cause,
  });
}

/**
 * Cleans up if the previous daemon exited in the middle of a start or stop and left the service
 * partly running. The service is stopped, which completes the stop or undoes the start. Exception:
 * the interrupted start of a frozen service is left to an operator. Returns true if a stop was
 * requested. `service.interrupted` is cleared once the probe is conclusive or calls for a stop.
 */
function finishInterrupted(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  const {interrupted} = service;
  const isConclusive = probe.state !== 'unknown' || probe.partial;
  if (isConclusive || (interrupted !== null && mustTakeDown(interrupted, probe))) {
    service.interrupted = null;
  }
  if (interrupted === null || !mustTakeDown(interrupted, probe)) return false;
  const isFrozen = service.freeze !== null;
  if (isFrozen && interrupted.kind === 'start') return false;
  const {kind} = interrupted;
  const detail =
    `the previous daemon on this node exited in the middle of a ${kind} of the service, ` +
    'so the service might be partly running; stopping the service';
  const why = cause('outcome-unknown', detail);
  notice(engine, 'warning', service, why);
  if (isFrozen) sendEvent(engine, service, {type: 'freeze.stop', cause: why});
  else sendEvent(engine, service, {type: 'stop', failed: interrupted.kind === 'start', cause: why});
  return true;
}

/**
 * Returns true if the probe result cannot be trusted yet, because a start or stop script of the
 * previous daemon may still be running and may change the state of the service.
 */
function mayStillChange(engine: Engine, service: ServiceRuntime, found: ServiceProbe): boolean {
  const {interrupted} = service;
  if (interrupted === null || engine.nowMs >= interrupted.untilMs) return false;
  return !found.verifiable || found.state !== (interrupted.kind === 'start' ? 'up' : 'down');
}

/**
 * Gets a service out of the state UNKNOWN if the cause is a resource that reports a failure.
 * Waiting would not help, because more probes would give the same result. If the service last ran
 * on this node, it is adopted as running and then repaired. Otherwise it is stopped, which is
 * always safe.
 *
 * Returns false and does nothing if, for example, the service is frozen or the state of another
 * resource is unknown.
 */
function resolveBrokenResources(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  const relevant = probe.resources.filter(countsAtAll);
  // A service can be partly up because a resource died while no daemon was running, or because the
  // guard removed its addresses.
  const wasAdoptedEarlier = probe.partial && isAdoptedAndOnlyHere(engine, service);
  // Epoch 0 means that no daemon has ever started the service, so no other node can have run it in
  // the meantime.
  const isOwn = ranHere(engine, service) || (wasAdoptedEarlier && service.epoch === 0);
  // In a partly running service of ours, a resource that is down has failed, unless an operator may
  // have moved it.
  const isExpectedUp =
    isOwn || (wasAdoptedEarlier && failedResourceProbes(service, probe).length > 0);
  const countsDownAsBroken = probe.partial && isExpectedUp && !mayBeMovedByHand(engine, service);
  const broken = relevant.filter(
    (one) => one.broken === true || (countsDownAsBroken && one.state === 'down'),
  );
  const areOthersKnown = relevant.every((one) => one.broken === true || one.state !== 'unknown');
  const {freeze, failed, interrupted} = service;
  if (broken.length === 0 || !areOthersKnown || !probe.verifiable) return false;
  const mustBeLeftAlone = freeze !== null || failed === 'stop' || interrupted !== null;
  if (mustBeLeftAlone) return false;
  const detail = broken.map((one) => `${one.rid}: ${one.detail}`).join('; ');
  if (isOwn) {
    const why = cause(
      'adopted',
      'the service was started on this node and not stopped since. It still counts as running, ' +
        `although one of its resources has failed: ${detail}`,
    );
    notice(engine, 'warning', service, why);
    sendEvent(engine, service, {type: 'probe.done', probed: 'up', cause: why});
    if (restoreAddresses(engine, service, probe)) return true;
    if (needsRepair(service, probe, 'unknown')) onResourceDown(engine, service, probe);
    return true;
  }
  const why = cause('resource-failed', `${detail}; the service is being stopped`);
  notice(engine, 'warning', service, why);
  sendEvent(engine, service, {type: 'stop', failed: service.failed !== null, cause: why});
  return true;
}

/**
 * Returns true if this node adopted the service earlier without becoming its owner (the node that
 * started it last), and no other node can be running it, which `checkPeersAllowStart` checks.
 */
function isAdoptedAndOnlyHere(engine: Engine, service: ServiceRuntime): boolean {
  if (service.owner || !wasStartedHere(engine, service) || isUnderFreeze(engine, service))
    return false;
  return checkPeersAllowStart({engine, service, reading: new TurnEvidence(engine)}).ok;
}

/**
 * Returns true if an operator may have moved part of the service by hand during a freeze. That is
 * assumed if a peer runs the service. It is also assumed just after a freeze has ended
 * (`isAfterLift`), until each other node has probed the service again and found it down, or is
 * proven to be out of action (`checkPeersAllowStart`).
 */
function mayBeMovedByHand(engine: Engine, service: ServiceRuntime): boolean {
  if (peerRunningService(engine, service) !== null) return true;
  return (
    service.reprobe.isAfterLift &&
    !checkPeersAllowStart({engine, service, reading: new TurnEvidence(engine)}).ok
  );
}

/**
 * Handles a service that was started here and never stopped, but that a probe now reports as down.
 * Its stop commands must run before it counts as stopped, because its program may still be alive.
 *
 * During a freeze nothing may be stopped, so the service counts as running instead, unless the
 * guard has killed it. It is then stopped by an operator or when the freeze ends. Returns true if
 * the case was handled.
 */
function stopIfNeverStopped(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  if (probe.state !== 'down' || !owesStop(engine, service)) return false;
  if (frozenOf(service) === 'stop') return false;
  const detail = 'the service was started here and not stopped since, but its check says down';
  if (!isUnderFreeze(engine, service)) {
    const why = cause('found-stopped', `${detail}; stopping what may be left of it`);
    askWhereItIs(engine, service);
    return sendEvent(engine, service, {
      type: 'stop',
      failed: service.failed === 'start',
      cause: why,
    });
  }
  const isKilled = engine.guard.doomed.has(service.config.name);
  if (!ranHere(engine, service) || service.failed !== null || isKilled) return false;
  const why = cause('adopted', `${detail}; it counts as running until the freeze ends`);
  return sendEvent(engine, service, {type: 'probe.done', probed: 'up', cause: why});
}
