/**
 * Keeps the routes and rules of all addresses on this node. One is needed while an address that
 * brings it is on an interface, so nothing is counted that could go wrong. The file `routes.json`
 * says what each address has brought, for the next daemon and for the guard's stop.
 */

import type {ServiceName} from '../../../../base/common/ids.ts';
import {parseAddress} from '../../../../base/common/ip-address.ts';
import {settled} from '../../../../base/host/faults.ts';
import {SavedMap} from '../../../../base/host/saved-map.ts';
import {Deadline} from '../../../../base/os/deadline.ts';
import {destinationOf, listenToRoutes} from '../../../../base/os/linux/route-events.ts';
import {lookUp} from '../../../kit/network/read-interfaces.ts';
import type {Routing} from '../config/routes.ts';
import {remove, set, textOf, type Log} from './commands.ts';

/** What an address brings. */
export interface Brought {
  readonly address: string;
  readonly all: readonly Routing[];
}

export interface Wish extends Brought {
  readonly service: ServiceName;
  /** A standby address has its routes on every node. */
  readonly standby: boolean;
  readonly log: Log;
}

interface KeeperPorts {
  /** The state directory. */
  readonly folder: string | undefined;
  /** Absent outside of a daemon. Then it only reads the file, and acts only when it is asked. */
  readonly mayHold: ((service: ServiceName) => boolean) | undefined;
}

const addressesMax = 16_384;
/** The time for reading the file, ms. No stop may wait for a disk that hangs. */
const readMs = 500;
/** The pauses before a round, ms: after an event, between two, after a fault, and without cause. */
const pauses = {event: 20, least: 1_000, fault: 5_000, most: 60_000};

export class RouteKeeper {
  readonly #ports: KeeperPorts;
  /** All three by `ipname`. What the files want now, as starts and probes have told. */
  readonly #wishes = new Map<string, Wish>();
  /** What may be set. */
  readonly #brought: SavedMap<Brought>;
  /** Where the removal is logged when the wish has ended. */
  readonly #logs = new Map<string, Log>();
  /** By `textOf`: why one could not be set. */
  readonly #faults = new Map<string, string>();
  #destinations = new Set<string>();
  readonly loaded: Promise<unknown>;
  #rounds: Promise<unknown>;
  #listening: Promise<boolean> | null = null;
  #isDeaf = false;
  #timer: {readonly atMs: number; readonly id: NodeJS.Timeout} | null = null;
  #lastMs = -Infinity;

  constructor(ports: KeeperPorts) {
    this.#ports = ports;
    const format = {most: addressesMax, read: broughtIn};
    this.#brought = new SavedMap(`${ports.folder}/routes.json`, format);
    const reading = ports.folder === undefined ? undefined : this.#brought.load();
    this.#rounds = this.loaded = Deadline.in(readMs).race(reading, null);
    // An address may have left while there was no daemon.
    void this.loaded.then(() => this.#plan(pauses.event));
  }

  knows(name: string): boolean {
    return this.#wishes.has(name) || this.#brought.has(name);
  }

  /** The address was just added. */
  started(name: string, wish: Wish): Promise<void> {
    this.#wishes.set(name, wish);
    return this.#queue(async () => {
      await this.#tidy(name);
      await this.#set([wish]);
      this.#plan(this.#pauseMs());
    });
  }

  /** The address was just removed. `brought` counts if this process knows nothing else. */
  stopped(name: string, brought: Brought, log: Log): Promise<void> {
    return this.#queue(async () => {
      if (!this.#brought.has(name)) this.#brought.put(name, brought);
      this.#logs.set(name, log);
      await this.#tidy();
    });
  }

  /** A probe has found the address. Returns what is missing. */
  found(name: string, wish: Wish): readonly string[] {
    const known = this.#wishes.get(name);
    // Two services may share an address, of which only one runs.
    if (known !== undefined && known.service !== wish.service && !this.#maySet(wish)) return [];
    this.#wishes.set(name, wish);
    if (this.#isDeaf || known === undefined || !isSame(known, wish)) this.#plan(pauses.event);
    return wish.all.map(textOf).flatMap((text) => {
      const fault = this.#faults.get(text);
      return fault === undefined ? [] : [`the ${text} is missing: ${fault}`];
    });
  }

  /** Looks at all of them soon. */
  check(): void {
    this.#plan(Math.max(pauses.event, this.#lastMs + pauses.least - performance.now()));
  }

  #maySet({service, standby}: Wish): boolean {
    return standby || this.#ports.mayHold?.(service) === true;
  }

  #queue(work: () => Promise<void>): Promise<void> {
    const round = this.#rounds.then(() => settled('keeping routes', work, () => undefined));
    this.#rounds = round;
    return round;
  }

  #plan(pauseMs: number): void {
    const atMs = performance.now() + pauseMs;
    const isIdle = this.#wishes.size === 0 && this.#brought.size === 0;
    if (this.#ports.mayHold === undefined || isIdle) return;
    this.#listening ??= listenToRoutes((destination) => {
      if (destination === null || this.#destinations.has(destination)) this.check();
    }).then((listens) => (this.#isDeaf = !listens));
    if (atMs >= (this.#timer?.atMs ?? Infinity)) return;
    clearTimeout(this.#timer?.id);
    this.#timer = {atMs, id: setTimeout(() => void this.#round(), pauseMs).unref()};
  }

  /** The timer counts as set until the round begins, so at most one round waits. */
  #round(): Promise<void> {
    return this.#queue(async () => {
      await this.#listening;
      clearTimeout(this.#timer?.id);
      this.#timer = null;
      this.#lastMs = performance.now();
      this.#plan(pauses.most);
      await this.#tidy();
      await this.#set([...this.#wishes.values()].filter((wish) => this.#maySet(wish)));
      this.#plan(this.#pauseMs());
    });
  }

  #pauseMs(): number {
    const waits = [...this.#wishes.values()].some((wish) => !this.#maySet(wish));
    return waits || this.#faults.size > 0 ? pauses.fault : pauses.most;
  }

  /** Removes what no address on this node needs, and notes what each may have from now on. */
  async #tidy(starting?: string): Promise<void> {
    const before = new Map(this.#brought);
    const next = new Map<string, Brought>();
    for (const [name, known] of new Map<string, Brought>([...before, ...this.#wishes])) {
      const address = parseAddress(known.address);
      if (address === null || (await lookUp(address)) === null) {
        if (this.#wishes.get(name) === known) this.#wishes.delete(name);
        continue;
      }
      const wish = this.#wishes.get(name);
      if (wish !== undefined) this.#logs.set(name, wish.log);
      const isDue = wish !== undefined && (name === starting || this.#maySet(wish));
      const {all} = isDue ? wish : (before.get(name) ?? known);
      if (all.length > 0) next.set(name, {address: known.address, all});
      else if (isDue) this.#wishes.delete(name);
    }
    const needed = new Set([...next.values()].flatMap(({all}) => all.map(textOf)));
    for (const [name, old] of before) {
      const left = await this.#remove(name, old, needed);
      if (left.length > 0) next.set(name, {...old, all: [...(next.get(name)?.all ?? []), ...left]});
    }
    for (const text of this.#faults.keys()) if (!needed.has(text)) this.#faults.delete(text);
    for (const name of this.#logs.keys()) if (!next.has(name)) this.#logs.delete(name);
    this.#destinations = new Set([...next.values()].flatMap(destinationsOf));
    if (JSON.stringify([...before]) === JSON.stringify([...next])) return;
    this.#brought.clear();
    for (const [name, brought] of next) this.#brought.put(name, brought);
    const {folder, mayHold} = this.#ports;
    if (folder !== undefined && mayHold !== undefined) void this.#brought.save();
  }

  /** Rules go before their routes. Returns what may be left. */
  async #remove(name: string, {all}: Brought, needed: Set<string>): Promise<readonly Routing[]> {
    const log = this.#logs.get(name) ?? (() => undefined);
    const left: Routing[] = [];
    for (const one of all.filter((each) => !needed.has(textOf(each))).toReversed()) {
      if (left.length > 0 || !(await remove(one, log))) left.unshift(one);
      // A removal may also take one that is needed, and is written in other words.
      this.check();
    }
    return left;
  }

  async #set(wishes: readonly Wish[]): Promise<void> {
    const seen = new Set<string>();
    for (const {all, log} of wishes) {
      for (const one of all.filter((each) => !seen.has(textOf(each)))) {
        const [text, fault] = [textOf(one), await set(one, log)];
        seen.add(text);
        if (fault === null) this.#faults.delete(text);
        else if (fault !== this.#faults.get(text)) {
          this.#faults.set(text, fault);
          log(`the ${text} cannot be set: ${fault}`);
        }
      }
    }
  }
}

function isSame(one: Wish, other: Wish): boolean {
  const said = ({service, address, all}: Wish) => [service, address, ...all.map(textOf)].join();
  return said(one) === said(other);
}

function destinationsOf({all}: Brought): readonly string[] {
  return all.flatMap(({target = ''}) => {
    const [text = '', prefix] = target.split('/');
    const address = parseAddress(text);
    return address === null ? [] : [destinationOf(address, Number(prefix))];
  });
}

function broughtIn(stored: unknown): Brought | null {
  const {address, all} = (stored ?? {}) as Partial<Record<keyof Brought, unknown>>;
  const isRouting = (one: Partial<Record<keyof Routing, unknown>> | null): boolean =>
    (one?.kind === 'route' || one?.kind === 'rule') &&
    (one.family === 4 || one.family === 6) &&
    typeof (one.target ?? '') === 'string' &&
    Array.isArray(one.words) &&
    one.words.every((word) => typeof word === 'string');
  const isWhole = typeof address === 'string' && Array.isArray(all) && all.every(isRouting);
  return isWhole ? {address, all: all as Routing[]} : null;
}
