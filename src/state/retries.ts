/**
 * Defines what the engine remembers about a service's failed starts and stops on this node, so that
 * it can decide when to try again.
 *
 * A start is *refused* if a resource rejects it before anything was changed. The reason is called
 * an *obstacle*, and is checked periodically. For example, a start on node1 is refused because
 * another machine still answers on the service's address. A *probe* checks whether the service's
 * resources are up.
 */

import type {ResourceId, NodeName} from '../base/common/ids.ts';

/** The failed and refused starts on this node, and the time of the next retry. */
export interface RetryRuntime {
  failures: Failures | null;
  /** What prevented the last start. Null if nothing is known. */
  obstacle: Obstacle | null;
  /**
   * Set when the service fails on this node. It is cleared when it expires, or when something shows
   * that the cause is gone: a successful start, an operator's command, or a passed check (see
   * `FailureMark`).
   */
  failureMark: FailureMark | null;
  /** Set in the state STOP_FAILED. */
  stop: FailedStop | null;
  /** A start that has just failed. Reset to null once the failure has been recorded. */
  lastActionResult: FailedStartResult | null;
  /**
   * True if this node has lost the reservation of the service's disks to another node, and has
   * stopped the service for that reason. The start is then not retried automatically.
   */
  hasLostDisks: boolean;
  /**
   * How many other nodes were known to be off at the last start or obstacle check. If the number
   * grows, the start is retried at once, because the node that is now off may have been holding a
   * resource.
   */
  offCount: number;
}

/** How many starts in a row have failed here. */
export interface Failures {
  readonly count: number;
  /**
   * How many of these failed starts were followed by a pause instead of an immediate retry. Used
   * for the backoff: each pause is twice as long as the one before, up to a limit.
   */
  readonly pauses: number;
  /** When the start is repeated. Null if an operator must act first. */
  readonly nextMs: number | null;
}

/** Remembers that the service has failed on this node, and that the cause may still be present. */
export interface FailureMark {
  readonly detail: string;
  readonly sinceMs: number;
  /**
   * True if this node's regular checks are known to detect the fault. Only then does a check that
   * passes show that the fault is gone, and clear the mark.
   */
  readonly isDetectedByChecks: boolean;
  /**
   * True for a failure such as a crash or a failed start. False if a program kept running and only
   * failed its health check, which may have a cause outside this node. This is not saved for the
   * next daemon.
   */
  readonly isHardFailure?: boolean;
  /** The node that has run the service since then, and on which the health check has failed too. */
  readonly sharedWith?: NodeName;
}

/** A stop that has failed, and when it is repeated. */
export interface FailedStop {
  /** The node to which the service was being moved. */
  readonly successor: NodeName | null;
  readonly isRestart: boolean;
  /** True if no operator had asked for the stop, so that the service is to start again after it. */
  readonly resumes: boolean;
  tries: number;
  /** When the stop is repeated. Null until the first probe after an attempt. */
  nextMs: number | null;
  /**
   * The lowest number of resources that any probe has found not to be down. When it decreases,
   * `isDue` is set, and the stop is repeated at once.
   */
  left: number | null;
  isDue: boolean;
}

/** The result of a failed start. */
export interface FailedStartResult {
  readonly beganMs: number;
  /**
   * The resources that refused the start before anything was changed. Empty if something was
   * changed.
   */
  readonly refusedBy: readonly ResourceId[];
}

/** What prevents the start, as reported by the resources that refused it. */
export interface Obstacle {
  readonly refusedBy: readonly ResourceId[];
  /** What the resources last reported about the obstacle, as text. */
  readonly detail: string;
  readonly sinceMs: number;
  /** How many starts in a row were refused. */
  readonly refusals: number;
  /** True if any check since the refused start has found the obstacle. */
  readonly wasDetected: boolean;
  /** True if the last check found no obstacle. */
  readonly isGone: boolean;
  /** True from when a check of the obstacle is due until its result arrives. */
  readonly isCheckPending: boolean;
  readonly nextCheckMs: number;
  /**
   * A copy of the service's `probeAtMs`, taken when the last obstacle check began. If the two
   * differ, the service has been probed since then, and another check is due.
   */
  readonly probeAtMs: number | null;
}
