/** Starts child processes through the C library, which blocks the event loop less. */

/**
 * read(2). Returns the number of bytes, 0 at the end, or -1 if there is no data yet or after an
 * error.
 */
export type ReadPipe = (fd: number, into: Buffer, bytesMax: number) => number;

/** The functions of the C library that are needed. They are loaded once. */
export interface LibcSpawn {
  /** Returns the pid of the child and its outputs. Rejects with an error that has a `code`. */
  spawn(path: string, argv: readonly string[], variables: readonly string[]): Promise<Spawned>;
  readonly read: ReadPipe;
  /** The exit status of the child. Null if it still runs, and -1 if it is not our child. */
  wait(pid: number): number | null;
  /** Returns the pid of a child that has exited but was not reaped yet, or null. */
  ended(): number | null;
}

export interface Spawned {
  readonly pid: number;
  readonly stdoutFd: number;
  readonly stderrFd: number;
}

/** Resolves in a turn of the event loop in which nobody else starts a process. */
export type SpawnTurn = () => Promise<void>;
