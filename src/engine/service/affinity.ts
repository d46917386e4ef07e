/**
 * Keeps `hard_affinity` and `hard_anti_affinity` while a service runs: it is stopped on a node that
 * its rules no longer allow. The usual rules for a start then bring it up where they do.
 */

import {isPlain} from '../../config/options/placement.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {reachOn} from '../placement/reach.ts';
import {readyOn} from '../placement/ready-nodes.ts';
import {isUpState, parentElsewhere, stateOn, unfulfilledOn} from '../placement/relations.ts';
import {hasStandby, readerRank, standbyEnd} from '../placement/standbys.ts';
import {cause, notice} from '../../state/emit.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {moveAway} from './companions.ts';
import {chooseTarget, targetsOf} from './hand-over.ts';
import {heldBy, isBusy} from './held.ts';
import {sendEvent} from './machine.ts';
import {isHandsOff} from './moved-by-hand.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';

export function keepAffinity(engine: Engine, service: ServiceRuntime): void {
  const {state, plan, config} = service;
  if (state !== 'STARTED' || plan !== null || isPlain(config.placement)) return;
  if (config.removed === true || engine.leaving !== 'no' || isHandsOff(engine, service)) return;
  const broken =
    missingPartner(engine, service) ??
    missingStandby(engine, service) ??
    unwantedNeighbour(engine, service);
  if (broken === null) return followStandby(engine, service);
  if (broken.mayMend || isSkewed(engine)) return probeLater(engine, service);
  const why = cause('affinity', broken.detail);
  service.resumes = config.placement.hardAffinity.some(
    (name) => engine.byName.get(name)?.resumes === true,
  );
  notice(engine, 'warning', service, why);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

/** Not every end of a wait is a change of state, which would wake the service. */
function probeLater({nowMs, config}: Engine, service: ServiceRuntime): void {
  service.probes.planBy(nowMs + config.timing.deadMs);
}

/** With `soft_affinity = db:standby`, a service without a standby moves to a better node. */
function followStandby(engine: Engine, service: ServiceRuntime): void {
  const {placement, flex} = service.config;
  const name = placement.softStandby?.find((one) => standbyEnd(engine, one) !== null);
  if (name === undefined || flex !== undefined) return;
  const costOn = (node: NodeName): number => unfulfilledOn(engine, placement, node);
  const better = targetsOf(engine, service, null)
    .map((peer) => peer.name)
    .filter((node) => costOn(node) < costOn(engine.node))
    .filter((node) => readerRank(engine, name, node) < readerRank(engine, name, engine.node));
  if (better.length === 0) return;
  probeLater(engine, service);
  if (heldBy(engine, service) !== null || isBusy(engine, service)) return;
  const to = better.find(
    (node) =>
      readyOn(engine, service, node)?.hasFailed !== true &&
      reachOn(engine, service, node) !== 'unreachable' &&
      parentElsewhere(placement, node) === null &&
      typeof chooseTarget(engine, service, node, 'unknown') === 'number',
  );
  if (to === undefined) return;
  const role = hasStandby(engine, name, to) ? 'a standby' : 'the primary';
  const here = `${name} has no standby on ${engine.node} (${standbyEnd(engine, name)})`;
  const why = cause('affinity', `${here}; moving the service to ${role} on ${to}`);
  notice(engine, 'info', service, why);
  moveAway(engine, service, {to, why, order: null});
}

/**
 * Holds a start back until the services whose `hard_anti_affinity` names it have left this node,
 * and makes them leave. One that is frozen, or has failed to stop, is not waited for.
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

interface BrokenRule {
  readonly detail: string;
  /** True if the rule is about to hold again, or the other service is the one to give way. */
  readonly mayMend: boolean;
}

/** A partner that is UNKNOWN or STOP_FAILED may still be up, and stops nothing. */
function missingPartner(engine: Engine, {config}: ServiceRuntime): BrokenRule | null {
  const gone = config.placement.hardAffinity.filter((name) =>
    ['STOPPING', 'STOPPED', 'FROZEN_STOP', 'START_FAILED'].includes(stateHere(engine, name)),
  );
  const isComing = (name: ServiceName): boolean =>
    (engine.byName.get(name)?.ordered.kind ?? null) !== null;
  const name = gone.find((one) => !isComing(one)) ?? gone[0];
  if (name === undefined) return null;
  const detail = `hard_affinity requires ${name} on the same node, but ${isNow(engine, name)}`;
  return {detail, mayMend: isComing(name)};
}

function missingStandby(engine: Engine, {config}: ServiceRuntime): BrokenRule | null {
  const name = config.placement.hardStandby?.find((one) => standbyEnd(engine, one) !== null);
  if (name === undefined) return null;
  const rule = `hard_affinity requires a standby of ${name} on the same node`;
  return {detail: `${rule}, but ${standbyEnd(engine, name)}`, mayMend: false};
}

function unwantedNeighbour(engine: Engine, service: ServiceRuntime): BrokenRule | null {
  const beside = service.config.placement.hardAntiAffinity
    .flatMap((name) => engine.byName.get(name) ?? [])
    .filter((one) => isUpState(one.state) || isAboutToRun(one));
  const other = beside.find((one) => !givesWay(one, service)) ?? beside[0];
  if (other === undefined) return null;
  const {name} = other.config;
  const detail = `hard_anti_affinity forbids ${name} on the same node, but ${isNow(engine, name)}`;
  return {detail, mayMend: givesWay(other, service)};
}

function isAboutToRun({state, waiting}: ServiceRuntime): boolean {
  return state === 'STARTING' || (state === 'START_READY' && waiting?.reason === 'affinity');
}

/** Of two services that forbid each other only the later one leaves, when it is not frozen. */
function givesWay(one: ServiceRuntime, other: ServiceRuntime): boolean {
  const {state, sinceMs, index, config} = one;
  if (!config.placement.hardAntiAffinity.includes(other.config.name)) return false;
  if (state !== 'STARTED') return true;
  return sinceMs === other.sinceMs ? index > other.index : sinceMs > other.sinceMs;
}

/** While the nodes have different files, no node would start the service again. */
function isSkewed({peers, config}: Engine): boolean {
  return [...peers.values()].some((peer) => isAlive(peer) && peer.configDigest !== config.digest);
}

function stateHere(engine: Engine, name: ServiceName): string {
  return stateOn(engine, name, engine.node);
}

function isNow(engine: Engine, name: ServiceName): string {
  return `${name} is ${stateHere(engine, name)} on ${engine.node}`;
}
