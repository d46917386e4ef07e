/**
 * Reads the events of the operating system, without starting a process for each event. If an event
 * is missed, the next regular probe finds the change.
 */

import {spawn} from 'node:child_process';
import {connect} from 'node:net';
import {createInterface} from 'node:readline';
import type {Readable} from 'node:stream';
import type {Hint} from '../common/hint.ts';
import {fixedPath} from './fixed-path.ts';
import type {EventSource} from '../os/parts/events.ts';
import {system} from '../os/system.ts';

/** The delay before reopening an event source that has closed or does not exist, ms. */
const againMs = 30_000;
/** Events are collected for this time, ms. So a repeated event is handled only once. */
const gatherMs = 100;
/**
 * Maximum number of events that are collected. Further events are dropped, because the regular
 * probes also find these changes.
 */
const hintsMax = 200;

interface Source {
  readonly open: (over: () => void) => {readonly lines: Readable; readonly close: () => void};
  readonly hintOf: (line: string) => Hint | null;
}

export class SystemEvents {
  readonly #heed: (hint: Hint) => void;
  readonly #gathered = new Map<string, Hint>();
  /**
   * A cleanup function for each event source. It closes the source, or cancels a pending reopen.
   */
  readonly #ends = new Map<Source, () => void>();
  #telling: NodeJS.Timeout | null = null;
  #isOver = false;

  /** Starts listening for events at once. */
  constructor(heed: (hint: Hint) => void, sources = system.events) {
    this.#heed = heed;
    for (const one of sources) {
      const source = 'pipe' in one ? pipe(one.hintOf, one.pipe) : monitor(one.hintOf, one.argv);
      if (one.listen === undefined) this.#follow(source);
      else void this.#listen(one.listen, source);
    }
  }

  close(): void {
    this.#isOver = true;
    for (const end of this.#ends.values()) end();
    this.#ends.clear();
    if (this.#telling !== null) clearTimeout(this.#telling);
  }

  /** Follows `instead` if the kernel can not be heard directly. */
  async #listen(listen: NonNullable<EventSource['listen']>, instead: Source): Promise<void> {
    const close = await listen((hint) => this.#gather(hint)).catch(() => null);
    if (this.#isOver) close?.();
    else if (close === null) this.#follow(instead);
    else this.#ends.set(instead, close);
  }

  #follow(source: Source): void {
    let isOpen = true;
    const over = (): void => {
      if (this.#isOver || !isOpen) return;
      isOpen = false;
      const timer = setTimeout(() => this.#follow(source), againMs).unref();
      this.#ends.set(source, () => clearTimeout(timer));
    };
    try {
      const {lines, close} = source.open(over);
      this.#ends.set(source, close);
      const reader = createInterface({input: lines});
      // readline re-emits the errors of its input stream. Ignore them: `over` is called anyway when
      // the source closes.
      reader.on('error', () => undefined);
      reader.on('line', (line) => {
        const hint = source.hintOf(line);
        if (hint !== null) this.#gather(hint);
      });
    } catch {
      over(); // There is not enough memory for a process, or too many files are open.
    }
  }

  #gather(hint: Hint): void {
    if (this.#isOver || this.#gathered.size >= hintsMax) return;
    this.#gathered.set(hint.words.join(' '), hint);
    this.#telling ??= setTimeout(() => {
      const hints = [...this.#gathered.values()];
      this.#gathered.clear();
      this.#telling = null;
      for (const one of hints) this.#heed(one);
    }, gatherMs).unref();
  }
}

const pipe = (hintOf: Source['hintOf'], path: string): Source => ({
  hintOf,
  open: (over) => {
    const socket = connect(path).unref();
    socket.on('error', () => undefined).on('close', over);
    return {lines: socket, close: () => socket.destroy()};
  },
});

/**
 * A shell wrapper that kills the monitor program when the daemon exits or is killed. The shell's
 * stdin is a pipe from the daemon, and on end of file the shell kills the monitor. Otherwise the
 * monitor would linger until it next writes an event, perhaps days later.
 */
const untilInputEnds = '"$@" & exec >&-; read -r _; kill -9 $!';

const monitor = (hintOf: Source['hintOf'], words: readonly string[]): Source => ({
  hintOf,
  open: (over) => {
    const child = spawn('/bin/sh', ['-c', untilInputEnds, 'sh', ...words], {
      shell: false,
      cwd: '/',
      env: {PATH: fixedPath, LANG: 'C'},
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    child.unref();
    child.on('error', over).on('exit', over);
    // Errors of the pipe are ignored, because 'exit' reports the end of the process.
    child.stdin.on('error', () => undefined);
    // If the monitor program exits, close the wrapper shell's stdin, so that the shell exits too.
    child.stdout.on('end', () => child.stdin.destroy());
    return {lines: child.stdout, close: () => child.stdin.destroy()};
  },
});
