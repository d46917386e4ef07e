/**
 * What the daemon, the guard and its two helper processes tell each other. The times are those of
 * a monotonic clock that all processes of a machine share.
 */

import type {ServiceName} from '../base/common/ids.ts';
import type {FoundHold, Grant, GuardNews, GuardOrder, KillTargets} from './types.ts';

/** An order for a helper process. The guard passes it on without reading it. */
export type Parcel = string | object;

/** Neither function is called after `kill`. */
export interface ChildListener<From> {
  hear(message: From): void;
  ended(): void;
}

export interface Child<To> {
  tell(message: To): void;
  kill(): void;
}

export type ToGuard =
  | {readonly order: GuardOrder}
  /** A `WatchOrder`, sent when it has changed. Null if no lease watcher is wanted. */
  | {readonly watch: Parcel | null}
  /** A `RequestOrder`, sent when it has changed. */
  | {readonly request: Parcel}
  /** `stop` is a `StopOrder`, sent when the configuration has changed. */
  | {readonly service: ServiceName; readonly grips: KillTargets; readonly stop?: Parcel};

/** It keeps this form in every version, so that any daemon can replace a guard. */
export interface Hello {
  readonly version: string;
  readonly found: readonly FoundHold[];
  /** Missing if the guard takes renewals only as messages. */
  readonly shared?: SharedPlace;
}

/** The descriptor of the shared memory in the guard's process, and the identity of its file. */
export interface SharedPlace {
  readonly fd: number;
  readonly file: string;
}

/** The first message is `hello`. */
export type FromGuard = {readonly hello: Hello} | GuardUpdate;

export type GuardUpdate =
  | {readonly news: GuardNews; readonly atMs: number}
  | {readonly keptMs: number}
  | {readonly grant: Grant}
  /** The answer to an order. With a ticket it may be renewed without a message: renewals.ts. */
  | {readonly alive: true; readonly ticket?: number};

export type FromLeaseWatcher =
  /** See `Guard.keep`. */
  | {readonly keptMs: number}
  /** The request for the long lease is on a majority of the disks, or in etcd. */
  | {readonly stored: 'disks' | 'arbiter'};

export type ToStopHelper = {readonly stop: Parcel} | {readonly cancel: ServiceName};

export type FromStopHelper =
  | {readonly ready: true}
  | {readonly service: ServiceName; readonly rid: string}
  | {readonly service: ServiceName; readonly isClean: boolean};
