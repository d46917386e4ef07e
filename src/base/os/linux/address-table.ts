/**
 * The links and addresses of Linux, listed once and then kept by the events of rtnetlink(7). Each
 * read first takes the waiting events, so no answer is older than its question. Only the events of
 * addresses are applied. After one of a link, and after lost ones, everything is listed again.
 */

import type {Hint} from '../../common/hint.ts';
import type {IpAddress} from '../../common/ip-address.ts';
import {loadSocketCalls, type SocketCalls} from '../libc-socket.ts';
import type {Held, Interface, InterfaceAddress, KnownPlacement} from '../parts/interfaces.ts';
import type {AddressTable} from '../parts/sockets.ts';
import {AddressNetlink, openRouteSocket} from './address-netlink.ts';
import {addressIn, identityOf, linkIn, masterIn, messagesIn} from './netlink-messages.ts';
import {partBytes, sizes, types, words, type Link} from './netlink-messages.ts';
import {dontWait} from './sockets.ts';

/** struct sockaddr_nl with the groups of links, of IPv4 addresses and of IPv6 addresses. */
const groups = [16, 0, 0x1 | 0x10 | 0x100];
/** EAGAIN: no event waits. */
const nothingWaits = 11;
/** So many events are taken at once. The socket holds a few hundred. */
const readsMax = 1_024;
/** A list is trusted for so long, in case the kernel changes something without an event, ms. */
const listedMs = 60_000;
/** Linux holds the event of a lost carrier back for up to a second. So links age faster, ms. */
const linksMs = 20;

let opened: Promise<AddressTable | null> | null = null;

/** The one table of this process. Null if the system refuses the sockets. */
export function addressTable(): Promise<AddressTable | null> {
  return (opened ??= loadSocketCalls().then(open));
}

function open(calls: SocketCalls): AddressTable | null {
  const [events, requests] = [openRouteSocket(calls), openRouteSocket(calls)];
  const address = words(...groups);
  if (requests >= 0 && events >= 0 && calls.bind(events, address, address.length) === 0) {
    return new Table(calls, events, new AddressNetlink(calls, requests));
  }
  for (const fd of [events, requests]) if (fd >= 0) calls.close(fd);
  return null;
}

interface Row {
  link: Link;
  /** By `identityOf`. */
  readonly addresses: Map<string, InterfaceAddress>;
  /** Null after a change. */
  shown: Interface | null;
}

class Table implements AddressTable {
  readonly #calls: SocketCalls;
  readonly #fd: number;
  readonly #kernel: AddressNetlink;
  readonly #part = Buffer.alloc(partBytes);
  /** The value is true if the listener also wants the changes that this table has made. */
  readonly #listeners = new Map<(hint: Hint | null) => void, boolean>();
  /** By the index of the link. */
  #rows = new Map<number, Row>();
  /** By the text of the address, and then by `identityOf`: several links may have it. */
  readonly #places = new Map<string, Map<string, Row>>();
  #listedMs = -Infinity;
  #linksMs = -Infinity;
  #unwatch: (() => void) | null = null;

  constructor(calls: SocketCalls, fd: number, kernel: AddressNetlink) {
    this.#calls = calls;
    this.#fd = fd;
    this.#kernel = kernel;
  }

  interfaces(): readonly Interface[] | null {
    if (!this.#update()) return null;
    if (performance.now() - this.#linksMs >= linksMs) {
      const links = this.#kernel.links();
      if (links === null) return null;
      for (const link of links) {
        const row = this.#rows.get(link.index);
        if (row === undefined || row.link.hasCarrier === link.hasCarrier) continue;
        row.link = link;
        row.shown = null;
      }
      this.#linksMs = performance.now();
    }
    return [...this.#rows.values()].map(show);
  }

  find(address: IpAddress): Held | null | undefined {
    if (!this.#update()) return undefined;
    if (address.family === 6) return this.#askFor(address);
    const [first] = this.#places.get(address.text) ?? [];
    if (first === undefined) return null;
    const [identity, row] = first;
    return {at: show(row), held: row.addresses.get(identity)!};
  }

  add(index: number, place: KnownPlacement): string | null {
    return this.#kernel.add(index, place);
  }

  delete(index: number, held: InterfaceAddress): string | null {
    return this.#kernel.delete(index, held);
  }

  moveToEnd(index: number, place: KnownPlacement): string | null {
    return this.#kernel.moveToEnd(index, place);
  }

  listen(tell: (hint: Hint | null) => void, {withOwn} = {withOwn: false}): (() => void) | null {
    if (this.#unwatch === null) this.#watch();
    if (this.#unwatch === null) return null;
    this.#listeners.set(tell, withOwn);
    return () => void this.#listeners.delete(tell);
  }

  /**
   * The events of IPv6 prove nothing. That of an address without duplicate detection comes late,
   * and `keep_addr_on_down` keeps an address whose removal was told. But here the kernel has an
   * index itself.
   */
  #askFor(address: IpAddress): Held | null | undefined {
    const body = this.#kernel.ipv6(address);
    if (body === null || body === undefined) return body;
    const [row, held] = [this.#rows.get(body.readUInt32LE(4)), addressIn(body)];
    return row === undefined || held === null ? undefined : {at: show(row), held};
  }

  /** An overflow is an error of the socket, after which the event loop no longer watches it. */
  #watch(): void {
    this.#unwatch?.();
    this.#unwatch = this.#calls.watch(this.#fd, (isBroken) => {
      this.#takeEvents();
      if (isBroken) this.#watch();
    });
  }

  /** False if the table is unknown. */
  #update(): boolean {
    // BEFORE the list: after an overflow the kernel drops events until the socket is empty.
    const isEmpty = this.#takeEvents();
    if (performance.now() - this.#listedMs < listedMs) return true;
    const [links, addresses] = [this.#kernel.links(), this.#kernel.addresses()];
    if (links === null || addresses === null) return false;
    this.#rows = new Map(
      links.map((link) => [link.index, {link, addresses: new Map(), shown: null}]),
    );
    this.#places.clear();
    for (const body of addresses) this.#note(body, {isThere: true});
    this.#linksMs = performance.now();
    if (isEmpty) this.#listedMs = this.#linksMs;
    return true;
  }

  /** True if none is left. */
  #takeEvents(): boolean {
    for (let reads = 0; reads < readsMax; reads += 1) {
      const count = this.#calls.recv(this.#fd, this.#part, partBytes, dontWait);
      if (count < 0 && this.#calls.errno() === nothingWaits) return true;
      if (count <= 0) this.#lose();
      else for (const message of messagesIn(this.#part.subarray(0, count))) this.#take(message);
    }
    this.#lose();
    return false;
  }

  #lose(): void {
    this.#listedMs = -Infinity;
    for (const tell of this.#listeners.keys()) tell(null);
  }

  /** Tells the same words as `hintOfIp` has. */
  #take(message: Buffer): void {
    const type = message.readUInt16LE(4);
    const body = message.subarray(sizes.header);
    const isOfLink = type === types.link || type === types.deleteLink;
    const isOwn = !isOfLink && this.#kernel.hasCaused(message);
    const tell = (...said: readonly string[]): void => {
      for (const [one, withOwn] of this.#listeners) {
        if (withOwn || !isOwn) one({source: 'ip', words: said});
      }
    };
    if (isOfLink) {
      this.#listedMs = -Infinity;
      const [link, index] = [linkIn(body), masterIn(body)];
      const state = type === types.link && link?.hasCarrier === true ? 'UP' : 'DOWN';
      const master = index === null ? null : this.#calls.nameOf(index);
      if (link !== null) tell('LINK', link.name, state, ...(master === null ? [] : [master]));
    } else if (type === types.address || type === types.deleteAddress) {
      const held = this.#note(body, {isThere: type === types.address});
      const index = body.readUInt32LE(4);
      const known = this.#listedMs === -Infinity ? undefined : this.#rows.get(index);
      const name = known?.link.name ?? this.#calls.nameOf(index);
      if (held !== null && name !== null) tell('ADDRESS', name, held.address.text);
    }
  }

  #note(body: Buffer, {isThere}: {readonly isThere: boolean}): InterfaceAddress | null {
    const [row, held] = [this.#rows.get(body.readUInt32LE(4)), addressIn(body)];
    if (row === undefined || held === null) return held;
    const [{text}, identity] = [held.address, identityOf(body)];
    const places = this.#places.get(text) ?? new Map<string, Row>();
    if (isThere) {
      row.addresses.set(identity, held);
      this.#places.set(text, places.set(identity, row));
    } else {
      row.addresses.delete(identity);
      places.delete(identity);
      if (places.size === 0) this.#places.delete(text);
    }
    row.shown = null;
    return held;
  }
}

function show(row: Row): Interface {
  return (row.shown ??= {...row.link, addresses: Array.from(row.addresses.values())});
}
