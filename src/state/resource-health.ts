/**
 * Defines what the engine remembers about the health of each resource on this node: the results of
 * its checks, its recent restarts and its current faults.
 *
 * A *probe* checks whether a service's resources are up. A `rid` is the id of a resource, such as
 * `ip#1`. A *standby* resource is one that also runs on the nodes where the service is stopped.
 */

import type {ResourceId} from '../base/common/ids.ts';

/** What the health checks of a resource have found since it was last stopped or restarted. */
export interface HealthCheckState {
  /** When the last result arrived. */
  readonly atMs: number;
  /** The number of failed checks in a row. */
  readonly failures: number;
  readonly wasUp: boolean;
  /** Set if the next check is due before its interval has passed. */
  readonly againMs?: number;
  /** Set if the last check failed although the resource's program is running. */
  readonly isAiling?: true;
  /** True while a slow check is still running. */
  readonly isPending?: boolean;
  /** Describes the timeout of the running check, while a second attempt has yet to decide. */
  readonly overdue?: string;
}

/** A program that is running but fails its health check. */
export interface Ailing {
  /** When a start or restart last left the program in this condition. Null if none was tried. */
  triedMs: number | null;
  /** True if the program has not passed a check since the service was started here. */
  isFromStart: boolean;
  /**
   * Until this time, the other nodes are asked to check again whether they could take the service.
   */
  asksUntilMs: number;
}

/** The recent restarts of one resource. */
export interface Restarts {
  readonly count: number;
  /** When the last restart began. */
  readonly atMs: number;
  /**
   * False if these were only the initial starts of a standby resource, and not caused by a failure.
   */
  readonly hasFailed: boolean;
  /** Since when the checks have found the resource up. Absent until one does. */
  readonly wellSinceMs?: number | undefined;
}

/**
 * What a probe has found wrong with a resource:
 * - `broken`: it has failed, although the service runs here.
 * - `unknown`: its state could not be determined.
 * - `unserved`: it runs, but a new client is not served.
 * - `impaired`: it works, but is degraded.
 * - `stray`: it is up, although the service does not run here.
 */
export type FaultKind = 'broken' | 'unknown' | 'unserved' | 'impaired' | 'stray';

/** A fault of one resource. */
export interface ResourceFault {
  readonly rid: ResourceId;
  readonly kind: FaultKind;
  readonly detail: string;
  /** The command with which an operator can remove a resource that should not be up here. */
  readonly removal?: string;
  /** When a probe first found the fault. */
  readonly sinceMs: number;
  /** How many probes in a row have found the fault. */
  readonly probeCount: number;
  /** How serious the fault is. `note` means that it may go away by itself. */
  readonly severity: 'note' | 'warning' | 'critical';
}
