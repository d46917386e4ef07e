/**
 * The lines of JSON between the daemon, the guard and its stop helper. Only root can reach the
 * socket. The times in them are those of `machineMs`, which all processes of a machine share.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import type {FoundHold, KillTargets, GuardNews, GuardOrder} from '../types.ts';

/** What the guard is started with. */
export interface GuardSetup {
  readonly run: string;
  readonly state: string;
  readonly version: string;
  /** The program that runs ordinary stops, and its argument. */
  readonly stopper: {readonly url: string; readonly argument: string};
  /** The URL of the program that watches for other nodes while they are off. */
  readonly lookout: string;
}

export type ToGuard =
  | {readonly order: GuardOrder}
  /** What the lease watcher needs, sent when it has changed. Null if none is wanted. */
  | {readonly watch: string | null}
  /** `stop` is what the stop helper needs, and is sent when it has changed. */
  | {readonly service: ServiceName; readonly killTargets: KillTargets; readonly stop?: string};

export type FromGuard =
  /**
   * The first line. It keeps this form in every version, so that any daemon can replace a guard.
   */
  | {readonly hello: {readonly version: string; readonly found: readonly FoundHold[]}}
  | {readonly news: GuardNews; readonly atMs: number}
  | FromLeaseWatcher
  /** The answer to an order. */
  | {readonly alive: true};

/** See `Guard.keep`. */
export interface FromLeaseWatcher {
  readonly keptMs: number;
}

export type ToStopHelper = {readonly stop: string} | {readonly cancel: ServiceName};

export type FromStopHelper =
  | {readonly ready: true}
  | {readonly service: ServiceName; readonly rid: string}
  | {readonly service: ServiceName; readonly isClean: boolean};

/** Each guard listens on `guard.PID` in the run directory, so a new one can begin beside it. */
export const socketPrefix = 'guard.';

/** In the state directory: what the guard did while no daemon listened, a line each. */
export const notesName = 'guard-notes';

/** The monotonic clock of the machine. Setting the date does not move it. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

export function lineOf(message: ToGuard | FromGuard | ToStopHelper | FromStopHelper): string {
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
