/**
 * Chooses the address at which another node's server is reached. PostgreSQL may listen on only one
 * network, or allow replication from only one, and libpq gives up at the first rejected login. So
 * ha tries the addresses itself, and passes a single one to PostgreSQL's programs.
 */

import type {Socket} from 'node:net';
import {isRefusal, states} from './rules/sqlstates.ts';
import {reach, Session, stateOf, type Kind, type Remote} from './session.ts';

/** The other addresses are dialled only if connecting to the first one takes longer than this. */
const headStartMs = 100;

/** Remembers which addresses of one other node's server work, and opens sessions through them. */
export class Route {
  readonly #hosts: () => readonly string[];
  /** True if the operator has configured the address. */
  readonly #isConfigured: boolean;
  /** The last address at which a replication login succeeded. It remains the first choice. */
  #proved: string | null = null;
  /** True if the replication login at `#proved` must be tested again. */
  #needsRetest = false;
  /** The last address at which a login by `open` succeeded, even if replication is denied there. */
  #answered: string | null = null;
  /** The addresses at which the last attempt to connect has failed. */
  readonly #unreachable = new Set<string>();

  /**
   * Takes either the address that the operator has configured, or a function that lists the
   * candidates in order of preference.
   */
  constructor(hosts: string | (() => readonly string[])) {
    this.#isConfigured = typeof hosts === 'string';
    this.#hosts = typeof hosts === 'string' ? () => [hosts] : hosts;
  }

  /**
   * The best known address, or null if the server has never responded at any of its current ones.
   */
  get host(): string | null {
    const hosts = this.#hosts();
    return [this.#proved, this.#answered].find((one) => hosts.includes(one!)) ?? null;
  }

  /**
   * Returns true if a standby may keep streaming from `host`. Returns false if the last attempt to
   * connect there failed, or if the operator has configured the address.
   */
  mayKeep(host: string): boolean {
    return !this.#unreachable.has(host) && !this.#isConfigured;
  }

  /** Makes the next login test again at which address replication is allowed. */
  doubt(): void {
    this.#needsRetest = true;
  }

  /** Opens a session, and prefers an address at which a standby is allowed to connect too. */
  async open(place: Omit<Remote, 'host'>, kind: Kind, signal: AbortSignal): Promise<Session> {
    const hosts = this.#hosts().toSorted(
      (one, other) => Number(other === this.#proved) - Number(one === this.#proved),
    );
    const dialer = new Dialer(hosts, place.port, signal);
    const errors: unknown[] = [];
    let found: Session | undefined;
    // Try the addresses in turn until one also allows replication. If none does, keep the last
    // session that could be opened.
    for (const host of hosts) {
      try {
        const session = await this.#logIn({...place, host}, kind, signal, dialer.take(host));
        found?.close();
        [found, this.#answered] = [session, host];
        if (hosts.length === 1 || (await this.#allowsReplication({...place, host}, signal))) break;
      } catch (error) {
        errors.push(error);
        if (signal.aborted || !mayWorkElsewhere(stateOf(error))) break;
      }
    }
    dialer.end();
    if (found !== undefined) return found;
    // No login has succeeded. Report an error that no other address could avoid, if there is one.
    // Otherwise report the error of the address that has worked before, because a rejection on a
    // network that has never worked says nothing about it. Failing that, prefer a server's error to
    // a network error.
    const serverErrors = errors.filter((one) => stateOf(one) !== null);
    const final = serverErrors.find((one) => !mayWorkElsewhere(stateOf(one)));
    throw final ?? (hosts[0] === this.#proved ? errors[0] : (serverErrors[0] ?? errors[0]));
  }

  /** Logs in over the connection `call`, and records whether the address could be reached. */
  async #logIn(place: Remote, kind: Kind, signal: AbortSignal, call: Promise<Socket>) {
    const socket = await call.catch((error: unknown) => {
      if (!signal.aborted) this.#unreachable.add(place.host);
      throw error;
    });
    this.#unreachable.delete(place.host);
    return Session.open(place, kind, signal, socket);
  }

  /**
   * Tests a physical replication login, because pg_hba.conf has separate rules for those. Returns
   * false if another address should be tried.
   */
  async #allowsReplication(place: Remote, signal: AbortSignal): Promise<boolean> {
    if (place.host === this.#proved && !this.#needsRetest) return true;
    try {
      (await Session.open(place, 'physical', signal)).close();
    } catch (error) {
      return signal.aborted || !mayWorkElsewhere(stateOf(error));
    }
    [this.#proved, this.#needsRetest] = [place.host, false];
    return true;
  }
}

/**
 * Returns true if the same login might succeed at another address of the same server. `state` is
 * the SQLSTATE of the failure, or null if the server has sent none.
 */
const mayWorkElsewhere = (state: string | null): boolean =>
  state === null || (isRefusal(state) && state !== states.tooMany);

/**
 * Dials a node's addresses with overlapping attempts, so that a node that is powered off does not
 * cost one timeout per address.
 */
class Dialer {
  readonly #port: number;
  readonly #signal: AbortSignal;
  readonly #cancel = new AbortController();
  /** The attempts that were begun before `take` asked for them. */
  readonly #early = new Map<string, Promise<Socket>>();
  readonly #undialled: Set<string>;

  constructor(hosts: readonly string[], port: number, signal: AbortSignal) {
    this.#undialled = new Set(hosts);
    this.#port = port;
    this.#signal = AbortSignal.any([signal, this.#cancel.signal]);
  }

  /** Returns the connection to `host`. If it is slow, the remaining addresses are dialled too. */
  take(host: string): Promise<Socket> {
    const call = this.#early.get(host) ?? reach({host, port: this.#port}, this.#signal);
    this.#early.delete(host);
    this.#undialled.delete(host);
    const timer = setTimeout(() => this.#dialRemaining(), headStartMs);
    return call.finally(() => clearTimeout(timer));
  }

  #dialRemaining(): void {
    for (const host of this.#undialled) {
      const call = reach({host, port: this.#port}, this.#signal);
      call.catch(() => undefined); // `take` reports it.
      this.#early.set(host, call);
    }
    this.#undialled.clear();
  }

  /** Cancels the pending attempts, and closes the connections that were never taken. */
  end(): void {
    this.#cancel.abort();
    for (const call of this.#early.values()) call.then((one) => one.destroy()).catch(() => null);
  }
}
