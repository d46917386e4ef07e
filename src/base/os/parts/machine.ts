/** The machine as a whole: its boot, the daemon's lock, and its reset. */

import type {Result} from '../../common/result.ts';

/** Runs a program that only reads. Null unless it exits with 0 in time. */
export type Ask = (argv: readonly string[]) => Promise<string | null>;

export interface BootPlace {
  /** The state directory. */
  readonly state: string;
  /** True for the daemon that has the lock. Only it may write there. */
  readonly isOwner?: boolean;
}

export interface Lock {
  release(): void;
}

export interface Reset {
  /** Why even root can not reset the machine, or null. */
  fault(): string | null;
  /** Why the call of `byKernel` is denied all the same, or null. It resets nothing. */
  denial?(): Promise<string | null>;
  /** Asks the kernel. Returns or rejects only if the machine still runs. */
  byKernel(): Promise<void>;
  /** Stops nothing and flushes nothing. */
  readonly command: readonly string[];
  /** A timer of the kernel that resets the machine. Null if there is none. The time 0 stops it. */
  openTimer(): Promise<((ms: number) => void) | null>;
}

export interface ShutdownLimit {
  readonly ask: readonly string[];
  /** The commands that raise the limit for services which need so many seconds. */
  readonly set: (seconds: number) => string;
  /** The system's default limit in seconds. It is used if the actual limit can not be read. */
  readonly usual: number;
}

/** Functions of the C library that ha would use, but cannot call on this host. */
export interface MissingCalls {
  /** Empty if no function at all can be called, because koffi cannot be loaded. */
  readonly names: readonly string[];
  /** A clause that says what happens without them. */
  readonly effect: string;
  /** True if a fallback does the same work at a higher cost. */
  readonly isHarmless: boolean;
}

export interface Machine {
  /** The same during one boot, whatever happens to the clock. */
  bootId(ask: Ask, place: BootPlace): Promise<Result<string>>;
  /** Null if another process has the lock. It ends with the process. */
  lock(directory: string): Promise<Lock | null>;
  readonly reset: Reset;
  /** Rejects if a library is missing that the daemon requires on this system. */
  loadRequired?(): Promise<unknown>;
  /** Absent if this is not checked on this system. */
  missingCalls?(): Promise<readonly MissingCalls[]>;
  /** The free fraction of the swap space. 1 if the system does not tell. Never waits for a disk. */
  swapFree(): number;
  /** The terminal on standard input, such as `pts/1`. Null if the system does not name it. */
  terminalName(): string | null;
  /** How long a shutdown waits for the daemon, unless the shipped unit says so. */
  readonly shutdownLimits: readonly ShutdownLimit[];
}
