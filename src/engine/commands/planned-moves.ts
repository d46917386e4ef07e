/**
 * Handles the planned moves `ha switch` and `ha daemon stop`. Each first waits until the other
 * nodes have checked their readiness (prepare-move.ts), and is carried out or refused afterwards.
 *
 * `beginMovePreparation` begins that wait, and returns false if there is nothing to wait for. The
 * waiting commands, which also include drains and failbacks, are listed in `engine.preparing`.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {lacksCurrentReplica} from '../replication/status.ts';
import {whyDependentBlocksStop} from '../placement/relations.ts';
import {moveAway} from '../service/companions.ts';
import {noteOperatorChoseThisNode, forgetFailbacks} from '../service/failback.ts';
import {chooseTarget, targetsOf} from '../service/hand-over.ts';
import {trackCommand} from '../service/commands-in-progress.ts';
import {stopRefusal} from '../service/stop-conditions.ts';
import {answer, cause, notice, reply} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import type {CommandSender, Command} from '../../state/commands.ts';
import {onRestart} from './command-start.ts';
import {beginPause} from './pause-poolers.ts';
import {drainServices} from './drain.ts';
import {failBack} from './failback.ts';
import {beginLeave} from './leave.ts';
import {
  updateReadinessRequests,
  endedPreparations,
  isReconnecting,
  lossesOf,
  lossRefusal,
  beginMovePreparation,
  shutdownRefusal,
} from './prepare-move.ts';
import {busy, refuseIfNeeded, redirect} from './refusals.ts';
import {moveInstance, whyDependentNeedsInstance} from '../clones/retire.ts';

type Switch = Command & {readonly verb: 'switch'};
type Restart = Command & {readonly verb: 'restart'};
type Shutdown = Command & {readonly verb: 'shutdown'};

/** Handles `ha switch`. With `--force`, it does not wait for a readiness check. */
export function onSwitch(
  engine: Engine,
  service: ServiceRuntime,
  command: Switch,
  asked: CommandSender,
): void {
  withdrawSwitches(engine, command);
  // A switch to the current node means that the operator wants the service to stay here, so it must
  // not fail back.
  if (command.to === engine.node && service.state === 'STARTED') {
    noteOperatorChoseThisNode(engine, service);
    markDirty(engine, service);
  }
  const waits = command.force !== true && isWorthWaiting(engine, service, command);
  const move = {...asked, command};
  if ((waits && beginMovePreparation(engine, move)) || beginPause(engine, move)) return;
  switchNow(engine, service, command, asked);
}

/**
 * Returns true if the switchover is worth waiting for, and false if it would be refused however
 * ready the other nodes are.
 */
function isWorthWaiting(engine: Engine, service: ServiceRuntime, {to}: Switch): boolean {
  if (whyDependentBlocksStop(engine, service, {moves: true}) ?? stopRefusal(service, false))
    return false;
  if (targetsOf(engine, service, to).some((peer) => isReconnecting(engine, peer))) return true;
  // Wait for a replica that is catching up, or for a node that lacks only a passed check.
  // `chooseTarget` returns a number if some node qualifies apart from its readiness.
  return (
    lacksCurrentReplica(service, to) ||
    typeof chooseTarget(engine, service, to, 'not-ready') === 'number'
  );
}

/**
 * Cancels a waiting switchover of the same service, or a waiting shutdown, because the newest
 * command wins. An operator can thus call off a move by switching to the current node.
 */
function withdrawSwitches(engine: Engine, {service}: Switch): void {
  const replaced = engine.preparing.find(
    ({command}) =>
      command.verb === 'shutdown' || (command.verb === 'switch' && command.service === service),
  );
  if (replaced === undefined) return;
  engine.preparing = engine.preparing.filter((one) => one !== replaced);
  const text = `a later switchover of ${service} has replaced this command`;
  if (replaced.id !== null) reply(engine, replaced.id, answer(exitCodes.busy, text));
  updateReadinessRequests(engine);
}

/**
 * Carries out the switchover. The owner stops the service, verifies with a probe that it is down,
 * and then tells the target node to start it.
 */
function switchNow(
  engine: Engine,
  service: ServiceRuntime,
  command: Switch,
  asked: CommandSender,
): void {
  // Refuse if a running service depends on this one being up on this very node.
  if (refuseIfNeeded(engine, service, {asked, moves: true})) return;
  if (service.state !== 'STARTED') {
    // If another node runs the service, `redirect` has the command forwarded to that node.
    if (!redirect(engine, service, asked)) reply(engine, asked.id, busy(engine, service));
    return;
  }
  // `target` is the index of the chosen node, or a refusal. The last argument is the worst
  // readiness that is accepted.
  const target = chooseTarget(engine, service, command.to, command.force ? 'not-ready' : 'ready');
  const refusal = typeof target === 'number' ? stopRefusal(service, false) : target;
  if (typeof target !== 'number' || refusal !== null) return reply(engine, asked.id, refusal!);
  const node = service.config.nodes[target]!;
  // `losses` describes what a start on the target would lose. The operator must accept that.
  const losses = lossesOf(engine, service, node);
  const unacceptedLoss = command.force || command.acceptsLoss ? null : lossRefusal(losses);
  if (unacceptedLoss !== null) return reply(engine, asked.id, unacceptedLoss);
  if (command.force)
    for (const text of losses) engine.out.push({type: 'progress', id: asked.id, text});
  // A clone (`flex`) runs on several nodes at once. Only its local instance moves, unless that is
  // already moving (`handTo`) or a dependent service could not follow.
  if (service.config.flex !== undefined) {
    const obstacle =
      service.handTo === 0
        ? whyDependentNeedsInstance(engine, service, node)?.detail
        : 'it moves already';
    if (obstacle !== undefined) {
      return reply(engine, asked.id, answer(exitCodes.unsafe, `${command.service}: ${obstacle}`));
    }
    moveInstance(engine, service, target);
    return trackCommand(engine, service, {...asked, verb: 'switch', target: node});
  }
  const why = cause(
    'operator-order',
    [`switch to ${node} by ${asked.actor}`, ...losses].join('; '),
  );
  forgetFailbacks(service);
  const along = moveAway(engine, service, {to: node, why, order: asked.id});
  trackCommand(engine, service, {...asked, verb: 'switch', target: node, along});
}

/**
 * Handles `ha daemon stop`. With `ifReady`, it first makes sure that other nodes are ready to take
 * over the services. That is not needed with `--keep`, which leaves the services running here.
 */
export function onShutdown(engine: Engine, command: Shutdown, asked: CommandSender): void {
  const waits = command.ifReady === true && !command.keep;
  if (!waits) beginLeave(engine, command, asked);
  else if (!beginMovePreparation(engine, {...asked, command})) shutDownNow(engine, command, asked);
}

/** Begins the shutdown, unless a service has no ready node to move to or would lose data. */
function shutDownNow(engine: Engine, command: Shutdown, asked: CommandSender): void {
  const refusal = shutdownRefusal(engine, {...asked, command});
  if (refusal === null) beginLeave(engine, command, asked);
  else reply(engine, asked.id, refusal);
}

/** Carries out the planned moves whose wait is over. Called once per turn. */
export function tendPlannedMoves(engine: Engine): void {
  if (engine.preparing.length === 0) return;
  for (const {id, actor, command, phase} of endedPreparations(engine)) {
    // A restart pauses the poolers itself, once it is certain that it will not be refused.
    if (phase === 'readiness' && beginPause(engine, {id, actor, command})) continue;
    const before = engine.out.length;
    if (command.verb === 'drain') drainServices(engine, {id, actor}, command);
    else if (command.verb === 'shutdown') shutDownNow(engine, command, {id: id!, actor});
    // A switchover without a request id is an automatic failback.
    else if (id === null && command.verb === 'switch') failBack(engine, command);
    else resumeCommand(engine, command, {id: id!, actor}, phase === 'databases');
    logRefusal(engine, before);
  }
  updateReadinessRequests(engine);
}

/** Carries out a switchover or restart after its wait, unless the service has been removed. */
function resumeCommand(
  engine: Engine,
  command: Switch | Restart,
  asked: CommandSender,
  isPaused: boolean,
): void {
  const service = engine.byName.get(command.service);
  const missing = answer(exitCodes.noSuch, `the service ${command.service} no longer exists`);
  if (service === undefined) reply(engine, asked.id, missing);
  else if (command.verb === 'switch') switchNow(engine, service, command, asked);
  else onRestart(engine, service, {...command, ...(isPaused && {isPaused})}, asked);
}

/**
 * Logs the refusals among the engine's outputs from the index `from` on, because the operator's
 * command may no longer be waiting for the reply.
 */
function logRefusal(engine: Engine, from: number): void {
  for (const effect of engine.out.slice(from)) {
    if (effect.type !== 'reply' || effect.answer.exit === exitCodes.done) continue;
    notice(engine, 'warning', null, cause('move-refused', effect.answer.text));
  }
}
