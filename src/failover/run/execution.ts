/** The data and functions that one start or stop gets from the runner. */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import type {Runtime, Work} from '../../base/common/work.ts';
import {groundsOf} from '../grounds.ts';
import type {StartGate} from '../start-gate.ts';
import type {
  ActionPlan,
  PlanOutcome,
  PlanProgress,
  PlanStep,
  ProbeOutcome,
  RequestRecord,
  StepOutcome,
  TriggerCall,
} from '../types.ts';
import type {Actor, Lingering, WorkDriver} from './act.ts';
import {instanceOf} from '../../replica/roles.ts';

export interface Execution {
  readonly runtime: Runtime;
  readonly plan: ActionPlan;
  readonly service: ServiceConfig;
  readonly driverFor: (resource: ResourceConfig) => WorkDriver;
  readonly onProgress: (progress: PlanProgress) => void;
  readonly requestRecord: RequestRecord;
  /** `rid` is null for a line about the service as a whole. Default level: info. */
  readonly log: (line: {
    readonly rid: ResourceId | null;
    readonly level?: 'error';
    readonly line: string;
  }) => void;
  /** Cancels the running action, but not the undo that follows. */
  readonly signal: AbortSignal;
  /**
   * Blocks the start of resources after a stall of the daemon, until the daemon has caught up with
   * the other nodes.
   */
  readonly gate: StartGate;
  /**
   * Resources that have a process which could not be killed. All actions of this daemon share the
   * list, because such a process may outlive its action.
   */
  readonly lingering: Lingering & {add(key: string, group: number | undefined): unknown};
  /**
   * Wait for this before the probe that confirms the start of the service's last resource. No
   * further step waits for that probe, so queued starts of other services go first.
   */
  readonly lastLook: () => Work<void>;
  /**
   * Runs the service's triggers: configured commands such as `pre_start` or `post_stop`. If a
   * command fails, and that failure must also fail the start or stop, returns the command's result.
   * Otherwise returns null. If this function is absent, no triggers are run.
   */
  readonly runTriggers?: (call: TriggerCall) => Work<StepOutcome | null>;
  /**
   * To save time, the first resource of a start can be probed while the decision is still being
   * written to disk (early-probes.ts). Returns the result of that probe, or null if the resource
   * must be probed now.
   */
  readonly seenAhead: () => Work<ProbeOutcome | null> | null;
  /** Called when a resource was started, and a probe has confirmed this. */
  readonly onSeenUp: (rid: ResourceId, seen: ProbeOutcome) => void;
  /**
   * Returns the result of the resource's last regular probe, if that result is "down" and still
   * valid. Otherwise returns null.
   */
  readonly downAtRest: (rid: ResourceId) => ProbeOutcome | null;
}

/**
 * Returns the context for an action on the resource, or null if the resource has been removed from
 * the service.
 */
export function actorOf(execution: Execution, step: Pick<PlanStep, 'rid'>): Actor | null {
  const {runtime, service, plan, log, driverFor, lingering} = execution;
  const resource = service.resources.find((one) => one.rid === step.rid);
  if (resource === undefined) return null;
  const instance = instanceOf(service, resource);
  return {
    runtime,
    driver: driverFor(resource),
    resource,
    service,
    epoch: plan.epoch,
    ...groundsOf(plan),
    log: (line) => log({rid: step.rid, line}),
    lingering,
    ...(instance && {instance: actorOf(execution, instance)!}),
  };
}

/** The result of a start or stop, without its duration. */
export type Ended = Omit<PlanOutcome, 'durationMs'>;
