/**
 * A small connection pool for one server. Short queries run one after the other, while a long one,
 * such as a checkpoint, does not hold up the rest. An idle connection has no open transaction and
 * holds no snapshot.
 */

import {Deadline} from '../../../base/os/deadline.ts';
import {endsSession, states} from './rules/sqlstates.ts';
import type {Route} from './route.ts';
import {Session, stateOf, type Kind, type Local, type Remote} from './session.ts';

/** The local server, or another node's. For the latter, `route` chooses among its addresses. */
export type Place = Local | (Omit<Remote, 'host'> & {readonly node: string; readonly route: Route});

/** A query, which consists of commands that run in one session. */
export interface Question {
  readonly commands: readonly string[];
  readonly signal: AbortSignal;
  /** True if later queries should not wait for this one. */
  readonly isLong: boolean;
  /** The required kind of connection, or undefined if any kind will do. */
  readonly kind?: Kind | undefined;
  /** Set if the query must use a new login instead of an idle connection. */
  readonly isFresh?: true | undefined;
}

/** How long a query waits for its turn before it uses another connection. */
const turnMs = 1_000;
/**
 * The number of idle connections that are kept: one for the probes, and one for background work.
 */
const freeMax = 2;
/**
 * The lifetime of a remote connection. An open connection would hide that new logins fail, and a
 * remote one is cheap to replace, because that needs no helper program.
 */
const remoteMsMax = 60_000;

export class Sessions {
  readonly #place: Place;
  /** The idle connections, the most recently used one last. Some may have been closed. */
  #free: Session[] = [];
  /** The remote connections that have exceeded `remoteMsMax`, and are closed after their query. */
  readonly #old = new WeakSet<Session>();
  #isClosed = false;
  /** The most recent short query. The next query waits for it, for at most `turnMs`. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(place: Place) {
    this.#place = place;
  }

  /**
   * Runs the commands in one session, each in its own transaction, and stops at the first error.
   */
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
    // A session that runs `set` or `begin` is not reused, because the next query must not inherit a
    // setting or a transaction.
    const changesSession = commands.some((one) => /^\s*(?:set|begin)\b/i.test(one));
    try {
      for (const command of commands) answers.push(await session.ask(command, signal));
    } catch (error) {
      if (!endsSession(stateOf(error))) throw error;
      session.close();
      this.drop();
      // A reused connection gets one retry, because the server may have restarted since its last
      // query.
      if (kept === undefined || answers.length > 0 || signal.aborted) throw error;
      return await this.#askNow(question);
    } finally {
      if (changesSession) session.close();
      this.#keep(session);
    }
    return answers.join('');
  }

  /**
   * Closes the idle replication connections if an ordinary one exists. A primary can be queried
   * without them, and would list them among its standbys.
   */
  spareSenders(): void {
    if (!this.#free.some((one) => one.isOpen && one.kind === 'ordinary')) return;
    for (const one of this.#free) if (one.kind === 'replication') one.close();
  }

  /** Closes the idle connections now, and the busy ones when their queries end. */
  close(): void {
    this.#isClosed = true;
    this.drop();
  }

  /** Closes the idle connections. */
  drop(): void {
    for (const one of this.#free) one.close();
  }

  /** Removes an idle connection from the pool. Without `kind`, an ordinary one is preferred. */
  #take(kind?: Kind): Session | undefined {
    const open = this.#free.filter((one) => one.isOpen);
    // The most recently used connection has the prepared plans of the frequent queries.
    const found = open.findLast((one) => one.kind === (kind ?? 'ordinary'));
    const taken = kind === undefined ? (found ?? open[0]) : found;
    this.#free = open.filter((one) => one !== taken);
    return taken;
  }

  /** Returns a connection to the pool, or closes it if it may not be used again. */
  #keep(session: Session): void {
    if (this.#isClosed || this.#old.has(session) || session.kind === 'trial') session.close();
    this.#free = [...this.#free, session].filter((one) => one.isOpen);
    if (this.#free.length <= freeMax) return;
    // The connection that is closed is a duplicate, so that one of each kind remains.
    const isDuplicate = (one: Session, at: number): boolean =>
      this.#free.findLastIndex(({kind}) => kind === one.kind) > at;
    this.#free.find(isDuplicate)!.close();
  }

  /**
   * Opens a connection. An ordinary one is preferred, which leaves `max_wal_senders` to standbys
   * and backups. A replication connection is the fallback if `max_connections` is exhausted.
   */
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
