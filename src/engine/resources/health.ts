/**
 * Collects the faults that probes find. In a running service these are resources that are broken,
 * do not answer or do not work. In a stopped service they are resources that are still up. Each
 * fault becomes an alarm, unless it is only a `note`. This file does not start or stop anything,
 * which is the job of repair.ts.
 *
 * A *probe* checks the state of the service's resources, and a `rid` is the id of a resource.
 * `service.plan` is a running action on the whole service, and `service.sidePlan` one on individual
 * resources.
 */

import {countsAtAll} from '../../failover/merge-probes.ts';
import type {OverdueCheck, ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import type {ServiceState} from '../../base/common/words.ts';
import {reportsRunning} from '../../state/reports.ts';
import {isAlive} from '../../state/peer.ts';
import type {FaultKind, ResourceFault} from '../../state/resource-health.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {isDead, isFailureTolerated, isUnfit, isWanted, policyFor} from './dead-resources.ts';
import {isRunning} from '../service/check-times.ts';
import {locateFrozenService} from '../service/moved-by-hand.ts';
import type {Engine} from '../../state/state.ts';

/**
 * An alarm is raised after this many consecutive inconclusive probes, provided that they span at
 * least two of the resource's check intervals. So a single late result causes no alarm.
 */
export const unansweredProbes = 3;

/**
 * Stores the faults that a probe has found. Called after each probe of a service for which no
 * action is running.
 */
export function noteHealth(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  // Do nothing while the service is being repaired or stopped. The next probe shows the result.
  if (service.plan !== null || service.sidePlan?.purpose === 'address') return;
  // An operator may have moved a frozen service by hand. Until the other nodes have probed it, a
  // new fault is only a note.
  const mayBeMoved = locateFrozenService(engine, service, probe);
  service.faults = probe.resources.flatMap((last) => {
    const seen = withOverdueCheck(service, last);
    const kind = kindOf(service, seen) ?? strayKind(engine, service, seen);
    if (kind === null) return [];
    const {rid, removal} = seen;
    const detail = (kind === 'unserved' ? seen.unserved : undefined) ?? seen.detail;
    const known = service.faults.find((one) => one.rid === rid && one.kind === kind);
    const sinceMs = known?.sinceMs ?? engine.nowMs;
    // A probe may repeat a resource's earlier result. Only a result that has just arrived is
    // counted.
    const isFresh = service.checks.get(rid)?.atMs === engine.nowMs;
    const probeCount = (known?.probeCount ?? 0) + (isFresh ? 1 : 0);
    const way = removal === undefined ? {} : {removal};
    const fault = {rid, kind, detail, sinceMs, probeCount, ...way};
    const waits = mayBeMoved && (known?.severity ?? 'note') === 'note';
    return [{...fault, severity: waits ? 'note' : severityOf(engine, service, fault)}];
  });
}

/**
 * Notes that a check has timed out, so that the status stops saying OK. Nothing is repaired until
 * the second attempt has ended.
 */
export function onCheckOverdue(engine: Engine, {service: name, rid, detail}: OverdueCheck): void {
  const service = engine.byName.get(name);
  const known = service?.checks.get(rid);
  if (service?.probe == null || known === undefined || !isRunning(service)) return;
  service.checks.set(rid, {...known, overdue: detail});
  noteHealth(engine, service, service.probe);
}

/**
 * Amends a resource's last result if its current check has timed out. Such a timeout counts as an
 * outage if it would have reached `check_failures` on an idle machine, and is otherwise
 * inconclusive.
 */
function withOverdueCheck(service: ServiceRuntime, last: ResourceProbe): ResourceProbe {
  const {overdue, failures = 0} = service.checks.get(last.rid) ?? {};
  if (overdue === undefined) return last;
  if (failures + 1 < policyFor(service, last.rid).timeouts)
    return {...last, state: 'unknown', detail: overdue};
  return {...last, unserved: `${overdue}; the machine is busy, so the check is being repeated`};
}

/**
 * Returns the fault that a probe shows in a resource, or null if there is none. `broken` means that
 * the resource has failed, `unknown` that the probe was inconclusive, `unserved` that the resource
 * is up but serves no new client, and `impaired` that it reports a lesser problem. Resources that
 * an operator has stopped (`stoppedByOperator`) and those that cannot be probed have no faults.
 */
function kindOf(service: ServiceRuntime, seen: ResourceProbe): FaultKind | null {
  const {state, stoppedByOperator} = service;
  if (stoppedByOperator.has(seen.rid) || !seen.verifiable) return null;
  if (seen.state === 'down' && !isWanted(service, seen.rid)) return null;
  // `countsAtAll` is false for a resource that does not affect the state of the service.
  const isUnclear = countsAtAll(seen) && seen.state === 'unknown';
  // If it is unknown whether the service runs here, no other node starts the service. A resource
  // with an unclear probe result then blocks the service, so report that resource as a fault.
  if (state === 'UNKNOWN') return isUnclear && seen.watched === undefined ? 'unknown' : null;
  if (state !== 'STARTED' && state !== 'FROZEN_START') return null;
  // The resource has failed, is up but unusable (`isUnfit`), or was taken by another node (`lost`).
  if (isDead(seen) || isUnfit(seen) || seen.lost === true) return 'broken';
  if (isUnclear) return 'unknown';
  if (seen.unserved !== undefined) return 'unserved';
  return seen.impaired === true ? 'impaired' : null;
}

/** In these states, no resource of the service should be up on this node. */
export const atRest: readonly ServiceState[] = [
  'STOPPED',
  'START_READY',
  'START_FAILED',
  'FROZEN_STOP',
];

/**
 * Returns `stray` if the resource is an IP address that is still up here, although the service does
 * not run here. Clients may then reach the wrong node. Otherwise returns null.
 */
function strayKind(engine: Engine, service: ServiceRuntime, seen: ResourceProbe): FaultKind | null {
  const config = service.config.resources.find(({rid}) => rid === seen.rid);
  // Only the probe of an address supplies `removal`, the command that would remove it.
  if (seen.removal === undefined || seen.state !== 'up' || config?.standby !== false) return null;
  const {state} = service;
  const isElsewhere = state === 'UNKNOWN' && runsElsewhere(engine, service);
  return atRest.includes(state) || isElsewhere ? 'stray' : null;
}

/** Returns true if a reachable peer reports that it runs the service. */
function runsElsewhere({peers}: Engine, service: ServiceRuntime): boolean {
  return [...peers.values()].some((peer) => isAlive(peer) && reportsRunning(service, peer));
}

/** Returns how serious a fault is. A `note` may go away by itself, and raises no alarm. */
function severityOf(
  engine: Engine,
  service: ServiceRuntime,
  fault: Omit<ResourceFault, 'severity'>,
): ResourceFault['severity'] {
  const {rid, kind, probeCount, sinceMs} = fault;
  if (kind === 'stray') return runsElsewhere(engine, service) ? 'critical' : 'warning';
  const {freeze} = service;
  const {intervalMs, idleBy} = policyFor(service, rid);
  const isLasting = probeCount >= unansweredProbes && engine.nowMs - sinceMs >= 2 * intervalMs;
  const seen = service.probe?.resources.find((one) => one.rid === rid);
  // An inconclusive result counts at once if the driver knows that the program does not respond
  // (`silent`).
  if (kind === 'unknown' && !isLasting && seen?.silent !== true) return 'note';
  // A failure is only a note below the `check_failures` threshold, or while other probes are
  // awaited, unless another node has taken the resource (`lost`).
  const isLost = seen?.lost === true;
  const isTolerated =
    isFailureTolerated(service, rid) || service.waiting?.reason === 'waiting-for-probe';
  if (kind === 'broken' && !isLost && isTolerated) return 'note';
  // Most faults of a frozen service are only warnings, because an operator is looking after it. A
  // known outage stays critical, because a freeze does not mean that the service should be down.
  const isFrozen = (freeze ?? engine.facts.frozen ?? engine.facts.clusterFrozen) !== null;
  const isMild = kind === 'impaired' || (isFrozen && kind === 'unknown');
  // `idleBy` is `optional` for a resource that the service can run without.
  return isMild || idleBy === 'optional' ? 'warning' : 'critical';
}
