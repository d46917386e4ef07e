/**
 * Defines how the status describes the details of a service that only its own node knows, such as
 * what it waits for. It is plain data that can be converted to JSON, and all ages are in ms.
 *
 * A *probe* checks whether the service's resources are up, and a `rid` is the id of a resource. A
 * *plan* is a start or stop. The *guard* is the process that suspends or stops services when the
 * node's lease expires.
 */

import type {MonitorAction} from '../config/types.ts';
import type {Verdict} from '../judge/types.ts';
import type {PlanProgress, ServiceProbe} from '../failover/types.ts';
import type {NodeName, ResourceId} from '../base/common/ids.ts';
import type {Cause} from '../base/common/words.ts';
import type {FaultKind} from './resource-health.ts';
import type {FreezeInfo} from './saved-state.ts';
import type {ResourceBase} from '../config/declare/base.ts';

/** The details about a service that only its own node knows. */
export interface LocalInstanceView {
  /** Why the service is in its current state. */
  readonly cause: Cause;
  /** What the service waits for. Null if it does not wait. */
  readonly waiting: Cause | null;
  /**
   * While the service waits: the maximum time in ms until the engine checks the reason again. Null
   * if no check is scheduled, because only an event can end the wait.
   */
  readonly waitMs: number | null;
  readonly verdicts: readonly VerdictView[];
  readonly freeze: FreezeInfo | null;
  readonly probe: ServiceProbe | null;
  readonly probeAgeMs: number | null;
  /**
   * False if the resources cannot be probed, or there is no probe result yet. A service that
   * cannot be probed counts as running if its last action since this node booted was a start.
   */
  readonly verified: boolean;
  readonly progress: PlanProgress | null;
  /**
   * The faults that probes of the resources have found. Absent if there are none, or if the daemon
   * is too old to report them.
   */
  readonly faults?: readonly ResourceFaultView[];
  /** The resources whose failures still count. Absent if there are none. */
  readonly repairs?: readonly RepairView[];
  /**
   * How many starts in a row have failed here. Absent if the last start succeeded, or if the daemon
   * is too old to report this.
   */
  readonly tries?: number;
  /** Resources that an operator has stopped. Older daemons do not send this. */
  readonly held?: readonly ResourceId[];
  /**
   * The resources that run with a different definition than the current file has. Absent if there
   * are none.
   */
  readonly older?: readonly OlderView[];
  /** Absent if the guard has no deadline for the service. */
  readonly hold?: HoldView;
  /** How long the current action has been running, and its time limit. */
  readonly planAgeMs: number | null;
  readonly planBudgetMs: number | null;
  /** The `start_timeout` or `stop_timeout` of the current step. Older daemons do not send this. */
  readonly stepLimitMs?: number;
}

/** The recent failures and restarts of one resource. */
export interface RepairView {
  readonly rid: ResourceId;
  /** The number of failed checks in a row. The resource counts as failed at `failedChecksMax`. */
  readonly failedChecks: number;
  readonly failedChecksMax: number;
  readonly restarts: number;
  readonly restartsMax: number;
  /** What the next failure would lead to. */
  readonly next: 'restart' | MonitorAction;
  /**
   * In how many ms the restarts are forgotten if the resource stays healthy. Null if they will not
   * be.
   */
  readonly forgetMs: number | null;
}

/** A resource whose definition in the file has changed since it was started. */
export interface OlderView {
  readonly rid: ResourceId;
  readonly why: NonNullable<ResourceBase['older']>;
  readonly detail: string;
}

/** A fault that a probe has found in one resource. */
export interface ResourceFaultView {
  readonly rid: ResourceId;
  readonly kind: FaultKind;
  readonly detail: string;
  /** A `note` causes no alarm, because the fault may disappear by itself. */
  readonly severity: 'note' | 'warning' | 'critical';
  readonly ageMs: number;
}

/** The last verdict on whether a takeover from `node` is safe. */
export interface VerdictView {
  readonly node: NodeName;
  readonly verdict: Verdict;
  readonly ageMs: number;
}

/** What this node's guard would do with a service when the lease expires. */
export interface HoldView {
  /** The time until the service's deadline. */
  readonly leftMs: number;
  /**
   * The resources that the guard cannot kill, so that only their normal stop or a reset stops them.
   */
  readonly loose: readonly string[];
  /**
   * Set if the guard would suspend (pause) the service instead of killing it. The value is the
   * longest suspension.
   */
  readonly suspendMs?: number;
  /** Set while the service is suspended. */
  readonly suspended?: true;
}
