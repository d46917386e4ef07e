/**
 * Defines the wire format and the file names of the guard, the process that enforces the node's
 * lease. Its messages are lines of JSON, and only root can connect to its socket.
 */

import type {
  FromGuard,
  FromLeaseWatcher,
  FromStopHelper,
  FromSuspensionWatcher,
  ToGuard,
  ToStopHelper,
  ToSuspensionWatcher,
} from '../messages.ts';

/** The settings that the guard receives as its command-line argument. */
export interface GuardSetup {
  /** The run directory, which holds the sockets and the saved deadlines. */
  readonly run: string;
  /** The state directory, which holds the guard's notes. */
  readonly state: string;
  readonly version: string;
  readonly bootId: string;
  /** The program and the argument of the helper process that runs normal stops. */
  readonly stopper: {readonly url: string; readonly argument: string};
  /** The URL of the lease watcher, the helper program that accesses the shared disks and etcd. */
  readonly lookout: string;
  /** The URL of the helper program that runs while a service is suspended. */
  readonly suspensionWatcher: string;
}

/**
 * Each guard listens on `guard.PID` in the run directory, so that a new guard can start while the
 * old one still runs.
 */
export const socketPrefix = 'guard.';

/**
 * The file in the state directory in which the guard records, one line each, the actions that it
 * took while no daemon was listening.
 */
export const notesName = 'guard-notes';

/** Returns the machine's monotonic clock in ms. Setting the date does not affect it. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

/** Serializes a message as one line of JSON. */
export function lineOf(
  message:
    | ToGuard
    | FromGuard
    | ToStopHelper
    | FromStopHelper
    | FromLeaseWatcher
    | ToSuspensionWatcher
    | FromSuspensionWatcher,
): string {
  return `${JSON.stringify(message)}\n`;
}

const lineCharsMax = 16_000_000;

/**
 * Returns a function that accepts chunks of text, and calls `take` for each complete line. A line
 * that is not a JSON object is skipped.
 */
export function readLines(take: (message: object) => void): (text: string) => void {
  let rest = '';
  return (text) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!.slice(0, lineCharsMax);
    for (const line of lines) {
      const message = parse(line);
      if (typeof message === 'object' && message !== null) take(message);
    }
  };
}

/** Parses a line of JSON, and returns null if it is invalid. */
function parse(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return null;
  }
}
