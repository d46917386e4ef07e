/**
 * Runs a program and waits for it to exit. The program runs without a shell, in its own process
 * group and with a fixed environment. Its run time and its captured output are limited. Errors are
 * returned in the result and never thrown, so that a caller can not forget them.
 */

import {AsyncLocalStorage} from 'node:async_hooks';
import {killGraceMs, unkillableMs} from '../common/ending.ts';
import {outputBytesMax} from '../common/limits.ts';

import type {Child, StartChild} from './child.ts';
import type {ProgramCheck} from './check-program.ts';
import {execError, inGroup} from './enter-group.ts';
import {listen, type Listened} from './listen.ts';
import {fixedPath} from './fixed-path.ts';
import {forkChild} from './fork-child.ts';
import {endGroup, signalGroup, type SignalGroup} from './process-group.ts';
import {spawnChildIfAny} from './spawn-child.ts';
import {recentChecks} from './recent-checks.ts';
import {inSpawnLane} from './spawn-lanes.ts';
import {nextTurn, spawnTurn} from './spawn-turn.ts';
import {Deadline} from '../os/deadline.ts';

export interface RunOptions {
  /**
   * The program and its arguments. The program is an absolute path, or a name in our fixed PATH.
   */
  readonly argv: readonly string[];
  /**
   * A wrapper command to put before `argv`, such as setpriv(1) with its options. The wrapper must
   * exec `argv`. Both the wrapper and the program must pass `checkProgram` before anything runs.
   */
  readonly before?: readonly string[];
  /**
   * The timeout in ms, counted from the call. When it expires, the child gets SIGTERM. If the child
   * still runs `killGraceMs` later, it gets SIGKILL.
   */
  readonly deadlineMs: number;
  /** Cancels the run. The child is then killed in the same way as after a timeout. */
  readonly signal?: AbortSignal;
  /** Variables in addition to PATH, LANG and LC_ALL. The child gets no others. */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * The text for the child's standard input. It is mainly used to pass secrets. Default: no input.
   */
  readonly input?: string;
  /** How many bytes to keep of stdout, and of stderr. Default: `outputBytesMax`. */
  readonly outputBytesMax?: number;
  /** How a signal is sent to a group. Only a test replaces this. */
  readonly signalGroup?: SignalGroup;
  /** Called as soon as the process exists. Must not throw. */
  readonly onSpawn?: (pid: number) => void;
  /** How to create a process. Default: the fastest way on this system. */
  readonly startChild?: StartChild;
  /** The directory of the cgroup that the process enters before the program runs. */
  readonly group?: string;
}

/** The result of a child process. */
export interface RunResult {
  /**
   * How the run ended. `spawn-failed` means that the program never ran. For `aborted` and
   * `timed-out`, see `began` and `ended` to find out what happened to the process.
   */
  readonly kind: 'exited' | 'signalled' | 'timed-out' | 'spawn-failed' | 'aborted';
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
  readonly durationMs: number;
  /** True if a process was created. */
  readonly began: boolean;
  /**
   * True if all processes of the group are gone. False if one has survived SIGKILL, or if the spawn
   * hangs and a process may still appear.
   */
  readonly ended: boolean;
  /** The id of the process group that has survived SIGKILL. */
  readonly stuckGroup?: number;
  /**
   * The error message, if `kind` is `spawn-failed`, or if the time ran out before the program's
   * file was checked (no time was left, or its file system does not answer). Otherwise empty.
   */
  readonly fault: string;
  /** True if nothing ran because this node has no such program. */
  readonly missing?: true;
}

/**
 * How many turns of the event loop to wait for output that was already written. Each turn reads up
 * to 2 MB.
 */
const drainTurnsMax = 32;
/**
 * The delay before the daemon starts to read a running child's output, ms. Most children exit
 * sooner, and their output is read in one go. This saves much CPU time when a thousand scripts run
 * at once. In rare cases a child fills its pipe and blocks until the delay is over.
 */
const attachAfterMs = 250;
/** The longest timer that Node.js supports, ms. */
const timerMsMax = 2 ** 31 - 1;

type Ending = 'exit' | 'timed-out' | 'aborted';

type Overseer = (options: RunOptions, runNow: typeof run) => Promise<RunResult>;
const overseers = new AsyncLocalStorage<Overseer>();

/** Each program that `work` wants to run, now or later, goes to `overseer` instead. */
export function overseeRuns<Value>(overseer: Overseer, work: () => Value): Value {
  return overseers.run(overseer, work);
}

/**
 * Runs a program and waits for it to exit. Never rejects, and returns within
 * `actionMsMax(deadlineMs)`.
 */
export function run(options: RunOptions): Promise<RunResult> {
  return overseers.getStore()?.(options, runHere) ?? runHere(options);
}

const noTimeLeft = 'not run, because earlier steps have used up the timeout';

async function runHere(options: RunOptions): Promise<RunResult> {
  const startedMs = performance.now();
  const finish = finisher(startedMs);
  const deadline = watch(options, startedMs);
  try {
    const [program = ''] = options.argv;
    if (options.deadlineMs <= 0 && deadline.state() === 'timed-out') {
      return finish({kind: 'timed-out', fault: `${program}: ${noTimeLeft}`});
    }
    const checked = await Promise.race([checkBoth(options), deadline.reached]);
    if (checked === 'aborted') return finish({kind: 'aborted'});
    if (checked === 'timed-out') {
      return finish({kind: 'timed-out', fault: `${program}: its file system does not answer`});
    }
    if (!checked.ok) {
      const missing = checked.missing === true ? {missing: true as const} : {};
      return finish({kind: 'spawn-failed', fault: checked.fault, ...missing});
    }
    const child = await startInTime(checked.path, {...options, argv: checked.argv}, deadline);
    if (typeof child !== 'string') {
      if (child.pid !== undefined) options.onSpawn?.(child.pid);
      return finish(await supervise(child, options, deadline));
    }
    if (child !== 'hangs') return finish({kind: child});
    // The spawn call hangs, so the program may still start later. Report this like a process that
    // could not be killed.
    return finish({kind: deadline.state() ?? 'timed-out', began: true, ended: false});
  } catch (error) {
    return finish(notSpawned(options.argv, error));
  } finally {
    deadline.close();
  }
}

/**
 * Runs the safety check on the program in `argv` and on its wrapper in `before`, if any. Returns
 * the path to spawn and all arguments, including argv[0]. The path is the wrapper's if there is
 * one, and otherwise the program's.
 */
async function checkBoth({
  argv,
  before = [],
}: RunOptions): Promise<
  | {readonly ok: true; readonly path: string; readonly argv: readonly string[]}
  | Extract<ProgramCheck, {readonly ok: false}>
> {
  const [program = '', ...rest] = argv;
  const inner = await recentChecks.check(program);
  const [outer, ...own] = before;
  if (!inner.ok || outer === undefined) return inner.ok ? {...inner, argv} : inner;
  const checked = await recentChecks.check(outer);
  return checked.ok ? {...checked, argv: [outer, ...own, inner.path, ...rest]} : checked;
}

function finisher(
  startedMs: number,
): (result: Partial<RunResult> & Pick<RunResult, 'kind'>) => RunResult {
  return (result) => ({
    code: null,
    signal: null,
    stdout: '',
    stderr: '',
    began: false,
    ended: true,
    fault: '',
    ...result,
    durationMs: performance.now() - startedMs,
  });
}

/** One timer and one listener for all phases of a run. */
interface Watch {
  readonly reached: Promise<'timed-out' | 'aborted'>;
  state(): 'timed-out' | 'aborted' | null;
  close(): void;
}

function watch(options: RunOptions, startedMs: number): Watch {
  const {signal} = options;
  let timer: NodeJS.Timeout | undefined;
  let onAbort = (): void => {};
  const reached = new Promise<'timed-out' | 'aborted'>((resolve) => {
    onAbort = (): void => resolve('aborted');
    timer = setTimeout(() => resolve('timed-out'), Math.min(timerMsMax, options.deadlineMs));
    if (signal?.aborted === true) onAbort();
    else signal?.addEventListener('abort', onAbort, {once: true});
  });
  return {
    reached,
    state() {
      if (signal?.aborted === true) return 'aborted';
      return performance.now() - startedMs >= options.deadlineMs ? 'timed-out' : null;
    },
    close() {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
    },
  };
}

/**
 * Spawns the child process, with a timeout. Instead of the child, it may return:
 * - `timed-out` or `aborted`: the run timed out or was cancelled before the spawn began.
 * - `hangs`: the spawn began but did not return in time. If the process appears later, it is killed
 *   at once.
 */
async function startInTime(
  path: string,
  options: RunOptions,
  deadline: Watch,
): Promise<Child | 'timed-out' | 'aborted' | 'hangs'> {
  let isBegun = false;
  const starting = inSpawnLane(async () => {
    const early = deadline.state();
    if (early !== null) return early;
    isBegun = true;
    return startChild(path, options);
  });
  const first = await Promise.race([starting, deadline.reached]);
  if (typeof first !== 'string' || !isBegun) {
    starting.catch(() => undefined); // No process can appear later, so ignore errors.
    return first;
  }
  const late = await Deadline.in(killGraceMs(options.deadlineMs)).race(starting, null);
  if (late !== null) return late;
  // We return 'hangs', so the caller will not supervise the process. If the process starts later
  // after all, kill it.
  starting.then(endLate, () => undefined);
  return 'hangs';
}

function endLate(child: Child | string): void {
  if (typeof child === 'string') return;
  if (child.pid !== undefined) signalGroup(child.pid, 'SIGKILL');
  child.stdout?.close();
  child.stderr?.close();
}

async function startChild(path: string, options: RunOptions): Promise<Child> {
  const {input} = options;
  // Prefer posix_spawn, which is faster. Our use of it can not feed stdin, so fork if there is
  // input.
  const quick = input === undefined ? await spawnChildIfAny() : null;
  const start = options.startChild ?? quick ?? forkChild;
  if (start === forkChild) await spawnTurn();
  const order = {
    path,
    args: options.argv.slice(1),
    environment: {PATH: fixedPath, LANG: 'C', LC_ALL: 'C', ...options.environment},
    ...(input === undefined ? {} : {input}),
  };
  return start(options.group === undefined ? order : inGroup(options.group, order));
}

async function supervise(
  child: Child,
  options: RunOptions,
  deadline: Watch,
): Promise<Partial<RunResult> & Pick<RunResult, 'kind'>> {
  // If the timeout has already passed during the spawn, SIGKILL follows SIGTERM without a grace
  // period.
  const graceMs = deadline.state() === 'timed-out' ? 0 : killGraceMs(options.deadlineMs);
  const bytesMax = options.outputBytesMax ?? outputBytesMax;
  const outputs = [child.stdout, child.stderr].map((output) => listen(output, bytesMax));
  const attach = (): void => {
    for (const output of outputs) output.attach();
  };
  const attaching = setTimeout(attach, attachAfterMs);
  const ending = await firstEnding(child, deadline);
  clearTimeout(attaching);
  // Start reading the output before killing the child. Otherwise the child could block on a full
  // pipe while it handles SIGTERM.
  if (ending !== 'exit') attach();
  const error = child.exit()?.error ?? null;
  if (error !== null) {
    for (const output of outputs) output.drop();
    return notSpawned(options.argv, error);
  }
  const ended = ending === 'exit' || (await endChild(child, options, graceMs));
  // Let the daemon exit even if this child can not be killed.
  if (!ended) child.unref();
  for (const output of outputs) output.finish();
  await drain(outputs);
  for (const output of outputs) {
    if (ending === 'exit') output.release();
    else output.drop();
  }
  const [stdout, stderr] = outputs.map((output) => output.buffer.text());
  const {code, signal} = child.exit() ?? {code: null, signal: null};
  const unexecuted = options.group === undefined ? null : execError(code, stderr ?? '');
  if (unexecuted !== null) {
    return notSpawned(options.argv, {code: unexecuted});
  }
  return {
    kind: ending === 'exit' ? (code === null ? 'signalled' : 'exited') : ending,
    code,
    signal,
    stdout: stdout ?? '',
    stderr: stderr ?? '',
    began: true,
    ended,
    ...(!ended && {stuckGroup: child.pid!}),
  };
}

/**
 * Waits until the child exits or the timeout expires. After a timeout, it waits two more turns of
 * the event loop for the exit. The reason: if the machine was paused, the child may have exited in
 * time, but on resume the timer can fire before the daemon learns of the exit.
 */
async function firstEnding(child: Child, deadline: Watch): Promise<Ending> {
  const exited = child.exited.then(() => 'exit' as const);
  const first = await Promise.race([exited, deadline.reached]);
  if (first === 'exit') return first;
  return Promise.race([
    exited,
    nextTurn()
      .then(nextTurn)
      .then(() => first),
  ]);
}

function endChild(child: Child, options: RunOptions, graceMs: number): Promise<boolean> {
  if (child.pid === undefined) return Promise.resolve(true);
  return endGroup({
    pgid: child.pid,
    leaderExited: () => child.exit() !== null,
    graceMs,
    unkillableMs,
    signalGroup: options.signalGroup ?? signalGroup,
  });
}

/**
 * Waits until all of the child's output has been read. Does not wait for other processes that still
 * write to the same pipes.
 */
async function drain(outputs: readonly Listened[]): Promise<void> {
  let quietTurns = 0;
  for (let turn = 0; turn < drainTurnsMax && quietTurns < 2; turn += 1) {
    if (outputs.every((output) => output.isRead())) return;
    const before = outputs.reduce((sum, output) => sum + output.buffer.totalBytes, 0);
    await nextTurn();
    const after = outputs.reduce((sum, output) => sum + output.buffer.totalBytes, 0);
    quietTurns = after === before ? quietTurns + 1 : 0;
  }
}

/** The file may have gone since it was checked. */
function notSpawned(argv: readonly string[], error: unknown) {
  const missing = (error as NodeJS.ErrnoException).code === 'ENOENT' && {missing: true as const};
  return {kind: 'spawn-failed' as const, fault: faultOf(argv, error), ...missing};
}

function faultOf(argv: readonly string[], error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code;
  const program = argv[0] ?? '';
  const texts: Readonly<Record<string, string>> = {
    ENOENT: 'the program or its interpreter is missing',
    EACCES: 'the program has no execute permission, or its file system is mounted noexec',
    ENOEXEC: 'the program is not in an executable format for this system',
    E2BIG: 'the arguments are too long',
    EAGAIN: 'the limit on the number of processes has been reached',
    ENOMEM: 'there is not enough memory to start a process',
    EMFILE: 'this process has too many open files',
    ENFILE: 'this machine has too many open files',
    ETXTBSY: 'another process is writing to the program file',
    ERR_INVALID_ARG_VALUE: 'an argument or variable contains a NUL byte',
  };
  return `${program}: ${texts[code ?? ''] ?? code ?? String(error)}`;
}
