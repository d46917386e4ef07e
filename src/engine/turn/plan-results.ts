/**
 * Handles the progress and the results of actions (*plans*), which start or stop a service's
 * resources, and passes the results to the service's state machine.
 *
 * `service.plan` is the running action for the whole service, and `service.sidePlan` one for
 * individual resources. `engine.commandsInProgress` holds the operator commands that are waiting
 * for a result.
 */

import {isUntilCleared} from '../../config/service/repair-policy.ts';
import {mergeProbes} from '../../failover/merge-probes.ts';
import type {PlanOutcome, PlanProgress, ResourceProbe} from '../../failover/types.ts';
import type {ServiceEvent} from '../../fsm/types.ts';
import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {stepWords} from '../../replica/roles.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {endFailedStop} from '../service/failed-stop.ts';
import {sendEvent} from '../service/machine.ts';
import {noteStartLeftAiling} from '../service/ailing.ts';
import {noteOwnPositions} from '../replication/confirmed-positions.ts';
import {partEnded} from '../resources/parts.ts';
import {probeDiscardingRunning} from '../service/plans.ts';
import {onResumeResult} from '../resources/suspension.ts';
import {onAddressRestoreResult} from '../resources/removed-addresses.ts';
import {onElectedStartResult} from '../resources/elected.ts';
import {restEnded} from '../resources/passive-copies.ts';
import {standbyEnded} from '../resources/standby.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {noteActionResult} from '../service/failed-start.ts';
import {notePlanEnd} from '../inventory/track-use.ts';
import {restoreRecordAfterFailedStart, noteStartMayHaveWritten} from '../replication/start.ts';

/** Handles the progress of one step, by recording it and showing it to the waiting clients. */
export function onPlanProgress(engine: Engine, {seen, ...progress}: PlanProgress): void {
  const service = engine.byName.get(progress.service);
  if (service === undefined) return;
  if (service.plan?.id !== progress.plan && service.sidePlan?.id !== progress.plan) return;
  service.progress = progress;
  // A driver's report on a long action is repeated every few seconds, and is only for the status.
  if (progress.phase === 'working') return;
  noteStartMayHaveWritten(service, progress);
  // `seen` is the state in which the step has found its resource. `ailing` means that the program
  // runs but fails its check.
  if (seen?.ailing === true && service.plan?.id === progress.plan && progress.action === 'start')
    noteStartLeftAiling(engine, service, progress.rid);
  if (seen !== undefined) showSeen(service, {rid: progress.rid, ...seen});
  if (seen?.confirmed) noteOwnPositions(engine, service, [{rid: progress.rid, ...seen}]);
  for (const order of engine.commandsInProgress.values()) {
    if (order.service !== progress.service) continue;
    const {action, rid, step, steps, phase, detail} = progress;
    // For a switchover, name the node, because it involves two nodes and may end by starting the
    // service on the old one again.
    const again = action === 'start' && order.epoch < service.epoch ? ' again' : '';
    const where = order.verb === 'switch' ? ` on ${engine.node}${again}` : '';
    const how = phase === 'settling' ? detail : phase;
    const text = `${stepWords(action, rid)}${where} (${step}/${steps}) ${how}`;
    engine.out.push({type: 'progress', id: order.id, text});
  }
  if (progress.phase === 'begin' || progress.phase === 'settling') return;
  record(engine, {
    kind: 'step',
    service: progress.service,
    cause: cause(stepReason(progress), progress.detail),
    data: {...progress},
  });
}

/**
 * Updates one resource in the service's last probe result with the state that a step has just
 * found. This lets `ha status` show an action's progress before the whole service is probed again.
 */
function showSeen(service: ServiceRuntime, seen: ResourceProbe): void {
  if (service.probe === null) return;
  const {resources} = service.config;
  const probes = service.probe.resources.map((old) => {
    if (old.rid !== seen.rid) return old;
    // A `neutral` resource is only shown, and must still not affect the state of the service.
    return old.neutral === true ? {...seen, neutral: true as const} : seen;
  });
  service.probe = mergeProbes(probes, resources, service.stoppedByOperator);
}

/** Returns the reason code that the journal gives for a finished step. */
function stepReason(
  progress: PlanProgress,
): 'start-done' | 'stop-done' | 'stop-failed' | 'start-failed-clean' {
  const start = progress.action === 'start';
  if (progress.phase === 'done') return start ? 'start-done' : 'stop-done';
  return start ? 'start-failed-clean' : 'stop-failed';
}

/**
 * Handles the result of an action. If this action is not the current one, its result is outdated
 * and ignored.
 */
export function onPlanResult(
  engine: Engine,
  input: {readonly plan: string; readonly service: ServiceName; readonly outcome: PlanOutcome},
): void {
  const service = engine.byName.get(input.service);
  if (service !== undefined) notePlanEnd(engine, service, input);
  if (service?.sidePlan?.id === input.plan) {
    // Pass the result of an action on individual resources to the module that began it.
    const ended = {side: service.sidePlan, outcome: input.outcome};
    if (service.sidePlan.purpose === 'part') partEnded(engine, service, ended);
    else if (service.sidePlan.purpose === 'rest') restEnded(engine, service, ended);
    else if (service.sidePlan.purpose === 'claim') onElectedStartResult(engine, service, ended);
    else if (service.sidePlan.purpose === 'resume') onResumeResult(engine, service, ended);
    else if (service.sidePlan.purpose === 'address') onAddressRestoreResult(engine, service, ended);
    else standbyEnded(engine, service, ended);
    return;
  }
  const running = service?.plan;
  if (service === undefined || running?.id !== input.plan) return;
  const {outcome} = input;
  service.plan = null;
  service.progress = null;
  const refusedBy = running.repair ? [] : refusedIn(service, outcome);
  noteActionResult(service, running.repair ? null : {beganMs: running.startedMs, refusedBy});
  if (running.kind === 'start' && !running.repair)
    restoreRecordAfterFailedStart(engine, service, outcome);
  const event = eventOf(running.kind, outcome, refusedBy.length > 0);
  record(engine, {
    kind: 'plan-end',
    service: service.config.name,
    cause: event.cause,
    data: {plan: input.plan, ...outcome},
  });
  // Pass the result on. In STOP_FAILED, the action was a retry of the stop.
  if (running.repair) onRepaired(engine, service, outcome, event);
  else if (service.state !== 'STOP_FAILED') sendEvent(engine, service, event);
  else if (outcome.kind === 'done') endFailedStop(engine, service, event.cause);
  else if (event.type === 'plan.unknown') service.cause = event.cause;
  persistChanged(engine, service);
  // Probe the service again, and discard any probe that began before the action ended.
  probeDiscardingRunning(engine, service);
}

/** Handles the result of an action that restarted failed resources in place. */
function onRepaired(
  engine: Engine,
  service: ServiceRuntime,
  outcome: PlanOutcome,
  event: ServiceEvent,
): void {
  if (outcome.kind === 'done') {
    const isAiling = [...service.ailing.values()].some(({triedMs}) => triedMs !== null);
    const text = `the failed resource was restarted${isAiling ? ', but a check still fails' : ''}`;
    notice(engine, 'info', service, cause('restarting-resource', text));
    return;
  }
  // The reason `outcome-unknown` keeps a mere probe from ending STOP_FAILED (see
  // `isStopUnconfirmed`).
  const reason = event.type === 'plan.unknown' ? 'outcome-unknown' : 'resource-failed';
  const why = cause(reason, `the restart in place failed: ${outcome.detail}`);
  sendEvent(engine, service, {...event, cause: why});
}

/**
 * Returns the resources that refused the start because of an obstacle, such as a missing device.
 * Such a start does not count as failed, and is retried when the obstacle is gone. Exception: if
 * the service has `start_retries = never` and the start had already changed something, no resources
 * are returned, and the start counts as failed.
 */
function refusedIn(
  {config}: ServiceRuntime,
  {refusedBy = [], untouched}: PlanOutcome,
): readonly ResourceId[] {
  return untouched === true || !isUntilCleared(config) ? refusedBy : [];
}

/**
 * Converts the outcome of an action into the event for the state machine. A failure is `clean` if
 * the start has left nothing running.
 */
function eventOf(kind: 'start' | 'stop', outcome: PlanOutcome, isRefused: boolean): ServiceEvent {
  const start = kind === 'start';
  const {detail} = outcome;
  if (outcome.kind === 'done') {
    return {type: 'plan.done', cause: cause(start ? 'start-done' : 'stop-done', detail)};
  }
  if (outcome.kind === 'unknown' && !outcome.clean) {
    return {type: 'plan.unknown', cause: cause('outcome-unknown', detail)};
  }
  const clean = start && outcome.clean;
  if (clean && isRefused) {
    return {type: 'plan.failed', clean, cause: cause('not-possible-now', detail)};
  }
  const reason = clean ? 'start-failed-clean' : start ? 'undo-failed' : 'stop-failed';
  return {type: 'plan.failed', clean, cause: cause(reason, detail)};
}
