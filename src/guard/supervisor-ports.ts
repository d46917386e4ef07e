/**
 * Declares what the guard's supervisor needs from the operating system and from the rest of the
 * daemon. The daemon implements these interfaces with real processes, and the simulator with
 * virtual ones.
 *
 * The guard is a separate process that suspends or stops each service at a deadline, so that none
 * outlives the node's lease. The supervisor keeps it running from inside the daemon, and runs a
 * backup guard there that acts slightly later.
 */

import type {ServiceName} from '../base/common/ids.ts';
import type {Result} from '../base/common/result.ts';
import type {GuardHost} from './host.ts';
import type {KillTargetsPorts} from './kill-target-book.ts';
import type {LeaseRequestInstructions} from './lease-request.ts';
import type {Hello, PackedInstructions, ToGuard} from './messages.ts';
import type {SharedMemory} from './renewals.ts';
import type {StopInstructions} from './stop-helper.ts';
import type {SavedDeadlines} from './types.ts';
import type {GuardReport} from './types.ts';

/** The daemon's end of the connection to one guard process. */
export interface GuardConnection {
  readonly pid: number;
  /** The guard's greeting, or null if it did not arrive in time. */
  readonly hello: Hello | null;
  /**
   * The shared memory for lease renewals. Null if the guard has none, or if it cannot be opened.
   */
  readonly memory: SharedMemory | null;
  send(message: ToGuard): void;
  kill(): void;
  /** Closes the connection. The guard then exits if it holds no deadline. */
  close(): unknown;
}

export interface SupervisorPorts extends Pick<KillTargetsPorts, 'ask'> {
  /** The machine's interface for the backup guard. It uses the engine's clock. */
  readonly host: GuardHost;
  /** The guard's clock minus the engine's clock. */
  readonly offsetMs: number;
  readonly version: string;
  /** Returns what the guard needs for the normal stop of the service. `pack` serializes it. */
  service(name: ServiceName): StopInstructions | undefined;
  pack(order: StopInstructions): PackedInstructions;
  /**
   * Returns the instructions for the lease watcher, the guard's helper that runs while all other
   * nodes are off. The result is the same value for as long as nothing has changed.
   */
  watch(): PackedInstructions;
  /**
   * Returns what the guard needs in order to request the full-length ("long") lease, which it does
   * if the daemon fails while the node has a short lease. `packRequest` serializes the result.
   */
  request(): LeaseRequestInstructions;
  packRequest(order: LeaseRequestInstructions): PackedInstructions;
  /**
   * Returns what the guard needs in order to detect a takeover without the daemon. The result is
   * the same value for as long as nothing has changed. Absent in the simulator.
   */
  lookout?(): PackedInstructions;
  /** Preloads what the backup guard needs, because the disk may hang by the time of a deadline. */
  prepare(): void;
  /** Starts a guard process. It never throws. */
  start(done: (connection: Result<GuardConnection, string>) => void): void;
  /** Returns why this daemon could not reset its machine, or null if it could. */
  resetFault(): string | null;
  /** Deletes the notes in which the guard has recorded its actions for an absent daemon. */
  dropNotes(): void;
  /**
   * Returns the deadlines that earlier processes have saved since the boot, or null if there is no
   * such file.
   */
  saved(): SavedDeadlines | null;
  report(report: GuardReport): void;
}
