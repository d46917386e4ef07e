/**
 * Answers `ha events` and `ha history`: first the stored records of the journal, then the new ones.
 * The journal records a step of a service start or stop only when the step ends. A client that
 * follows the events is also told when each step begins.
 */

import type {ActionNews} from '../log/action-news.ts';
import type {Exchange} from '../../operator/control/io/session.ts';
import type {Request} from '../../operator/control/types.ts';
import type {JournalFile} from '../../journal/io/journal-file.ts';
import {concerns} from '../../journal/concerns.ts';
import type {JournalRecord} from '../../journal/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {limits} from '../../base/common/limit-table.ts';
import {JournalReader} from './journal-reader.ts';
import type {ReaderPiece} from './journal-reader-process.ts';
import type {ReaderTurns} from './reader-turns.ts';

type EventsRequest = Extract<Request, {readonly op: 'events'}>;

/**
 * Maximum number of clients that can follow the events at the same time. The limit keeps half of
 * the daemon's connections free for other requests.
 */
const followersMax = limits.running.followers.most;
/**
 * The maximum number of new records that are buffered while the stored records are still being
 * sent. If the buffer overflows, the client must repeat its request.
 */
const heldMax = 4_096;
/** How often a client that waits for the journal is told so, ms. Silence would make it give up. */
const stillReadingMs = 2_000;

export class EventFeed {
  readonly #journal: JournalFile;
  readonly #news: Pick<ActionNews, 'follow'>;
  readonly #turns: ReaderTurns;
  readonly #reader: JournalReader;
  #followerCount = 0;

  constructor(journal: JournalFile, news: Pick<ActionNews, 'follow'>, turns: ReaderTurns) {
    this.#journal = journal;
    this.#news = news;
    this.#turns = turns;
    this.#reader = new JournalReader(journal.directory);
  }

  /** Sends the records to the client until the request ends or the client disconnects. */
  async answer(request: EventsRequest, exchange: Exchange): Promise<void> {
    if (request.follow && this.#followerCount >= followersMax) {
      const text =
        `too many clients are following the events (limit: ${followersMax}): close one of them ` +
        'and try again';
      exchange.reply({kind: 'end', exit: exitCodes.busy, text, data: null});
      return;
    }
    const follower = request.follow ? this.#follow(request, exchange) : null;
    const stored = await this.#sendStored(request, exchange);
    if (typeof stored === 'string') {
      follower?.stop(stored);
      exchange.reply({kind: 'end', exit: exitCodes.failed, text: stored, data: null});
      return;
    }
    const {lastSeq, corruptCount} = stored;
    if (follower !== null) {
      follower.goLive(lastSeq);
      return;
    }
    const text = corruptCount === 0 ? '' : `${corruptCount} lines of the journal are damaged`;
    exchange.reply({kind: 'end', exit: exitCodes.done, text, data: null});
  }

  close(): void {
    this.#reader.close();
  }

  /** Sends the stored records, one piece in each turn. Returns an error message if that fails. */
  async #sendStored(
    {sinceSeq, service, limit}: EventsRequest,
    exchange: Exchange,
  ): Promise<{readonly lastSeq: number; readonly corruptCount: number} | string> {
    let lastSeq = sinceSeq;
    if (limit === 0) return {lastSeq, corruptCount: 0};
    const gone = new AbortController();
    exchange.onGone(() => gone.abort());
    const still = setInterval(() => {
      exchange.reply({kind: 'progress', text: 'reading the journal'});
    }, stillReadingMs);
    try {
      for await (const text of this.#reader.read({sinceSeq, service, limit}, gone.signal)) {
        const piece = await this.#turns.take('slow', () => sendPiece(text, exchange));
        if ('error' in piece) return piece.error;
        lastSeq = piece.records.at(-1)?.seq ?? lastSeq;
        if (piece.isLast) return {lastSeq, corruptCount: piece.corruptCount};
        await exchange.room?.();
      }
      return 'gone';
    } finally {
      clearInterval(still);
    }
  }

  /**
   * Subscribes the client to new journal records. To keep the order, new records are held back
   * until the client has been sent the older ones from the journal.
   */
  #follow(request: EventsRequest, exchange: Exchange): Follower {
    this.#followerCount += 1;
    const held: JournalRecord[] = [];
    let afterSeq: number | null = null;
    const show = (record: JournalRecord): void => {
      const wanted = request.service === null || concerns(record, request.service);
      if (wanted && record.seq > (afterSeq ?? 0)) exchange.reply({kind: 'event', record});
    };
    const leave = this.#journal.onAppend((records) => {
      if (afterSeq !== null) records.forEach(show);
      else if (held.length < heldMax) held.push(...records);
      else
        stop(
          'too many new events arrived while the earlier ones were being sent: run the command ' +
            'again',
        );
    });
    const leaveNews = this.#news.follow((record) => {
      const wanted = request.service === null || record.service === request.service;
      if (wanted && afterSeq !== null) exchange.reply({kind: 'event', record});
    });
    let stopped = false;
    const stop = (text: string): void => {
      if (stopped) return;
      stopped = true;
      leave();
      leaveNews();
      this.#followerCount -= 1;
      exchange.reply({kind: 'end', exit: exitCodes.failed, text, data: null});
    };
    exchange.onGone(() => stop('gone'));
    return {
      stop,
      goLive: (seq) => {
        afterSeq = seq;
        held.splice(0).forEach(show);
      },
    };
  }
}

function sendPiece(text: string, exchange: Exchange): ReaderPiece {
  const piece = JSON.parse(text) as ReaderPiece;
  if ('records' in piece)
    for (const record of piece.records) exchange.reply({kind: 'event', record});
  return piece;
}

interface Follower {
  stop(text: string): void;
  /**
   * Flushes the buffered records whose sequence number is above `afterSeq`, and stops buffering.
   */
  goLive(afterSeq: number): void;
}
