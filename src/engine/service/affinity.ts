/**
 * Enforces `hard_affinity` and `hard_anti_affinity`, the colocation constraints, while a service
 * runs. If its constraints no longer allow a service on this node, the service is stopped here. The
 * normal start rules then start it on a node where the constraints are met.
 *
 * A constraint can also name a standby, as in `hard_affinity = db:standby`. `whyStandbyUnusable`
 * returns why this node's standby of such a service is no longer usable, or null if it is usable.
 *
 * This file has two further jobs. `moveTowardsStandby` moves a service whose `soft_affinity` names
 * a standby that this node has lost. `makeRoom` delays a start until the services that must not run
 * beside it have stopped.
 */

import {isPlain} from '../../config/options/placement.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {reachOn} from '../placement/client-reach.ts';
import {readyOn} from '../placement/ready-nodes.ts';
import {
  isUpState,
  whyParentForbidsNode,
  stateOn,
  softAffinityPenalty,
} from '../placement/relations.ts';
import {hasStandby, readerRank, whyStandbyUnusable} from '../placement/standbys.ts';
import {cause, notice} from '../../state/emit.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {moveAway} from './companions.ts';
import {chooseTarget, targetsOf} from './hand-over.ts';
import {whyNoAutomaticMove, isBusy} from './automatic-move.ts';
import {sendEvent} from './machine.ts';
import {isUnderFreeze} from './moved-by-hand.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';

/**
 * Stops a running service whose hard constraints are violated on this node. If they are all met, it
 * checks whether a soft constraint makes another node preferable.
 */
export function enforceAffinity(engine: Engine, service: ServiceRuntime): void {
  const {state, plan, config} = service;
  // Skip a service that is not running, has an action in progress (`plan`), or has no placement
  // settings (`isPlain`).
  if (state !== 'STARTED' || plan !== null || isPlain(config.placement)) return;
  if (config.removed === true || engine.leaving !== 'no' || isUnderFreeze(engine, service)) return;
  const broken =
    missingRequiredService(engine, service) ??
    missingStandby(engine, service) ??
    forbiddenServiceHere(engine, service);
  if (broken === null) return moveTowardsStandby(engine, service);
  if (broken.endsWithoutStop || hasPeerWithOtherConfig(engine)) return probeLater(engine, service);
  const why = cause('affinity', broken.detail);
  // If a required service will be restarted by the daemon (`resumes`), this service returns with
  // it.
  service.resumes = config.placement.hardAffinity.some(
    (name) => engine.byName.get(name)?.resumes === true,
  );
  notice(engine, 'warning', service, why);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

/**
 * Schedules a probe, so that the service is evaluated again within one dead time. A timer is needed
 * because the condition that the caller waits for can end without any state change.
 */
function probeLater({nowMs, config}: Engine, service: ServiceRuntime): void {
  service.probes.planBy(nowMs + config.timing.deadMs);
}

/**
 * Moves a service to a better node if it has a constraint such as `soft_affinity = db:standby` and
 * this node no longer has a standby of `db`.
 */
function moveTowardsStandby(engine: Engine, service: ServiceRuntime): void {
  const {placement, flex} = service.config;
  const name = placement.softStandby?.find((one) => whyStandbyUnusable(engine, one) !== null);
  // A service that runs on several nodes at once (`flex`) is not moved.
  if (name === undefined || flex !== undefined) return;
  const costOn = (node: NodeName): number => softAffinityPenalty(engine, placement, node);
  // A node is better only if it violates fewer soft constraints, and also has a better instance to
  // read from. `readerRank` is lowest for a standby, followed by the primary.
  const better = targetsOf(engine, service, null)
    .map((peer) => peer.name)
    .filter((node) => costOn(node) < costOn(engine.node))
    .filter((node) => readerRank(engine, name, node) < readerRank(engine, name, engine.node));
  if (better.length === 0) return;
  probeLater(engine, service);
  if (whyNoAutomaticMove(engine, service) !== null || isBusy(engine, service)) return;
  // Take the first of these nodes where the service has not failed, that clients can reach, and
  // that would accept a switchover. `chooseTarget` returns a number if the node would accept one.
  const to = better.find(
    (node) =>
      readyOn(engine, service, node)?.hasFailed !== true &&
      reachOn(engine, service, node) !== 'unreachable' &&
      whyParentForbidsNode(placement, node) === null &&
      typeof chooseTarget(engine, service, node, 'unknown') === 'number',
  );
  if (to === undefined) return;
  const role = hasStandby(engine, name, to) ? 'a standby' : 'the primary';
  const here = `${name} has no standby on ${engine.node} (${whyStandbyUnusable(engine, name)})`;
  const why = cause('affinity', `${here}; moving the service to ${role} on ${to}`);
  notice(engine, 'info', service, why);
  moveAway(engine, service, {to, why, order: null});
}

/**
 * Makes this node free for `service`, by waking the local services whose `hard_anti_affinity` names
 * it, so that they stop. Returns the reason to delay the start until they have stopped, or null.
 * The start does not wait for a service that is frozen or has failed to stop.
 */
export function makeRoom(engine: Engine, service: ServiceRuntime): Refusal | null {
  const {name} = service.config;
  const leaving = engine.services.filter(
    ({config, state}) =>
      config.placement.hardAntiAffinity.includes(name) &&
      config.removed !== true &&
      ['STARTING', 'STARTED', 'STOPPING'].includes(state),
  );
  const [first] = leaving;
  if (first === undefined) return null;
  if (service.waiting?.reason !== 'affinity') for (const one of leaving) markDirty(engine, one);
  const other = first.config.name;
  return no('affinity', `hard_anti_affinity of ${other} forbids ${name}; ${other} stops first`);
}

/** A hard constraint that is violated on this node. */
interface BrokenRule {
  readonly detail: string;
  /**
   * True if the violation will end without a stop of this service, because the required service is
   * about to start or the forbidden service will stop.
   */
  readonly endsWithoutStop: boolean;
}

/**
 * Returns the violation if a service named in `hard_affinity` is down or stopping on this node. A
 * required service that is UNKNOWN or STOP_FAILED may still be running, so it causes no violation.
 */
function missingRequiredService(engine: Engine, {config}: ServiceRuntime): BrokenRule | null {
  const gone = config.placement.hardAffinity.filter((name) =>
    ['STOPPING', 'STOPPED', 'FROZEN_STOP', 'START_FAILED'].includes(stateHere(engine, name)),
  );
  const hasPendingStart = (name: ServiceName): boolean =>
    (engine.byName.get(name)?.pendingStart.kind ?? null) !== null;
  const name = gone.find((one) => !hasPendingStart(one)) ?? gone[0];
  if (name === undefined) return null;
  const detail = `hard_affinity requires ${name} on the same node, but ${isNow(engine, name)}`;
  return {detail, endsWithoutStop: hasPendingStart(name)};
}

/** Returns the violation if `hard_affinity` requires a standby that this node no longer has. */
function missingStandby(engine: Engine, {config}: ServiceRuntime): BrokenRule | null {
  const name = config.placement.hardStandby?.find(
    (one) => whyStandbyUnusable(engine, one) !== null,
  );
  if (name === undefined) return null;
  const rule = `hard_affinity requires a standby of ${name} on the same node`;
  return {detail: `${rule}, but ${whyStandbyUnusable(engine, name)}`, endsWithoutStop: false};
}

/**
 * Returns the violation if a service named in `hard_anti_affinity` runs or is about to run here.
 */
function forbiddenServiceHere(engine: Engine, service: ServiceRuntime): BrokenRule | null {
  const beside = service.config.placement.hardAntiAffinity
    .flatMap((name) => engine.byName.get(name) ?? [])
    .filter((one) => isUpState(one.state) || isAboutToRun(one));
  const other = beside.find((one) => !mustLeave(one, service)) ?? beside[0];
  if (other === undefined) return null;
  const {name} = other.config;
  const detail = `hard_anti_affinity forbids ${name} on the same node, but ${isNow(engine, name)}`;
  return {detail, endsWithoutStop: mustLeave(other, service)};
}

/** Returns true if the service is starting, or only waits for `makeRoom` to clear this node. */
function isAboutToRun({state, waiting}: ServiceRuntime): boolean {
  return state === 'STARTING' || (state === 'START_READY' && waiting?.reason === 'affinity');
}

/**
 * Returns true if `one` is the service that must leave the node because of its anti-affinity to
 * `other`. If two running services forbid each other, only the one that started later leaves. If
 * `one` is in any state but STARTED (frozen, for example), it is always the one that must leave.
 */
function mustLeave(one: ServiceRuntime, other: ServiceRuntime): boolean {
  const {state, sinceMs, index, config} = one;
  if (!config.placement.hardAntiAffinity.includes(other.config.name)) return false;
  if (state !== 'STARTED') return true;
  return sinceMs === other.sinceMs ? index > other.index : sinceMs > other.sinceMs;
}

/**
 * Returns true if a reachable peer has a different configuration. No service is stopped for its
 * constraints during that time, because no node would start it again.
 */
function hasPeerWithOtherConfig({peers, config}: Engine): boolean {
  return [...peers.values()].some((peer) => isAlive(peer) && peer.configDigest !== config.digest);
}

function stateHere(engine: Engine, name: ServiceName): string {
  return stateOn(engine, name, engine.node);
}

/** Returns a phrase for messages, such as "db is STOPPED on node1". */
function isNow(engine: Engine, name: ServiceName): string {
  return `${name} is ${stateHere(engine, name)} on ${engine.node}`;
}
