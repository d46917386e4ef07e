/**
 * Adds the addresses of a running service again that another program has removed, such as a manager
 * of the network. That is no failure: it counts as no restart, and touches no other resource. It
 * needs the permit of a repair. An address that can not be added again has failed (repair.ts).
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {isPlainAddress} from '../../drivers/traits.ts';
import type {PlanOutcome, ServiceProbe} from '../../failover/types.ts';
import {Reading} from '../../ownership/evidence.ts';
import {frozenBy} from '../../ownership/own-conditions.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime, SidePlan} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {itemOf} from '../inventory/items.ts';
import {askPermit} from '../service/permits.ts';
import {abortSide} from '../service/plans.ts';
import {isWanted} from './dead-resources.ts';
import {beginSide, endSide} from './resource-plans.ts';

/** So many removals within this time raise an alarm. Each further one waits for the pause. */
const restless = {count: 10, withinMs: 300_000, pauseMs: 5_000};
/** Tries in a row that may fail: the manager may also remove the address in the middle of one. */
const triesMax = 3;
/** The refusals that pass by themselves, and when to ask again. */
const passing = {rules: ['peersProbed', 'entitled'], againMs: 1_000};

/** Called with each probe of a running service. True if no repair may begin now. */
export function restoreAddresses(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  const [removals, {config}] = [removalsOf(service), service];
  const rids = removedIn(service, probe);
  if (rids.length === 0) removals.failed = 0;
  if (rids.length === 0 || removals.failed >= triesMax) return false;
  if (frozenBy(engine, service) !== null || config.removed === true) return false;
  const askAgain = (atMs: number): true => {
    service.probes.planBy(atMs);
    return true;
  };
  const dueMs = isRestless(engine, service) ? removals.timesMs.at(-1)! + restless.pauseMs : 0;
  if (engine.nowMs < dueMs) return askAgain(dueMs);
  if (engine.guard.doomed.has(config.name)) return askAgain(engine.nowMs + passing.againMs);
  const request = new StartRequest(engine, service, new Reading(engine));
  const answered = askPermit('repair', request);
  if (!answered.ok) {
    const isPassing = passing.rules.includes(request.refusal?.rule ?? '');
    return isPassing && askAgain(engine.nowMs + passing.againMs);
  }
  removals.timesMs = [...removals.timesMs, engine.nowMs].slice(-restless.count);
  for (const rid of rids) removals.seenUp.delete(rid);
  const why = cause('address-removed', `another program has removed ${rids.join(', ')}`);
  notice(engine, 'warning', service, why);
  const order = {kind: 'start', purpose: 'address', rids, order: null, next: null, why} as const;
  return beginSide(engine, service, {...order, permit: answered.permit}) === null;
}

/** An address that was never here has not been removed: a new one, or an optional one. */
function removedIn(service: ServiceRuntime, probe: ServiceProbe): readonly ResourceId[] {
  const {seenUp} = removalsOf(service);
  return service.config.resources.flatMap((resource) => {
    const {rid, optional, standby, encap, disabled, starts} = resource;
    if (!isPlainAddress(resource) || encap || disabled || !starts) return [];
    const state = probe.resources.find((one) => one.rid === rid)?.state;
    if (state === 'up') seenUp.add(rid);
    const wasHere =
      seenUp.has(rid) || (!optional && (standby || itemOf(service, rid) !== undefined));
    return state === 'down' && wasHere && isWanted(service, rid) ? [rid] : [];
  });
}

/** The start may wait for its interface, and must not go on into a freeze. */
export function tendRestoring(engine: Engine, service: ServiceRuntime): void {
  if (service.side?.purpose !== 'address') return;
  if (service.state !== 'STARTED' || frozenBy(engine, service) !== null) abortSide(engine, service);
}

export function restoringEnded(
  engine: Engine,
  service: ServiceRuntime,
  {side, outcome}: {readonly side: SidePlan; readonly outcome: PlanOutcome},
): void {
  const removals = removalsOf(service);
  const isDone = outcome.kind === 'done';
  if (isDone) removals.failed = 0;
  else if (!side.aborted) removals.failed += outcome.refusedBy === undefined ? 1 : triesMax;
  const why = cause(isDone ? 'address-removed' : 'part-failed', outcome.detail);
  endSide(engine, service, {side, outcome, why});
  if (!isDone) notice(engine, 'warning', service, why);
}

function removalsOf(service: ServiceRuntime): NonNullable<ServiceRuntime['removals']> {
  return (service.removals ??= {timesMs: [], failed: 0, seenUp: new Set()});
}

function isRestless({nowMs}: Engine, {removals}: ServiceRuntime): boolean {
  const timesMs = removals?.timesMs ?? [];
  return timesMs.length === restless.count && nowMs - timesMs[0]! < restless.withinMs;
}

export function removalAlarms(engine: Engine, service: ServiceRuntime): readonly Alarm[] {
  if (service.state !== 'STARTED' || !isRestless(engine, service)) return [];
  const {name} = service.config;
  const text =
    `another program on ${engine.node} removes the addresses of ${name} again and again. ` +
    'Look for it in the log of the network manager';
  return [
    {...alarmOf('IMPAIRED', text, ['ha check', `ha events --service ${name}`]), service: name},
  ];
}
