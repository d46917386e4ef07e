/**
 * Handles the result of a *probe*, which checks whether a service's resources are up on this node,
 * and schedules the next probe.
 *
 * The recorded state of a service can be wrong, because programs crash and operators start them by
 * hand. A probe corrects it, but only if nothing was changing the service at the time.
 * `onProbeResult` takes these steps:
 * 1. It passes the drivers' reports on the replicas to the replication record.
 * 2. It discards the result if that was invalidated, if the service is suspended, or if the daemon
 *    is recovering from a *stall*, a period in which it did not run.
 * 3. It updates the *inventory*, the list of resources in use here, and the counts of failed
 *    checks.
 * 4. It stores the result and schedules the next probe.
 * 5. Unless a start or stop is in progress, it acts according to the service's state
 *    (`actOnProbe`). An UNKNOWN service gets a definite state, a running one is repaired if a
 *    resource has failed, and a stopped one is noted as found running if it is up.
 *
 * For example, `web` is STARTED on node1, and a probe finds its program down. Step 5 begins a
 * repair, which either restarts the program or stops `web` so that node2 can start it. If the same
 * result had arrived during a stop of `web`, it would not have changed the state.
 *
 * `service.plan` is a running start or stop of the whole service, and `service.sidePlan` is one of
 * individual resources. A service is *adopted* if it was found running and counts as started here.
 * A probe is `verifiable` if the resources can be checked at all. A service *has roles* if it is
 * promotable, with one primary and a standby on each other node.
 */

import type {ServiceProbe} from '../../failover/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {awaitsSyncReplica} from '../replication/status.ts';
import {clearReplicationInterrupted, noteReports} from '../replication/sync-set.ts';
import {maintainReplicationRecord} from '../replication/record.ts';
import {noteOwnPositions} from '../replication/confirmed-positions.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {noteHealth} from '../resources/health.ts';
import {noteReprobed} from '../service/probe-freshness.ts';
import {sendEvent} from '../service/machine.ts';
import {isRunning, unclearProbeMs} from '../service/check-times.ts';
import {checkDue, noteChecks} from '../resources/checks.ts';
import {isAlive} from '../../state/peer.ts';
import {checkPeersStopped} from '../../ownership/peers-stopped.ts';
import {requestProbe} from '../service/plans.ts';
import {noteProbe} from '../inventory/track-use.ts';
import {maskSharedInProbe} from '../inventory/shared.ts';
import {heldCause} from '../resources/parts.ts';
import {handleStopDuringFreeze, onFoundRunning, stopStrayUnits} from '../service/moved-by-hand.ts';
import {tendFailedStop} from '../service/failed-stop.ts';
import {restoreAddresses} from '../resources/removed-addresses.ts';
import {onResourceDown} from '../resources/repair.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {isRecoveringFromStall} from './stall.ts';
import type {Engine} from '../../state/state.ts';
import {strayPrimary} from '../resources/stray-primary.ts';
import {hasRoles} from '../../replica/roles.ts';
import {activeStates} from '../../base/common/words.ts';
import {stateFromProbe, needsRepair} from './state-from-probe.ts';
import {resolveUnknownState} from './resolve-unknown.ts';
import {onResourceLost, reportLost} from './lost-resources.ts';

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
  if (!isVoid && service.lease.suspension === null) noteReports(engine, service, input.probe);
  // Update the record of which replicas are up to date before the next probe is requested, because
  // that probe tells the driver if the primary may now wait for fewer replicas.
  const mayAwaitFewerReplicas =
    !isRecoveringFromStall(engine) && maintainReplicationRecord(engine, service);
  if (!isVoid) noteOwnPositions(engine, service, input.probe.resources);
  const mustTellDriver = mayAwaitFewerReplicas && service.plan === null;
  if (isOld || isVoid || mustTellDriver) requestProbe(engine, service);
  if (isVoid || service.lease.suspension !== null) return;
  if (isRecoveringFromStall(engine)) {
    // The daemon is recovering from a stall, so this result may be old. Discard it and probe again.
    service.probes.planAt(engine.nowMs);
    return;
  }
  const probe = updateInventoryAndChecks(engine, service, input.probe);
  if (probe === null) {
    service.probes.planAt(engine.nowMs + Math.max(unclearProbeMs, service.config.monitorMs));
    return;
  }
  service.probe = probe;
  service.probeAtMs = engine.nowMs;
  if (coversAllResources || !service.probes.isPlanned)
    service.probes.planAt(nextProbe(engine, service));
  if (coversAllResources && !isOld) clearReplicationInterrupted(service, probe);
  // After an interruption of the replication (`isInterrupted`), or while the replicas on other
  // nodes may be out of date, those nodes cannot start the service. Probe again soon, so that we
  // can tell them quickly when their replicas have caught up.
  if (service.replication.isInterrupted || awaitsSyncReplica(engine, service)) {
    service.probes.planBy(engine.nowMs + replicaLagProbeMs);
  }
  if (service.plan === null)
    actUnlessResourcesAreChanging(engine, service, probe, coversAllResources);
}

/**
 * Updates the inventory and the counts of failed checks, ignoring the resources that are up only
 * for another service. Returns the probe as the later steps must see it, or null if it proves
 * nothing.
 *
 * If a resource's script has moved since its start, one *trial* probe uses the new definition
 * (`tried`). A trial that does not find the resource proves nothing.
 */
function updateInventoryAndChecks(
  engine: Engine,
  service: ServiceRuntime,
  result: ServiceProbe,
): ServiceProbe | null {
  const wasTrial = service.inventory.tried.length > 0;
  const ownResources = maskSharedInProbe(engine, service, result);
  const isUsable = noteProbe(engine, service, ownResources);
  const isTrialDue = !wasTrial && service.inventory.tried.length > 0;
  const probe = noteChecks(engine, service, ownResources);
  if (isTrialDue) requestProbe(engine, service);
  return isUsable ? probe : null;
}

/**
 * Acts on a stored probe result, unless a start or stop of individual resources makes it
 * unreliable. It also updates the service's health, and answers the peers' request for a probe.
 */
function actUnlessResourcesAreChanging(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
  coversAllResources: boolean,
): void {
  const isNotRunning = !isRunning(service);
  if (['part', 'resume', 'address'].includes(service.sidePlan?.purpose ?? '')) {
    // Selected resources are being started or stopped (`part`), or IP addresses are being added
    // again (`resume`, `address`), so the probe result is unreliable.
    // Only check for the urgent case that another node has taken a resource, such as a disk.
    if (service.state === 'STARTED') onResourceLost(engine, service, probe);
    return;
  }
  // Ignore the result while a standby instance is being started. Some servers come up as a primary
  // and are demoted later in the start, so they would look like a second primary.
  const isStandbyChanging = service.sidePlan !== null && isNotRunning && hasRoles(service.config);
  if (isStandbyChanging) return;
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
      return resolveUnknownState(engine, service, probe, derived);
    case 'STARTED':
      if (onResourceLost(engine, service, probe)) return;
      if (handleStopDuringFreeze(engine, service, probe)) return;
      // A resource that the guard has stopped has not failed. The next evaluation stops the rest.
      if (engine.guard.doomed.has(service.config.name)) return;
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
      // An instance that is found promoted here is not adopted, but demoted (stray-primary.ts).
      if (strayPrimary(engine, service) !== null) return;
      if (probe.verifiable && derived.state === 'up') onFoundRunning(engine, service);
      else stopStrayUnits(engine, service, probe);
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
