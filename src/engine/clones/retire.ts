/**
 * Removes a clone's instance from this node, because of a switchover, a drain or a surplus of
 * instances. The replacement instance starts first if `flex_max` leaves room for both. Services
 * that depend on the instance move away before it stops.
 *
 * A clone is a service that runs on several nodes, and the "successor" is the node that is to run
 * the replacement instance. While the instance is moving, `service.handTo` is the successor's
 * position in `nodes`, counted from 1. Otherwise it is 0. A `Cause` is a reason with a message for
 * the status.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {censusOf, peersOf} from '../../ownership/instance.ts';
import {peersLackingDirectives} from '../directives/exchange.ts';
import {isAble} from '../placement/candidates.ts';
import {isUpState} from '../placement/relations.ts';
import {moveAway} from '../service/companions.ts';
import {chooseTarget, endHandOver, firstObstacle, beginHandOver} from '../service/hand-over.ts';
import {sendEvent} from '../service/machine.ts';
import {isUnderFreeze} from '../service/moved-by-hand.ts';
import {announceService} from '../../state/reports.ts';
import {cause} from '../../state/emit.ts';
import {instanceOn} from '../../state/instances.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, markDirty, type Engine} from '../../state/state.ts';
import {dependentsOn, isSurplus, stayingOthers} from './instance-count.ts';

/**
 * Advances the removal of the instance, if one is due. Called for each service that is STARTED on
 * this node.
 */
export function advanceInstanceRemoval(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): void {
  if (service.config.flex === undefined || service.state !== 'STARTED') return;
  // `service.waiting` is shown in the status. Clear the reasons that this file sets, because they
  // are determined again below.
  const ownReasons = ['hand-over-pending', 'too-few-instances', 'node-drained'];
  if (ownReasons.includes(service.waiting?.reason ?? '')) service.waiting = null;
  const why = advanceRemoval(engine, service, reading);
  if (why === null) return;
  if (ownReasons.includes(why.reason)) service.waiting ??= why;
  // Poll once per beat, because not every awaited event changes the state of this service.
  const againMs = engine.nowMs + engine.config.timing.beatMs;
  service.waitUntilMs = Math.min(service.waitUntilMs ?? Infinity, againMs);
}

/** Takes the next step of the removal. Returns what the instance is waiting for, or null. */
function advanceRemoval(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): Cause | null {
  if (engine.nowMs >= (service.handUntilMs ?? Infinity)) endHandOver(engine, service);
  if (engine.leaving !== 'no') return null;
  // After a stall of this daemon, its knowledge of the other nodes may be out of date.
  if (reading.own.stalled) return cause('stalled', 'the other instances are not known');
  if (service.handTo !== 0) return continueMove(engine, service, reading);
  if (isUnderFreeze(engine, service)) return null;
  if (engine.facts.drained !== null) return leaveDrained(engine, service);
  if (service.plan !== null || !isSurplus(engine, service)) return null;
  const where = stayingOthers(engine, service).join(', ') || 'no node';
  const detail = `flex_target = ${service.config.flex!.target}, and it also runs on ${where}`;
  return stopAfterDependents(engine, service, {
    why: cause('surplus-instance', detail),
    successor: null,
  });
}

/** Begins to move the instance to the node with this index in `nodes`. */
export function moveInstance(engine: Engine, service: ServiceRuntime, successor: number): void {
  beginHandOver(engine, service, successor);
  announceService(engine, service);
  markDirty(engine, service);
}

/**
 * Continues a move that has begun. The local instance stops once the successor runs, or earlier if
 * `flex_max` has no room for both. Returns what the instance is waiting for, or null.
 */
function continueMove(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): Cause | null {
  const successor = service.config.nodes[service.handTo - 1] ?? engine.node;
  const peer = engine.peers.get(successor);
  const state = peer === undefined ? 'UNKNOWN' : instanceOn(engine, service, successor);
  const isUp = isUpState(state);
  const canStillStart =
    state === 'STARTING' || (peer !== undefined && isAble(engine, service, peer));
  // Cancel the move if the successor cannot start. On a drained node, also cancel it once the
  // successor runs, because the drain has its own conditions for the stop.
  if (isUp ? engine.facts.drained !== null : !canStillStart) {
    endHandOver(engine, service);
    return advanceRemoval(engine, service, reading);
  }
  // These are the peers, other than the successor, that may run an instance.
  const otherInstances = [...censusOf({engine, service, reading}).holders.keys()].filter(
    (one) => one !== peer,
  );
  // The 2 stands for the local instance and its replacement.
  const hasRoom = state !== 'STOPPED' || otherInstances.length + 2 <= service.config.flex!.max;
  if (!isUp && hasRoom && !engine.isDryRun)
    return leavingCause(`it stops when ${successor} runs it`);
  const why = cause('operator-order', `the instance moves to ${successor}`);
  return stopAfterDependents(engine, service, {why, successor});
}

/** Stops or moves the instance on a drained node. Returns what it is waiting for, or null. */
function leaveDrained(engine: Engine, service: ServiceRuntime): Cause | null {
  const next = nextDrainStep(engine, service);
  if (next === 'stop') {
    const why = cause('node-drained', `drained by ${engine.facts.drained!.by}`);
    return stopAfterDependents(engine, service, {why, successor: null});
  }
  if (typeof next !== 'number') return next;
  moveInstance(engine, service, next);
  return null;
}

/** Returns why the running instance stays on this drained node, or null if it is leaving. */
export function whyInstanceStays(engine: Engine, service: ServiceRuntime): string | null {
  if (service.handTo !== 0) return null;
  if (engine.facts.drained === null) return `${engine.node} was undrained`;
  if (isUnderFreeze(engine, service)) return 'a freeze holds it';
  const next = nextDrainStep(engine, service);
  return typeof next === 'object' && next.reason !== 'hand-over-pending' ? next.detail : null;
}

/**
 * Decides what a drain does next with the instance. Returns 'stop', the index of the node to which
 * it moves, or the reason to wait.
 */
function nextDrainStep(engine: Engine, service: ServiceRuntime): 'stop' | number | Cause {
  const {name, nodes, flex} = service.config;
  const peers = peersOf(engine, service).filter((peer) => isAlive(peer) && peer.proven);
  // Two nodes that are drained at once must know of each other's drain. Otherwise each would rely
  // on the other's instance. So wait for a peer that has not yet stored all directives that this
  // node has, and for a peer whose own instance is moving.
  const unaware = peersLackingDirectives(engine, engine.standing.record.mark);
  const busy = peers.find(
    (peer) => unaware.includes(peer) || (reportOf(service, peer)?.handTo ?? 0) !== 0,
  );
  // Wait for the readiness checks that this node has requested from its peers.
  if (service.ready.asks) return leavingCause('the other nodes check whether they are ready');
  if (busy !== undefined && !engine.isDryRun) return leavingCause(`it waits for ${busy.name}`);
  // Look for a successor only if the other instances fall short of `flex_target`. If two drained
  // nodes both need one, the node that comes first in `nodes` moves first.
  const count = stayingOthers(engine, service).length;
  const successor = count < flex!.target ? chooseTarget(engine, service, null, 'ready') : null;
  if (typeof successor === 'number') {
    const first = peers.find(
      (peer) => peer.drained && !peer.frozen && reportOf(service, peer)?.state === 'STARTED',
    );
    const isSecond = first !== undefined && nodes.indexOf(first.name) < nodes.indexOf(engine.node);
    if (isSecond) return cause('node-drained', `the instance on ${first.name} moves first`);
    return whyDependentNeedsInstance(engine, service, nodes[successor]!) ?? successor;
  }
  if (count >= flex!.min) return whyDependentNeedsInstance(engine, service, null) ?? 'stop';
  const way = `To stop it anyway: ha stop ${name} --node ${engine.node}`;
  const left = `flex_min = ${flex!.min}, but ${count} would be left, and no spare is ready`;
  return cause('too-few-instances', `${left}. ${way}`);
}

/**
 * Returns why the instance must stay for a dependent service, or null. That is the case if the
 * dependent can move neither to `successor` nor to any other node.
 */
export function whyDependentNeedsInstance(
  engine: Engine,
  service: ServiceRuntime,
  successor: NodeName | null,
): Cause | null {
  const peer = successor === null ? undefined : engine.peers.get(successor);
  for (const one of dependentsOn(engine, service, engine.node)) {
    const {state, config} = one;
    if (state === 'STOPPING' || isMoving(engine, one)) continue;
    const mustStay = cause('node-drained', `${config.name} needs it on this node, and cannot move`);
    if (state !== 'STARTED') return mustStay;
    // A dependent clone is no obstacle if there is a successor. Otherwise it has to leave first.
    if (config.flex !== undefined) {
      if (successor !== null) continue;
      return whyInstanceStays(engine, one) === null
        ? leavingCause(`${config.name} leaves first`)
        : mustStay;
    }
    // Any other dependent needs a node that is ready now, or must be able to follow to `successor`.
    if (typeof chooseTarget(engine, one, null, 'ready') === 'number') continue;
    if (peer === undefined || firstObstacle(engine, [service, one], peer) !== null) return mustStay;
  }
  return null;
}

/**
 * Moves the dependent services away, and stops the instance once they have left. A dependent that
 * cannot be moved is stopped later by its `hard_affinity` rule.
 */
function stopAfterDependents(
  engine: Engine,
  service: ServiceRuntime,
  {why, successor}: {readonly why: Cause; readonly successor: NodeName | null},
): Cause | null {
  const dependents = dependentsOn(engine, service, engine.node);
  for (const one of dependents) {
    const {nodes, flex} = one.config;
    if (one.state !== 'STARTED' || flex !== undefined || isMoving(engine, one)) continue;
    const target = chooseTarget(engine, one, null, 'ready');
    const to =
      typeof target === 'number' ? nodes[target] : nodes.find((node) => node === successor);
    if (to !== undefined) moveAway(engine, one, {to, why, order: null});
  }
  const first = dependents.find((one) => one.state === 'STOPPING' || isMoving(engine, one));
  if (first !== undefined && !engine.isDryRun)
    return leavingCause(`${first.config.name} stops first`);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  return null;
}

/** Returns true if the service is part of a switchover that is in progress. */
function isMoving({moves}: Engine, {config: {name}}: ServiceRuntime): boolean {
  return moves.some(({first, along}) => first === name || along.includes(name));
}

function leavingCause(what: string): Cause {
  return cause('hand-over-pending', `the instance is leaving this node: ${what}`);
}
