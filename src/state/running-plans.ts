/**
 * Defines what the engine knows about the starts and stops of a service that are in progress on
 * this node.
 *
 * A *plan* is the sequence of steps of one start or stop. A `rid` is the id of a resource, such as
 * `ip#1`. A *standby* resource is one that also runs on the nodes where the service is stopped.
 */

import type {ResourceId} from '../base/common/ids.ts';
import type {LeftoverKind} from './ports.ts';

/** The start or stop that is in progress. */
export interface RunningPlan {
  readonly id: string;
  readonly kind: 'start' | 'stop';
  readonly startedMs: number;
  readonly budgetMs: number;
  /** True if only failed resources are restarted. The state then stays STARTED. */
  readonly repair: boolean;
  /** True if the action was cancelled, and what it has changed is being undone. */
  readonly aborted: boolean;
  /**
   * Set for a stop that is held back until the dependent services have stopped. Such a stop has no
   * `id` yet.
   */
  readonly awaitsDependents?: true;
}

/**
 * A side plan: a start or stop of the resources `rids` that leaves the service's state unchanged.
 */
export interface SidePlan extends RunningPlan {
  /**
   * What the plan is for:
   * - `standby`: to start or stop standby resources.
   * - `part`: to start or stop selected resources, usually on an operator's command.
   * - `rest`: to put local replicas into their passive role by running their stop action.
   * - `claim`: to give a CARP address the priority of an active node, after the address has become
   *   master here by itself.
   * - `resume`: to add the IP addresses again when a suspended service continues.
   * - `address`: to restore an IP address that another program has removed.
   */
  readonly purpose: 'standby' | 'part' | 'rest' | 'claim' | 'resume' | 'address';
  readonly rids: readonly ResourceId[];
  /** The operator's command that is waiting for this action to finish. */
  readonly order: {readonly id: number; readonly actor: string} | null;
  /** `start` if this stop is the first half of a restart. Otherwise null. */
  readonly next: 'start' | null;
}

/** An action that the previous daemon began, and whose processes may still run. */
export interface LeftoverRuntime {
  readonly kind: LeftoverKind;
  /**
   * `ending`: the daemon is terminating the action. `lingers`: the action cannot be terminated, or
   * its processes cannot be found.
   */
  readonly state: 'ending' | 'lingers';
  readonly detail: string;
}
