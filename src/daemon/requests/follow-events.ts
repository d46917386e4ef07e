/**
 * Answers `ha events` and `ha history`: first the stored records of the journal, then the new ones.
 * The journal records a step of a service start or stop only when the step ends. A client that
 * follows the events is also told when each step begins.
 */

import type {ActionNews} from '../log/action-news.ts';
import type {Exchange} from '../../control/io/session.ts';
import type {Request} from '../../control/types.ts';
import type {JournalFile} from '../../journal/io/journal-file.ts';
import {concerns} from '../../journal/concerns.ts';
import {readJournal} from '../../journal/io/read-journal.ts';
import type {JournalRecord} from '../../journal/types.ts';
import {exitCodes} from '../../kernel/exit-codes.ts';
import {limits} from '../../kernel/limit-table.ts';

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
/**
 * Stored records are sent in batches of this size. Between batches, the daemon waits for the client
 * to catch up, and has time to send heartbeats.
 */
const recordsPerTurn = 64;

export class EventFeed {
  readonly #journal: JournalFile;
  readonly #news: Pick<ActionNews, 'follow'>;
  #followerCount = 0;

  constructor(journal: JournalFile, news: Pick<ActionNews, 'follow'>) {
    this.#journal = journal;
    this.#news = news;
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
    const tail = await readJournal(this.#journal.directory, request);
    if (!tail.ok) {
      const {message} = tail.error;
      follower?.stop(message);
      exchange.reply({kind: 'end', exit: exitCodes.failed, text: message, data: null});
      return;
    }
    for (const [index, record] of tail.value.records.entries()) {
      if (index % recordsPerTurn === recordsPerTurn - 1) await exchange.room?.();
      exchange.reply({kind: 'event', record});
    }
    if (follower !== null) {
      follower.goLive(tail.value.records.at(-1)?.seq ?? request.sinceSeq);
      return;
    }
    const {corruptCount} = tail.value;
    const text = corruptCount === 0 ? '' : `${corruptCount} lines of the journal are damaged`;
    exchange.reply({kind: 'end', exit: exitCodes.done, text, data: null});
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

interface Follower {
  stop(text: string): void;
  /**
   * Flushes the buffered records whose sequence number is above `afterSeq`, and stops buffering.
   */
  goLive(afterSeq: number): void;
}
