/** The processes of this machine. A method that lists them throws if they are unknown. */

import type {LibcSpawn, SpawnTurn} from './spawn.ts';

export interface ProcessFacts {
  readonly pid: number;
  /** Ticks since boot. 0 if the system has no start time that survives a step of the clock. */
  readonly started: number;
  /** The file name of the program, which may be cut. */
  readonly name: string;
  /** The state letter of the first thread: R, S, D, Z, T ... */
  readonly state: string;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  readonly flags: number;
  readonly threads: number;
  /** Its own CPU time, and that of the children that it has waited for. */
  readonly cpuMs: number;
}

export interface ListedProcess extends ProcessFacts {
  /** Its environment, as `NAME=VALUE`. Empty if that was not read. */
  readonly variables: readonly string[];
}

export interface ProcessLine {
  readonly pid: number;
  readonly commandLine: string;
}

/** What a process has done since it started. */
export interface ProcessActivity {
  /** The bytes that it and the children it has waited for have read and written. */
  readonly readBytes: number;
  readonly writtenBytes: number;
  /** How often its first thread has slept and woken up again. */
  readonly wakeUps: number;
  /** True if one of its threads is in uninterruptible sleep, as during an fsync. */
  readonly waitsForDisk: boolean;
}

/** Which environments to read. `ready` leaves out those that wait for a device. */
export type Environments = 'none' | 'ready' | 'all';

export interface Processes {
  /** All processes, also zombies. */
  list(environments: Environments): Promise<readonly ListedProcess[]>;
  /** Null if there is no such process. */
  factsOf(pid: number): Promise<ProcessFacts | null>;
  /** The program and its arguments. Null if the system does not show them separately. */
  wordsOf(pid: number): Promise<readonly string[] | null>;
  /** The children of the first thread, as far as the system tells. */
  childrenOf(pid: number): Promise<readonly number[]>;
  /** The resident memory in bytes. Null if the system does not tell. */
  memoryOf(pid: number): Promise<number | null>;
  /** Null if there is no such process, or if the system does not tell. */
  activityOf(pid: number): Promise<ProcessActivity | null>;
  /** The path of the program. Empty if it is unknown. */
  exeOf(this: void, pid: number): string;
  /** Its program and the system's libraries, as far as other files have taken their place. */
  replacedIn(this: void, pid: number): Promise<readonly string[]>;
  /** The command line of a zombie does not contain its arguments. */
  commandLines(): Promise<readonly ProcessLine[]>;
  /** Null if children are started through Node.js. */
  loadSpawn(turn: SpawnTurn): Promise<LibcSpawn | null>;
  /** Words for scripts of sh(1). */
  readonly shell: {
    /** Before a command that is to outlive its caller. The command keeps the pid. */
    readonly detach: string;
    /** Succeeds if `$pid` runs. Where that is cheap to see, its arguments must contain `$mark`. */
    readonly runs: string;
  };
  /** For the guard, which acts in one turn. */
  readonly atOnce: {
    /** With the environments that are ready. */
    list(): readonly ListedProcess[];
    /** This may block if the process waits for a device. */
    variablesOf(one: ListedProcess): readonly string[];
    factsOf(pid: number): ProcessFacts | null;
    /** True if a thread can still run code, or waits for a device. */
    isAlive(one: ProcessFacts): boolean;
  };
}

export function isZombie({state}: ProcessFacts): boolean {
  return state === 'Z' || state === 'X';
}

/** True for the errors with which the system says that something has ended meanwhile. */
export function meansGone(error: unknown): boolean {
  return ['ENOENT', 'ESRCH', 'ENODEV'].includes((error as NodeJS.ErrnoException).code ?? '');
}
