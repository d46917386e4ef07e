/** The messages of the guard are lines of JSON. Only root can reach its socket. */

import type {
  FromGuard,
  FromLeaseWatcher,
  FromStopHelper,
  ToGuard,
  ToStopHelper,
} from '../messages.ts';

/** What the guard is started with. */
export interface GuardSetup {
  readonly run: string;
  readonly state: string;
  readonly version: string;
  readonly bootId: string;
  /** The program of the stop helper, and its argument. */
  readonly stopper: {readonly url: string; readonly argument: string};
  /** The URL of the program of the lease watcher. */
  readonly lookout: string;
}

/** Each guard listens on `guard.PID` in the run directory, so a new one can begin beside it. */
export const socketPrefix = 'guard.';

/** In the state directory: what the guard did while no daemon listened, a line each. */
export const notesName = 'guard-notes';

/** The monotonic clock of the machine. Setting the date does not move it. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

export function lineOf(
  message: ToGuard | FromGuard | ToStopHelper | FromStopHelper | FromLeaseWatcher,
): string {
  return `${JSON.stringify(message)}\n`;
}

const lineCharsMax = 16_000_000;

/** Returns a function that takes pieces of text. A line that is no JSON object is left out. */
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

function parse(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return null;
  }
}
