/**
 * Restores the IP addresses of a running service after another program, such as NetworkManager, has
 * removed them. This is not treated as a failure, so it does not count as a restart and touches no
 * other resource. It does need the same *permit* as a restart, which the service's state machine
 * grants only if a start is safe. If an address cannot be added again, it is handled as a failed
 * resource (repair.ts).
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {isPlainAddress} from '../../drivers/traits.ts';
import type {PlanOutcome, ServiceProbe} from '../../failover/types.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {frozenBy} from '../../ownership/own-conditions.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {SidePlan} from '../../state/running-plans.ts';
import type {Engine} from '../../state/state.ts';
import {itemOf} from '../inventory/items.ts';
import {askPermit} from '../service/permits.ts';
import {abortSidePlan} from '../service/plans.ts';
import {isWanted} from './dead-resources.ts';
import {beginSidePlan, endSidePlan} from './resource-plans.ts';

/**
 * The rate limit. `count` removals within `withinMs` raise an alarm, and from then on each
 * restoration waits for `pauseMs`.
 */
const rateLimit = {count: 10, withinMs: 300_000, pauseMs: 5_000};
/**
 * The number of consecutive attempts that may fail. More than one is allowed, because the other
 * program may remove the address again in the middle of an attempt.
 */
const triesMax = 3;
/**
 * The start rules whose refusal is only temporary, and the delay before the next attempt.
 * `peersProbed` waits for the peers to probe the service, and `entitled` for this node's lease.
 */
const temporaryRefusals = {rules: ['peersProbed', 'entitled'], againMs: 1_000};

/**
 * Restores the addresses that a probe of a running service has found missing. Returns true if that
 * is in progress or pending, in which case the caller must not begin a repair.
 */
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
  const retryAt = (atMs: number): true => {
    service.probes.planBy(atMs);
    return true;
  };
  const dueMs = isRemovedRepeatedly(engine, service)
    ? removals.timesMs.at(-1)! + rateLimit.pauseMs
    : 0;
  if (engine.nowMs < dueMs) return retryAt(dueMs);
  // Wait while the guard, the process that enforces the lease, is ending the service.
  if (engine.guard.doomed.has(config.name))
    return retryAt(engine.nowMs + temporaryRefusals.againMs);
  const request = new StartRequest(engine, service, new TurnEvidence(engine));
  const answered = askPermit('repair', request);
  if (!answered.ok) {
    const isTemporary = temporaryRefusals.rules.includes(request.refusal?.rule ?? '');
    return isTemporary && retryAt(engine.nowMs + temporaryRefusals.againMs);
  }
  removals.timesMs = [...removals.timesMs, engine.nowMs].slice(-rateLimit.count);
  for (const rid of rids) removals.seenUp.delete(rid);
  const why = cause('address-removed', `another program has removed ${rids.join(', ')}`);
  notice(engine, 'warning', service, why);
  const order = {kind: 'start', purpose: 'address', rids, order: null, next: null, why} as const;
  return beginSidePlan(engine, service, {...order, permit: answered.permit}) === null;
}

/**
 * Returns the addresses that were up here and are now missing. An address that was never up, such
 * as a newly configured or an optional one, has not been removed.
 */
function removedIn(service: ServiceRuntime, probe: ServiceProbe): readonly ResourceId[] {
  const {seenUp} = removalsOf(service);
  return service.config.resources.flatMap((resource) => {
    const {rid, optional, standby, encap, disabled, starts} = resource;
    if (!isPlainAddress(resource) || encap || disabled || !starts) return [];
    const state = probe.resources.find((one) => one.rid === rid)?.state;
    if (state === 'up') seenUp.add(rid);
    // The address was up if a probe has seen it. A required address also counts if it is a standby
    // resource, or if this node has started it (`itemOf`).
    const wasHere =
      seenUp.has(rid) || (!optional && (standby || itemOf(service, rid) !== undefined));
    return state === 'down' && wasHere && isWanted(service, rid) ? [rid] : [];
  });
}

/**
 * Cancels a running restoration (`service.sidePlan`) if the service has stopped or was frozen. The
 * action can run for a long time, because it waits for its network interface.
 */
export function cancelObsoleteAddressRestore(engine: Engine, service: ServiceRuntime): void {
  if (service.sidePlan?.purpose !== 'address') return;
  if (service.state !== 'STARTED' || frozenBy(engine, service) !== null)
    abortSidePlan(engine, service);
}

/** Handles the result of a restoration, and counts it if it failed. */
export function onAddressRestoreResult(
  engine: Engine,
  service: ServiceRuntime,
  {side, outcome}: {readonly side: SidePlan; readonly outcome: PlanOutcome},
): void {
  const removals = removalsOf(service);
  const isDone = outcome.kind === 'done';
  // If the resource has refused to start, for example because another machine uses the address,
  // further attempts are pointless, so all of them are used up at once.
  if (isDone) removals.failed = 0;
  else if (!side.aborted) removals.failed += outcome.refusedBy === undefined ? 1 : triesMax;
  const why = cause(isDone ? 'address-removed' : 'part-failed', outcome.detail);
  endSidePlan(engine, service, {side, outcome, why});
  if (!isDone) notice(engine, 'warning', service, why);
}

/**
 * Returns the service's removal history, creating it if necessary. It holds the times of the last
 * removals, the number of consecutive failed restorations, and the addresses that were seen up.
 */
function removalsOf(service: ServiceRuntime): NonNullable<ServiceRuntime['removals']> {
  return (service.removals ??= {timesMs: [], failed: 0, seenUp: new Set()});
}

/** Returns true if the removals have reached the rate limit. */
function isRemovedRepeatedly({nowMs}: Engine, {removals}: ServiceRuntime): boolean {
  const timesMs = removals?.timesMs ?? [];
  return timesMs.length === rateLimit.count && nowMs - timesMs[0]! < rateLimit.withinMs;
}

/** Returns an alarm if the service's addresses are being removed repeatedly. */
export function removalAlarms(engine: Engine, service: ServiceRuntime): readonly Alarm[] {
  if (service.state !== 'STARTED' || !isRemovedRepeatedly(engine, service)) return [];
  const {name} = service.config;
  const text =
    `another program on ${engine.node} removes the addresses of ${name} again and again. ` +
    'Look for it in the log of the network manager';
  return [
    {...alarmOf('IMPAIRED', text, ['ha check', `ha events --service ${name}`]), service: name},
  ];
}
