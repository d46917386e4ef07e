/**
 * Reads the journal for clients, outside the daemon's loop: a child process searches the files, and
 * the daemon fetches the result piece by piece, as fast as the client reads. The process is started
 * when it is needed, and is ended when nobody has read for a while.
 */

import {LineSplitter} from '../../operator/control/line-splitter.ts';
import {lineBytesMax} from '../../operator/control/types.ts';
import {collectingFlag} from '../../base/host/collect-garbage.ts';
import {leanFlags, programUrl, startHelper, type Helper} from '../../base/host/start-helper.ts';
import type {TailQuery} from '../../journal/io/read-journal.ts';
import type {ReaderOrder, ReaderPiece} from './journal-reader-process.ts';

/** The process keeps the results of this many reads. Further reads wait. */
const readsMax = 8;
/** If the process takes longer for one piece, it is killed, and all its reads fail. */
const pieceMsMax = 30_000;
const idleMs = 30_000;
const flags = ['--max-old-space-size=512', collectingFlag, ...leanFlags];

/** One life of the process. */
interface ReaderProcess {
  readonly helper: Helper;
  readonly awaited: Map<number, (text: string) => void>;
  /** The piece that each read gets once the process has ended. */
  last: string | null;
}

export class JournalReader {
  readonly #directory: string;
  /** Each entry is an open request, and those are limited. */
  readonly #waiting = new Set<() => void>();
  #reader: ReaderProcess | null = null;
  #idle: NodeJS.Timeout | undefined;
  #readCount = 0;
  #lastId = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /**
   * Yields the pieces of the result, each a `ReaderPiece` as JSON. The caller must leave the loop
   * after the last piece or an error. Yields nothing if `gone` is aborted while the read waits.
   */
  async *read(query: TailQuery, gone: AbortSignal): AsyncGenerator<string, void> {
    if (!(await this.#enter(gone))) return;
    this.#lastId += 1;
    const id = this.#lastId;
    let reader: ReaderProcess | null = null;
    try {
      reader = this.#reader ??= this.#start();
      for (let coming = this.#ask(reader, {id, step: {query}}); !gone.aborted;) {
        const piece = await coming;
        // The process prepares the next piece while this one is sent.
        coming = this.#ask(reader, {id, step: 'next'});
        yield piece;
      }
    } finally {
      if (reader?.last === null) tell(reader, {id, step: 'drop'});
      this.#leave();
    }
  }

  close(): void {
    clearTimeout(this.#idle);
    if (this.#reader !== null) this.#end(this.#reader, 'it was closed');
  }

  #enter(gone: AbortSignal): Promise<boolean> {
    clearTimeout(this.#idle);
    if (this.#readCount < readsMax) {
      this.#readCount += 1;
      return Promise.resolve(true);
    }
    return new Promise((resolve) => {
      const admit = (): void => resolve(true);
      this.#waiting.add(admit);
      gone.addEventListener('abort', () => resolve(!this.#waiting.delete(admit)));
    });
  }

  /** Passes the place on to the read that has waited longest. */
  #leave(): void {
    const [admit] = this.#waiting;
    if (admit !== undefined) {
      this.#waiting.delete(admit);
      admit();
      return;
    }
    this.#readCount -= 1;
    if (this.#readCount === 0) this.#idle = setTimeout(() => this.close(), idleMs).unref();
  }

  #ask(reader: ReaderProcess, order: ReaderOrder): Promise<string> {
    if (reader.last !== null) return Promise.resolve(reader.last);
    return new Promise((resolve) => {
      const late = setTimeout(
        () => this.#end(reader, `no response within ${pieceMsMax} ms`),
        pieceMsMax,
      );
      reader.awaited.set(order.id, (text) => {
        clearTimeout(late);
        reader.awaited.delete(order.id);
        resolve(text);
      });
      tell(reader, order);
    });
  }

  #start(): ReaderProcess {
    const splitter = new LineSplitter(lineBytesMax);
    const helper = startHelper({
      script: programUrl(new URL('./journal-reader-process.js', import.meta.url)),
      flags,
      argument: this.#directory,
      onText: (text) => {
        for (const line of splitter.push(Buffer.from(text, 'latin1'))) {
          const blank = line.indexOf(' ');
          reader.awaited.get(Number(line.slice(0, blank)))?.(line.slice(blank + 1));
        }
        if (splitter.broken) this.#end(reader, 'it sent a line that is too long');
      },
      onEnd: (how) => this.#end(reader, how),
    });
    const reader: ReaderProcess = {helper, awaited: new Map(), last: null};
    return reader;
  }

  #end(reader: ReaderProcess, how: string): void {
    const piece: ReaderPiece = {error: `the process that reads the journal has exited: ${how}`};
    reader.last = JSON.stringify(piece);
    reader.helper.kill();
    if (this.#reader === reader) this.#reader = null;
    for (const give of reader.awaited.values()) give(reader.last);
  }
}

function tell({helper}: ReaderProcess, order: ReaderOrder): void {
  helper.tell(`${JSON.stringify(order)}\n`);
}
