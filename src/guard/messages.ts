/**
 * Defines the messages between the daemon, the guard and the guard's helper processes. The guard
 * suspends or stops services when the node's lease expires. Its stop helper runs normal stops, and
 * its lease watcher accesses the shared disks and etcd. All times are on a monotonic clock that all
 * processes of the machine share.
 */

import type {ServiceName} from '../base/common/ids.ts';
import type {
  PendingDeadline,
  LeaseExtension,
  GuardNews,
  DeadlineMessage,
  KillTargets,
} from './types.ts';

/** Packed instructions for a helper process. The guard passes them on without reading them. */
export type PackedInstructions = string | object;

/** Receives a helper's messages and its exit. Neither function is called after `Child.kill`. */
export interface ChildListener<From> {
  hear(message: From): void;
  ended(): void;
}

/** A running helper process, to which the guard can send messages. */
export interface Child<To> {
  tell(message: To): void;
  kill(): void;
}

/** The messages from the daemon to the guard. An `order` sets, postpones or releases deadlines. */
export type ToGuard =
  | {readonly order: DeadlineMessage}
  /**
   * A packed `WatchInstructions`, sent when it has changed. Null if no lease watcher should run.
   */
  | {readonly watch: PackedInstructions | null}
  /**
   * A packed `LeaseRequestInstructions`, which tells how to request the long lease. Sent when it
   * has changed.
   */
  | {readonly request: PackedInstructions}
  /** A packed `LookoutInstructions` for detecting a takeover. Sent when it has changed. */
  | {readonly lookout: PackedInstructions}
  /**
   * `grips` tells the guard how to kill each resource of the service. `stop` is a packed
   * `StopInstructions`, which is sent when the configuration has changed.
   */
  | {
      readonly service: ServiceName;
      readonly grips: KillTargets;
      readonly stop?: PackedInstructions;
    };

/**
 * The guard's greeting, with its pending deadlines. It has the same form in every version, so that
 * any daemon can replace any guard.
 */
export interface Hello {
  readonly version: string;
  readonly found: readonly PendingDeadline[];
  /** Absent if the guard has no shared memory, and so receives lease renewals only as messages. */
  readonly shared?: SharedPlace;
}

/**
 * The file descriptor of the shared memory in the guard's process, and the identity of that file.
 */
export interface SharedPlace {
  readonly fd: number;
  readonly file: string;
}

/** The messages from the guard to the daemon. The first one is always `hello`. */
export type FromGuard = {readonly hello: Hello} | GuardUpdate;

/**
 * The guard's messages after its greeting. `news` reports an action at a deadline. `keptMs` and
 * `grant` report that the deadlines were postponed, by the lease watcher or by the guard's own
 * request for the long lease.
 */
export type GuardUpdate =
  | {readonly news: GuardNews; readonly atMs: number}
  | {readonly keptMs: number}
  | {readonly grant: LeaseExtension}
  /**
   * The answer to a deadline message. If it has a ticket, the daemon may renew the deadline message
   * through shared memory instead of sending a message (renewals.ts).
   */
  | {readonly alive: true; readonly ticket?: number};

/** The messages from the lease watcher to the guard. */
export type FromLeaseWatcher =
  /** No other node can take over before this time. See `Guard.keep`. */
  | {readonly keptMs: number}
  /**
   * The request for the long lease is stored on a majority of the disks, or in etcd (`arbiter`).
   */
  | {readonly stored: 'disks' | 'arbiter'};

/**
 * The suspension watcher first gets the suspended services and their paused cgroups. If the daemon
 * is absent, it also gets a packed `LookoutInstructions`.
 */
export type ToSuspensionWatcher =
  | {readonly services: readonly ServiceName[]; readonly groups: readonly string[]}
  | {readonly lookout: PackedInstructions};

/** The suspension watcher reports that another node has taken a service over. */
export interface FromSuspensionWatcher {
  readonly taken: ServiceName;
}

/** Tells the stop helper to begin a stop (a packed `StopInstructions`), or to cancel one. */
export type ToStopHelper = {readonly stop: PackedInstructions} | {readonly cancel: ServiceName};

/**
 * The stop helper reports that it has loaded (`ready`), that it has stopped one resource (`rid`),
 * or that the stop of a service has ended, successfully if `isClean` is true.
 */
export type FromStopHelper =
  | {readonly ready: true}
  | {readonly service: ServiceName; readonly rid: string}
  | {readonly service: ServiceName; readonly isClean: boolean};
