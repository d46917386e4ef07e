/**
 * Services with `hard_affinity` must run on the same node, so they move together. If one of them
 * can not move, none of them moves. A dependent service is stopped before the service that it
 * needs, and is started after that service.
 */

import {isDisasterNode} from '../../config/times/sites.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {announceService} from '../../state/claims.ts';
import {answer, cause, reply} from '../../state/emit.ts';
import {endHandOver, handOver, withdrawHandOver} from './hand-over.ts';
import {sendEvent} from './machine.ts';
import {isOnItsWay, orderBudgetMs, runnerOf} from './orders.ts';
import {companionsOf} from '../placement/relations.ts';
import type {ServiceRuntime} from '../../state/service.ts';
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
  advance(engine, move);
  return along;
}

/** Continues the moves that have begun. Called in each turn. */
export function continueMoves(engine: Engine): void {
  for (const move of engine.moves.splice(0)) {
    if (isUnderWay(engine, move)) engine.moves.push(move);
  }
}

function isUnderWay(engine: Engine, move: GroupMove): boolean {
  const [first, ...along] = membersOf(engine, move);
  if (first === undefined || along.length === 0) return false;
  if (!move.isHanded) {
    const stuck = [first, ...along].find((one) => isStuck(one, first));
    if (stuck === undefined) advance(engine, move);
    else giveUp(engine, move, stuck);
    return stuck === undefined;
  }
  if (first.handTo !== 0) return true;
  const runner = runnerOf(engine, first);
  const isPassing = first.ordered.kind !== null || isOnItsWay(engine, first);
  if (runner === null && isPassing) return true;
  if (runner !== move.to) {
    for (const one of along) {
      if (runner === null || !follow(engine, one, runner)) comeBack(engine, one);
    }
  }
  const isOver = along.every(({handTo}) => handTo === 0);
  // All services have moved. Mark the main service for another evaluation, so that a command that
  // is waiting for the move gets its response.
  if (isOver) markDirty(engine, first);
  return !isOver;
}

/**
 * True if the state of the service `one` forces a group move to be given up. `first` is the service
 * that the others move along with, and it must still be STARTED. Each of the others must be STARTED
 * or STOPPING, or have begun its handover.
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
function advance(engine: Engine, move: GroupMove): void {
  const members = membersOf(engine, move);
  const budgetMs = members.reduce((sum, one) => sum + orderBudgetMs(one), 0);
  for (const service of members) {
    const {state, handTo, config, takenOverAtMs} = service;
    if (state !== 'STARTED' || handTo !== 0 || companionsOf(engine, service).length > 0) continue;
    handOver(engine, service, config.nodes.indexOf(move.to));
    // Automatic takeovers are rate-limited, counted from `takenOverAtMs`. `handOver` has just
    // cleared that field, because an operator's move resets the limit. But `clients-elsewhere` is
    // an automatic move, made because clients can not reach this node. So restore the field.
    if (move.why.reason === 'clients-elsewhere') service.takenOverAtMs = takenOverAtMs;
    if (config.name === move.first) move.isHanded = true;
    else service.handUntilMs = engine.nowMs + budgetMs;
    sendEvent(engine, service, {type: 'stop', failed: false, cause: causeOf(move, service)});
  }
}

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
function giveUp(engine: Engine, move: GroupMove, stuck: ServiceRuntime): void {
  const {first, along, order} = move;
  for (const name of along) {
    const one = engine.byName.get(name);
    if (one !== undefined) comeBack(engine, one);
  }
  if (order === null || !engine.orders.delete(order)) return;
  const {name} = stuck.config;
  const text =
    `${first} was not moved, because ${name} is ${stuck.state} here. To see why: ha explain ` +
    name;
  reply(engine, order, answer(exitCodes.failed, text));
}

/**
 * Redirects the handover of `service` to `runner`, the node where the main service of its group has
 * started instead of on the planned target. Without the handover, a `runner` at the other site
 * would not start `service` until an operator ordered it. Returns false if the handover can not be
 * redirected.
 */
function follow(engine: Engine, service: ServiceRuntime, runner: NodeName): boolean {
  const index = service.config.nodes.indexOf(runner);
  if (runner === engine.node || index === -1 || service.handTo === 0) return false;
  if (service.handTo !== index + 1) {
    service.handTo = index + 1;
    service.handUntilMs = engine.nowMs + orderBudgetMs(service);
    announceService(engine, service);
  }
  return true;
}

function comeBack(engine: Engine, service: ServiceRuntime): void {
  if (service.handTo === 0) return;
  const {config} = service;
  // Cancel the handover, so that the service can start on this node again. `endHandOver` is enough
  // if this node starts the service automatically. If it does not, for example at a disaster site,
  // use `withdrawHandOver`, which also requests the start.
  const startsByRule = config.orchestrate === 'ha' && !isDisasterNode(config, engine.node);
  if (startsByRule) endHandOver(engine, service);
  else withdrawHandOver(engine, service);
  markDirty(engine, service);
}

function membersOf(engine: Engine, {first, along}: GroupMove): readonly ServiceRuntime[] {
  return [first, ...along].flatMap((name) => engine.byName.get(name) ?? []);
}
