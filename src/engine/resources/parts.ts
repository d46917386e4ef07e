/**
 * Handles commands that start or stop a part of a service. If the service runs here, only that part
 * is started or stopped, and the service's state does not change. What an operator has stopped
 * stays down until an operator starts it again, even after a restart of the daemon. If the service
 * does not run here, it is started with only that part, under the usual rules for a start. The
 * other resources count as stopped by the operator.
 *
 * `service.stoppedByOperator` lists the resources that an operator has stopped. `service.plan` is a
 * running action on the whole service, and `service.sidePlan` one on individual resources. An
 * *order* is a command whose client is waiting for the result, and `asked` identifies that client.
 *
 * A *standby resource* stays up even on a node that does not run the service. A *permit* is the
 * state machine's permission to start resources.
 */

import {buildPlan} from '../../failover/plan.ts';
import {isUnwanted} from '../../failover/restart-plan.ts';
import type {ActionPlan, PlanOutcome} from '../../failover/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {answer, cause, notice} from '../../state/emit.ts';
import type {Answer, CommandSender, Command} from '../../state/commands.ts';
import {trackCommand} from '../service/commands-in-progress.ts';
import {abortSidePlan} from '../service/plans.ts';
import {beginSidePlan, closeOrder, endSidePlan, standbyOf} from './resource-plans.ts';
import {unmetStop, volatileRefusal} from '../service/stop-conditions.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {SidePlan} from '../../state/running-plans.ts';
import type {Engine} from '../../state/state.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {askPermit} from '../service/permits.ts';
import type {Permit} from '../../ownership/permit.ts';
import {hasRoles, instanceOf, primaryRid} from '../../replica/roles.ts';

export type PartCommand = Extract<Command, {readonly verb: 'start' | 'stop' | 'restart'}>;

/**
 * The result of a command that applies only to selected resources of a service. `taken`: the
 * command was accepted. `first`: the service does not run here yet, so the caller must start the
 * service, with only the resources in `rids`.
 */
export type PartOutcome =
  | {readonly kind: 'taken'}
  | {readonly kind: 'refused'; readonly answer: Answer}
  | {readonly kind: 'first'; readonly rids: ReadonlySet<ResourceId>};

/** Handles an operator's start, stop or restart of selected resources, as with `--rid`. */
export function orderPart(
  engine: Engine,
  service: ServiceRuntime,
  command: PartCommand,
  asked: CommandSender,
): PartOutcome {
  const {select: selection, verb, force} = command;
  const kind = verb === 'start' ? 'start' : 'stop';
  const {epoch} = service;
  // Build a trial plan to find out which resources the command selects. Without a selection, it
  // applies to the resources that an operator has stopped.
  const part = selection === undefined ? {rids: service.stoppedByOperator} : {selection};
  const intent = {kind, epoch, count: 0, ...part} as const;
  const named = buildPlan(service.config, {
    ...intent,
    force: force === true || needsNoForce(service, command),
  });
  if (!named.ok) return refused(exitCodes.failed, textOf(named.error));
  const rids = named.value.steps.flatMap(({rid}) => withPrimary(service, rid, named.value));
  const busy = busyText(service);
  if (busy !== null) return refused(exitCodes.busy, busy);
  const unmet = kind === 'stop' && force !== true ? unmetStop(service, named.value) : null;
  if (unmet !== null) return refused(exitCodes.unsafe, unmet);
  const emptied = verb === 'restart' ? volatileRefusal(service, {force, rids}) : null;
  if (emptied !== null) return {kind: 'refused', answer: emptied};
  const onlyStandby = named.value.steps.every(({standby}) => standby);
  if (kind === 'start' && !runsHere(service) && !onlyStandby) return firstStart(service, rids);
  if (verb === 'restart' && !runsHere(service) && !onlyStandby) {
    return refused(
      exitCodes.failed,
      `cannot restart individual resources of ${service.config.name} while the service is ` +
        `${service.state} on this node`,
    );
  }
  // A restart checks the permit for its start now, so that it does not stop anything that it could
  // not start again.
  const answered = verb === 'stop' ? null : permitFor(engine, service, rids);
  if (answered?.ok === false) {
    return refused(answered.exit, `${service.config.name}: ${answered.cause.detail}`);
  }
  const permit = kind === 'start' ? answered?.permit : undefined;
  beginPartAction(engine, service, {kind, rids, verb, asked, permit});
  return {kind: 'taken'};
}

/**
 * Returns `rid`, plus the resource for its primary role if it is a promoted instance. Such an
 * instance must be demoted before its stop, and promoted again after its start.
 */
function withPrimary(service: ServiceRuntime, rid: ResourceId, {steps}: ActionPlan): ResourceId[] {
  const primary = primaryRid(rid);
  const isPromoted = runsHere(service) && instanceOf(service.config, {rid: primary}) !== undefined;
  return isPromoted && steps.every((step) => step.rid !== primary) ? [rid, primary] : [rid];
}

/** Returns true if the command selects only standby resources, of which each node runs its own. */
export function isOfStandby({config}: ServiceRuntime, {select}: PartCommand): boolean {
  if (select === undefined) return false;
  const plan = buildPlan(config, {kind: 'start', epoch: 0, count: 0, selection: select});
  return plan.ok && plan.value.steps.every(({standby}) => standby);
}

/**
 * Returns true if the selected standby resources may be stopped without `--force`. That is the case
 * if they are being restarted, or if the configuration no longer wants them to run.
 */
function needsNoForce(service: ServiceRuntime, {verb, select}: PartCommand): boolean {
  if (verb === 'start' || select === undefined) return false;
  const {config, inventory} = service;
  const plan = buildPlan(config, {
    kind: 'stop',
    epoch: 0,
    count: 0,
    selection: select,
    force: true,
  });
  const named = config.resources.filter(
    ({rid}) => plan.ok && plan.value.steps.some((one) => one.rid === rid),
  );
  const wish = {written: inventory.written, runs: runsHere(service)};
  return named.every((one) => one.standby && (verb === 'restart' || isUnwanted(one, wish)));
}

/** Asks the state machine for permission to start the resources `rids`. */
function permitFor(
  engine: Engine,
  service: ServiceRuntime,
  rids: readonly ResourceId[],
): ReturnType<typeof askPermit> {
  const standby = standbyOf(service);
  const type = rids.every((rid) => standby.includes(rid)) ? 'start.standby' : 'start.part';
  return askPermit(type, new StartRequest(engine, service, new TurnEvidence(engine)));
}

/**
 * Begins the start or stop that an operator has requested, and cancels any automatic action on
 * individual resources. A restart begins with its stop.
 */
function beginPartAction(
  engine: Engine,
  service: ServiceRuntime,
  order: {
    readonly kind: 'start' | 'stop';
    readonly rids: readonly ResourceId[];
    readonly verb: string;
    readonly asked: CommandSender;
    readonly permit: Permit | undefined;
  },
): void {
  const {verb, asked, ...side} = order;
  const {kind, rids} = side;
  trackCommand(engine, service, {...asked, verb: 'part', typed: verb, target: engine.node});
  if (!engine.commandsInProgress.has(asked.id)) return;
  abortSidePlan(engine, service);
  // The restart of a standby instance does not mark it as stopped by the operator, because it
  // should come back automatically even if the restart is interrupted.
  const returns = verb === 'restart' && hasRoles(service.config) && !runsHere(service);
  if (kind === 'stop' && !returns) markStoppedByOperator(service, rids);
  const why = cause('part-ordered', `${verb} of ${rids.join(', ')} by ${asked.actor}`);
  notice(engine, 'info', service, why);
  const next = verb === 'restart' ? 'start' : null;
  const error = beginSidePlan(engine, service, {...side, purpose: 'part', order: asked, next, why});
  if (error !== null) closeOrder(engine, asked, answer(exitCodes.failed, textOf(error)));
}

/**
 * Marks the resources as stopped by an operator. This is saved before the first of them is stopped.
 */
function markStoppedByOperator(service: ServiceRuntime, rids: readonly ResourceId[]): void {
  // Where the service is known not to run, only standby resources are marked. A `neutral` resource,
  // which does not affect whether the service counts as up, is never marked.
  const mayRunHere = runsHere(service) || service.state === 'UNKNOWN';
  for (const {rid, standby, neutral} of service.config.resources) {
    if (rids.includes(rid) && !neutral && (mayRunHere || standby))
      service.stoppedByOperator.add(rid);
  }
}

/**
 * Returns the outcome `first` for a service that does not run here, or a refusal if the service is
 * frozen or its state allows no start.
 */
function firstStart(service: ServiceRuntime, rids: readonly ResourceId[]): PartOutcome {
  const {state, freeze, config} = service;
  if (freeze !== null) {
    const text = `${config.name} is ${state} here. To end the freeze: ha unfreeze ${config.name}`;
    return refused(exitCodes.frozen, text);
  }
  if (state !== 'STOPPED' && state !== 'START_FAILED') {
    return refused(
      exitCodes.failed,
      `cannot start individual resources of ${config.name} while the service is ${state} on ` +
        'this node',
    );
  }
  return {kind: 'first', rids: new Set(rids)};
}

/** Handles the result of the action. For a restart, the end of the stop begins the start. */
export function partEnded(
  engine: Engine,
  service: ServiceRuntime,
  {side, outcome}: {readonly side: SidePlan; readonly outcome: PlanOutcome},
): void {
  const {rids, kind, order} = side;
  const isDone = outcome.kind === 'done';
  // Clear the operator's stop after a restart even if the start failed. The operator wanted the
  // resources to run, so the automatic repair takes over.
  const isRestart = order !== null && engine.commandsInProgress.get(order.id)?.typed === 'restart';
  if ((isDone || isRestart) && kind === 'start')
    for (const rid of rids) service.stoppedByOperator.delete(rid);
  const why = cause(isDone ? 'part-ordered' : 'part-failed', outcome.detail);
  endSidePlan(engine, service, {side, outcome, why});
  service.waiting = heldCause(service) ?? service.waiting;
  if (isDone && side.next === 'start' && !side.aborted) {
    const answered = permitFor(engine, service, rids);
    if (!answered.ok) {
      const text = `${rids.join(', ')} stays down: ${answered.cause.detail}`;
      closeOrder(engine, order, answer(exitCodes.failed, text));
      return;
    }
    const second = {kind: 'start', purpose: 'part', rids, order, next: null, why} as const;
    const error = beginSidePlan(engine, service, {...second, permit: answered.permit});
    if (error === null) return;
    closeOrder(engine, order, answer(exitCodes.failed, textOf(error)));
    return;
  }
  if (!isDone) notice(engine, 'warning', service, why);
  const exit = isDone ? exitCodes.done : exitCodes.failed;
  closeOrder(
    engine,
    order,
    answer(exit, isDone ? doneText(engine, service, side) : outcome.detail),
  );
}

/** Returns the response to a command that has succeeded. */
function doneText(engine: Engine, service: ServiceRuntime, {rids, kind}: SidePlan): string {
  const {name} = service.config;
  const list = rids.join(', ');
  const state = `${name} is ${service.state} on ${engine.node}`;
  if (kind === 'start') return `${list} started; ${state}`;
  const left = rids.filter((rid) => service.stoppedByOperator.has(rid));
  const again = ` and will stay down until you run: ha start ${name} --rid ${left.join(',')}`;
  return `${list} stopped${left.length === 0 ? '' : again}; ${state}`;
}

/**
 * If an operator has stopped a part of the running service, returns which part, and the command
 * that starts it again. Otherwise returns null.
 */
export function heldCause({stoppedByOperator, config}: ServiceRuntime): Cause | null {
  const rids = config.resources.map(({rid}) => rid).filter((rid) => stoppedByOperator.has(rid));
  if (rids.length === 0) return null;
  const command = `ha start ${config.name} --rid ${rids.join(',')}`;
  const way = `to start ${rids.length === 1 ? 'it' : 'them'}: ${command}`;
  return cause('part-stopped', `an operator stopped ${rids.join(', ')}; ${way}`);
}

function runsHere({state}: ServiceRuntime): boolean {
  return state === 'STARTED' || state === 'FROZEN_START';
}

/** Returns a message if another action is in the way of a new command, and otherwise null. */
function busyText({config, plan, sidePlan}: ServiceRuntime): string | null {
  if (plan !== null) return `${config.name}: a ${plan.kind} is in progress`;
  if (sidePlan?.purpose !== 'part') return null;
  return `${config.name}: a ${sidePlan.kind} of ${sidePlan.rids.join(', ')} is in progress`;
}

function textOf({message, hint = ''}: {readonly message: string; readonly hint?: string}): string {
  return `${message}. ${hint}`.trimEnd();
}

function refused(exit: number, text: string): PartOutcome {
  return {kind: 'refused', answer: answer(exit, text)};
}
