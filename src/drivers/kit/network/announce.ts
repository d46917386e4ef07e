/**
 * Tells the other hosts in the network that an address is on this node: gratuitous ARP for IPv4,
 * unsolicited neighbour advertisements for IPv6. The first announcement is sent at once. Before
 * each later one the address is looked up again, so that it is about an address that is there, and
 * has the present hardware address.
 */

import type {Hint} from '../../../base/common/hint.ts';
import type {ServiceName} from '../../../base/common/ids.ts';
import type {IpAddress} from '../../../base/common/ip-address.ts';
import type {LinkSender} from '../../../base/os/parts/sockets.ts';
import {system} from '../../../base/os/system.ts';
import {apart} from '../../../base/host/faults.ts';
import {Schedule} from './announce-schedule.ts';
import type {Held as Seat, Interface} from './interfaces.ts';
import {announcementFrames} from './neighbour-packets.ts';
import {neighboursOn} from './neighbours.ts';
import {lookUp} from './read-interfaces.ts';

interface AnnouncerPorts {
  /** False while this node must not draw the clients of the service to itself. */
  readonly mayHold: (service: ServiceName) => boolean;
  /** Gets the reason why a repetition has failed, once. */
  readonly warn: (text: string) => void;
  readonly lookUp: typeof lookUp;
  /** Null where the kernel announces, and ha can not. */
  readonly openSender: (() => Promise<LinkSender | string>) | null;
}

type Follower = (concerns: (service: ServiceName) => boolean) => void;

interface Held {
  readonly address: IpAddress;
  readonly service: ServiceName;
  device: string;
  /** The last failure that was reported. */
  fault: string | null;
}

export class Announcer {
  readonly #ports: AnnouncerPorts;
  readonly #schedule = new Schedule<Held>();
  #timer: {readonly atMs: number; readonly id: NodeJS.Timeout} | null = null;
  #isInRound = false;
  #isClosed = false;
  readonly #followers: Follower[] = [];

  constructor(ports: Partial<AnnouncerPorts> = {}) {
    const {announcesItself, packets} = system.network;
    this.#ports = {
      mayHold: () => true,
      warn: () => undefined,
      lookUp,
      openSender: announcesItself || packets === null ? null : () => packets.openSender(),
      ...ports,
    };
  }

  /** Sets the time between regular announcements. 0: there are none. */
  repeatEvery(intervalMs: number): void {
    this.#schedule.setInterval(intervalMs);
    this.#plan();
  }

  /** Announces an address that was just added. Returns null, or why nothing was sent. */
  async announce(address: IpAddress, on: Interface, service: ServiceName): Promise<string | null> {
    if (this.#ports.openSender === null) return null;
    const fault = send(await this.#ports.openSender(), address, on);
    this.#schedule.forget(address.text);
    this.#schedule.keep(address.text, {address, service, device: on.name, fault}, 0);
    this.#schedule.sent(address.text, performance.now());
    this.#plan(address.text);
    return fault;
  }

  /** Notes an address that a probe has found. An earlier daemon may have added it. */
  found(address: IpAddress, device: string, service: ServiceName): void {
    const known = this.#schedule.get(address.text);
    if (this.#ports.openSender === null || known?.service === service) return;
    // Two services may share an address, of which only one runs.
    if (known !== undefined && this.#ports.mayHold(known.service)) return;
    this.#schedule.keep(address.text, {address, service, device, fault: null}, performance.now());
    this.#plan(address.text);
  }

  /** Call this BEFORE the address is removed. A late announcement would claim it again. */
  cancel(address: IpAddress): void {
    this.#schedule.forget(address.text);
  }

  /** Begins a new series for the addresses of these services. */
  again(concerns: (service: ServiceName) => boolean): void {
    this.#restart(({service}) => concerns(service));
    for (const follower of this.#followers) follower(concerns);
  }

  /** `follower` learns of each call of `again`, to tell those whom no announcement reaches. */
  follow(follower: Follower): void {
    this.#followers.push(follower);
  }

  mayHold(service: ServiceName): boolean {
    return !this.#isClosed && this.#ports.mayHold(service);
  }

  /**
   * Begins a new series after any event of a link or of one of its ports: carrier, a new hardware
   * address, the failover of a bond.
   */
  heed({source, words: [what, link, , master]}: Hint): void {
    if (source !== 'ip' || what !== 'LINK') return;
    this.#restart(({device}) => device === link || device === master);
  }

  warn(text: string): void {
    this.#ports.warn(text);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer?.id);
  }

  #restart(concerns: (held: Held) => boolean): void {
    this.#schedule.restart(concerns, performance.now());
    this.#plan();
  }

  /** With `key`, only this address has changed. The timer covers the others. */
  #plan(key?: string): void {
    if (this.#isClosed || this.#isInRound) return;
    const atMs = this.#schedule.nextMs(key);
    if (atMs >= (this.#timer?.atMs ?? Infinity)) return;
    clearTimeout(this.#timer?.id);
    const round = (): void => apart('announcing addresses', () => this.#round(atMs));
    this.#timer = {atMs, id: setTimeout(round, Math.max(0, atMs - performance.now())).unref()};
  }

  async #round(dueMs: number): Promise<void> {
    this.#timer = null;
    this.#isInRound = true;
    try {
      // A timer may fire a little early.
      const nowMs = Math.max(dueMs, performance.now());
      const due = this.#schedule.take(nowMs, ({service}) => this.#ports.mayHold(service));
      if (due.length === 0 || this.#ports.openSender === null) return;
      const sender = await this.#ports.openSender();
      const seats = await Promise.all(
        due.map(async ({address}) =>
          typeof sender === 'string' ? sender : this.#ports.lookUp(address),
        ),
      );
      if (!this.#isClosed) due.forEach((held, at) => this.#repeat(held, sender, seats[at] ?? null));
    } finally {
      this.#isInRound = false;
      this.#plan();
    }
  }

  #repeat(held: Held, sender: LinkSender | string, seat: Seat | string | null): void {
    const nowMs = performance.now();
    const key = held.address.text;
    // A stop or a start has come while the interfaces were read.
    if (this.#schedule.get(key) !== held) return;
    if (!this.#ports.mayHold(held.service)) return this.#schedule.postpone(key, nowMs);
    if (typeof seat === 'string') {
      this.#note(held, seat);
      return this.#schedule.sent(key, nowMs);
    }
    // If it comes back, a start or a probe tells of it.
    if (seat === null) return this.#schedule.forget(key);
    const on = seat.at;
    held.device = on.name;
    if (!on.isUp || on.hasCarrier === false) return this.#schedule.skip(key, nowMs);
    if (seat.held.state !== 'ok') return this.#schedule.postpone(key, nowMs);
    if (on.hasNeighbours) this.#note(held, send(sender, held.address, on));
    this.#schedule.sent(key, nowMs);
  }

  #note(held: Held, fault: string | null): void {
    if (fault !== null && fault !== held.fault) {
      this.#ports.warn(`${held.service}: ${held.address.text} is not announced: ${fault}`);
    }
    held.fault = fault;
  }
}

function send(sender: LinkSender | string, address: IpAddress, on: Interface): string | null {
  const there = neighboursOn(on);
  if (typeof there === 'string') return there;
  if (typeof sender === 'string') return sender;
  const isRouter = address.family === 6 && sender.routesIpv6(on.name);
  const frames = announcementFrames(there, address.bytes, isRouter);
  return frames.reduce<string | null>((fault, one) => sender.send(there.index, one) ?? fault, null);
}
