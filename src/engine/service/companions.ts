/**
 * Moves a group of services to another node. Services that are tied by `hard_affinity`, called
 * *companions*, must run on the same node, so they move together, and if one of them cannot move,
 * none of them moves. A dependent service is stopped before the service that it needs, and is
 * started after that service.
 *
 * For example, `web` has `hard_affinity = db`, and `db` is moved to node2. In the first phase, this
 * node stops `web` and then `db`, and hands each over to node2. In the second phase, it waits to
 * see where `db` starts. If that is not node2, `web` follows `db` or starts here again.
 *
 * In a `GroupMove`, `first` is the main service, which stops last, and `along` lists its
 * companions. `isHanded` becomes true when the main service begins to stop. `order` is the id of
 * the operator's command that waits for the move, if any. A service's `handTo` is nonzero while it
 * is being handed over to another node (hand-over.ts).
 */

import {isDisasterNode} from '../../config/times/sites.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {announceService} from '../../state/reports.ts';
import {answer, cause, reply} from '../../state/emit.ts';
import {endHandOver, beginHandOver, cancelHandOverAndRestart} from './hand-over.ts';
import {sendEvent} from './machine.ts';
import {isServiceInTransit, peerRunningService} from './whereabouts.ts';
import {moveBudgetMs} from './commands-in-progress.ts';
import {companionsOf} from '../placement/relations.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {endFenceCooldown} from '../../state/fences.ts';
import {markDirty, type Engine, type GroupMove} from '../../state/state.ts';

/**
 * Moves a service to the node `to`, together with the services that must run on the same node.
 * Returns the names of these other services.
 */
export function moveAway(
  engine: Engine,
  service: ServiceRuntime,
  {to, why, order}: Pick<GroupMove, 'to' | 'why' | 'order'>,
): readonly ServiceName[] {
  const along = companionsOf(engine, service).map(({config}) => config.name);
  const move = {first: service.config.name, along, to, why, order, isHanded: false};
  if (along.length > 0) engine.moves.push(move);
  stopNextMembers(engine, move);
  return along;
}

/** Continues the group moves that are in progress. The engine calls this in every step. */
export function continueMoves(engine: Engine): void {
  for (const move of engine.moves.splice(0)) {
    if (continueMove(engine, move)) engine.moves.push(move);
  }
}

/**
 * Advances one group move, and returns true if it is still in progress. If the main service ends up
 * somewhere other than the planned target, its companions are redirected to follow it.
 */
function continueMove(engine: Engine, move: GroupMove): boolean {
  const [first, ...along] = membersOf(engine, move);
  if (first === undefined || along.length === 0) return false;
  // In the first phase, the group's services are stopped one after the other.
  if (!move.isHanded) {
    const stuck = [first, ...along].find((one) => isStuck(one, first));
    if (stuck === undefined) stopNextMembers(engine, move);
    else abortMove(engine, move, stuck);
    return stuck === undefined;
  }
  // In the second phase, wait until the main service runs on a peer (`runner`) or its move has
  // failed.
  if (first.handTo !== 0) return true;
  const runner = peerRunningService(engine, first);
  const isInTransit = first.pendingStart.kind !== null || isServiceInTransit(engine, first);
  if (runner === null && isInTransit) return true;
  // If the main service has not arrived at the target, its companions follow it or start here
  // again.
  if (runner !== move.to) {
    for (const one of along) {
      if (runner === null || !redirectHandOver(engine, one, runner)) cancelHandOver(engine, one);
    }
  }
  const isOver = along.every(({handTo}) => handTo === 0);
  // All services have moved. Mark the main service for another evaluation, so that a command that
  // is waiting for the move gets its response.
  if (isOver) markDirty(engine, first);
  return !isOver;
}

/**
 * Returns true if the state of the service `one` forces a group move to be aborted. `first` is the
 * main service, and it must still be STARTED. Each of the others must be STARTED or STOPPING, or
 * have begun its handover.
 */
function isStuck(one: ServiceRuntime, first: ServiceRuntime): boolean {
  const {state, handTo} = one;
  if (one === first) return state !== 'STARTED';
  return handTo === 0 && state !== 'STARTED' && state !== 'STOPPING';
}

/**
 * Takes the next step of a group move: stops the group's services and hands them over. A service is
 * skipped for now if another service on this node still depends on it.
 */
function stopNextMembers(engine: Engine, move: GroupMove): void {
  const members = membersOf(engine, move);
  const budgetMs = members.reduce((sum, one) => sum + moveBudgetMs(one), 0);
  for (const service of members) {
    const {state, handTo, config, takenOverAtMs} = service;
    // `companionsOf` returns only the dependent services that are still active on this node.
    if (state !== 'STARTED' || handTo !== 0 || companionsOf(engine, service).length > 0) continue;
    beginHandOver(engine, service, config.nodes.indexOf(move.to));
    // Automatic takeovers are rate-limited, counted from `takenOverAtMs`. `beginHandOver` has just
    // cleared that field, because an operator's move resets the limit. But `clients-elsewhere` is
    // an automatic move, made because clients cannot reach this node, so restore the field.
    if (move.why.reason === 'clients-elsewhere') service.takenOverAtMs = takenOverAtMs;
    if (move.order !== null) endFenceCooldown(engine, move.to);
    if (config.name === move.first) move.isHanded = true;
    // A companion starts only after the main service, so it gets the time of the whole group.
    else service.handUntilMs = engine.nowMs + budgetMs;
    sendEvent(engine, service, {type: 'stop', failed: false, cause: causeOf(move, service)});
  }
}

/** Returns the reason to record for the stop of one service of the group. */
function causeOf({first, to, why}: GroupMove, {config}: ServiceRuntime): Cause {
  if (config.name === first) return why;
  return cause(
    why.reason,
    `this service must run on the same node as ${first}, which is moving to ${to}`,
  );
}

/**
 * Aborts a group move. The main service has not been stopped yet and stays here. Any other service
 * of the group that was already stopped is started here again.
 */
function abortMove(engine: Engine, move: GroupMove, stuck: ServiceRuntime): void {
  const {first, along, order} = move;
  for (const name of along) {
    const one = engine.byName.get(name);
    if (one !== undefined) cancelHandOver(engine, one);
  }
  if (order === null || !engine.commandsInProgress.delete(order)) return;
  const {name} = stuck.config;
  const text =
    `${first} was not moved, because ${name} is ${stuck.state} here. To see why: ha explain ` +
    name;
  reply(engine, order, answer(exitCodes.failed, text));
}

/**
 * Redirects the handover of `service` to `runner`, the node where the main service of its group has
 * started instead of on the planned target. Without the handover, a `runner` at the other site
 * would not start `service` until an operator requested it. Returns false if the handover cannot be
 * redirected.
 */
function redirectHandOver(engine: Engine, service: ServiceRuntime, runner: NodeName): boolean {
  const index = service.config.nodes.indexOf(runner);
  if (runner === engine.node || index === -1 || service.handTo === 0) return false;
  // `handTo` is the target's position in `nodes`, counted from 1.
  if (service.handTo !== index + 1) {
    service.handTo = index + 1;
    service.handUntilMs = engine.nowMs + moveBudgetMs(service);
    announceService(engine, service);
  }
  return true;
}

/** Cancels the handover of a companion, so that it starts on this node again. */
function cancelHandOver(engine: Engine, service: ServiceRuntime): void {
  if (service.handTo === 0) return;
  const {config} = service;
  // `endHandOver` is enough if this node starts the service automatically. If it does not, for
  // example at a disaster recovery site, use `cancelHandOverAndRestart`, which also requests the
  // start.
  const startsByRule = config.orchestrate === 'ha' && !isDisasterNode(config, engine.node);
  if (startsByRule) endHandOver(engine, service);
  else cancelHandOverAndRestart(engine, service);
  markDirty(engine, service);
}

/** Returns the services of the group, with the main service first. */
function membersOf(engine: Engine, {first, along}: GroupMove): readonly ServiceRuntime[] {
  return [first, ...along].flatMap((name) => engine.byName.get(name) ?? []);
}
