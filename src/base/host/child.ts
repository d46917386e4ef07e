/** A started process. There are two ways to start one: fork-child.ts and libc-spawn.ts. */

import type {ChildOutput} from './child-output.ts';

export interface ChildOrder {
  /** Absolute path of the program. */
  readonly path: string;
  /** The arguments after the name of the program. */
  readonly args: readonly string[];
  /** The complete environment of the child. */
  readonly environment: Readonly<Record<string, string>>;
  /** The input of the child. If absent, it reads from /dev/null. */
  readonly input?: string;
}

/**
 * How a child process exited. All fields are null if the exit status is unknown, because other code
 * in this process has already reaped the child.
 */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The error if the program never ran. Otherwise null. */
  readonly error: Error | null;
}

/** A child has its own process group and session. Its working directory is `/`. */
export interface Child {
  /** The pid. Undefined if the program never ran. Then `exited` has the error. */
  readonly pid: number | undefined;
  readonly stdout: ChildOutput | null;
  readonly stderr: ChildOutput | null;
  /** Resolves when the child has ended. Never rejects. */
  readonly exited: Promise<Exit>;
  /** The value of `exited`, or null while the child runs. */
  exit(): Exit | null;
  /** Lets our own process exit without waiting for the child. */
  unref(): void;
}

/** Creates a child. Rejects if no process could be created. All other errors are in `exited`. */
export type StartChild = (order: ChildOrder) => Promise<Child>;
