/**
 * Declares the actions and the state that the guard shares among the deadlines of all services.
 *
 * The guard is a process next to the daemon that suspends or stops each service when the node's
 * lease expires. It has one enforcer for each service (deadline-enforcer.ts), and all of them read
 * this state. A stall is a time in which the guard itself did not run.
 */

import type {KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';
import type {ResourcePorts} from './suspension.ts';
import type {LeaseExtension, GuardNews} from './types.ts';

/** The actions that the enforcer can take. None of these functions may throw or block. */
export interface EnforcerPorts extends ResourcePorts {
  /**
   * Begins the normal stop, whose progress is reported to `Guard.resourceStopped` and
   * `Guard.stopEnded`. Returns false if the stop cannot begin yet. In that case, call `Guard.tick`
   * when it can.
   */
  stop(service: ServiceName): boolean;
  reset(news: GuardNews): void;
  tell(news: GuardNews): void;
}

/** The guard's state that all services share. Only the class `Guard` changes it. */
export interface SharedGuardState {
  readonly ports: EnforcerPorts;
  /**
   * 0 in the guard process. The daemon runs the same code as a backup guard, whose clock is set
   * back by this many ms, so that it acts only if the real guard is late.
   */
  readonly lagMs: number;
  /**
   * For each service and resource, which processes and addresses to suspend or kill. A kill target
   * is complete (`isWhole`) if killing these leaves nothing of the resource running.
   */
  readonly killTargets: ReadonlyMap<ServiceName, ReadonlyMap<string, KillTarget>>;
  /**
   * Checks that the main process of each resource is still in its cgroup. If one has left it, a
   * kill would miss that process, so the kill target is marked as incomplete.
   */
  readonly recheckMainProcesses: (service: ServiceName) => void;
  /** From this time on the daemon counts as absent. */
  readonly daemonAbsentMs: number;
  /** True from the start of a daemon until it first sends deadlines. */
  readonly isDaemonStarting: boolean;
  /** True if the guard is allowed to reset the node. */
  readonly mayReset: boolean;
  /** True while all other nodes are off. */
  readonly isAlone: boolean;
  /**
   * No node can take over before this time. It comes from the lease watcher, a helper process that
   * checks for takeovers while all other nodes are off.
   */
  readonly noTakeoverBeforeMs: number;
  /**
   * The deadlines that the guard has gained by requesting a longer lease. With `lease = short`, a
   * healthy node has a short lease, and the guard requests the full-length one if the daemon fails.
   */
  readonly grantedMs: LeaseExtension['untilMs'];
  /** When the guard last woke from a stall. */
  readonly wokeMs: number;
}
