/**
 * Runs a Node.js script as a helper process, and exchanges lines of text with it. The helper may
 * hang in the kernel, so the daemon never waits for it, not even for its exit.
 */

import {spawn} from 'node:child_process';
import {fileURLToPath} from 'node:url';
import {asOrdinary, hurryProcess} from '../os/niceness.ts';

export interface HelperOptions {
  /** The script that the helper process runs. */
  readonly script: URL;
  /** Options of Node.js itself. */
  readonly flags: readonly string[];
  readonly argument: string;
  /** The variables of the process. Default: none. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Gives the process a higher priority, which the programs that it starts would inherit. */
  readonly isUrgent?: true;
  /**
   * For a process that is not trusted. Its output is read with rests, and
   * it is killed if it leaves more than this many bytes unread.
   */
  readonly unreadBytesMax?: number;
  /** Called with each piece of the process's standard output, as latin1. */
  readonly onText: (text: string) => void;
  /**
   * Called when the process has ended or could not be started. `how` is the exit code, the signal
   * or the spawn error. If the script has printed an error message, `how` also contains it.
   */
  readonly onEnd: (how: string) => void;
}

export interface Helper {
  /** The pid of the process. Null if the process could not be started. */
  readonly pid: number | null;
  /**
   * Writes to the standard input of the process. If the process has already ended, the text is
   * dropped without an error. The caller learns through `onEnd` that the process has ended.
   */
  tell(text: string): void;
  /**
   * Kills the process and does not wait. After this, `onText` and `onEnd` are not called any more.
   */
  kill(): void;
}

/** For a process that mostly waits: no threads or optimizing compilers, and a small young heap. */
export const leanFlags = [
  '--max-semi-space-size=1',
  '--v8-pool-size=1',
  '--single-threaded',
  '--no-opt',
  '--no-maglev',
  '--disable-sigusr1',
];

/** How many characters of the process's error output are kept. */
const complaintCharsMax = 4_000;
const noticeableMs = 2;
const restMsMax = 50;

/** The tests run the source. */
export function programUrl(built: URL): URL {
  return import.meta.url.endsWith('.ts') ? new URL(built.href.replace(/js$/, 'ts')) : built;
}

export function startHelper(options: HelperOptions): Helper {
  const {script, flags, argument, unreadBytesMax, onText, onEnd} = options;
  let over = false;
  let complaint = '';
  const child = asOrdinary(() =>
    spawn(process.execPath, [...flags, fileURLToPath(script), argument], {
      shell: false,
      // The process gets its own session. So Ctrl-C at a terminal only reaches the daemon, which
      // can then shut down cleanly.
      detached: true,
      cwd: '/',
      env: options.environment ?? {},
      stdio: ['pipe', 'pipe', 'pipe'],
    }),
  );
  const end = (how: string): void => {
    if (over) return;
    over = true;
    const reason = /^\w*Error\b.*$/m.exec(complaint)?.[0];
    onEnd(reason === undefined ? how : `${how}: ${reason}`);
  };
  child.on('error', (error) => end(error.message));
  child.on('exit', (code, signal) => end(signal ?? `exit code ${code}`));
  const kill = (): void => {
    over = true;
    child.kill('SIGKILL');
    child.unref();
  };
  // If the process was not started, for example because too many files are open, it may have no
  // pipes.
  if (child.pid === undefined) return {pid: null, tell: () => undefined, kill};
  if (options.isUrgent) hurryProcess(child.pid);
  // Errors of the pipes are ignored, because 'exit' reports the end of the process.
  for (const pipe of [child.stdin, child.stdout, child.stderr]) pipe.on('error', () => undefined);
  child.stdout.setEncoding('latin1').on('data', (text: string) => {
    const beganMs = performance.now();
    if (!over) onText(text);
    const usedMs = performance.now() - beganMs;
    if (unreadBytesMax === undefined || usedMs < noticeableMs) return;
    child.stdout.pause();
    setTimeout(() => child.stdout.resume(), Math.min(4 * usedMs, restMsMax));
  });
  child.stderr.setEncoding('latin1').on('data', (text: string) => {
    complaint = (complaint + text).slice(0, complaintCharsMax);
  });
  return {
    pid: child.pid,
    tell(text) {
      if (child.stdin.writableLength > (unreadBytesMax ?? Infinity)) child.kill('SIGKILL');
      else child.stdin.write(text);
    },
    kill() {
      kill();
      for (const pipe of [child.stdin, child.stdout, child.stderr]) pipe.destroy();
    },
  };
}
