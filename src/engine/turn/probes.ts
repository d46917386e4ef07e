/**
 * Handles the results of probes, which check whether a service's resources are up on this node. If
 * a result contradicts the recorded state of the service, the result wins. But a result that
 * arrives during a start or stop is outdated, and does not change the state.
 *
 * A service that is found running here, and on no other node, is *adopted*, which means that it
 * counts as started here. If a resource is down, either the resource is restarted or the service is
 * stopped here. An inconclusive probe never starts anything.
 *
 * `service.plan` is a running start or stop of the whole service, and `service.sidePlan` one of
 * individual resources. `service.interrupted` is an action that the previous daemon did not
 * complete. A probe is `verifiable` if the resources can be checked at all, and `partial` if some
 * are up and some down.
 */

import {isDisasterNode} from '../../config/times/sites.ts';
import {countsAtAll, isUnproven} from '../../failover/merge-probes.ts';
import type {ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {awaitsSyncReplica} from '../service/replication-status.ts';
import {clearReplicationInterrupted, noteReports} from '../service/replication-quorum.ts';
import {maintainReplicationRecord} from '../service/replication-record.ts';
import {cause, notice} from '../../state/emit.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {noteHealth} from '../resources/health.ts';
import {mustTakeDown} from '../service/leftovers.ts';
import {noteReprobed} from '../service/probe-freshness.ts';
import {ranHere, sendEvent} from '../service/machine.ts';
import {isRunning, unclearProbeMs} from '../service/check-times.ts';
import {checkDue, noteChecks} from '../resources/checks.ts';
import {isAlive} from '../../state/peer.ts';
import {failedResourceProbes, isUnfit} from '../resources/dead-resources.ts';
import {checkPeersStopped} from '../../ownership/peers-stopped.ts';
import {passOthers} from '../../ownership/instance.ts';
import {requestProbe} from '../service/plans.ts';
import {mustStayUnknownWhileHeld, noteProbe} from '../inventory/items.ts';
import {maskSharedInProbe} from '../inventory/shared.ts';
import {heldCause} from '../resources/parts.ts';
import {stopIfLeftSuspended} from '../resources/suspension.ts';
import {
  askWhereItIs,
  handleStopDuringFreeze,
  isUnderFreeze,
  onFoundRunning,
  stopRemainingResources,
} from '../service/moved-by-hand.ts';
import {stopUnclear} from '../service/unclear.ts';
import {tendFailedStop} from '../service/failed-stop.ts';
import {peerRunningService} from '../service/commands-in-progress.ts';
import {owesStop, wasStartedHere} from '../service/owed-stop.ts';
import {restoreAddresses} from '../resources/removed-addresses.ts';
import {onResourceDown} from '../resources/repair.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {isRecoveringFromStall} from './stall.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {frozenOf} from '../../state/facts.ts';
import {strayPrimary, handleStrayPrimaryAtStartup} from '../resources/stray-primary.ts';
import {hasRoles} from '../../base/common/roles.ts';
import {activeStates, type Cause, type ProbeState} from '../../base/common/words.ts';

/**
 * A stopped service is probed this many times less often than a running one, because its probes
 * only serve to find an instance that somebody has started by hand.
 */
const stoppedProbeFactor = 6;
/**
 * The probe interval while the replicas on other nodes are out of date, in ms. It applies even if
 * the service is not monitored.
 */
const replicaLagProbeMs = 5_000;

/** Stores a probe result, acts on it, and schedules the next probe. */
export function onProbeResult(
  engine: Engine,
  input: {readonly service: ServiceName; readonly probe: ServiceProbe},
): void {
  const service = engine.byName.get(input.service);
  if (service === undefined) return;
  // A probe may cover only the resources whose check was due. `isOld` means that another probe was
  // requested meanwhile, and `isVoid` that this result must not be used at all.
  const coversAllResources = input.probe.pending === undefined;
  const {isOld, isVoid} = service.probes.end(coversAllResources);
  // Update the record of which replicas are up to date first, because the next probe passes that
  // record to the driver.
  if (!isVoid && service.lease.suspension === null) noteReports(engine, service, input.probe);
  // If the primary may now wait for fewer replicas, its driver learns that from the next probe.
  const mayAwaitFewerReplicas =
    !isRecoveringFromStall(engine) && maintainReplicationRecord(engine, service);
  if (isOld || isVoid || (mayAwaitFewerReplicas && service.plan === null))
    requestProbe(engine, service);
  if (isVoid || service.lease.suspension !== null) return;
  if (isRecoveringFromStall(engine)) {
    // The daemon is recovering from a stall, so this result may be old. Discard it and probe again.
    service.probes.planAt(engine.nowMs);
    return;
  }
  // Update the inventory of started resources, ignoring those that are up only for another service.
  // If a resource's script has moved since its start, one trial probe uses the new definition
  // (`tried`). A trial that does not find the resource proves nothing, so its result is not used.
  const wasTrial = service.inventory.tried.length > 0;
  const ownResources = maskSharedInProbe(engine, service, input.probe);
  const isUsable = noteProbe(engine, service, ownResources);
  const {config, inventory} = service;
  const probe = noteChecks(engine, service, ownResources);
  if (!wasTrial && inventory.tried.length > 0) requestProbe(engine, service);
  if (!isUsable) {
    service.probes.planAt(engine.nowMs + Math.max(unclearProbeMs, config.monitorMs));
    return markDirty(engine, service);
  }
  service.probe = probe;
  service.probeAtMs = engine.nowMs;
  const isNotRunning = !isRunning(service);
  if (coversAllResources || !service.probes.isPlanned)
    service.probes.planAt(nextProbe(engine, service));
  if (coversAllResources && !isOld) clearReplicationInterrupted(service, probe);
  // After an interruption of the replication (`isInterrupted`), or while the replicas on other
  // nodes may be out of date, those nodes cannot start the service. Probe again soon, so that we
  // can tell them quickly when their replicas have caught up.
  if (service.copies.isInterrupted || awaitsSyncReplica(engine, service)) {
    service.probes.planBy(engine.nowMs + replicaLagProbeMs);
  }
  markDirty(engine, service);
  if (service.plan !== null) return;
  if (['part', 'resume', 'address'].includes(service.sidePlan?.purpose ?? '')) {
    // Some resources are being started or stopped right now, so the probe result is unreliable.
    // Only check for the urgent case that another node has taken a resource, such as a disk.
    if (service.state === 'STARTED') onResourceLost(engine, service, probe);
    return;
  }
  // Ignore the result while a standby instance is being started. Some servers come up as a primary
  // and are demoted later in the start, so they would look like a second primary.
  if (service.sidePlan !== null && isNotRunning && hasRoles(config)) return;
  if (coversAllResources || !isNotRunning) actOnProbe(engine, service, probe);
  noteHealth(engine, service, probe);
  if (coversAllResources && canAnswerProbeRequest(engine, service, probe))
    noteReprobed(engine, service);
  // While the state remains unknown, probe again soon, and at the latest when the previous daemon's
  // action must have ended.
  if (service.state !== 'UNKNOWN') return;
  const untilMs = service.interrupted?.untilMs ?? Infinity;
  service.probes.planAt(Math.min(engine.nowMs + unclearProbeMs, Math.max(untilMs, engine.nowMs)));
}

/**
 * True if this probe is clear enough to answer the peers. After a freeze has ended, they ask for a
 * probe, to be sure that the service does not run here unnoticed. If this node reports the service
 * as stopped, the probe must have found it down. If this node reports it as running, any result
 * will do, because no peer will start the service anyway.
 */
function canAnswerProbeRequest(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  if (service.state === 'UNKNOWN') return false;
  return (
    activeStates.includes(service.state) || stateFromProbe(engine, service, probe).state === 'down'
  );
}

/** Acts on a probe result, according to the service's current state. */
function actOnProbe(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  const derived = stateFromProbe(engine, service, probe);
  switch (service.state) {
    case 'UNKNOWN':
      // Wait while processes of the previous daemon still run (`leftover`), or while the result may
      // change for another reason. Then try the special cases, each of which returns true if it has
      // dealt with the service. If none applies, the probe decides the state.
      if (service.leftover !== null) return;
      if (mustStayUnknownWhileHeld(engine, service, probe)) return;
      if (mayStillChange(engine, service, probe)) return;
      if (finishInterrupted(engine, service, probe)) return;
      if (handleStrayPrimaryAtStartup(engine, service)) return;
      if (stopIfLeftSuspended(engine, service, probe)) return;
      if (resolveBrokenResources(engine, service, probe)) return;
      if (stopIfNeverStopped(engine, service, probe)) return;
      if (stopRemainingResources(engine, service, probe)) return;
      if (stopUnclear(engine, service, probe)) return;
      sendEvent(engine, service, {
        type: 'probe.done',
        probed: derived.state,
        cause: derived.cause,
      });
      return;
    case 'STARTED':
      if (onResourceLost(engine, service, probe)) return;
      if (handleStopDuringFreeze(engine, service, probe)) return;
      if (probe.state !== 'down') service.reprobe.noteUp();
      // An adopted service (`isFound`) counts as properly started once no peer can be running it.
      if (service.announcement.isFound)
        service.announcement.noteFound(!isAdoptionSafe(engine, service));
      if (restoreAddresses(engine, service, probe)) return;
      if (needsRepair(service, probe, derived.state)) onResourceDown(engine, service, probe);
      else service.waiting = heldCause(service);
      return;
    case 'STOPPED':
    case 'START_READY':
    case 'START_FAILED':
      if (strayPrimary(engine, service) !== null) return;
      if (probe.verifiable && derived.state === 'up') onFoundRunning(engine, service);
      return;
    case 'STOP_FAILED':
      return tendFailedStop(engine, service, probe);
    case 'STARTING':
    case 'STOPPING':
      return;
    case 'FROZEN_STOP':
      if (probe.verifiable && derived.state === 'up') {
        sendEvent(engine, service, {type: 'probe.done', probed: 'up', cause: derived.cause});
      }
      return;
    case 'FROZEN_START':
      reportLost(engine, service, probe);
      return;
  }
}

/**
 * True if all peers are alive and report that they do not run the service. A service that is found
 * running here can then be adopted safely.
 */
function isAdoptionSafe(engine: Engine, service: ServiceRuntime): boolean {
  const peers = service.config.nodes.flatMap((node) => engine.peers.get(node) ?? []);
  return peers.every(isAlive) && checkPeersStopped(engine, service, new TurnEvidence(engine)).ok;
}

/**
 * Returns true if the probe shows a failure that needs a repair. A service that cannot be probed is
 * never repaired, because it may be working.
 */
function needsRepair(service: ServiceRuntime, probe: ServiceProbe, derived: ProbeState): boolean {
  const dead = failedResourceProbes(service, probe);
  // A resource that an operator has stopped needs no repair, so `dead` leaves it out. If no other
  // resource is down, there is nothing to repair.
  if (!probe.verifiable || (dead.length === 0 && probe.resources.length > 0)) return false;
  // A repair is needed if the service is down or partly broken, or if it counts as up although a
  // resource, such as an optional one, has failed.
  const isPartlyBroken = probe.partial || dead.some((one) => one.broken === true || isUnfit(one));
  const isUpDespiteFailure = probe.state === 'up' && dead.length > 0;
  return derived === 'down' || isPartlyBroken || isUpDespiteFailure;
}

/**
 * Cleans up if the previous daemon exited in the middle of a start or stop and left the service
 * partly running. The service is stopped, which completes the stop or undoes the start. Exception:
 * the interrupted start of a frozen service is left to an operator. Returns true if a stop was
 * requested.
 */
function finishInterrupted(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  const {interrupted} = service;
  const isClear = probe.state !== 'unknown' || probe.partial;
  if (isClear || (interrupted !== null && mustTakeDown(interrupted, probe))) {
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
  const isAdopted = probe.partial && isAdoptedAndOnlyHere(engine, service);
  // Epoch 0 means that no daemon has ever started the service, so no other node can have run it in
  // the meantime.
  const isOwn = ranHere(engine, service) || (isAdopted && service.epoch === 0);
  // In a partly running service of ours, a resource that is down has failed, unless an operator may
  // have moved it.
  const isExpectedUp = isOwn || (isAdopted && failedResourceProbes(service, probe).length > 0);
  const countsDownAsBroken = probe.partial && isExpectedUp && !mayBeMovedByHand(engine, service);
  const broken = relevant.filter(
    (one) => one.broken === true || (countsDownAsBroken && one.state === 'down'),
  );
  const isClear = relevant.every((one) => one.broken === true || one.state !== 'unknown');
  const {freeze, failed, interrupted} = service;
  if (broken.length === 0 || !isClear || !probe.verifiable) return false;
  if (freeze !== null || failed === 'stop' || interrupted !== null) return false;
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
 * Returns true if this node adopted the service earlier without becoming its owner, and no other
 * node can be running it.
 */
function isAdoptedAndOnlyHere(engine: Engine, service: ServiceRuntime): boolean {
  if (service.owner || !wasStartedHere(engine, service) || isUnderFreeze(engine, service))
    return false;
  return passOthers({engine, service, reading: new TurnEvidence(engine)}).ok;
}

/**
 * Returns true if an operator may have moved part of the service by hand during a freeze. That is
 * ruled out once each other node has probed the service again and found it down, or is proven to be
 * out of action.
 */
function mayBeMovedByHand(engine: Engine, service: ServiceRuntime): boolean {
  if (peerRunningService(engine, service) !== null) return true;
  return (
    service.reprobe.isAfterLift &&
    !passOthers({engine, service, reading: new TurnEvidence(engine)}).ok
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
 * Returns the message for a probe that did not show clearly whether the service is up. It lists the
 * result of each resource, so that an operator can see the cause.
 */
export function unclearDetail({resources}: ServiceProbe): string {
  const relevant = resources.filter(countsAtAll);
  const parts = relevant.map(({rid, state, detail}) =>
    state === 'unknown' && detail !== '' ? `${rid} unknown (${detail})` : `${rid} ${state}`,
  );
  return `no clear answer: ${parts.join(', ')}`;
}

/**
 * Determines a service's state from a probe of its resources. If the resources cannot be probed,
 * the state follows from the last action completed since the boot. Without such an action, the
 * service is down. If the probe gives no clear result, for example because some resources are up
 * and some are down, the state is unknown.
 */
export function stateFromProbe(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): {readonly state: ProbeState; readonly cause: Cause} {
  if (probe.state === 'up') return {state: 'up', cause: cause('adopted', 'its resources are up')};
  if (probe.state === 'down' && service.failed === 'stop' && isUnproven(probe)) {
    const detail = 'its last stop failed, and nothing proves that it has ended';
    return {state: 'unknown', cause: cause('stop-failed', detail)};
  }
  if (probe.state === 'down') {
    return {state: 'down', cause: cause('found-stopped', 'its resources are down')};
  }
  if (isUninstalledAtDisasterSite(engine, service, probe)) {
    const detail =
      'the service counts as stopped on this disaster-site node: ' +
      'it was never started here, and programs that it needs are missing';
    return {state: 'down', cause: cause('never-started', detail)};
  }
  if (probe.verifiable || probe.partial) {
    return {state: 'unknown', cause: cause('waiting-for-probe', unclearDetail(probe))};
  }
  if (service.lastAction === null) {
    const detail =
      'the service can not be checked; it counts as stopped, because it was never started here';
    return {state: 'down', cause: cause('never-started', detail)};
  }
  if (service.bootId !== engine.bootId) {
    return {
      state: 'down',
      cause: cause(
        'unverified-reboot',
        'the service can not be checked; it counts as stopped, because this node was rebooted ' +
          'after the service was last started or stopped',
      ),
    };
  }
  if (service.failed === 'stop') {
    const detail = 'the service can not be checked, and its last stop failed';
    return {state: 'unknown', cause: cause('stop-failed', detail)};
  }
  const started = service.lastAction === 'started';
  const detail =
    `the service can not be checked; it counts as ${started ? 'running' : 'stopped'}, because ` +
    `the last action was ${started ? 'a start' : 'a stop'} and this node has not rebooted since`;
  return {state: started ? 'up' : 'down', cause: cause('unverified-boot', detail)};
}

/**
 * True if the service may be treated as down although some probes say `unknown`, because their
 * programs are not installed here. This only applies on a node of the disaster site that has never
 * run the service, and only if all other resources are down. Without this exception, the service
 * would be UNKNOWN here, which would block every start at the main site.
 */
function isUninstalledAtDisasterSite(
  engine: Engine,
  service: ServiceRuntime,
  {resources}: ServiceProbe,
): boolean {
  const {config, lastAction, owner, interrupted} = service;
  if (!isDisasterNode(config, engine.node)) return false;
  const isUnused = lastAction === null && !owner && interrupted === null;
  const isAbsent = ({state, missing}: ResourceProbe): boolean =>
    state !== 'up' && (state !== 'unknown' || missing === true);
  return isUnused && resources.length > 0 && resources.every(isAbsent);
}

/**
 * Stops the service here if another node has taken one of its resources, such as its disk. The
 * service is not restarted, because that would take the resource away from the other node. Returns
 * true if a resource was lost.
 */
function onResourceLost(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  const why = lostResourcesCause(probe);
  if (why === null) return false;
  notice(engine, 'alarm', service, why);
  sendEvent(engine, service, {type: 'stop', failed: true, cause: why});
  return true;
}

/**
 * Raises an alarm if another node has taken a resource of a frozen service, such as its disk. The
 * service is not stopped, but the operator must know that its writes are lost.
 */
function reportLost(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  const why = lostResourcesCause(probe);
  const isKnown = service.waiting?.reason === 'reservation-lost';
  if (why === null) {
    if (isKnown || service.waiting === null) service.waiting = heldCause(service);
    return;
  }
  service.waiting = why;
  if (!isKnown) notice(engine, 'alarm', service, why);
}

/**
 * Returns a description of the resources that another node has taken, or null if there are none.
 */
function lostResourcesCause({resources}: ServiceProbe): Cause | null {
  const lost = resources.filter((resource) => resource.lost === true);
  if (lost.length === 0) return null;
  const detail = lost.map((resource) => `${resource.rid}: ${resource.detail}`).join('; ');
  return cause('reservation-lost', detail);
}

/** Requests the next regular probe or round of checks if it is due. */
export function requestProbeIfDue(engine: Engine, service: ServiceRuntime): void {
  if (engine.nowMs < service.probes.dueMs) return checkDue(engine, service);
  service.probes.planAt(nextProbe(engine, service));
  if (service.plan === null) requestProbe(engine, service);
}

/**
 * Returns when to probe the whole service next. Returns null for a service that runs here, because
 * each of its resources is then checked at its own interval.
 */
function nextProbe({nowMs}: Engine, service: ServiceRuntime): number | null {
  const {config} = service;
  if (config.monitorMs === 0 || isRunning(service)) return null;
  return nowMs + config.monitorMs * (hasRoles(config) ? 1 : stoppedProbeFactor);
}
