/**
 * Handles the commands that start, take over or restart a service, and those for selected resources
 * of a service.
 *
 * A command never starts a service directly, because a start must pass the same conditions as an
 * automatic one. It goes through these steps:
 * 1. The command is refused if a local condition, such as a freeze, forbids the start.
 * 2. The request is stored in `service.pendingStart`. A restart also begins its stop now.
 * 3. `trackCommand` delays the reply. The engine starts the service in a later evaluation, once the
 *    ownership rules allow it, and the client gets the reply when the command has finished.
 *
 * For example, an operator runs `ha restart web` on node1 while a service that `web` depends on is
 * down. `restartRefusal` applies the start conditions before the stop, so the command is refused
 * and `web` keeps running.
 *
 * `asked` identifies the request to reply to and its sender. A *part* is a selection of resources.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import {answer, cause, reply} from '../../state/emit.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {beginPause, restartObstacles} from './pause-poolers.ts';
import {busy, redirect} from './refusals.ts';
import {sendEvent} from '../service/machine.ts';
import {trackCommand} from '../service/commands-in-progress.ts';
import {isOfStandby, orderPart, type PartCommand} from '../resources/parts.ts';
import {requestProbe} from '../service/plans.ts';
import {whyConstraintsBlockStart} from '../placement/relations.ts';
import {checkPeersAllowStart} from '../../ownership/instance.ts';
import type {Engine} from '../../state/state.ts';
import {stopRefusal, volatileRefusal} from '../service/stop-conditions.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Answer, CommandSender} from '../../state/commands.ts';
import {forbidden} from '../../ownership/own-conditions.ts';
import {refuseIfResourceHeld} from '../../ownership/held-resources.ts';

interface StartOptions {
  readonly verb: 'start' | 'takeover';
  readonly isForced: boolean;
  /** The resources that the command starts. Null for the whole service. */
  readonly part: ReadonlySet<ResourceId> | null;
}

/**
 * Handles `ha start` and `ha takeover`. It only stores the request, and the service starts once the
 * ownership rules allow it.
 */
export function onStart(
  engine: Engine,
  service: ServiceRuntime,
  {verb, isForced, part}: StartOptions,
  asked: CommandSender,
): void {
  const refused = startRefusal(engine, service);
  if (refused !== null) {
    reply(engine, asked.id, refused);
    return;
  }
  const why = cause('operator-order', `${verb} by ${asked.actor}`);
  // An operator's start clears an earlier failed start, so that the service is tried again.
  if (service.state === 'START_FAILED') {
    sendEvent(engine, service, {type: 'clear', confirmStopped: false, cause: why});
  }
  if (service.state === 'STOP_FAILED' || service.state === 'STOPPING') {
    reply(engine, asked.id, busy(engine, service));
    return;
  }
  // `pendingStart` stores the operator's start command until it can be carried out. Do not set it
  // if the service is already running, or the stored command would cause an unexpected start later.
  if (service.state !== 'STARTED') service.pendingStart.give(verb, {isForced, part});
  if (service.state === 'UNKNOWN') requestProbe(engine, service);
  trackCommand(engine, service, {...asked, verb, target: engine.node});
}

/** Returns a refusal if a local condition such as a freeze or drain forbids a start, or null. */
function startRefusal(engine: Engine, service: ServiceRuntime): Answer | null {
  const refused = forbidden(engine, service);
  if (refused === null) return null;
  const allowingCommand =
    refused.exit === exitCodes.frozen ? commandToAllowStart(engine, service) : null;
  const hint = allowingCommand === null ? '' : `. To allow starts again, run: ${allowingCommand}`;
  return answer(refused.exit, `${service.config.name}: ${refused.cause.detail}${hint}`);
}

/**
 * Returns the command that ends the freeze or drain that prevents a start here, or null if there is
 * none.
 */
function commandToAllowStart(
  {facts, node}: Engine,
  {config, freeze}: ServiceRuntime,
): string | null {
  if (freeze !== null) return `ha unfreeze ${config.name}`;
  if (facts.clusterFrozen !== null) return 'ha unfreeze --all';
  if (facts.frozen !== null) return `ha unfreeze --node ${node}`;
  return facts.drained === null ? null : `ha undrain ${node}`;
}

/**
 * Handles `ha restart`, which stops the service and then starts it again on this node. If the
 * service has poolers, this is called a second time, with `isPaused`, once they have been paused.
 */
export function onRestart(
  engine: Engine,
  service: ServiceRuntime,
  {force, isPaused}: PartCommand & {readonly isPaused?: true},
  asked: CommandSender,
): void {
  if (service.state !== 'STARTED') {
    // If another node runs the service, the command is forwarded there.
    if (redirect(engine, service, asked)) return;
    if (!isPartlyRunning(service)) return reply(engine, asked.id, busy(engine, service));
  }
  const {name} = service.config;
  const command = {verb: 'restart', service: name, force: force === true} as const;
  const obstacle =
    restartRefusal(engine, service) ??
    stopRefusal(service, force) ??
    volatileRefusal(service, {force});
  if (obstacle !== null) {
    reply(engine, asked.id, obstacle);
    return;
  }
  if (isPaused !== true && beginPause(engine, {...asked, command})) return;
  const [blocked] = command.force ? [] : restartObstacles(engine, service);
  if (blocked !== undefined) {
    const text = `${name} was not restarted: ${blocked}. To restart it anyway, add --force`;
    return reply(engine, asked.id, answer(exitCodes.unsafe, text));
  }
  const why = cause('operator-order', `restart by ${asked.actor}`);
  service.pendingStart.give('restart');
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  trackCommand(engine, service, {...asked, verb: 'restart', target: engine.node});
}

/**
 * Refuses a restart if the service could not be started again after the stop, and would stay down.
 * Returns null if nothing prevents the start.
 */
function restartRefusal(engine: Engine, service: ServiceRuntime): Answer | null {
  const refused = startRefusal(engine, service);
  if (refused !== null) return refused;
  // Apply the rules of a start in advance: no other service may occupy this one's resources, the
  // other nodes' states must allow it, and the services that it depends on must run.
  const question = {engine, service, reading: new TurnEvidence(engine)};
  const passed = refuseIfResourceHeld(question) ?? checkPeersAllowStart(question);
  const obstacle = whyConstraintsBlockStart(engine, service);
  // Waiting for a probe result blocks a start only briefly. The result will have arrived by the
  // time the restart has stopped the service, so this is no reason to refuse the restart.
  const passes = passed.ok || passed.cause.reason === 'waiting-for-probe';
  if (passes && obstacle === null) return null;
  const {cause: why, exit} = passed.ok ? {cause: obstacle!, exit: exitCodes.unsafe} : passed;
  return answer(
    exit,
    `${service.config.name} was not restarted, ` +
      `because it would stay down after the stop: ${why.detail}`,
  );
}

/**
 * Returns true if the probe found only part of the service running, and no earlier action can still
 * change that.
 */
function isPartlyRunning({state, probe, leftover, interrupted}: ServiceRuntime): boolean {
  return state === 'UNKNOWN' && probe?.partial === true && (leftover ?? interrupted) === null;
}

/**
 * Returns true if `ha start` applies to individual resources instead of the whole service. That is
 * the case if the command selects resources, or if the service already runs here and an operator
 * has stopped some of its resources.
 */
export function startsOnlySomeResources(
  {state, stoppedByOperator}: ServiceRuntime,
  {select}: PartCommand,
): boolean {
  const runs = state === 'STARTED' || state === 'FROZEN_START';
  return select !== undefined || (runs && stoppedByOperator.size > 0);
}

/**
 * Starts, stops or restarts individual resources. If the service runs on another node, a start or
 * restart is redirected there, unless it concerns standby resources, which run on every node.
 */
export function onSelectedResources(
  engine: Engine,
  service: ServiceRuntime,
  command: PartCommand,
  asked: CommandSender,
): void {
  const elsewhere = command.verb !== 'stop' && service.state === 'STOPPED';
  if (elsewhere && !isOfStandby(service, command) && redirect(engine, service, asked)) return;
  const outcome = orderPart(engine, service, command, asked);
  if (outcome.kind === 'refused') reply(engine, asked.id, outcome.answer);
  // `first` means that the service is not running yet, so this needs a regular start that is
  // limited to the selected resources.
  if (outcome.kind !== 'first') return;
  onStart(engine, service, {verb: 'start', isForced: false, part: outcome.rids}, asked);
}
