/**
 * Chooses the address at which the server of another node is reached. PostgreSQL may listen on only
 * one network, or admit copies from only one, and libpq gives up at the first refusal. So ha tries
 * the addresses itself, and names one to the programs.
 */

import type {Socket} from 'node:net';
import {isRefusal, states} from './rules/states.ts';
import {reach, Session, stateOf, type Kind, type Remote} from './session.ts';

/** The other addresses are called only if the first one needs longer. */
const headStartMs = 100;

export class Route {
  readonly #hosts: () => readonly string[];
  readonly #isWritten: boolean;
  /** The last one that has admitted a standby. It stays the first choice. */
  #proved: string | null = null;
  #isDoubted = false;
  #answered: string | null = null;
  readonly #dead = new Set<string>();

  /** Takes the address that the operator has written, or those to try, the best one first. */
  constructor(hosts: string | (() => readonly string[])) {
    this.#isWritten = typeof hosts === 'string';
    this.#hosts = typeof hosts === 'string' ? () => [hosts] : hosts;
  }

  /** Null if the server has never answered at one of its present addresses. */
  get host(): string | null {
    const hosts = this.#hosts();
    return [this.#proved, this.#answered].find((one) => hosts.includes(one!)) ?? null;
  }

  /** False if the last call there got no connection, or if there is no choice. */
  mayKeep(host: string): boolean {
    return !this.#dead.has(host) && !this.#isWritten;
  }

  /** The next login finds out again where a standby is admitted. */
  doubt(): void {
    this.#isDoubted = true;
  }

  async open(place: Omit<Remote, 'host'>, kind: Kind, signal: AbortSignal): Promise<Session> {
    const hosts = this.#hosts().toSorted(
      (one, other) => Number(other === this.#proved) - Number(one === this.#proved),
    );
    const calls = new Calls(hosts, place.port, signal);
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
        if (signal.aborted || !mayDiffer(stateOf(error))) break;
      }
    }
    calls.end();
    if (found !== undefined) return found;
    // A refusal on a network that has never served says nothing about the one that has.
    const told = errors.filter((one) => stateOf(one) !== null);
    const final = told.find((one) => !mayDiffer(stateOf(one)));
    throw final ?? (hosts[0] === this.#proved ? errors[0] : (told[0] ?? errors[0]));
  }

  async #logIn(place: Remote, kind: Kind, signal: AbortSignal, call: Promise<Socket>) {
    const socket = await call.catch((error: unknown) => {
      if (!signal.aborted) this.#dead.add(place.host);
      throw error;
    });
    this.#dead.delete(place.host);
    return Session.open(place, kind, signal, socket);
  }

  /** pg_hba.conf has separate lines for standbys. */
  async #admitsCopy(place: Remote, signal: AbortSignal): Promise<boolean> {
    if (place.host === this.#proved && !this.#isDoubted) return true;
    try {
      (await Session.open(place, 'physical', signal)).close();
    } catch (error) {
      return signal.aborted || !mayDiffer(stateOf(error));
    }
    [this.#proved, this.#isDoubted] = [place.host, false];
    return true;
  }
}

/** True if another address of the same server may do better. */
const mayDiffer = (state: string | null): boolean =>
  state === null || (isRefusal(state) && state !== states.tooMany);

/** A node that is off must not cost the time limit once for each of its addresses. */
class Calls {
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
