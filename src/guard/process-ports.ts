/**
 * Declares what the guard process needs from the operating system, and how long it waits before it
 * restarts one of its helper processes. The guard suspends or stops services when the node's lease
 * expires, even if the daemon hangs.
 *
 * The guard has three helper processes. The *stop helper* runs the normal stop of a service. The
 * *lease watcher* postpones the guard's deadlines while all other nodes are off. The *suspension
 * watcher* keeps clients from waiting for a suspended service.
 */

import type {GuardHost} from './host.ts';
import type {
  Child,
  ChildListener,
  FromGuard,
  FromLeaseWatcher,
  FromStopHelper,
  FromSuspensionWatcher,
  PackedInstructions,
  SharedPlace,
  ToStopHelper,
  ToSuspensionWatcher,
} from './messages.ts';
import type {SharedMemory} from './renewals.ts';
import type {LeaseExtension} from './types.ts';

export interface ProcessPorts {
  readonly host: GuardHost;
  readonly version: string;
  /**
   * The shared memory for lease renewals (renewals.ts). If it is null, every renewal is a message.
   */
  readonly shared: {readonly memory: SharedMemory; readonly place: SharedPlace} | null;
  /** Runs `work`, and resets the machine if that takes longer than `ms`. */
  deadMan<Value>(ms: number, work: () => Value): Value;
  startStopHelper(listener: ChildListener<FromStopHelper>): Child<ToStopHelper>;
  /**
   * Starts the lease watcher. The same program also writes the request for the full-length ("long")
   * lease, which the guard makes if the daemon fails while the node has a short lease.
   */
  startLeaseWatcher(listener: ChildListener<FromLeaseWatcher>): Child<PackedInstructions>;
  /** Absent in the simulator, which has no TCP connections. */
  startSuspensionWatcher?(
    listener: ChildListener<FromSuspensionWatcher>,
  ): Child<ToSuspensionWatcher>;
  /** Announces a lease extension to the HTTP server, which keeps running without the daemon. */
  publish?(grant: LeaseExtension): void;
  exit(): void;
}

/** The guard's end of the connection to a daemon. */
export interface Connection {
  say(message: FromGuard): void;
  close(): void;
}
/** The pause before a helper process is restarted, so that a broken one uses little CPU. */
export const pauseMs = 500;
