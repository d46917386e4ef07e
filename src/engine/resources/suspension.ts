/**
 * Handles a service that the guard process has suspended because this node's lease expired
 * (docs/safety.md). The service's processes are paused and its IP addresses are removed.
 *
 * While it is suspended, the service has the state UNKNOWN, so other nodes neither start it nor
 * count it as running, and it is not probed. It is resumed if the state machine permits that, which
 * requires that no other node can have run it. If a takeover has happened or cannot be ruled out,
 * it is killed and stopped.
 *
 * In `lease.suspension`, `givenUpBy` is set once this daemon has asked the guard to kill the
 * processes, and `endedBy` once the guard has killed them. Both hold the reason. Like
 * `resumeOrEndSuspended`, the helper functions return true if the service is still suspended.
 * `service.sidePlan` is a running action on individual resources.
 */

import type {Cause, ServiceState} from '../../base/common/words.ts';
import type {PlanOutcome, ServiceProbe} from '../../failover/types.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import type {Permit} from '../../ownership/permit.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import {beginSidePlan, endSidePlan} from './resource-plans.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {SidePlan} from '../../state/running-plans.ts';
import type {Engine} from '../../state/state.ts';
import {sendEvent, sendResume} from '../service/machine.ts';
import {isLeased} from '../../ownership/needs-lease.ts';
import {isUnderFreeze} from '../service/moved-by-hand.ts';
import {abortPlan, abortSidePlan, probeDiscardingRunning} from '../service/plans.ts';

const suspendable: readonly ServiceState[] = ['STARTING', 'STARTED', 'FROZEN_START', 'UNKNOWN'];
const resumed = cause('guard-resumed', 'the same processes run again');

/**
 * Resumes or ends a suspended service when that is possible. Returns true if the service is still
 * suspended. Called before any other decision about the service.
 */
export function resumeOrEndSuspended(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): boolean {
  const {lease, state, plan, failed, interrupted} = service;
  const {suspension} = lease;
  if (suspension !== null && state === 'STOP_FAILED') return endAfterFailedStop(engine, service);
  // The guard may have suspended a service that was already stopping. Nothing needs to be done for
  // it here, because the stop ends the suspension.
  if (suspension === null || !suspendable.includes(state)) return false;
  if (suspension.endedBy !== null) return cleanUpAfterKill(engine, service, suspension.endedBy);
  if (suspension.givenUpBy !== undefined) return true;
  // A service is never resumed if a start or stop is running, has failed, or was interrupted by the
  // end of the previous daemon. It is stopped instead.
  if (state === 'STARTING' || (plan ?? failed ?? interrupted) !== null) {
    const why = cause('lease-lost', 'the lease has ended in the middle of an action');
    return plan?.aborted !== true && stop(engine, service, why);
  }
  // Record the suspension, turn the probes off, and try again after one heartbeat interval.
  abortSidePlan(engine, service);
  const why = cause('guard-suspended', 'its lease has ended');
  if (state !== 'UNKNOWN') sendEvent(engine, service, {type: 'suspend', cause: why});
  persistChanged(engine, service);
  service.waiting = why;
  service.probes.planAt(null);
  service.waitUntilMs = engine.nowMs + engine.config.timing.beatMs;
  // Wait until the drivers have told the guard which processes belong to the service, because a
  // newly started guard cannot resume them before that.
  if (service.sidePlan !== null || !engine.guard.measured.has(service.config.name)) return true;
  // Ask the state machine for permission to resume.
  const request = new StartRequest(engine, service, reading);
  const permit = sendResume(request, resumed);
  if (permit !== null) return resume(engine, service, permit);
  const {cause: refusal, waitMs} = request.refusal!;
  // Two refusals are final: another node has started the service (`higher-epoch`), or a safe
  // resumption can no longer be proved (`outcome-unknown`). Any other one is waited out.
  if (refusal.reason === 'higher-epoch' || refusal.reason === 'outcome-unknown')
    return killSuspended(engine, service, refusal);
  service.waiting = refusal;
  service.waitUntilMs = engine.nowMs + Math.min(waitMs || Infinity, engine.config.timing.beatMs);
  return true;
}

/**
 * Stops a service whose processes a new daemon finds paused, although it knows of no suspension.
 * This happens if the guard died before it could record the suspension, and nothing would ever
 * resume the processes. Returns true if a stop has begun.
 */
export function stopIfLeftSuspended(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  const isPaused = probe.resources.some(({frozen}) => frozen === true);
  if (!isPaused || !isLeased(engine, service) || isUnderFreeze(engine, service)) return false;
  stop(
    engine,
    service,
    cause('outcome-unknown', 'its processes are frozen, and nobody knows since when'),
  );
  return true;
}

/**
 * Ends a suspension by killing the service. Returns true if the service stays suspended until the
 * guard has killed it.
 */
export function killSuspended(engine: Engine, service: ServiceRuntime, why: Cause): boolean {
  const end = cause(why.reason, `${why.detail}; the suspended processes are killed`);
  return service.freeze === null ? stop(engine, service, end) : killOnly(engine, service, end);
}

/**
 * Has the guard kill the processes without running the stop commands. This is used during a freeze,
 * in which no commands may run, and after a failed stop. The stop commands run later.
 */
function killOnly(engine: Engine, service: ServiceRuntime, why: Cause): true {
  notice(engine, 'alarm', service, why);
  service.lease.giveUp(why);
  service.waiting = why;
  engine.guard.changed.add(service.config.name);
  return true;
}

/**
 * Ends the suspension of a service whose stop has failed. Such a service is never resumed. It is
 * killed, and then probed and stopped again.
 */
function endAfterFailedStop(engine: Engine, service: ServiceRuntime): false {
  const {endedBy, givenUpBy} = service.lease.suspension!;
  if (endedBy !== null) {
    service.lease.endSuspension();
    persistChanged(engine, service);
    probeDiscardingRunning(engine, service);
  } else if (givenUpBy === undefined) {
    const why = cause('stop-failed', 'its stop has failed; the suspended processes are killed');
    killOnly(engine, service, why);
  }
  return false;
}

/**
 * Resumes a suspended service. The guard lets the processes continue when it gets its next update,
 * and a start action adds the IP addresses again.
 */
function resume(engine: Engine, service: ServiceRuntime, permit: Permit): false {
  service.lease.endSuspension();
  engine.guard.resumed.add(service.config.name);
  notice(engine, 'info', service, resumed);
  // Add the addresses that the guard has removed, except those that an operator has stopped
  // (`stoppedByOperator`).
  const {removed} = engine.guard.measured.get(service.config.name)!;
  const rids = service.config.resources
    .filter(
      ({rid, neutral}) => removed.includes(rid) && !neutral && !service.stoppedByOperator.has(rid),
    )
    .map(({rid}) => rid);
  const order = {kind: 'start', purpose: 'resume', rids, order: null, next: null} as const;
  if (
    rids.length === 0 ||
    beginSidePlan(engine, service, {...order, why: resumed, permit}) !== null
  ) {
    persistChanged(engine, service);
    service.probes.planAt(engine.nowMs + engine.config.timing.beatMs);
  }
  return false;
}

/**
 * Handles the result of adding the addresses. An address that is still missing is later repaired
 * like any other failed resource.
 */
export function onResumeResult(
  engine: Engine,
  service: ServiceRuntime,
  {side, outcome}: {readonly side: SidePlan; readonly outcome: PlanOutcome},
): void {
  const why = cause(outcome.kind === 'done' ? 'guard-resumed' : 'part-failed', outcome.detail);
  endSidePlan(engine, service, {side, outcome, why});
  if (outcome.kind !== 'done') notice(engine, 'warning', service, why);
}

/**
 * Cleans up after the guard has killed the processes, by running the stop commands. During a
 * freeze, the service is only probed.
 */
function cleanUpAfterKill(engine: Engine, service: ServiceRuntime, why: Cause): false {
  service.lease.endSuspension();
  persistChanged(engine, service);
  if (service.freeze !== null) probeDiscardingRunning(engine, service);
  else if (service.plan?.aborted !== true) stop(engine, service, why);
  return false;
}

/**
 * Requests a stop, after which the service may start again. The stop commands wait until the guard
 * has killed the processes (see `beginStop`).
 */
function stop(engine: Engine, service: ServiceRuntime, why: Cause): false {
  notice(engine, 'alarm', service, why);
  service.resumes = true;
  abortPlan(engine, service);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  return false;
}
