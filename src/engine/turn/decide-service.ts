/**
 * Evaluates one service, that is, decides what must be done in its current state, and computes when
 * it must be evaluated next. For example, a running service is stopped if this node's lease is
 * running out, and for a stopped service a start is *proposed*. A proposal checks the conditions
 * for a start on this node, and advances the service by one state if they are met: from STOPPED to
 * START_READY, which announces the start to the peers, or from there to STARTING.
 *
 * An operator can freeze one service or a whole node. A *service freeze* puts the service into the
 * state FROZEN_START or FROZEN_STOP, in which it is neither started nor stopped automatically. A
 * *node freeze* covers all services of the node, and exempts those that run from the lease once the
 * peers know of it (lease/spared.ts).
 *
 * A service is evaluated only if something about it has changed or one of its timers has expired.
 * Each function that an evaluation calls does nothing unless its own work is due. The *guard* is
 * the separate process that suspends or kills a service when this node's lease expires.
 */

import {absenceDueMs} from '../service/seniority.ts';
import {isAcross} from '../../config/times/sites.ts';
import type {ServiceState} from '../../base/common/words.ts';
import {enforceAffinity} from '../service/affinity.ts';
import {awaitChildren, type Review} from '../service/children-first.ts';
import {followParents, resumeChild} from '../service/follow-parents.ts';
import {conflictDueMs, resolveConflict} from '../service/conflict.ts';
import {cause, notice} from '../../state/emit.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {whyLeftoverBlocksProbe} from '../service/leftovers.ts';
import {decideFailback} from '../service/failback.ts';
import {followClients} from '../service/follow-clients.ts';
import {endHandOver, cancelHandOverAndRestart} from '../service/hand-over.ts';
import {keepFormerNodes} from '../service/former-nodes.ts';
import {reprobeDueMs, tendReprobe} from '../service/probe-freshness.ts';
import {takeoverCheckDueMs, tendTakeoverCheck} from '../service/takeover-check.ts';
import {sendEvent} from '../service/machine.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {replyToFinishedCommands} from '../service/command-outcomes.ts';
import {handleMovedAway} from '../service/moved-by-hand.ts';
import {abortPlan, probeAfterRunning, requestProbe} from '../service/plans.ts';
import {retryFailedStartIfDue, setWaitReason} from '../service/retry.ts';
import {requestProbeIfDue} from './probes.ts';
import {unclearDetail} from './state-from-probe.ts';
import {runFallbackAction} from '../resources/monitor-action.ts';
import {startElectedAddresses} from '../resources/elected.ts';
import {maintainPassiveReplicas} from '../resources/passive-copies.ts';
import {refuseIfResourceHeld} from '../../ownership/held-resources.ts';
import {mustStayUnknownWhileHeld} from '../inventory/effective-resources.ts';
import {adoptNewNameIfDown} from '../service/renamed.ts';
import {tendRole} from '../service/role-commands.ts';
import {stopIfUnfit, tendChecks, trackingDueMs} from '../service/track-checks.ts';
import {resumeOrEndSuspended} from '../resources/suspension.ts';
import {willSuspend} from '../guard/guard-abilities.ts';
import type {NodeLease} from '../../ownership/node-lease.ts';
import {reportOf, markDirty, type Engine} from '../../state/state.ts';
import {startStandbyResources} from '../resources/standby.ts';
import {isAlive, acceptsNoServices} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {setFreeze} from '../../ownership/epoch.ts';
import {proposeHere} from '../clones/instance-count.ts';
import {advanceInstanceRemoval} from '../clones/retire.ts';
import {obeyDirectives} from '../directives/obey-service.ts';
import {updateLeaseExemption} from '../lease/spared.ts';
import {readyDueMs} from '../readiness/rounds.ts';
import {cancelObsoleteAddressRestore} from '../resources/removed-addresses.ts';
import {updateOwnBid} from '../readiness/bid.ts';
import {isBarredOn} from '../placement/ready-nodes.ts';
import {noteWhyUnreachableStays} from '../placement/client-reach.ts';
import {nextCheckMs} from '../service/check-times.ts';
import {maintainReplicationRecord} from '../replication/record.ts';
import {dropFormerPrimary} from '../replication/switchover.ts';

/**
 * Applies what operators have changed: a rename, directives such as a service freeze, and the
 * removal of nodes. Under a node freeze, the service may become exempt from the lease.
 */
function applyOperatorChanges(engine: Engine, service: ServiceRuntime): void {
  adoptNewNameIfDown(engine, service);
  obeyDirectives(engine, service);
  updateLeaseExemption(engine, service);
  keepFormerNodes(engine, service);
}

/**
 * Updates a replicated service's record of which replicas are up to date. If the primary may now
 * wait for fewer replicas, a probe or the running start passes that on to its driver.
 */
function tendReplicationRecord(engine: Engine, service: ServiceRuntime): void {
  if (maintainReplicationRecord(engine, service) && service.plan === null)
    probeAfterRunning(engine, service);
  dropFormerPrimary(engine, service);
}

/** Evaluates the service once. `reading` caches this step's view of the leases and the peers. */
export function reviewService(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): void {
  // `leaseLost` is true if the lease ran out before the daemon could react, typically during a
  // stall. Another node may have taken over in that gap, so the service must stop even if the lease
  // has been renewed since.
  const leaseLost = service.lease.isLost;
  service.lease.noteLost(false);
  clearWaitTimers(engine, service);
  applyOperatorChanges(engine, service);
  // Start the probes, checks and role hooks that are due, and notice a move that was made by hand.
  tendTakeoverCheck(engine, service);
  tendReprobe(engine, service);
  handleMovedAway(engine, service);
  tendChecks(engine, service);
  tendRole(engine, service);
  tendReplicationRecord(engine, service);
  // Update this node's candidacy in the election of a primary, before any start is proposed.
  updateOwnBid(engine, service);
  // A service that the guard has suspended is either resumed or ended before anything else happens.
  if (resumeOrEndSuspended(engine, service, reading)) return reviewSuspended(engine, service);
  // Stop putting back the addresses that the guard removed, if the service was stopped or frozen.
  cancelObsoleteAddressRestore(engine, service);
  // If another node also runs the service (split brain) and this node gives way, its instance is
  // now being stopped or frozen, so the evaluation ends here. Only the failback state is still
  // updated, because an expired failback timer would keep waking the engine.
  if (resolveConflict(engine, service, reading)) return decideFailback(engine, service);

  endSwitchoverIfOver(engine, service);
  switch (service.state) {
    case 'UNKNOWN':
      reviewUnknown(engine, service, reading);
      break;
    case 'STOPPED':
      resumeChild(engine, service, reading);
      reviewStopped(engine, service, reading);
      if (isDownAndIdle(service)) startStandbyResources(engine, service);
      if (isDownAndIdle(service)) maintainPassiveReplicas(engine, service);
      break;
    case 'START_READY':
      reviewStartReady(engine, service, reading);
      break;
    case 'STARTING':
      // Undo the running start if this node has lost the lease for the service. A start that was
      // already aborted needs nothing more.
      if (service.plan?.aborted === true) break;
      if (leaseLost || reading.nodeLease.mustBeginStop(service))
        stopForLostLease(engine, service, {leaseLost, reading});
      followParents(engine, service, reading);
      break;
    case 'STARTED':
      if (mustStop(engine, service, {leaseLost, reading}))
        stopForLostLease(engine, service, {leaseLost, reading});
      else freezeOnceStarted(engine, service);
      // Stop or move the service if a required check fails, a parent is down, an affinity rule is
      // violated, or clients cannot reach it here.
      stopIfUnfit(engine, service);
      followParents(engine, service, reading);
      enforceAffinity(engine, service);
      followClients(engine, service);
      // Remove a clone instance that is no longer wanted, and finish adopting a CARP address.
      advanceInstanceRemoval(engine, service, reading);
      startElectedAddresses(engine, service);
      break;
    case 'START_FAILED':
      retryFailedStartIfDue(engine, service);
      startStandbyResources(engine, service);
      if (isDownAndIdle(service)) maintainPassiveReplicas(engine, service);
      break;
    case 'STOP_FAILED':
      runFallbackAction(engine, service);
      break;
    case 'STOPPING':
    case 'FROZEN_STOP':
    case 'FROZEN_START':
      break;
  }
  // In every state: begin a stop that was waiting for dependent services, plan a failback, run a
  // probe that is due, and reply to the commands that have finished.
  awaitChildren(engine, service, {leaseLost, reading});
  decideFailback(engine, service);
  if (service.state !== 'UNKNOWN') requestProbeIfDue(engine, service);
  replyToFinishedCommands(engine, service);
}

/** Does the little that remains for a suspended service, such as answering the waiting commands. */
function reviewSuspended(engine: Engine, service: ServiceRuntime): void {
  // Update the failback state, because an expired failback timer would keep waking the engine.
  decideFailback(engine, service);
  replyToFinishedCommands(engine, service);
}

/** Clears the timers of the previous evaluation. Those that still apply are set again. */
function clearWaitTimers(engine: Engine, service: ServiceRuntime): void {
  // An expired timer must not wake the engine again. For a stopped service, `reviewStopped`
  // replaces the timer itself.
  const isPast = (service.waitUntilMs ?? Infinity) <= engine.nowMs;
  if (isPast && service.state !== 'STOPPED') service.waitUntilMs = null;
  // `followClients` sets this wait again if clients still cannot reach the service.
  noteWhyUnreachableStays(service, null);
  service.relativesDueMs = Infinity;
}

/** True if the service is down here and is not about to start. */
function isDownAndIdle({state}: ServiceRuntime): boolean {
  return state === 'STOPPED' || state === 'START_FAILED';
}

/** Probes a service whose state is UNKNOWN, and records what it is waiting for. */
function reviewUnknown(engine: Engine, service: ServiceRuntime, reading: TurnEvidence): void {
  if (service.probe === null) requestProbe(engine, service);
  requestProbeIfDue(engine, service);
  const {interrupted, probe} = service;
  // Two obstacles can keep the state unknown: another service still holds one of the resources, or
  // processes that the previous daemon started (leftovers) are still running.
  const isResourceHeld = probe !== null && mustStayUnknownWhileHeld(engine, service, probe);
  const heldCause = isResourceHeld ? refuseIfResourceHeld({engine, service, reading})!.cause : null;
  const obstacle = whyLeftoverBlocksProbe(service) ?? heldCause;
  if (obstacle !== null) return setWaitReason(service, obstacle, null);
  const watched = probe?.resources.find((one) => one.watched !== undefined);
  if (watched) {
    const reason = watched.watched === 'managed' ? 'only-watching' : 'unmanaged';
    return setWaitReason(service, cause(reason, watched.detail), null);
  }
  const detail =
    interrupted !== null
      ? `a ${interrupted.kind} action of the previous daemon may still be running`
      : probe === null
        ? 'its resources have not been checked yet'
        : unclearDetail(probe);
  setWaitReason(service, cause('waiting-for-probe', detail), null);
}

/**
 * Proposes the start of a stopped service, which moves it to START_READY if this node may start it.
 * Otherwise this records why the service has to wait.
 */
function reviewStopped(engine: Engine, service: ServiceRuntime, reading: TurnEvidence): void {
  // With `orchestrate = start`, a service is started automatically only once. That one start is
  // used up if another node already runs the service.
  if (!service.autostarted) service.autostarted = peerRunningService(engine, service) !== null;
  // Do not start while the guard (the process that enforces the lease) is still ending the previous
  // instance. It releases the service at the end of this step, and would kill an earlier start.
  if (engine.guard.doomed.has(service.config.name)) return;
  const refusal = proposeHere(engine, service, reading);
  // If the obstacle is local (`isOurs`), the other nodes are told not to wait for this node.
  if (refusal?.isOurs === true) service.unableSinceMs ??= engine.nowMs;
  else service.unableSinceMs = null;
  if (refusal === null) return;
  // Another node runs the service, so the wait for a preferred node is over. Reset its timer for
  // the next time.
  if (refusal.cause.reason === 'peer-runs-it') service.deferredMs = null;
  const untilMs = refusal.waitMs === null ? null : engine.nowMs + refusal.waitMs;
  // Read the stores at once when the timed wait for a peer's lease has ended. Also read them when
  // the start begins to wait for a peer's stored replication record.
  const hasTimedWaitEnded = untilMs === null && service.waitUntilMs !== null;
  const awaitsRead = ['disk-wait', 'arbiter-wait'].includes(refusal.cause.reason);
  if (hasTimedWaitEnded && awaitsRead) engine.readsAgain = true;
  if (refusal.cause.reason === 'copy-unheard' && service.waiting?.reason !== 'copy-unheard')
    engine.readsAgain = true;
  setWaitReason(service, refusal.cause, untilMs);
}

/**
 * Tries to advance a service from START_READY, the state in which this node has announced a start
 * and waits for the peers to acknowledge it.
 */
function reviewStartReady(engine: Engine, service: ServiceRuntime, reading: TurnEvidence): void {
  const refusal = proposeHere(engine, service, reading);
  if (refusal !== null && service.state === 'START_READY')
    setWaitReason(service, refusal.cause, null);
}

/**
 * Completes the command `freeze-start` by applying a service freeze once the service has started.
 * The caller must first check that this node may still run the service, because the daemon does not
 * stop a service in FROZEN_START even if the lease is lost.
 */
function freezeOnceStarted(engine: Engine, service: ServiceRuntime): void {
  const freeze = service.freezeAfterStart;
  if (freeze === null) return;
  setFreeze(service, freeze);
  service.freezeAfterStart = null;
  const why = cause('frozen-by-operator', `frozen by ${freeze.by}`);
  sendEvent(engine, service, {type: 'freeze', cause: why});
}

/**
 * Returns true if the service must be stopped now because the lease is running out or has lapsed.
 * Under a node freeze, a service needs no lease once the peers know of the freeze (`isSpared`). A
 * service that the guard will suspend is not stopped either, because the guard pauses it when the
 * lease ends.
 */
function mustStop(engine: Engine, service: ServiceRuntime, {leaseLost, reading}: Review): boolean {
  if (service.lease.isSpared || willSuspend(engine, service)) return false;
  return leaseLost || reading.nodeLease.mustBeginStop(service);
}

/**
 * Stops a service because this node's lease is about to expire (`mustBeginStop`), or because it has
 * already lapsed during a stall of the daemon (`lapsedDuringStall`). The callers check for that.
 *
 * The alarm also mentions the other nodes, because their acknowledgements of our heartbeats can
 * stand in for the lease. `mustBeginStop` is true only if those are running out too
 * (ownership/node-lease.ts).
 */
function stopForLostLease(
  engine: Engine,
  service: ServiceRuntime,
  {leaseLost: lapsedDuringStall, reading}: Review,
): void {
  const leftMs = timeLeftForStopMs(engine, service, reading);
  const why = cause(
    'lease-lost',
    'stopping the service, because this node has no valid lease and the other nodes do not ' +
      `acknowledge its heartbeats (${leftMs} ms left for the stop)`,
  );
  notice(engine, 'alarm', service, why);
  // Count this stop towards flap damping: after repeated stops, the lease must be stable for some
  // time before the next start here. A stop that a stall of the daemon has caused is not counted.
  if (!lapsedDuringStall) {
    service.lease.noteStopped({nowMs: engine.nowMs, deadMs: engine.config.timing.deadMs});
    service.unableSinceMs = engine.nowMs;
  }
  // No operator asked for this stop, so the service is started again when that is possible.
  service.resumes = true;
  abortPlan(engine, service);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

/**
 * Returns how long a stop may still take. The guard's deadline can lie before the end of the lease,
 * for example after a restart of both the daemon and the guard.
 */
function timeLeftForStopMs(
  {guard, nowMs}: Engine,
  service: ServiceRuntime,
  {nodeLease}: TurnEvidence,
): number {
  const {name} = service.config;
  const guardMs = guard.deadlines.get(name) ?? guard.expiredDeadlines.get(name) ?? Infinity;
  return Math.max(0, Math.round(Math.min(nodeLease.mustBeStoppedMs(service), guardMs) - nowMs));
}

/**
 * Ends a switchover from this node when it is over. That is the case once the target node runs the
 * service, turns out to be unable to run it, or has not started it in time. It is also over if the
 * stop on this node has failed.
 */
function endSwitchoverIfOver(engine: Engine, service: ServiceRuntime): void {
  // `handTo` is the target's position in `nodes`, counted from 1, or 0 if there is no switchover.
  if (service.handTo === 0 || service.state === 'STOPPING' || service.state === 'STARTED') return;
  const node = service.config.nodes[service.handTo - 1];
  const peer = node === undefined ? undefined : engine.peers.get(node);
  const report = peer === undefined ? undefined : reportOf(service, peer);
  const notStartedStates: readonly (ServiceState | undefined)[] = ['START_FAILED', 'FROZEN_STOP'];
  const hasOutcome =
    notStartedStates.includes(report?.state) || peerRunningService(engine, service) !== null;
  const isTargetGone =
    peer === undefined ||
    !isAlive(peer) ||
    (report?.state === 'STOPPED' && acceptsNoServices(peer));
  const hasTimedOut = service.handUntilMs !== null && engine.nowMs >= service.handUntilMs;
  const hasStopFailed = service.state === 'STOP_FAILED';
  // A target may report `unable` while it only waits for another service that is being moved
  // together with this one. So the target is given up only if the cause is a fault of the whole
  // node (`unfit`), such as a full state directory, or an instance that must not be promoted.
  const isTargetUnable =
    report?.unable === true && (peer?.unfit === true || isBarredOn(service, node!));
  if (!isTargetUnable && !hasOutcome && !isTargetGone && !hasTimedOut && !hasStopFailed) return;
  // If the start failed on the target, the usual rules normally bring the service back. They do not
  // if the target is at the other site, or if the service is a clone (`flex`) that only an operator
  // starts. In those two cases, `cancelHandOverAndRestart` requests a start on this node.
  const {config} = service;
  const isManualClone =
    config.flex !== undefined && config.orchestrate !== 'ha' && service.state === 'STOPPED';
  const needsLocalRestart =
    report?.state === 'START_FAILED' && (isManualClone || isAcross(config, engine.node, node!));
  if (needsLocalRestart && !hasStopFailed) cancelHandOverAndRestart(engine, service);
  else endHandOver(engine, service);
  markDirty(engine, service);
}

/**
 * Returns when this service must next be evaluated, even if no event arrives. Infinity if never.
 */
export function serviceDueMs(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: NodeLease,
): number {
  const due = Math.min(
    service.waitUntilMs ?? Infinity,
    service.probes.dueMs,
    nextCheckMs(service),
    service.handUntilMs ?? Infinity,
    service.relativesDueMs ?? Infinity,
    service.reach.dueMs ?? Infinity,
    service.failback.reviewMs ?? Infinity,
    readyDueMs(service),
    reprobeDueMs(service),
    takeoverCheckDueMs(engine, service),
    conflictDueMs(engine, service),
    trackingDueMs(service),
    absenceDueMs(engine, service, nodeLease),
  );
  // A service that runs on a lease must also be evaluated when its stop has to begin.
  const needsLease =
    (service.state === 'STARTED' && !service.lease.isSpared) || service.state === 'STARTING';
  if (!needsLease || service.plan?.aborted === true || !nodeLease.appliesTo(service)) return due;
  return willSuspend(engine, service) ? due : Math.min(due, nodeLease.stopBeginsMs(service));
}
