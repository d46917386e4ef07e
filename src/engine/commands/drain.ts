/**
 * Handles `ha drain`, which makes a node move its services to other nodes and accept no new ones.
 * The operator usually wants to power the machine off next, so the reply is sent only when all
 * moves have finished, and lists where each service now runs.
 *
 * A service with `flex` is a clone, which runs on several nodes and leaves a drained node by itself
 * (clones/retire.ts). The dead time is how long a peer must be unreachable before it counts as
 * failed.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {ordersMax} from '../../base/common/limits.ts';
import type {Accepting} from '../../base/common/readiness.ts';
import type {Answer, CommandSender} from '../../state/commands.ts';
import {answer, cause, reply} from '../../state/emit.ts';
import {orderingDelayMs} from '../service/children-first.ts';
import {moveAway} from '../service/companions.ts';
import {chooseTarget} from '../service/hand-over.ts';
import {ranHere} from '../service/machine.ts';
import {isServiceInTransit, peerRunningService} from '../service/whereabouts.ts';
import {moveBudgetMs, tooManyCommandsAnswer} from '../service/commands-in-progress.ts';
import {isUpState, stateOn} from '../placement/relations.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine, Drain} from '../../state/state.ts';
import {lossesOf, lossRefusal, beginMovePreparation} from './prepare-move.ts';
import {whyInstanceStays} from '../clones/retire.ts';
import {countInstances} from '../../state/instances.ts';
import {isDown} from '../../state/reports.ts';

/**
 * How many dead times the reply waits if all moves have ended but a moved service does not run on
 * any node yet.
 */
const arrivalDeadTimes = 2;

/** Returns a refusal if too many drain commands are already in progress, otherwise null. */
export function drainRefusal(engine: Engine): Answer | null {
  return engine.drains.length + engine.preparing.length < ordersMax
    ? null
    : tooManyCommandsAnswer();
}

/** Who requested the drain. `id` is null if no command on this node is waiting for a reply. */
type DrainRequest = Pick<Drain, 'id'> & Pick<CommandSender, 'actor'>;

/**
 * Begins to drain this node. The services move once the peers have checked their readiness, or at
 * once if there is nothing to wait for.
 */
export function beginDrain(
  engine: Engine,
  asked: DrainRequest,
  {acceptsLoss}: Accepting = {},
): void {
  const command = {verb: 'drain', ...(acceptsLoss && {acceptsLoss})} as const;
  if (!beginMovePreparation(engine, {...asked, command})) drainServices(engine, asked, command);
}

/**
 * Moves the services that another node can take over. The others continue to run here. The drain is
 * then recorded in `engine.drains` until its reply is sent.
 */
export function drainServices(engine: Engine, asked: DrainRequest, {acceptsLoss}: Accepting): void {
  if (engine.facts.drained === null) {
    const text = `${engine.node} was undrained before its services moved`;
    if (asked.id !== null) reply(engine, asked.id, answer(exitCodes.failed, text));
    return;
  }
  // Sort the services into those that move and those that stay. `staying` and `losses` collect
  // messages for the reply.
  const why = cause('node-drained', `drained by ${asked.actor}`);
  const staying: string[] = [];
  const losses: string[] = [];
  const moving: ServiceRuntime[] = [];
  for (const service of servicesInMoveOrder(engine)) {
    const {state, config} = service;
    if (moving.includes(service)) continue;
    const mayRun = state === 'UNKNOWN' && ranHere(engine, service);
    if (['FROZEN_START', 'STARTING', 'STOP_FAILED'].includes(state) || mayRun) {
      staying.push(`${config.name} was not moved, because it is ${state} on this node`);
    }
    if (state !== 'STARTED') continue;
    if (config.flex !== undefined) {
      // A clone's instance leaves a drained node by itself (clones/retire.ts), so it counts as
      // moving. Only a dry run, in which no other node reacts, must predict whether it would stay.
      const reasonToStay = engine.isDryRun ? whyInstanceStays(engine, service) : null;
      if (reasonToStay === null) moving.push(service);
      else staying.push(`${config.name} stays: ${reasonToStay}`);
      continue;
    }
    // `target` is the index of the chosen node, or a refusal. A move that would lose data needs the
    // operator's consent.
    const target = chooseTarget(engine, service, null, 'ready');
    const needsConsent = typeof target === 'number' && acceptsLoss !== true;
    const lost = needsConsent ? lossesOf(engine, service, config.nodes[target]!) : [];
    if (lost.length > 0) {
      losses.push(...lost);
      const way = `To accept that, run: ha switch ${config.name} --yes`;
      staying.push(`${config.name} stays: ${lost.join('; ')}. ${way}`);
    } else if (typeof target === 'number') {
      const along = moveAway(engine, service, {to: config.nodes[target]!, why, order: null});
      moving.push(service, ...along.flatMap((name) => engine.byName.get(name) ?? []));
    } else if (followsLeavingClone(engine, service)) moving.push(service);
    else {
      const stays = `${config.name} stays${parentWarning(service)}: ${target.text}`;
      staying.push(`${stays}. To stop it instead, run: ha stop ${config.name}`);
    }
  }
  // The reply is sent by `deadlineMs` at the latest. `awaitsArrivalUntilMs` limits the wait for
  // services that have stopped here but have not started elsewhere.
  const drain: Drain = {
    id: asked.id,
    moving: moving.map(({config}) => config.name),
    staying,
    losses,
    deadlineMs:
      engine.nowMs +
      2 * Math.max(0, ...moving.map((one) => moveBudgetMs(one) + orderingDelayMs(engine, one))),
    awaitsArrivalUntilMs: engine.nowMs + arrivalDeadTimes * engine.config.timing.deadMs,
  };
  engine.drains = [...engine.drains, drain];
  replyToFinishedDrains(engine);
}

/**
 * Returns true if the service depends on a clone that is leaving this node, so that a target for
 * the service may become available later.
 */
function followsLeavingClone(engine: Engine, {config}: ServiceRuntime): boolean {
  return config.placement.hardAffinity
    .flatMap((name) => engine.byName.get(name) ?? [])
    .some((one) => one.config.flex !== undefined && isLeaving(engine, one));
}

/** Returns true if the service, or the clone's local instance, is still moving off this node. */
function isLeaving(engine: Engine, service: ServiceRuntime): boolean {
  const {state, config} = service;
  if (isServiceInTransit(engine, service)) return true;
  if (config.flex === undefined) return false;
  return (
    state === 'STOPPING' || (state === 'STARTED' && whyInstanceStays(engine, service) === null)
  );
}

/**
 * Returns where a moved service now runs. Returns null if it has not arrived anywhere, or if it is
 * a clone with fewer than `flex_min` instances.
 */
function whereItRunsNow(engine: Engine, service: ServiceRuntime): string | null {
  const {flex} = service.config;
  if (flex === undefined) return peerRunningService(engine, service);
  const {up} = countInstances(engine, service);
  return isDown(service.state) && up.length >= flex.min ? up.join(', ') || 'no node' : null;
}

/** Returns the line of the reply for a service that should have moved but has not arrived. */
function whyNotMoved(engine: Engine, service: ServiceRuntime): string {
  const {state, config} = service;
  const isClone = config.flex !== undefined;
  if (isClone && state === 'STARTED')
    return `${config.name} stays: ${whyInstanceStays(engine, service)}`;
  const lack = isClone ? 'has too few instances' : 'is not running on any node';
  const what = state === 'STOPPED' ? lack : `is ${state} here`;
  return `${config.name} ${what}. To see why, run: ha explain ${config.name}`;
}

/**
 * Returns the services in the order in which to move them. A service with a `hard_affinity` to
 * another running service comes last, because moving that other service takes it along.
 */
function servicesInMoveOrder(engine: Engine): readonly ServiceRuntime[] {
  const followsAnother = ({config}: ServiceRuntime): boolean =>
    config.placement.hardAffinity.some((name) => isUpState(stateOn(engine, name, engine.node)));
  return engine.services.toSorted(
    (one, other) => Number(followsAnother(one)) - Number(followsAnother(other)),
  );
}

/** Replies to the drain commands that have finished. Called at each heartbeat. */
export function replyToFinishedDrains(engine: Engine): void {
  if (engine.drains.length === 0) return;
  engine.drains = engine.drains.filter((drain) => !replyIfFinished(engine, drain));
}

/**
 * Replies to the drain command if the drain is complete or has timed out. Returns true if the drain
 * can be forgotten, because the reply was sent or no command on this node waits for one.
 */
function replyIfFinished(engine: Engine, drain: Drain): boolean {
  if (drain.id === null) return true;
  const {nowMs, node, config} = engine;
  const services = drain.moving.flatMap((name) => engine.byName.get(name) ?? []);
  const head = `${node} is drained`;
  const isMoving = services.some((service) => isLeaving(engine, service));
  if (isMoving) drain.awaitsArrivalUntilMs = nowMs + arrivalDeadTimes * config.timing.deadMs;
  const places = services.map((service) => ({service, runner: whereItRunsNow(engine, service)}));
  const awaitsArrival =
    places.some(({runner}) => runner === null) && nowMs < drain.awaitsArrivalUntilMs;
  if (isMoving || awaitsArrival) {
    if (nowMs < drain.deadlineMs) return false;
    const text = `${head}, but some services are still moving. To see the progress, run: ha status`;
    reply(engine, drain.id, answer(exitCodes.running, text));
    return true;
  }
  const moved = places.map(({service, runner}) =>
    runner === null ? whyNotMoved(engine, service) : `${service.config.name} runs on ${runner}`,
  );
  const isComplete = drain.staying.length === 0 && places.every(({runner}) => runner !== null);
  const text = [head, ...moved, ...drain.staying].join('\n');
  const end =
    lossRefusal(drain.losses) ?? answer(isComplete ? exitCodes.done : exitCodes.failed, text);
  reply(engine, drain.id, {...end, text});
  return true;
}

/** Returns a warning for a staying service that has parents, or an empty string. */
function parentWarning({config}: ServiceRuntime): string {
  return config.placement.parents.length === 0
    ? ''
    : ' (if a parent moves, it is down until ha undrain)';
}
