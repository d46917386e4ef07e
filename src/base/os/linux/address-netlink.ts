/**
 * Lists, adds and removes addresses on Linux through rtnetlink(7). The kernel answers each request
 * before `sendto` returns, so this needs no program, no file and no turn of the event loop.
 */

import {getSystemErrorName} from 'node:util';
import {loadSocketCalls, type SocketCalls} from '../libc-socket.ts';
import type {IpAddress} from '../../common/ip-address.ts';
import {addressBody, afInet, attribute, isSecondary, linkIn} from './netlink-messages.ts';
import {messagesIn, newAddressBody, ownBytesIn, partBytes} from './netlink-messages.ts';
import {sizes, types, words, type Link} from './netlink-messages.ts';
import {closeOnExec, dontWait} from './sockets.ts';
import type {InterfaceAddress, KnownPlacement} from '../parts/network.ts';
import type {KernelAddress, KernelAddresses} from '../parts/sockets.ts';

const afNetlink = 16;
const sockRaw = 3;
/** From linux/netlink.h and linux/if_link.h. */
const flags = {request: 0x1, acknowledge: 0x4, interrupted: 0x10, dump: 0x300, onlyNew: 0x600};
const attributes = {familySettings: 26, ipv4Settings: 1, promote: 20, filter: 29};
const withoutCounters = 0x8;
/** How often a list is read again if addresses changed meanwhile. */
const listTries = 5;
/** The index of `lo` in every network namespace. */
const loopbackIndex = 1;

/** Null if the system refuses the socket. */
export async function openAddressNetlink(): Promise<KernelAddresses | null> {
  const calls = await loadSocketCalls();
  const fd = openRouteSocket(calls);
  return fd < 0 ? null : new AddressNetlink(calls, fd);
}

/** Negative if the system refuses it. */
export function openRouteSocket(calls: SocketCalls): number {
  return calls.socket(afNetlink, sockRaw | closeOnExec, 0);
}

export class AddressNetlink implements KernelAddresses {
  readonly #calls: SocketCalls;
  readonly #fd: number;
  readonly #part = Buffer.alloc(partBytes);
  /** struct sockaddr_nl of the kernel. */
  readonly #kernel = Buffer.from([afNetlink, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
  #sequence = 0;
  #port: number | null = null;

  constructor(calls: SocketCalls, fd: number) {
    this.#calls = calls;
    this.#fd = fd;
  }

  /** True if an event is the result of a request of this socket. */
  hasCaused(event: Buffer): boolean {
    return event.readUInt32LE(12) === this.#port;
  }

  /** The addresses of all interfaces, also of those that are down. Null if that is unknown. */
  list(): readonly KernelAddress[] | null {
    return this.addresses()?.flatMap((body) => kernelAddressIn(body) ?? []) ?? null;
  }

  links(): readonly Link[] | null {
    const filter = attribute(attributes.filter, words(withoutCounters));
    const links = this.#dump(types.getLink, Buffer.concat([Buffer.alloc(sizes.link), filter]));
    return links?.flatMap((body) => linkIn(body) ?? []) ?? null;
  }

  addresses(): readonly Buffer[] | null {
    return this.#dump(types.getAddress, Buffer.alloc(sizes.address));
  }

  /** One IPv6 address, on any link. Null if it is not there, undefined if that is unknown. */
  ipv6(address: IpAddress): Buffer | null | undefined {
    const answer = this.#ask(types.getAddress, flags.acknowledge, addressBody(0, address, 0));
    if (typeof answer !== 'string') return answer[0];
    return answer === 'EADDRNOTAVAIL' ? null : undefined;
  }

  add(index: number, place: KnownPlacement): string | null {
    return this.#change(types.address, flags.onlyNew, newAddressBody(index, place));
  }

  delete(
    index: number,
    {address, prefix}: Pick<InterfaceAddress, 'address' | 'prefix'>,
  ): string | null {
    return this.#change(types.deleteAddress, 0, addressBody(index, address, prefix));
  }

  /**
   * Linux cannot reorder addresses, so this removes the address and adds it again. Meanwhile `lo`
   * has the address, so that no packet is refused and no route loses its source. An address that
   * somebody else, such as the guard, has just removed is not added.
   */
  moveToEnd(index: number, place: KnownPlacement): string | null {
    // Without this setting, the removal of a primary address takes the host's own with it.
    const refusal = this.keepSecondaries(index);
    if (refusal !== null) return refusal;
    const parked = {...place, prefix: 32, label: null, isCovered: false};
    const isParked = this.add(loopbackIndex, parked) === null;
    const fault = this.delete(index, place) ?? this.add(index, place);
    return (isParked ? this.delete(loopbackIndex, parked) : null) ?? fault;
  }

  /** True if the kernel has confirmed the removal. */
  remove({body}: KernelAddress): boolean {
    return this.#change(types.deleteAddress, 0, body) === null;
  }

  /** Switches `promote_secondaries` on for an interface. This also works if /proc is read-only. */
  keepSecondaries(index: number): string | null {
    const link = Buffer.alloc(sizes.link);
    link.writeInt32LE(index, 4);
    const on = attribute(attributes.promote, Buffer.from([1, 0, 0, 0]));
    const ipv4 = attribute(afInet, attribute(attributes.ipv4Settings, on));
    const body = Buffer.concat([link, attribute(attributes.familySettings, ipv4)]);
    return this.#change(types.setLink, 0, body);
  }

  #dump(type: number, body: Buffer): readonly Buffer[] | null {
    for (let tries = 0; tries < listTries; tries += 1) {
      const bodies = this.#ask(type, flags.dump, body);
      if (typeof bodies !== 'string') return bodies;
    }
    return null;
  }

  #change(type: number, kind: number, body: Buffer): string | null {
    const answer = this.#ask(type, flags.acknowledge | kind, body);
    return typeof answer === 'string' ? answer : null;
  }

  /** Returns the links or addresses in the answer, or why there is no whole answer. */
  #ask(type: number, kind: number, body: Buffer): readonly Buffer[] | string {
    const request = Buffer.concat([Buffer.alloc(sizes.header), body]);
    request.writeUInt32LE(request.length, 0);
    request.writeUInt16LE(type, 4);
    request.writeUInt16LE(flags.request | kind, 6);
    request.writeUInt32LE((this.#sequence += 1), 8);
    const to = this.#kernel;
    if (this.#calls.sendto(this.#fd, request, request.length, dontWait, to, to.length) < 0) {
      return getSystemErrorName(-this.#calls.errno());
    }
    const bodies: Buffer[] = [];
    let isWhole = true;
    for (const message of this.#answers()) {
      const found = message.readUInt16LE(4);
      this.#port = message.readUInt32LE(12);
      if ((message.readUInt16LE(6) & flags.interrupted) !== 0) isWhole = false;
      if (found === types.address || found === types.link)
        bodies.push(message.subarray(sizes.header));
      if (found !== types.done && found !== types.error) continue;
      // Both kinds begin with an error number. An acknowledgement is an error with the number 0.
      const error = message.readInt32LE(sizes.header);
      if (error < 0) return getSystemErrorName(error);
      return isWhole ? bodies : 'the list changed while it was being read';
    }
    return 'no answer';
  }

  /** The messages that answer the last request. */
  *#answers(): Generator<Buffer> {
    for (;;) {
      const count = this.#calls.recv(this.#fd, this.#part, partBytes, dontWait);
      if (count <= 0) return;
      for (const message of messagesIn(Buffer.from(this.#part.subarray(0, count)))) {
        if (message.readUInt32LE(8) === this.#sequence) yield message;
      }
    }
  }
}

function kernelAddressIn(body: Buffer): KernelAddress | null {
  const hex = ownBytesIn(body)?.toString('hex');
  if (hex === undefined) return null;
  return {hex, index: body.readUInt32LE(4), isSecondary: isSecondary(body), body};
}
