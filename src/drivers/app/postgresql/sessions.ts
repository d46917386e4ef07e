/**
 * The connections that are kept to one server. Short questions take turns. A long one, such as a
 * checkpoint, holds up no other. A free connection has no transaction and holds no snapshot.
 */

import {Deadline} from '../../../base/os/deadline.ts';
import {endsSession, states} from './rules/states.ts';
import type {Route} from './route.ts';
import {Session, stateOf, type Kind, type Local, type Remote} from './session.ts';

export type Place = Local | (Omit<Remote, 'host'> & {readonly node: string; readonly route: Route});

export interface Question {
  readonly commands: readonly string[];
  readonly signal: AbortSignal;
  readonly isLong: boolean;
  /** Absent if any connection will do. */
  readonly kind?: Kind | undefined;
  /** Set if it must log in anew. */
  readonly isFresh?: true | undefined;
}

/** A question waits so long for its turn, before it takes another connection. */
const turnMs = 1_000;
/** One for the probes, and one for what runs beside them. */
const freeMax = 2;
/** A kept connection hides that a login fails. One to another node costs no program. */
const remoteMsMax = 60_000;

export class Sessions {
  readonly #place: Place;
  #free: Session[] = [];
  readonly #old = new WeakSet<Session>();
  #isClosed = false;
  #last: Promise<unknown> = Promise.resolve();

  constructor(place: Place) {
    this.#place = place;
  }

  /** Runs the commands in one session, each in its own transaction, until one fails. */
  ask(question: Question): Promise<string> {
    const turn = Deadline.in(turnMs).race(this.#last, null, question.signal);
    const answer = turn.then(() => this.#askNow(question));
    if (!question.isLong) this.#last = answer.catch(() => null); // Its caller gets the error.
    return answer;
  }

  async #askNow(question: Question): Promise<string> {
    const {commands, signal, kind, isFresh} = question;
    signal.throwIfAborted();
    const kept = isFresh ? undefined : this.#take(kind);
    const session = kept ?? (await this.#open(signal, kind));
    const answers: string[] = [];
    // The next question must not inherit a setting or a transaction.
    const isSpoilt = commands.some((one) => /^\s*(?:set|begin)\b/i.test(one));
    try {
      for (const command of commands) answers.push(await session.ask(command, signal));
    } catch (error) {
      if (!endsSession(stateOf(error))) throw error;
      session.close();
      this.drop();
      // The server may have been restarted since the last question.
      if (kept === undefined || answers.length > 0 || signal.aborted) throw error;
      return await this.#askNow(question);
    } finally {
      if (isSpoilt) session.close();
      this.#keep(session);
    }
    return answers.join('');
  }

  /** A primary needs no replication connection, and would list it among its standbys. */
  spareSenders(): void {
    if (!this.#free.some((one) => one.isOpen && one.kind === 'ordinary')) return;
    for (const one of this.#free) if (one.kind === 'replication') one.close();
  }

  close(): void {
    this.#isClosed = true;
    this.drop();
  }

  /** Ends the free connections. */
  drop(): void {
    for (const one of this.#free) one.close();
  }

  #take(kind?: Kind): Session | undefined {
    const open = this.#free.filter((one) => one.isOpen);
    // The last one has the plans of the usual questions.
    const found = open.findLast((one) => one.kind === (kind ?? 'ordinary'));
    const taken = kind === undefined ? (found ?? open[0]) : found;
    this.#free = open.filter((one) => one !== taken);
    return taken;
  }

  #keep(session: Session): void {
    if (this.#isClosed || this.#old.has(session)) session.close();
    this.#free = [...this.#free, session].filter((one) => one.isOpen);
    if (this.#free.length <= freeMax) return;
    // One of each kind stays.
    const isTwin = (one: Session, at: number): boolean =>
      this.#free.findLastIndex(({kind}) => kind === one.kind) > at;
    this.#free.find(isTwin)!.close();
  }

  /** An ordinary one leaves `max_wal_senders` to standbys and backups. */
  async #open(signal: AbortSignal, kind?: Kind): Promise<Session> {
    const place = this.#place;
    const open = (as: Kind): Promise<Session> =>
      'route' in place ? place.route.open(place, as, signal) : Session.open(place, as, signal);
    const session = await open(kind ?? 'ordinary').catch((error: unknown) => {
      if (kind !== undefined || stateOf(error) !== states.tooMany) throw error;
      return open('replication');
    });
    const retire = (): void => {
      this.#old.add(session);
      if (this.#free.includes(session)) session.close();
    };
    if ('route' in place) setTimeout(retire, remoteMsMax).unref();
    return session;
  }
}
