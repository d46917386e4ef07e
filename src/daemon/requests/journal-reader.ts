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
interface Life {
  readonly helper: Helper;
  readonly awaited: Map<number, (text: string) => void>;
  /** The piece that each read gets once the process has ended. */
  last: string | null;
}

export class JournalReader {
  readonly #directory: string;
  /** Each entry is an open request, and those are limited. */
  readonly #waiting = new Set<() => void>();
  #life: Life | null = null;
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
    let life: Life | null = null;
    try {
      life = this.#life ??= this.#start();
      for (let coming = this.#ask(life, {id, step: {query}}); !gone.aborted;) {
        const piece = await coming;
        // The process prepares the next piece while this one is sent.
        coming = this.#ask(life, {id, step: 'next'});
        yield piece;
      }
    } finally {
      if (life?.last === null) tell(life, {id, step: 'drop'});
      this.#leave();
    }
  }

  close(): void {
    clearTimeout(this.#idle);
    if (this.#life !== null) this.#end(this.#life, 'it was closed');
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

  #ask(life: Life, order: ReaderOrder): Promise<string> {
    if (life.last !== null) return Promise.resolve(life.last);
    return new Promise((resolve) => {
      const late = setTimeout(
        () => this.#end(life, `no response within ${pieceMsMax} ms`),
        pieceMsMax,
      );
      life.awaited.set(order.id, (text) => {
        clearTimeout(late);
        life.awaited.delete(order.id);
        resolve(text);
      });
      tell(life, order);
    });
  }

  #start(): Life {
    const splitter = new LineSplitter(lineBytesMax);
    const helper = startHelper({
      script: programUrl(new URL('./journal-reader-process.js', import.meta.url)),
      flags,
      argument: this.#directory,
      onText: (text) => {
        for (const line of splitter.push(Buffer.from(text, 'latin1'))) {
          const blank = line.indexOf(' ');
          life.awaited.get(Number(line.slice(0, blank)))?.(line.slice(blank + 1));
        }
        if (splitter.broken) this.#end(life, 'it sent a line that is too long');
      },
      onEnd: (how) => this.#end(life, how),
    });
    const life: Life = {helper, awaited: new Map(), last: null};
    return life;
  }

  #end(life: Life, how: string): void {
    const piece: ReaderPiece = {error: `the process that reads the journal has exited: ${how}`};
    life.last = JSON.stringify(piece);
    life.helper.kill();
    if (this.#life === life) this.#life = null;
    for (const give of life.awaited.values()) give(life.last);
  }
}

function tell({helper}: Life, order: ReaderOrder): void {
  helper.tell(`${JSON.stringify(order)}\n`);
}
