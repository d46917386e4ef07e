/** The machine as a whole: its boot, the daemon's lock, and its reset. */

import type {Result} from '../../kernel/result.ts';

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
  /** Asks the kernel. Returns or rejects only if the machine still runs. */
  byKernel(): Promise<void>;
  /** Stops nothing and flushes nothing. */
  readonly command: readonly string[];
}

export interface Machine {
  /** The same during one boot, whatever happens to the clock. */
  bootId(ask: Ask, place: BootPlace): Promise<Result<string>>;
  /** Null if another process has the lock. It ends with the process. */
  lock(directory: string): Promise<Lock | null>;
  readonly reset: Reset;
}
