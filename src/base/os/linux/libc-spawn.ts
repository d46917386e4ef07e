/**
 * Starts child processes with posix_spawn(3), called through koffi, so that heartbeats stay on time
 * even if a thousand services start at once. Unlike fork(2), posix_spawn does not copy the page
 * tables of this process. A call can still take more than a millisecond, so it runs in a worker
 * thread. The exceptions are musl and glibc before 2.34, where it must run in the main thread. This
 * file works on Linux only, because it uses constants of glibc and musl.
 */

import {constants} from 'node:os';
import type {LibcSpawn, SpawnTurn} from '../parts/spawn.ts';
import {loadLibc} from '../libc.ts';

interface Call {
  (...args: readonly unknown[]): number;
  /**
   * Runs the C function in another thread. The last argument is the callback. The other arguments
   * must stay valid until the callback is called.
   */
  async(...args: readonly unknown[]): void;
}

/**
 * The size of the buffers for posix_spawn_file_actions_t and posix_spawnattr_t. These need at most
 * 336 bytes in any C library.
 */
const structBytes = 1_024;
/** The size of sigset_t in glibc and musl, bytes. */
const signalSetBytes = 128;
/** From spawn.h: a new session, default signal handlers, no blocked signals. */
const flags = 0x80 | 0x04 | 0x08;
const closeOnExec = 0o2000000;
/** fcntl.h: F_SETFL and O_NONBLOCK. */
const setFlags = 4;
const nonBlocking = 0o4000;
const noHang = 1;
/**
 * Constants for waitid(2) from wait.h: P_ALL (any child), WEXITED (report children that have
 * exited) and WNOWAIT (do not reap the child, so that its exit status can be read later).
 */
const anyChild = 0;
const hasEnded = 4;
const leaveIt = 0x01000000;
/** The size of siginfo_t on 64-bit Linux and the offset of its pid field, both in bytes. */
const siginfoBytes = 128;
const siginfoPidAt = 16;
/** The first file descriptor after standard error. */
const firstUnused = 3;

/**
 * Loads the C library functions that start child processes. Returns null if the package koffi or
 * one of the functions is missing.
 */
export async function loadLibcSpawn(spawnTurn: SpawnTurn): Promise<LibcSpawn | null> {
  try {
    const {libc} = await loadLibc();
    const bind = (prototype: string): Call => libc.func(prototype) as Call;
    return bindAll(bind, spawnTurn);
  } catch {
    return null; // koffi is not installed, or the C library is too old to have all these functions.
  }
}

/** The functions that are called for each child. */
function bindCalls(bind: (prototype: string) => Call) {
  return {
    spawn: bind(`int posix_spawn(_Out_ int *pid, const char *path, const void *actions,
      const void *attributes, const char **argv, const char **variables)`),
    init: bind('int posix_spawn_file_actions_init(void *)'),
    duplicate: bind('int posix_spawn_file_actions_adddup2(void *, int, int)'),
    open: bind(
      'int posix_spawn_file_actions_addopen(void *, int, const char *, int, unsigned int)',
    ),
    changeFolder: bind('int posix_spawn_file_actions_addchdir_np(void *, const char *)'),
    closeFrom: optional(bind, 'int posix_spawn_file_actions_addclosefrom_np(void *, int)'),
    destroy: bind('int posix_spawn_file_actions_destroy(void *)'),
    pipe: bind('int pipe2(void *, int)'),
    control: bind('int fcntl(int, int, int)'),
    close: bind('int close(int)'),
    read: bind('long read(int, void *, size_t)'),
    wait: bind('int waitpid(int, _Out_ int *, int)'),
    waitAny: bind('int waitid(int, unsigned int, void *, int)'),
  };
}

/** Creates a pipe. Returns the end that this process reads, and the end for the child. */
function pipeFrom(
  libc: Pick<ReturnType<typeof bindCalls>, 'pipe' | 'control' | 'close'>,
): readonly [number, number] {
  const ends = Buffer.alloc(8);
  if (libc.pipe(ends, closeOnExec) !== 0) throw errorOf(constants.errno.EMFILE);
  const [readEnd, writeEnd] = [ends.readInt32LE(0), ends.readInt32LE(4)];
  // Only our end of the pipe is non-blocking, because programs expect a blocking output.
  if (libc.control(readEnd, setFlags, nonBlocking) === 0) return [readEnd, writeEnd];
  for (const fd of [readEnd, writeEnd]) libc.close(fd);
  throw errorOf(constants.errno.EBADF);
}

function bindAll(bind: (prototype: string) => Call, spawnTurn: SpawnTurn): LibcSpawn {
  const libc = bindCalls(bind);
  const attributes = makeAttributes(bind);
  const siginfo = Buffer.alloc(siginfoBytes);

  const makePipe = (): readonly [number, number] => pipeFrom(libc);

  const spawnOn = async (order: SpawnOrder): Promise<number> => {
    const actions = Buffer.alloc(structBytes);
    libc.init(actions);
    try {
      const failed =
        libc.open(actions, 0, '/dev/null', 0, 0) ||
        libc.duplicate(actions, order.stdoutEnd, 1) ||
        libc.duplicate(actions, order.stderrEnd, 2) ||
        libc.changeFolder(actions, '/') ||
        (libc.closeFrom?.(actions, firstUnused) ?? 0);
      if (failed !== 0) throw errorOf(failed);
      const pid = [0];
      const argv = [...order.argv, null];
      const variables = [...order.variables, null];
      const args = [pid, order.path, actions, attributes, argv, variables];
      // A new child inherits the output pipes of all other children. Until it closes them, the
      // daemon sees no end of file on those pipes. This is handled in one of two ways:
      // - If the C library has `closeFrom`, posix_spawn closes the inherited files itself, and can
      //   run in a worker thread.
      // - Otherwise posix_spawn runs in the main thread. It blocks the event loop until the child's
      //   exec has closed the files, so the daemon never sees them open.
      if (libc.closeFrom === null) await spawnTurn();
      const result = await (libc.closeFrom === null
        ? libc.spawn(...args)
        : inThread(libc.spawn, args));
      if (result !== 0) throw errorOf(result);
      return pid[0]!;
    } finally {
      libc.destroy(actions);
    }
  };

  return {
    async spawn(path, argv, variables) {
      const [stdoutFd, stdoutEnd] = makePipe();
      const [stderrFd, stderrEnd] = orClose(makePipe, [stdoutFd, stdoutEnd], libc.close);
      try {
        const pid = await spawnOn({path, argv, variables, stdoutEnd, stderrEnd});
        return {pid, stdoutFd, stderrFd};
      } catch (error) {
        for (const fd of [stdoutFd, stderrFd]) libc.close(fd);
        throw error;
      } finally {
        for (const fd of [stdoutEnd, stderrEnd]) libc.close(fd);
      }
    },
    read: libc.read,
    wait(pid) {
      const status = [0];
      const waited = libc.wait(pid, status, noHang);
      if (waited === 0) return null;
      return waited === pid ? status[0]! : -1;
    },
    ended() {
      // If no child has ended, the kernel may leave the old pid in `siginfo`. So `siginfo` is
      // cleared before the call.
      siginfo.fill(0);
      const failed = libc.waitAny(anyChild, 0, siginfo, hasEnded | noHang | leaveIt);
      const pid = failed === 0 ? siginfo.readInt32LE(siginfoPidAt) : 0;
      return pid === 0 ? null : pid;
    },
  };
}

interface SpawnOrder {
  readonly path: string;
  readonly argv: readonly string[];
  readonly variables: readonly string[];
  readonly stdoutEnd: number;
  readonly stderrEnd: number;
}

/** Loads a function that not every C library has. Null if it is missing. */
function optional(bind: (prototype: string) => Call, prototype: string): Call | null {
  try {
    return bind(prototype);
  } catch {
    return null; // glibc before 2.34 and musl do not have this function.
  }
}

function inThread(call: Call, args: readonly unknown[]): Promise<number> {
  return new Promise((resolve, reject) => {
    call.async(...args, (error: Error | null, result: number) => {
      if (error === null) resolve(result);
      else reject(error);
    });
  });
}

/** All children use the same attributes, which never change. */
function makeAttributes(bind: (prototype: string) => Call): Buffer {
  const attributes = Buffer.alloc(structBytes);
  const allSignals = Buffer.alloc(signalSetBytes);
  const failed =
    bind('int sigfillset(void *)')(allSignals) ||
    bind('int posix_spawnattr_init(void *)')(attributes) ||
    bind('int posix_spawnattr_setflags(void *, short)')(attributes, flags) ||
    // Reset all signals to their defaults. Otherwise the child would ignore SIGPIPE like Node.js.
    bind('int posix_spawnattr_setsigdefault(void *, const void *)')(attributes, allSignals) ||
    bind('int posix_spawnattr_setsigmask(void *, const void *)')(
      attributes,
      Buffer.alloc(signalSetBytes),
    );
  if (failed !== 0) throw errorOf(failed);
  return attributes;
}

function orClose<Value>(
  make: () => Value,
  fds: readonly number[],
  close: (fd: number) => number,
): Value {
  try {
    return make();
  } catch (error) {
    for (const fd of fds) close(fd);
    throw error;
  }
}

function errorOf(number: number): NodeJS.ErrnoException {
  const known = Object.entries(constants.errno).find(([, value]) => value === number);
  const code = known?.[0] ?? `errno ${number}`;
  return Object.assign(new Error(`spawn: ${code}`), {code});
}
