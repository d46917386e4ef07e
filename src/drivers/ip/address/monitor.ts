/**
 * Searches for other hosts with an address while a start is expected, so that the start finds the
 * answer ready. It asks as often as the search of a start does (conflict.ts), and goes on until the
 * address is here or the expectation ends. Whatever it can not prove, the start searches for.
 *
 * Silence says nothing about hosts behind a router. So an address outside of the networks of its
 * interface is only watched for IPv6, where this takes the place of duplicate address detection.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {IpResource} from './type.ts';
import type {Expectation} from '../../../failover/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {sameAddress, type IpAddress} from '../../../base/common/ip-address.ts';
import {apart, settled} from '../../../base/host/faults.ts';
import {answerMs, probeCount, slowestSearch} from '../../../config/times/address-search.ts';
import type {SearchTimes} from '../../../config/times/address-search.ts';
import {openQuestions, senderOn, whoAnswers} from './questions.ts';
import type {Questions} from './questions.ts';
import type {Interface} from '../../kit/network/interfaces.ts';
import {neighboursOn} from '../../kit/network/neighbours.ts';
import {addressTable} from '../../kit/network/read-interfaces.ts';
import type {ActContext} from '../../kit.ts';

const turnsPerGap = 10;
/** So many questions are sent in a turn. That is enough for `watchesMax` addresses. */
const questionsMax = 24;
const watchesMax = 200;

export interface AddressMonitorPorts {
  addressOf(resource: IpResource): Promise<IpAddress | string>;
  /** The hardware addresses of another node. Null if it does not tell them. */
  hardwareOf(node: NodeName): Promise<readonly string[] | null>;
  readonly times?: (() => SearchTimes) | undefined;
}

interface Holder {
  readonly node: NodeName;
  /** Until when it may have had the address. */
  untilMs: number;
  hardware: readonly string[] | null;
  readonly told: Promise<unknown>;
}

interface Watch {
  readonly resource: IpResource;
  readonly tally: Tally;
  /** Null until the name is resolved. */
  address: IpAddress | null;
  untilMs: number;
  dueMs: number;
  holder: Holder | null;
  /** Its key in `#sockets`. */
  socket: string | null;
}

export class AddressMonitor {
  readonly #ports: AddressMonitorPorts;
  /** By `ipname`. */
  readonly #watches = new Map<string, Watch>();
  readonly #sockets = new Map<string, Questions>();
  /** Until then starts are expected whose addresses found no room. */
  #crowdedMs = 0;
  #turning: Promise<void> | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(ports: AddressMonitorPorts) {
    this.#ports = ports;
  }

  times(): SearchTimes {
    return this.#ports.times?.() ?? slowestSearch;
  }

  expect(resource: IpResource, {forMs, holder: node}: Expectation): void {
    const known = this.#watches.get(resource.name);
    const untilMs = performance.now() + forMs;
    if (known === undefined && this.#watches.size >= watchesMax) {
      this.#crowdedMs = untilMs;
      return;
    }
    const watch = known?.resource.device === resource.device ? known : this.#begin(resource);
    watch.untilMs = Math.max(watch.untilMs, untilMs);
    if (node === undefined) return;
    if (watch.holder?.node !== node || watch.holder.untilMs < performance.now()) {
      if (watch.address !== null) watch.tally.renew();
      const told = this.#ports.hardwareOf(node).then((all) => (holder.hardware = all));
      const holder: Holder = {node, untilMs, hardware: null, told};
      watch.holder = holder;
    }
    watch.holder.untilMs = untilMs;
  }

  /**
   * A start whose address found no room gets a watch now. Its own search would take as long, and
   * need a socket and a program. Few services start at a time, so the questions still suffice.
   */
  admit(resource: IpResource, address: IpAddress): void {
    if (performance.now() >= this.#crowdedMs || this.#watches.has(resource.name)) return;
    this.#begin(resource).address = address;
  }

  /**
   * Before a planned move: the hardware address of a host other than the present node that answers
   * for the address. Null if there is none, or if the two can not be told apart.
   */
  async stranger(resource: IpResource, context: ActContext): Promise<string | null> {
    const watch = this.#watches.get(resource.name);
    const holder = watch?.holder ?? null;
    if (watch === undefined || holder === null) return null;
    const endMs = performance.now() + context.deadline.leftMs / 2;
    await holder.told;
    if (holder.hardware === null) return null;
    const found = await this.#await(watch, excuseOf(holder), {...context, sinceMs: 0, endMs});
    if (typeof found === 'string') return null;
    const on = (await addressTable())?.interfaces()?.find(({name}) => name === resource.device);
    if (on === undefined) return found.hardware;
    const {owners, proxies} = await whoAnswers(on, watch.address!, context.signal);
    if (!proxies.includes(found.hardware)) return found.hardware;
    return owners.find((one) => holder.hardware?.includes(one) === false) ?? null;
  }

  /**
   * True if the search has proved that no neighbour has the address. With `waits`, a search that
   * has begun may end first, and a host that has answered earlier may turn out to be gone.
   */
  async isFree(
    {name, device}: IpResource,
    address: IpAddress,
    context: ActContext & {readonly waits: boolean},
  ): Promise<boolean> {
    const watch = this.#watches.get(name);
    if (watch?.resource.device !== device || watch.address === null) return false;
    if (!sameAddress(watch.address, address)) return false;
    const {holder} = watch;
    const excuse = holder !== null && hasLetGo(holder.node, context) ? excuseOf(holder) : never;
    this.#read();
    const sinceMs = performance.now();
    // Twice as long as it takes, because a late question is still quicker than a new search.
    const endMs = context.waits ? sinceMs + 2 * answerMs(watch.tally.gapMs) : 0;
    return (await this.#await(watch, excuse, {...context, sinceMs, endMs})) === 'free';
  }

  /** An answer from before `sinceMs` does not end the wait. */
  async #await(
    watch: Watch,
    excuse: Excuse,
    {sinceMs, endMs, signal}: Record<'sinceMs' | 'endMs', number> & {readonly signal: AbortSignal},
  ): Promise<Finding> {
    const {tally} = watch;
    for (;;) {
      this.#read();
      const nowMs = performance.now();
      const found = tally.finding(nowMs, excuse, sinceMs);
      if (found !== 'early' || nowMs >= endMs || signal.aborted) return found;
      watch.untilMs = Math.max(watch.untilMs, nowMs + pauseMsMax);
      const [leftMs, turnMs] = [tally.leftMs(nowMs), tally.gapMs / turnsPerGap];
      await sleep(leftMs > 0 ? Math.min(turnMs, Math.ceil(leftMs)) : turnMs);
    }
  }

  #begin(resource: IpResource): Watch {
    const nothing = {address: null, holder: null, socket: null, untilMs: 0, dueMs: 0};
    const {gapMs} = this.times();
    const watch: Watch = {resource, tally: new Tally(gapMs), ...nothing};
    this.#watches.set(resource.name, watch);
    this.#timer ??= setInterval(() => void this.#turn(), gapMs / turnsPerGap).unref();
    apart('resolving the name of an address', async () => {
      const address = await this.#ports.addressOf(resource);
      if (typeof address === 'string') return watch.tally.doubt();
      watch.address = address;
      await this.#turn();
    });
    return watch;
  }

  #turn(): Promise<void> {
    this.#turning ??= settled(
      'the early search for an address',
      () => this.#askDue(),
      () => undefined,
    ).finally(() => (this.#turning = null));
    return this.#turning;
  }

  async #askDue(): Promise<void> {
    const kernel = await addressTable();
    const nowMs = performance.now();
    this.#read();
    this.#forget(kernel === null ? Infinity : nowMs);
    const due = [...this.#watches.values()]
      .filter(({address, dueMs}) => address !== null && dueMs <= nowMs)
      .toSorted((one, other) => one.dueMs - other.dueMs)
      .slice(0, questionsMax);
    const interfaces = due.length === 0 ? [] : (kernel?.interfaces() ?? []);
    for (const watch of due) {
      watch.dueMs = nowMs + watch.tally.gapMs * (1 - 0.5 / turnsPerGap);
      if (await this.#ask(watch, interfaces)) watch.tally.asked(performance.now());
      else watch.tally.doubt();
    }
  }

  /** False if no question has left this host. */
  async #ask(watch: Watch, interfaces: readonly Interface[]): Promise<boolean> {
    const address = watch.address!;
    if (((await addressTable())?.find(address) ?? null) !== null) {
      this.#watches.delete(watch.resource.name);
      return false;
    }
    const on = interfaces.find(({name}) => name === watch.resource.device);
    if (on?.hasCarrier !== true) return false;
    const [there, sender] = [neighboursOn(on), senderOn(on, address)];
    if (typeof there === 'string' || sender === null) return false;
    const key = `${on.index} ${on.hardware} ${sender.text}`;
    if (watch.socket !== null && watch.socket !== key) watch.tally.doubt();
    watch.socket = key;
    const socket = this.#sockets.get(key) ?? (await openQuestions(there, sender));
    if (socket !== null) this.#sockets.set(key, socket);
    return socket?.ask(address) === true;
  }

  #read(): void {
    const nowMs = performance.now();
    for (const [key, socket] of this.#sockets) {
      const {claims, isWhole} = socket.read();
      if (claims.length === 0 && isWhole) continue;
      const byAddress = Map.groupBy(claims, ({bytes}) => bytes.join());
      for (const {socket: own, address, tally} of this.#watches.values()) {
        if (own !== key) continue;
        if (!isWhole) tally.doubt();
        for (const one of byAddress.get(address!.bytes.join()) ?? []) {
          tally.hear(one.hardware, nowMs);
        }
      }
    }
  }

  #forget(nowMs: number): void {
    for (const [name, {untilMs, tally}] of this.#watches) {
      if (untilMs > nowMs) continue;
      tally.doubt();
      this.#watches.delete(name);
    }
    const used = new Set([...this.#watches.values()].map(({socket}) => socket));
    for (const [key, socket] of this.#sockets) {
      if (!used.has(key) && this.#sockets.delete(key)) socket.close();
    }
    if (this.#watches.size > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}

/** True if the start rests on the node's own word that it has stopped the service. */
function hasLetGo(node: NodeName, {proof, gone = [], left = [], forced}: ActContext): boolean {
  return proof !== undefined && forced !== true && (!gone.includes(node) || left.includes(node));
}

function excuseOf(holder: Holder): Excuse {
  return (hardware, atMs) => atMs <= holder.untilMs && holder.hardware?.includes(hardware) === true;
}

const never: Excuse = () => false;

// The questions about one address and the answers to them, and what they prove at a given time.

/** `early` will become one of the others. `unknown` proves nothing. */
type Finding = 'free' | 'early' | 'unknown' | {readonly hardware: string};

/** True for an answer that a host gave before it let go of the address. */
type Excuse = (hardware: string, atMs: number) => boolean;

/** After a longer pause between two questions, the earlier ones no longer count. */
const pauseMsMax = 2 * slowestSearch.gapMs;
const hostsMax = 16;

export class Tally {
  readonly gapMs: number;
  /** When the last questions in a row were asked, at most `probeCount`. Null before any attempt. */
  #askedMs: readonly number[] | null = null;
  /** When that row began. */
  #sinceMs = 0;
  /** When each hardware address last answered. */
  readonly #heard = new Map<string, number>();

  constructor(gapMs: number) {
    this.gapMs = gapMs;
  }

  asked(nowMs: number): void {
    const before = this.#rowAt(nowMs);
    if (before.length === 0) this.#sinceMs = nowMs;
    this.#askedMs = [...before, nowMs].slice(-probeCount);
  }

  /** Only the questions from now on count. */
  renew(): void {
    this.#askedMs = null;
  }

  /** A question or an answer may have been lost. */
  doubt(): void {
    this.#askedMs = [];
  }

  hear(hardware: string, nowMs: number): void {
    for (const [one, atMs] of this.#heard) if (this.#isOver(atMs, nowMs)) this.#heard.delete(one);
    if (this.#heard.size < hostsMax || this.#heard.has(hardware)) this.#heard.set(hardware, nowMs);
    else this.doubt();
  }

  /** An answer from before `sinceMs` names no host, but must still be followed by a search. */
  finding(nowMs: number, isExcused: Excuse, sinceMs = 0): Finding {
    const answers = [...this.#heard].filter(
      ([hardware, atMs]) => !this.#isOver(atMs, nowMs) && !isExcused(hardware, atMs),
    );
    const [hardware] =
      answers.find(([, atMs]) => atMs >= sinceMs && nowMs - atMs <= answerMs(this.gapMs)) ?? [];
    if (hardware !== undefined) return {hardware};
    if (this.#askedMs === null) return 'early';
    const {length} = this.#rowAt(nowMs);
    if (length === 0) return 'unknown';
    return length === probeCount && answers.length === 0 && this.leftMs(nowMs) <= 0
      ? 'free'
      : 'early';
  }

  /** How long the search still needs at least. */
  leftMs(nowMs: number): number {
    return probeCount * this.gapMs - (this.#askedMs === null ? 0 : nowMs - this.#sinceMs);
  }

  #rowAt(nowMs: number): readonly number[] {
    const row = this.#askedMs ?? [];
    return nowMs - (row.at(-1) ?? nowMs) > pauseMsMax ? [] : row;
  }

  /** True if a whole search has followed an answer. */
  #isOver(atMs: number, nowMs: number): boolean {
    const firstMs = this.#askedMs?.at(-probeCount) ?? -Infinity;
    return firstMs > atMs && nowMs - atMs > answerMs(this.gapMs);
  }
}
