/**
 * The HTTP process's connection to its gate, over standard input and output. Identical
 * concurrent requests share one response, and responses are cached briefly. So more clients do not
 * cause more work for the daemon.
 */

import {err} from '../../../base/common/result.ts';
import {LineSplitter} from '../../control/line-splitter.ts';
import {fault, word} from '../answers.ts';
import {
  isCheck,
  isCommand,
  type Answer,
  type FrontMessage,
  type FrontSettings,
  type GateMessage,
  type Question,
  type Reply,
  type TlsTexts,
} from '../messages.ts';
import {patienceMs} from '../orders.ts';
import {readAnswer, unheard} from '../read-answer.ts';

/** The cache lifetime of a response in ms, for each kind of request. */
const keptMs: Readonly<Record<Question['kind'], number>> = {
  order: 0,
  look: 2_000,
  service: 100,
  replica: 100,
  node: 100,
  daemon: 100,
  metrics: 500,
  status: 500,
  copies: 10_000,
  events: 500,
  explain: 1_000,
};
/**
 * How many requests of a kind are passed to the gate at a time. The others wait here. Clients can
 * vary these requests without end, so the cache does not limit them, and they would use up the
 * daemon's connections.
 */
const atOnce: Readonly<Partial<Record<Question['kind'], number>>> = {
  service: 16,
  events: 3,
  explain: 4,
};
/** The time for a whole answer, in ms, with the wait for its turn. */
const answerMsMax = 20_000;
/** A read fails if the daemon says nothing about it for this many ms. */
const silenceMs = 5_000;
const silent: Reply = err({
  code: 'HA_DAEMON_SILENT',
  message: `the daemon did not answer within ${silenceMs} ms`,
});
const goneText = 'the daemon has ended';
const gone: Reply = err({code: 'HA_DAEMON_GONE', message: goneText});
/** The answer to a health check is worthless after this many ms. */
const checkMsMax = 1_000;
/** With this many open requests, no further one may wait, except for a health check. */
const openMax = 256;
/** Maximum number of cached responses. */
const keptMax = 256;
/** Maximum size of one message from the gate, bytes. */
const lineBytesMax = 256 * 1_024 * 1_024;

interface Open {
  readonly question: Question;
  readonly end: (answer: Answer) => void;
  /** Kept as text, which takes a fraction of the memory. */
  readonly records: string[];
  isSent: boolean;
  silence?: NodeJS.Timeout;
}

interface Kept {
  /** When the request was sent. The data in the response is at least this recent. */
  readonly askedMs: number;
  readonly answer: Promise<Answer>;
}

export interface GateListener {
  begin(settings: FrontSettings): void;
  renew(tls: TlsTexts): void;
  record(record: unknown): void;
  lost(why: string): void;
}

export class GateClient {
  readonly #write: (text: string) => void;
  readonly #listener: GateListener;
  readonly #splitter = new LineSplitter(lineBytesMax);
  readonly #open = new Map<number, Open>();
  readonly #kept = new Map<string, Kept>();
  #lastId = 0;
  #isGone = false;

  constructor(write: (text: string) => void, listener: GateListener) {
    this.#write = write;
    this.#listener = listener;
  }

  hear(bytes: Uint8Array): void {
    for (const line of this.#splitter.push(bytes)) {
      // The gate asks by an empty line whether this process hangs.
      if (line === '') this.#write('\n');
      else this.#take(JSON.parse(line) as GateMessage);
    }
  }

  /** Call this when the gate has ended. */
  close(): void {
    this.#isGone = true;
    for (const open of this.#open.values()) open.end(answerOf(open, gone));
    this.#listener.lost(goneText);
  }

  tell(message: FrontMessage): void {
    this.#write(`${JSON.stringify(message)}\n`);
  }

  /** Returns the gate's response, or a recent one from the cache. `isFresh` bypasses the cache. */
  ask(question: Question, isFresh = false): Promise<Answer> {
    const nowMs = performance.now();
    const key = JSON.stringify(question);
    const kept = this.#kept.get(key);
    const isYoung = kept !== undefined && nowMs - kept.askedMs < keptMs[question.kind];
    if (isYoung && !isFresh) return kept.answer;
    const answer = this.#send(question);
    if (keptMs[question.kind] === 0) return answer;
    this.#kept.delete(key);
    this.#kept.set(key, {askedMs: nowMs, answer});
    // An answer can have megabytes, so do not keep it longer than it is of use.
    setTimeout(() => {
      if (this.#kept.get(key)?.askedMs === nowMs) this.#kept.delete(key);
    }, keptMs[question.kind]).unref();
    if (this.#kept.size > keptMax) this.#kept.delete(this.#kept.keys().next().value!);
    return answer;
  }

  #send(question: Question): Promise<Answer> {
    if (this.#isGone) return Promise.resolve(answerOf({question, records: []}, gone));
    const isQuick = isCheck(question);
    if (!isQuick && question.kind in atOnce && this.#open.size >= openMax) {
      return Promise.resolve(
        fault(503, 'too many requests at the same time: try again in a moment'),
      );
    }
    this.#lastId += 1;
    const id = this.#lastId;
    const askedMs = performance.now();
    const late = isQuick ? word(503, 'STALLED') : fault(504, 'timeout: no answer from the daemon');
    return new Promise((resolve) => {
      const end = (answer: Answer): void => {
        clearTimeout(timer);
        clearTimeout(this.#open.get(id)?.silence);
        this.#open.delete(id);
        // After a pause of the machine an old answer can come before the timer.
        resolve(isQuick && performance.now() - askedMs > checkMsMax ? late : answer);
        this.#passOn(question.kind);
      };
      const ownMs = question.kind === 'order' ? patienceMs(question.order) : 0;
      const timer = setTimeout(() => end(late), isQuick ? checkMsMax : answerMsMax + ownMs);
      this.#open.set(id, {question, end, records: [], isSent: false});
      this.#passOn(question.kind);
    });
  }

  /** Sends the oldest requests of this kind that are within its limit. */
  #passOn(kind: Question['kind']): void {
    let room = atOnce[kind] ?? Infinity;
    for (const [id, open] of this.#open) {
      if (open.question.kind !== kind) continue;
      if (!open.isSent) this.tell({id, question: open.question});
      if (!isCommand(open.question))
        open.silence ??= setTimeout(() => open.end(answerOf(open, silent)), silenceMs);
      open.isSent = true;
      room -= 1;
      if (room === 0) return;
    }
  }

  #take(message: GateMessage): void {
    if ('begin' in message) this.#listener.begin(message.begin);
    else if ('tls' in message) this.#listener.renew(message.tls);
    else if ('record' in message) this.#listener.record(message.record);
    else if ('lost' in message) this.#listener.lost(message.lost);
    else {
      const open = this.#open.get(message.id);
      if (open === undefined) return;
      open.silence?.refresh();
      if ('answer' in message) open.end(message.answer);
      else if ('reply' in message) open.end(answerOf(open, message.reply));
      else if ('stored' in message) open.records.push(JSON.stringify(message.stored));
    }
  }
}

function answerOf({question, records}: Pick<Open, 'question' | 'records'>, reply: Reply): Answer {
  if (question.kind === 'look' || isCommand(question)) return unheard;
  try {
    return readAnswer(question, reply, records);
  } catch (error) {
    return fault(500, String(error));
  }
}
