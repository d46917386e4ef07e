/**
 * Runs one step of the engine, also called a *turn*, which takes an input and returns decisions
 * (*effects*) for the daemon to carry out. The order is always the same: check whether the daemon
 * has stalled, handle the input, handle the timers, evaluate the services that may be affected
 * (the `dirty` ones, which turn/affected.ts chooses), and send the heartbeats.
 *
 * By convention, a function named `tendX` does the periodic work of the subsystem X. The flag
 * `beat` is true in a step in which a regular heartbeat is due.
 *
 * A *stall* is a pause of the daemon, after which its knowledge may be outdated. It recovers in two
 * phases: it reads all queued packets (`isDraining`), and then re-evaluates every service
 * (`isRecoveringFromStall`). Commands and action results wait in `deferred` until then.
 * `engine.selfFenceCause` is set once this node has decided to reset itself.
 */

import {exitCodes} from '../base/common/exit-codes.ts';
import {priorityDefault} from '../config/options/placement.ts';
import {ordersMax, servicesPerTurnMax} from '../base/common/limits.ts';
import {unreachable} from '../base/common/assert.ts';
import {refreshAlarms} from './status/alarms.ts';
import {processDirectives} from './commands/process-directives.ts';
import {updateLeaseExemption, noteAnnouncedFreezeOrKeep} from './lease/spared.ts';
import {continueMoves} from './service/companions.ts';
import {onCommand} from './commands/commands.ts';
import {replyToFinishedDrains} from './commands/drain.ts';
import {answer, cause, notice, record, reply} from '../state/emit.ts';
import {TurnEvidence} from '../ownership/evidence.ts';
import {driveFencing, fencingDueMs} from './fencing/automatic-fencing.ts';
import {onGuard} from './guard/guard-reports.ts';
import {sendGuardDeadlines} from './lease/guard-updates.ts';
import {updateLastNodeLease} from './lease/last-node.ts';
import {checkDueMs, checkForLongLeaseRequests} from './lease/check-for-request.ts';
import {waiveDeadPeers} from './lease/grants.ts';
import {ownLeaseDueMs, chooseLeaseLength} from './lease/own-lease.ts';
import {onFenceReport} from './fencing/fencing.ts';
import {newsDueMs, sendDue} from './turn/frames.ts';
import {recordVerdicts} from './turn/verdict-log.ts';
import {continueLeave, countGoodbye, endLeave} from './commands/leave.ts';
import {onLeftover} from './service/leftovers.ts';
import {raiseIncarnationIfBehind} from './turn/recovered-incarnation.ts';
import {sendEvent} from './service/machine.ts';
import {tendTakeoverChecks} from './service/takeover-check.ts';
import {
  markDueServices,
  markForChanges,
  markForEffects,
  markForInput,
  markPeriodically,
  takeEffects,
} from './turn/affected.ts';
import {noteFirstVerdicts} from './turn/node-facts.ts';
import {onPacket, onSlot, refreshDuplicate} from './turn/peer-heartbeats.ts';
import {refreshPeer} from './turn/peer-state.ts';
import {onPinged} from './placement/ping.ts';
import {onRecordRequested} from './replication/switchover.ts';
import {onPlanProgress, onPlanResult} from './turn/plan-results.ts';
import {onSaved} from './replication/store-promises.ts';
import {onPower} from './fencing/power-check.ts';
import {onProbeResult} from './turn/probes.ts';
import {onCommandResult} from './service/role-commands.ts';
import {onInterfaces, updateClientReach} from './placement/client-reach.ts';
import {dropRemovedServices, onReload} from './reload.ts';
import {dropEndedHolds, refreshHolds} from './inventory/holds.ts';
import {onProcessEnded} from './resources/checks.ts';
import {onCheckOverdue} from './resources/health.ts';
import {transferHeldResources} from './resources/hand-on.ts';
import {onReadyResult} from './readiness/rounds.ts';
import {expectDueMs, repeatLikelyStarts} from './readiness/likely-start.ts';
import {refreshMeansOfProof} from './readiness/proofs.ts';
import {onTransfers} from './commands/prepare-move.ts';
import {onPeerChecks, updateReadiness} from './readiness/report.ts';
import {reviewService, serviceDueMs} from './turn/decide-service.ts';
import {detectStall, endGraceEarly, isRecoveringFromStall, onDrained} from './turn/stall.ts';
import type {Engine} from '../state/state.ts';
import type {Effect} from '../state/effects.ts';
import type {Input} from '../state/inputs.ts';
import {onWatchdog} from './guard/watchdog-reports.ts';
import {driveWatchdog, watchdogDueMs} from './guard/watchdog.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {onDiskState} from './turn/disk-state.ts';
import {saveTrustIfDue} from './stores/saved-trust.ts';
import {onConfigChangeInput, advanceConfigChange} from './change/change.ts';
import {beginFailbacks} from './commands/failback.ts';
import {onPoolersPaused, releasePauses} from './commands/pause-poolers.ts';
import {tendPlannedMoves} from './commands/planned-moves.ts';
import {checkInvariants} from '../ownership/invariants.ts';
import {doubtRecordsIfLeaseLost} from './replication/adopt-records.ts';
import {savePositions} from './replication/confirmed-positions.ts';
import {onCopied} from './replication/sync-set.ts';
import {refreshForecasts} from './readiness/forecast.ts';

/** Runs one step for the input, and returns its effects. */
export function takeStep(engine: Engine, input: Input, nowMs: number): readonly Effect[] {
  engine.out = [];
  engine.nowMs = Math.max(engine.nowMs, nowMs);
  // Check for a stall. Once the recovery from a stall is complete, handle the inputs that waited.
  const stalled = detectStall(engine, engine.nowMs, input.waitedMs);
  if (engine.deferred.length > 0 && !isRecoveringFromStall(engine)) {
    for (const late of engine.deferred.splice(0)) handleInput(engine, late);
  }
  handleInput(engine, input);
  refreshHolds(engine);
  // If more inputs are queued (`hasMore`), act only after the last of them.
  const isLast = input.hasMore !== true || engine.stall.isDraining;
  const mayAct = isLast && !engine.stall.isDraining && !stalled && engine.selfFenceCause === null;
  const touched = mayAct ? decideAndSend(engine) : [];
  // Skip the invariant checks if this node is resetting itself, because a failed assertion must not
  // prevent the reset.
  if (engine.selfFenceCause === null) checkInvariants(engine, touched);
  if (mayAct) markForChanges(engine);
  savePositions(engine);
  const effects = takeEffects(engine);
  if (isLast) engine.dueMs = nextStepMs(engine);
  return effects;
}

/** Handles an input, and marks the services that it concerns. */
function handleInput(engine: Engine, input: Input): void {
  dispatchInput(engine, input);
  markForEffects(engine);
  markForInput(engine, input);
}

/** Passes an input to the function that handles its type. */
function dispatchInput(engine: Engine, input: Input): void {
  switch (input.type) {
    case 'packet':
      return onPacket(engine, input);
    case 'slot':
      return onSlot(engine, input);
    case 'link-state':
      return onLinkState(engine, input);
    case 'disk-state':
      return onDiskState(engine, input);
    case 'tick':
      return;
    case 'drained':
      return onDrained(engine);
    case 'command':
      return onCommandInput(engine, input);
    case 'record-requested':
    case 'plan-progress':
    case 'plan-result':
      return onRunnerReport(engine, input);
    case 'probe-result':
    case 'process-ended':
    case 'check-overdue':
      return onResourceReport(engine, input);
    case 'ready-result':
      return onReadyResult(engine, input);
    case 'command-result':
      return onCommandResult(engine, input);
    case 'transfers':
    case 'copied':
    case 'poolers-paused':
      return onMoveReport(engine, input);
    case 'peer-checks':
      return onPeerChecks(engine, input);
    case 'leftover':
      return onLeftover(engine, input);
    case 'watchdog':
      return onWatchdog(engine, input.report);
    case 'guard':
      return onGuard(engine, input.report);
    case 'fence-ready':
    case 'fence-tried':
    case 'fence-result':
      return onFenceReport(engine, input);
    case 'power':
    case 'pinged':
      return input.type === 'power' ? onPower(engine, input) : onPinged(engine, input);
    case 'interfaces':
    case 'load':
    case 'local-time':
    case 'patching':
    case 'drill':
      return onHostReport(engine, input);
    case 'storage-state':
    case 'saved':
      return input.type === 'saved' ? onSaved(engine, input) : onStorageState(engine, input);
    case 'propose':
    case 'packet-beside':
    case 'turned-away':
      return onConfigChangeInput(engine, input);
    case 'reload':
      return onReload(engine, input.config);
    default:
      return unreachable(input);
  }
}

function onCommandInput(engine: Engine, input: Extract<Input, {readonly type: 'command'}>): void {
  if (isRecoveringFromStall(engine)) deferCommand(engine, input);
  else onCommand(engine, input.command, input);
}

/** Handles a report about the work that comes just before or after the stop of a switchover. */
function onMoveReport(
  engine: Engine,
  input: Extract<Input, {readonly type: 'transfers' | 'copied' | 'poolers-paused'}>,
): void {
  if (input.type === 'transfers') onTransfers(engine, input);
  else if (input.type === 'copied') onCopied(engine, input);
  else onPoolersPaused(engine, input);
}

/** Handles a report about a running start or stop. */
function onRunnerReport(
  engine: Engine,
  input: Extract<Input, {readonly type: 'record-requested' | 'plan-progress' | 'plan-result'}>,
): void {
  if (input.type === 'record-requested') onRecordRequested(engine, input);
  else if (input.type === 'plan-progress') onPlanProgress(engine, input.progress);
  else handleOrDeferResult(engine, input);
}

/** Passes on what a check or a driver has found out about a service's resources. */
function onResourceReport(
  engine: Engine,
  input: Extract<Input, {readonly type: 'probe-result' | 'process-ended' | 'check-overdue'}>,
): void {
  if (input.type === 'probe-result') onProbeResult(engine, input);
  else if (input.type === 'process-ended') onProcessEnded(engine, input);
  else onCheckOverdue(engine, input);
}

/**
 * Handles the result of an action, or queues it during the recovery from a stall. The queue needs
 * no limit here, because each running action has only one result.
 */
function handleOrDeferResult(engine: Engine, input: Input & {readonly type: 'plan-result'}): void {
  if (isRecoveringFromStall(engine)) engine.deferred.push(input);
  else onPlanResult(engine, input);
}

/** Stores a report about the host: its interfaces, load or local time, or a patch or drill. */
function onHostReport(
  engine: Engine,
  input: Input & {readonly type: 'interfaces' | 'load' | 'local-time' | 'patching' | 'drill'},
): void {
  if (input.type === 'interfaces') onInterfaces(engine, input);
  else if (input.type === 'load') engine.load = input.load;
  else if (input.type === 'patching') engine.isPatching = input.isOpen;
  else if (input.type === 'drill')
    engine.drill = {untilMs: engine.nowMs + input.forMs, exempted: new Set()};
  else engine.localOffsetMs = input.localMs - engine.nowMs;
}

/**
 * Queues a command during the recovery from a stall, until all services have been checked, because
 * the known state may be outdated.
 */
function deferCommand(engine: Engine, input: Input & {readonly type: 'command'}): void {
  const waiting = engine.deferred.filter(({type}) => type === 'command').length;
  if (waiting < ordersMax) engine.deferred.push(input);
  else
    reply(
      engine,
      input.id,
      answer(exitCodes.busy, 'the daemon is recovering from a stall; try again'),
    );
}

/**
 * Runs the part of a step that can start actions. After the daemon has stalled, this part is
 * skipped until all waiting packets have been read, so that no action is based on outdated
 * information about the peers. Returns the services whose invariants must be checked, which are all
 * services at a regular heartbeat, and otherwise those that were evaluated.
 */
function decideAndSend(engine: Engine): readonly ServiceRuntime[] {
  const {nowMs} = engine;
  const beat = nowMs >= engine.nextBeatMs;
  // First update what is known about the peers, and about this node's ability to take services
  // over.
  if (beat || nowMs >= engine.peerDueMs) {
    for (const peer of engine.peers.values()) refreshPeer(engine, peer);
    refreshDuplicate(engine);
  }
  if (beat) {
    raiseIncarnationIfBehind(engine);
    updateClientReach(engine);
    refreshMeansOfProof(engine);
    refreshForecasts(engine);
    tendTakeoverChecks(engine);
  }
  if (beat || nowMs >= engine.expectDueMs) repeatLikelyStarts(engine);
  // Update everything that the leases depend on, because `TurnEvidence` caches the evidence for the
  // rest of the step.
  endGraceEarly(engine);
  noteAnnouncedFreezeOrKeep(engine);
  waiveDeadPeers(engine);
  updateLastNodeLease(engine);
  checkForLongLeaseRequests(engine);
  const evidence = new TurnEvidence(engine);
  if (beat) doubtRecordsIfLeaseLost(engine, evidence.nodeLease);
  // Decide about the services, and advance the commands, moves and fencing that are in progress.
  if (beat || nowMs >= engine.serviceDueMs) {
    markDueServices(engine, evidence.nodeLease, {all: beat});
  }
  dropEndedHolds(engine);
  if (!isRecoveringFromStall(engine)) transferHeldResources(engine);
  if (!isRecoveringFromStall(engine)) tendPlannedMoves(engine);
  if (beat && !isRecoveringFromStall(engine)) beginFailbacks(engine);
  markForChanges(engine);
  if (beat) markPeriodically(engine);
  const reviewed = reviewDirty(engine, evidence);
  if (!isRecoveringFromStall(engine)) processDirectives(engine);
  continueMoves(engine);
  releasePauses(engine);
  if (engine.config.fences.length > 0) driveFencing(engine, () => new TurnEvidence(engine));
  if (beat) {
    dropRemovedServices(engine);
    saveTrustIfDue(engine);
    for (const service of engine.services) updateLeaseExemption(engine, service);
    replyToFinishedDrains(engine);
    refreshAlarms(engine);
  }
  // Pass the outcome on to the lease, the guard process that enforces it, and the watchdog.
  chooseLeaseLength(engine, beat);
  // A decision above may have changed a node-wide fact, which the guard's deadlines must follow.
  if (engine.out.length > engine.marking.effectCount) markForChanges(engine);
  sendGuardDeadlines(engine, evidence, beat);
  if (!isRecoveringFromStall(engine)) continueLeave(engine);
  driveWatchdog(engine, evidence, beat);
  if (engine.selfFenceCause !== null) return [];
  // Finally advance a configuration change, and send the heartbeats.
  advanceConfigChange(engine);
  refreshHolds(engine);
  if (sendDue(engine)) countGoodbye(engine);
  endLeave(engine);
  recordVerdicts(engine);
  return beat ? engine.services : reviewed;
}

/**
 * Evaluates the dirty services, up to a limit per step. The rest are evaluated in the next step,
 * which follows at once.
 */
export function reviewDirty(engine: Engine, evidence: TurnEvidence): readonly ServiceRuntime[] {
  if (engine.dirty.length === 0) return [];
  // Do not sort during the recovery from a stall: the first `reviewLeft` entries are the services
  // that still have to be checked, and they must stay in front.
  if (engine.reviewLeft === 0) engine.dirty.sort(byPriority);
  const reviewed = engine.dirty.splice(0, servicesPerTurnMax);
  engine.reviewLeft = Math.max(0, engine.reviewLeft - reviewed.length);
  const {marking} = engine;
  for (const service of reviewed) service.dirty = false;
  for (const service of reviewed) {
    marking.evaluating = service.config.name;
    marking.verdictReaders.delete(service.config.name);
    reviewUntilStable(engine, service, evidence);
    markForEffects(engine, service);
  }
  for (const service of reviewed) {
    marking.evaluating = service.config.name;
    updateReadiness(engine, service);
  }
  marking.evaluating = null;
  noteFirstVerdicts(engine);
  // Move the engine's next wake-up earlier if one of these services is due before it. The wake-up
  // is never moved later here, so the engine can wake when no service is due. That is harmless:
  // `markDueServices` then recomputes the time.
  for (const service of reviewed) {
    service.dueMs = serviceDueMs(engine, service, evidence.nodeLease);
    engine.serviceDueMs = Math.min(engine.serviceDueMs, service.dueMs);
  }
  return reviewed;
}

/** Sorts services by `priority`, the lowest value first. They are started in this order. */
function byPriority(one: ServiceRuntime, other: ServiceRuntime): number {
  return (one.config.priority ?? priorityDefault) - (other.config.priority ?? priorityDefault);
}

/**
 * Evaluates a service repeatedly until its state stops changing. A few rounds are enough, because
 * the state machine has no cycles without new input.
 */
function reviewUntilStable(engine: Engine, service: ServiceRuntime, evidence: TurnEvidence): void {
  const passesMax = 6;
  for (let pass = 0; pass < passesMax; pass += 1) {
    const before = service.state;
    reviewService(engine, service, evidence);
    if (engine.internal.length > 0) {
      for (const {service: target, event} of engine.internal.splice(0)) {
        sendEvent(engine, target, event);
      }
    }
    if (service.state === before) return;
  }
}

/** Records that this node's end of a network link has failed or works again. */
function onLinkState(engine: Engine, input: Input & {readonly type: 'link-state'}): void {
  const medium = engine.media.find((entry) => entry.id === input.link);
  if (medium === undefined || medium.fault === input.fault) return;
  medium.fault = input.fault;
  // If the link works again, measure the peers' dead time from now on, because no heartbeat could
  // arrive while our end of the link was down.
  if (input.fault === null) medium.watchedSinceMs = engine.nowMs;
  const why = cause('isolated', `${input.link}: ${input.fault ?? 'working again'}`);
  record(engine, {
    kind: 'link',
    service: null,
    cause: why,
    data: {link: input.link, fault: input.fault},
  });
  notice(engine, input.fault === null ? 'info' : 'warning', null, why);
}

/** Records that the state directory has become unwritable or writable, and tells the peers. */
function onStorageState(engine: Engine, input: Input & {readonly type: 'storage-state'}): void {
  const fault = input.failed ? input.detail : null;
  if (engine.storageFault === fault) return;
  engine.storageFault = fault;
  engine.announce = true;
  const why = cause('journal-refused', fault ?? 'the state directory is writable again');
  notice(engine, input.failed ? 'alarm' : 'info', null, why);
  // Update the alarms at once. An operator whose command could not be saved is likely to check them
  // next.
  refreshAlarms(engine);
}

/** Returns when the engine must run its next step, even if no input arrives. */
function nextStepMs(engine: Engine): number {
  if (engine.stall.isDraining || engine.selfFenceCause !== null)
    return engine.nowMs + engine.config.timing.beatMs;
  if (engine.dirty.length > 0 || engine.deferred.length > 0) return engine.nowMs;
  let dueMs = Math.min(engine.nextBeatMs, engine.burst[0] ?? Infinity, engine.serviceDueMs);
  dueMs = Math.min(dueMs, newsDueMs(engine), engine.standing.dueMs);
  dueMs = Math.min(dueMs, watchdogDueMs(engine), fencingDueMs(engine));
  dueMs = Math.min(dueMs, ownLeaseDueMs(engine), checkDueMs(engine));
  if (engine.isResendRequested) dueMs = Math.min(dueMs, engine.answerFromMs);
  engine.peerDueMs = engine.peerView.nextDueMs(engine.nowMs) ?? Infinity;
  engine.expectDueMs = expectDueMs(engine);
  dueMs = Math.min(dueMs, engine.peerDueMs, engine.expectDueMs);
  for (const medium of engine.media) {
    if (medium.kind === 'disk') dueMs = Math.min(dueMs, medium.nextWriteMs);
  }
  return Math.max(dueMs, engine.nowMs);
}
