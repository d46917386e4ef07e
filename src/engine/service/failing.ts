/**
 * Reports whether a service's health checks are failing, and for how long they have been. The
 * service history uses the duration to backdate the beginning of an outage.
 */

import {countsAtAll} from '../../failover/merge-probes.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Returns true if the service may be active on this node but is not fully serving, because it is
 * suspended or a required resource is down. In the states STARTED and FROZEN_START, an inconclusive
 * check counts as a failure too.
 */
export function isUnwell(service: ServiceRuntime): boolean {
  const {state, lease, probe, faults, stoppedByOperator, config, plan, progress} = service;
  const isNeeded = (rid: string): boolean =>
    config.resources.some((one) => one.rid === rid && !one.optional && !one.disabled);
  if (state === 'STARTED' || state === 'FROZEN_START') {
    // A required resource has a fault, is being restarted, or was stopped by an operator
    // (`stoppedByOperator`).
    const failed = faults.some(({rid, kind}) => kind !== 'impaired' && isNeeded(rid));
    const isBeingRepaired = plan?.repair === true && (progress === null || isNeeded(progress.rid));
    // After a suspension, the addresses that the guard has removed must first be added again.
    const isResuming = service.sidePlan?.purpose === 'resume';
    return (
      failed ||
      isBeingRepaired ||
      isResuming ||
      (stoppedByOperator.size > 0 && [...stoppedByOperator].some(isNeeded))
    );
  }
  if (state !== 'UNKNOWN' && state !== 'STOP_FAILED') return false;
  // In these two states, only a suspension or a resource that is certainly down counts.
  const down = probe?.resources.filter((one) => one.state === 'down' && one.verifiable) ?? [];
  return lease.suspension !== null || down.some((one) => countsAtAll(one) && isNeeded(one.rid));
}

/**
 * Returns for how many ms a required resource has been failing, as a field for a journal record.
 * Returns an empty object if none is failing. A check that timed out counts as failing from the
 * moment when it began.
 */
export function failingOf(
  {nowMs}: Engine,
  {probe, faults, config}: ServiceRuntime,
): {readonly failingMs?: number} {
  const ages = (probe?.resources ?? []).map(({rid, state, code, unserved, silent}) => {
    const resource = config.resources.find((one) => one.rid === rid);
    if ((state === 'up' && unserved === undefined) || resource?.optional !== false) return 0;
    const fault = faults.find((one) => one.rid === rid && one.kind !== 'impaired');
    // A driver that reports `silent` has not waited for the whole timeout.
    const waitedMs = code === 'timed-out' && silent !== true ? resource.probeMs : 0;
    return nowMs - (fault?.sinceMs ?? nowMs) + waitedMs;
  });
  const failingMs = Math.round(Math.max(0, ...ages));
  return failingMs === 0 ? {} : {failingMs};
}
