/**
 * The parent's side of the order. It announces STOPPING, which makes its children stop on whatever
 * node (follow-parents.ts), and holds its own stop back until they are down. It still runs
 * meanwhile, so all that would stop it for safety ends the wait.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import type {Cause, ServiceState} from '../../base/common/words.ts';
import {
  beginWaitMs,
  childrenWaitMs,
  startsMs,
  tiesToChildren,
  withAncestors,
  type Tie,
} from '../../config/service/order.ts';
import type {Reading} from '../../ownership/evidence.ts';
import {findRival} from '../../ownership/rival.ts';
import {parentState} from '../placement/parent-state.ts';
import {stopsChild} from '../placement/parents-down.ts';
import {isUpState, presentState} from '../placement/relations.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {abortSide, requestProbe, startPlan} from './plans.ts';

const safetyReasons: ReadonlySet<ReasonCode> = new Set([
  'lease-lost',
  'higher-epoch',
  'reservation-lost',
]);

/** The stop of a suspended service waits at most this long for the guard to kill it, ms. */
const killMsMax = 2_000;

/**
 * Begins the stop of a service that has just gone from the state `from` to STOPPING. A suspended
 * one waits too, until its processes are killed: a stop command must not wake them.
 */
export function beginStop(
  engine: Engine,
  service: ServiceRuntime,
  from: ServiceState,
  why: Cause,
): void {
  const {nowMs, config} = engine;
  const waitMs = childrenWaitMs(config.services, service.config.name);
  if (service.handUntilMs !== null) service.handUntilMs += orderDelayMs(engine, service);
  const isFree = waitMs === 0 || !isUpState(from) || safetyReasons.has(why.reason);
  if (isFree && service.lease.suspension === null) {
    startPlan(engine, service, {type: 'stop', cause: why});
    return;
  }
  // Whether there is a child to wait for shows only after the command has reached all services.
  abortSide(engine, service);
  service.plan = {
    id: '',
    kind: 'stop',
    startedMs: nowMs,
    budgetMs: waitMs,
    repair: false,
    aborted: false,
    isHeld: true,
  };
  service.progress = null;
  persistChanged(engine, service);
}

/** How long its relatives can delay the move of a service. Its parents may move as well. */
export function orderDelayMs({config: {services}}: Engine, {config}: ServiceRuntime): number {
  const line = withAncestors(services, config);
  const waitMs = Math.max(...line.map(({name}) => childrenWaitMs(services, name)));
  return line.length === 1 ? waitMs : waitMs + 2 * startsMs(line.slice(1));
}

export interface Review {
  readonly leaseLost: boolean;
  readonly reading: Reading;
}

/** Lets a stop that was held back begin, once it has nothing to wait for. */
export function awaitChildren(engine: Engine, service: ServiceRuntime, review: Review): void {
  const {plan, config} = service;
  if (plan?.isHeld !== true) return;
  const {nowMs} = engine;
  if (service.lease.suspension?.endedBy === null && nowMs < plan.startedMs + killMsMax) {
    service.waitUntilMs = plan.startedMs + killMsMax;
    return;
  }
  service.lease.endSuspension();
  const {nodeLease} = review.reading;
  const children = awaitedChildren(engine, service, review.reading);
  const limitOf = ({state}: Child): number =>
    plan.startedMs + (state === 'STARTED' ? beginWaitMs : plan.budgetMs);
  const awaited = children.find((child) => nowMs < limitOf(child));
  const danger = dangerOf(engine, service, review);
  if (awaited !== undefined && danger === null) {
    service.waiting = cause(
      'children-first',
      `its child ${awaited.name} on ${awaited.node} stops first`,
    );
    service.waitUntilMs = limitOf(awaited);
    const leaseMs = nodeLease.bind(service) ? nodeLease.stopBeginsMs(service) : Infinity;
    service.relativesDueMs = Math.min(leaseMs, nowMs + engine.config.timing.beatMs);
    if (service.probes.dueMs <= nowMs) requestProbe(engine, service);
    return;
  }
  if (children.length > 0) {
    const names = children.map(({name, node}) => `${name} on ${node}`).join(', ');
    const why = danger ?? 'the wait has run out';
    const detail = `${config.name} stops before ${names}, because ${why}`;
    notice(engine, 'warning', service, cause('children-left', detail));
  }
  service.plan = service.waiting = service.waitUntilMs = null;
  engine.guard.changed.add(config.name);
  startPlan(engine, service, {type: 'stop', cause: service.cause});
}

function dangerOf(
  engine: Engine,
  service: ServiceRuntime,
  {leaseLost, reading}: Review,
): string | null {
  const isDoomed = engine.guard.doomed.has(service.config.name);
  if (leaseLost || isDoomed || reading.nodeLease.isOver(service)) return 'its lease ends';
  if (findRival(engine, service) !== null) return 'another node runs it too';
  const isLost = service.probe?.resources.some(({lost}) => lost === true) === true;
  return isLost ? 'another node has taken one of its resources' : null;
}

interface Child {
  readonly name: string;
  readonly node: NodeName;
  readonly state: ServiceState;
}

/** The children that stop, or are about to. One that is frozen, silent or STOP_FAILED does not. */
function awaitedChildren(
  engine: Engine,
  {config}: ServiceRuntime,
  reading: Reading,
): readonly Child[] {
  // Nothing happens on the other nodes in a dry run.
  const isDryRun = engine.preparing === null;
  return tiesToChildren(engine.config.services, config.name).flatMap((tie) => {
    const {name, nodes} = tie.child;
    if ((tie.node ?? engine.node) !== engine.node) return [];
    return (tie.kind === 'beside' || isDryRun ? [engine.node] : nodes).flatMap<Child>((node) => {
      const state = childState(engine, tie, node);
      if (state === 'STOPPING') return [{name, node, state}];
      const follows =
        (state === 'STARTED' || state === 'STARTING' || state === 'START_READY') &&
        stopsChild(engine, tie) &&
        keepsOrder(engine, node) &&
        parentState(engine, tie, {on: node, reading}) === 'down';
      return follows ? [{name, node, state}] : [];
    });
  });
}

function childState(engine: Engine, {child}: Tie, node: NodeName): ServiceState {
  const state = presentState(engine, child.name, node);
  const isNext = state === 'STARTED' && node === engine.node && awaitsItsMove(engine, child);
  return isNext ? 'STOPPING' : state;
}

/** True if the service is part of a move of several, which will stop it in its turn. */
export function awaitsItsMove({moves}: Engine, {name}: Tie['child']): boolean {
  return moves.some(({first, along, isHanded}) => !isHanded && [first, ...along].includes(name));
}

/** False for a node that stops no child: it is frozen, keeps its services, or was never heard. */
export function keepsOrder({peers, facts, leaving}: Engine, node: NodeName): boolean {
  const peer = peers.get(node);
  if (facts.clusterFrozen !== null) return false;
  if (peer === undefined) return facts.frozen === null && leaving !== 'keeping';
  return !peer.frozen && peer.keepingUntilMs === null && peer.incarnation !== 0;
}
