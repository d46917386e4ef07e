/**
 * Counts the restarts of each resource on this node against the limit in its repair policy.
 *
 * For example, a program that is allowed three restarts has been restarted once on node1, so it has
 * two `left`. The next restart is due `policy.delayMs` after the last one.
 *
 * `policy.idleBy` names the configuration key, such as `optional`, because of which nothing happens
 * when no restarts are left. A `rid` is the id of a resource. A *standby* resource is one that also
 * runs on the nodes where the service is stopped.
 */

import type {ServiceProbe} from '../../failover/types.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import {isRunning} from '../service/check-times.ts';
import type {Engine} from '../../state/state.ts';
import type {Ailing} from '../../state/resource-health.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {isNew, policyFor} from './dead-resources.ts';
import type {RepairPolicy} from '../../config/service/repair-policy.ts';

/** A failed resource, with its repair policy and its remaining restarts. */
export interface FailedResource {
  readonly rid: ResourceId;
  readonly policy: RepairPolicy;
  /** `count` is the number of restarts so far, and `left` the number that remain. */
  readonly count: number;
  readonly left: number;
  /** The time when the resource may be restarted again. */
  readonly dueMs: number;
  /**
   * True if the resource is up but does not work, such as a file system that has become read-only.
   * Other resources depend on it, so it cannot be restarted on its own. It is therefore treated as
   * having no restarts left.
   */
  readonly unfit?: true;
  /** Set if the resource's program is running, and only its check fails. */
  readonly ailing?: Ailing;
}

/** The failed resources (`dead`) that a probe has found, and a description of them for the log. */
export interface Failure {
  readonly dead: readonly FailedResource[];
  readonly probe: ServiceProbe;
  readonly detail: string;
}

/** Returns true unless the resource is optional. */
export const isRequired = ({idleBy}: RepairPolicy): boolean => idleBy !== 'optional';

/**
 * Returns the resource's policy, its restarts so far and those left, and when the next one is
 * allowed. A newly added, required resource always has one left, for its first start.
 */
export function repairStateOf(
  {nowMs}: Engine,
  service: ServiceRuntime,
  rid: ResourceId,
): FailedResource {
  const policy = policyFor(service, rid);
  const known = service.restarts.get(rid);
  const count = known?.count ?? 0;
  const dueMs = count === 0 ? nowMs : known!.atMs + policy.delayMs;
  const least = isRequired(policy) && isNew(service, rid) ? 1 : 0;
  return {rid, policy, count, left: Math.max(least, policy.restarts - count), dueMs};
}

/**
 * Returns the same as `repairStateOf`, with a type that has only the policy and the restart
 * figures.
 */
export function restartsOf(
  engine: Engine,
  service: ServiceRuntime,
  rid: ResourceId,
): Pick<FailedResource, 'policy' | 'count' | 'left' | 'dueMs'> {
  return repairStateOf(engine, service, rid);
}

/** Counts one restart of the resource against its limit, and resets its count of failed checks. */
export function countRestart(engine: Engine, service: ServiceRuntime, rid: ResourceId): void {
  const {count} = repairStateOf(engine, service, rid);
  const known = service.checks.get(rid);
  // `hasFailed` records that the resource has really failed. It stays false while the counted
  // attempts are only the initial starts of a standby resource, which has not been up yet.
  const hasFailed =
    isRunning(service) || known?.wasUp === true || service.restarts.get(rid)?.hasFailed === true;
  service.restarts.set(rid, {count: count + 1, atMs: engine.nowMs, hasFailed});
  if (known !== undefined) service.checks.set(rid, {...known, failures: 0, wasUp: false});
}
