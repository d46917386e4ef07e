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

export class Route {
  readonly #hosts: () => readonly string[];
  readonly #isWritten: boolean;
  /** The last address at which a replication login succeeded. It remains the first choice. */
  #proved: string | null = null;
  #isDoubted = false;
  #answered: string | null = null;
  readonly #dead = new Set<string>();

  /**
   * Takes either the address that the operator has configured, or a function that lists the
   * candidates in order of preference.
   */
  constructor(hosts: string | (() => readonly string[])) {
    this.#isWritten = typeof hosts === 'string';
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
    return !this.#dead.has(host) && !this.#isWritten;
  }

  /** Makes the next login test again at which address replication is allowed. */
  doubt(): void {
    this.#isDoubted = true;
  }

  /** Opens a session, and prefers an address at which a standby is allowed to connect too. */
  async open(place: Omit<Remote, 'host'>, kind: Kind, signal: AbortSignal): Promise<Session> {
    const hosts = this.#hosts().toSorted(
      (one, other) => Number(other === this.#proved) - Number(one === this.#proved),
    );
    const calls = new Dialer(hosts, place.port, signal);
    const errors: unknown[] = [];
    let found: Session | undefined;
    for (const host of hosts) {
      try {
        const session = await this.#logIn({...place, host}, kind, signal, calls.take(host));
        found?.close();
        [found, this.#answered] = [session, host];
        if (hosts.length === 1 || (await this.#admitsCopy({...place, host}, signal))) break;
      } catch (error) {
        errors.push(error);
        if (signal.aborted || !mayWorkElsewhere(stateOf(error))) break;
      }
    }
    calls.end();
    if (found !== undefined) return found;
    // If an address has worked before, its error is reported. A rejection on a network that has
    // never worked says nothing about it.
    const serverErrors = errors.filter((one) => stateOf(one) !== null);
    const final = serverErrors.find((one) => !mayWorkElsewhere(stateOf(one)));
    throw final ?? (hosts[0] === this.#proved ? errors[0] : (serverErrors[0] ?? errors[0]));
  }

  async #logIn(place: Remote, kind: Kind, signal: AbortSignal, call: Promise<Socket>) {
    const socket = await call.catch((error: unknown) => {
      if (!signal.aborted) this.#dead.add(place.host);
      throw error;
    });
    this.#dead.delete(place.host);
    return Session.open(place, kind, signal, socket);
  }

  /**
   * Tests a physical replication login, because pg_hba.conf has separate rules for those. Returns
   * false if another address should be tried.
   */
  async #admitsCopy(place: Remote, signal: AbortSignal): Promise<boolean> {
    if (place.host === this.#proved && !this.#isDoubted) return true;
    try {
      (await Session.open(place, 'physical', signal)).close();
    } catch (error) {
      return signal.aborted || !mayWorkElsewhere(stateOf(error));
    }
    [this.#proved, this.#isDoubted] = [place.host, false];
    return true;
  }
}

/** Returns true if the same login might succeed at another address of the same server. */
const mayWorkElsewhere = (state: string | null): boolean =>
  state === null || (isRefusal(state) && state !== states.tooMany);

/**
 * Dials a node's addresses with overlapping attempts, so that a node that is powered off does not
 * cost one timeout per address.
 */
class Dialer {
  readonly #port: number;
  readonly #signal: AbortSignal;
  readonly #enough = new AbortController();
  readonly #early = new Map<string, Promise<Socket>>();
  readonly #left: Set<string>;

  constructor(hosts: readonly string[], port: number, signal: AbortSignal) {
    this.#left = new Set(hosts);
    this.#port = port;
    this.#signal = AbortSignal.any([signal, this.#enough.signal]);
  }

  /** Returns the connection to `host`. If it is slow, the remaining addresses are dialled too. */
  take(host: string): Promise<Socket> {
    const call = this.#early.get(host) ?? reach({host, port: this.#port}, this.#signal);
    this.#early.delete(host);
    this.#left.delete(host);
    const timer = setTimeout(() => this.#callOthers(), headStartMs);
    return call.finally(() => clearTimeout(timer));
  }

  #callOthers(): void {
    for (const host of this.#left) {
      const call = reach({host, port: this.#port}, this.#signal);
      call.catch(() => undefined); // `take` reports it.
      this.#early.set(host, call);
    }
    this.#left.clear();
  }

  end(): void {
    this.#enough.abort();
    for (const call of this.#early.values()) call.then((one) => one.destroy()).catch(() => null);
  }
}
