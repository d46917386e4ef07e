/**
 * Lists and removes addresses on Linux through rtnetlink(7). The kernel answers each request
 * before `sendto` returns, so this needs no program, no file and no turn of the event loop. All
 * supported machines are little-endian.
 */

import {loadSocketCalls, type SocketCalls} from '../libc-socket.ts';
import {closeOnExec, dontWait} from './sockets.ts';
import type {KernelAddress, KernelAddresses} from '../parts/sockets.ts';

const afInet = 2;
const afNetlink = 16;
const sockRaw = 3;
/** From linux/netlink.h and linux/rtnetlink.h. */
const types = {error: 2, done: 3, setLink: 19, address: 20, deleteAddress: 21, getAddress: 22};
const flags = {request: 0x1, acknowledge: 0x4, interrupted: 0x10, dump: 0x300};
const attributes = {address: 1, local: 2, familySettings: 26, ipv4Settings: 1, promote: 20};
const secondaryFlag = 0x1;
/** The sizes of struct nlmsghdr, ifaddrmsg, ifinfomsg and rtattr. */
const sizes = {header: 16, address: 8, link: 16, attribute: 4};
/** The kernel sends a list in parts of at most this many bytes. */
const partBytes = 32_768;
/** How often a list is read again if addresses changed meanwhile. */
const listTries = 5;

/** Null without koffi, or if the system refuses the socket. */
export async function openAddressNetlink(): Promise<KernelAddresses | null> {
  const calls = await loadSocketCalls();
  const fd = calls?.socket(afNetlink, sockRaw | closeOnExec, 0) ?? -1;
  return calls === null || fd < 0 ? null : new AddressNetlink(calls, fd);
}

class AddressNetlink implements KernelAddresses {
  readonly #calls: SocketCalls;
  readonly #fd: number;
  readonly #part = Buffer.alloc(partBytes);
  /** struct sockaddr_nl of the kernel. */
  readonly #kernel = Buffer.from([afNetlink, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
  #sequence = 0;

  constructor(calls: SocketCalls, fd: number) {
    this.#calls = calls;
    this.#fd = fd;
  }

  /** The addresses of all interfaces, also of those that are down. Null if that is unknown. */
  list(): readonly KernelAddress[] | null {
    for (let tries = 0; tries < listTries; tries += 1) {
      const bodies = this.#ask(types.getAddress, flags.dump, Buffer.alloc(sizes.address));
      if (bodies !== null) return bodies.flatMap((body) => addressIn(body) ?? []);
    }
    return null;
  }

  /** True if the kernel has confirmed the removal. */
  remove({body}: KernelAddress): boolean {
    return this.#ask(types.deleteAddress, flags.acknowledge, body) !== null;
  }

  /** Switches `promote_secondaries` on for an interface. This also works if /proc is read-only. */
  keepSecondaries(index: number): void {
    const link = Buffer.alloc(sizes.link);
    link.writeInt32LE(index, 4);
    const on = attribute(attributes.promote, Buffer.from([1, 0, 0, 0]));
    const ipv4 = attribute(afInet, attribute(attributes.ipv4Settings, on));
    const body = Buffer.concat([link, attribute(attributes.familySettings, ipv4)]);
    this.#ask(types.setLink, flags.acknowledge, body);
  }

  /** Returns the addresses in the answer. Null if the request failed or the list is incomplete. */
  #ask(type: number, kind: number, body: Buffer): readonly Buffer[] | null {
    const request = Buffer.concat([Buffer.alloc(sizes.header), body]);
    request.writeUInt32LE(request.length, 0);
    request.writeUInt16LE(type, 4);
    request.writeUInt16LE(flags.request | kind, 6);
    request.writeUInt32LE((this.#sequence += 1), 8);
    const to = this.#kernel;
    if (this.#calls.sendto(this.#fd, request, request.length, dontWait, to, to.length) < 0) {
      return null;
    }
    const bodies: Buffer[] = [];
    let isWhole = true;
    for (const message of this.#answers()) {
      const found = message.readUInt16LE(4);
      if ((message.readUInt16LE(6) & flags.interrupted) !== 0) isWhole = false;
      if (found === types.address) bodies.push(message.subarray(sizes.header));
      if (found !== types.done && found !== types.error) continue;
      // Both kinds begin with an error number. An acknowledgement is an error with the number 0.
      return isWhole && message.readInt32LE(sizes.header) === 0 ? bodies : null;
    }
    return null;
  }

  /** The messages that answer the last request. */
  *#answers(): Generator<Buffer> {
    for (;;) {
      const count = this.#calls.recv(this.#fd, this.#part, partBytes, dontWait);
      if (count <= 0) return;
      const part = Buffer.from(this.#part.subarray(0, count));
      for (let at = 0; at + sizes.header <= count;) {
        const length = Math.max(part.readUInt32LE(at), sizes.header);
        if (part.readUInt32LE(at + 8) === this.#sequence) yield part.subarray(at, at + length);
        at += aligned(length);
      }
    }
  }
}

function addressIn(body: Buffer): KernelAddress | null {
  let hex: string | null = null;
  for (let at = sizes.address; at + sizes.attribute <= body.length;) {
    const length = Math.max(body.readUInt16LE(at), sizes.attribute);
    const type = body.readUInt16LE(at + 2);
    // If both are given, `address` is the other end of a point-to-point link.
    if (type === attributes.local || (type === attributes.address && hex === null)) {
      hex = body.toString('hex', at + sizes.attribute, at + length);
    }
    at += aligned(length);
  }
  const isSecondary = body[0] === afInet && (body[2]! & secondaryFlag) !== 0;
  return hex === null ? null : {hex, index: body.readUInt32LE(4), isSecondary, body};
}

function attribute(type: number, value: Buffer): Buffer {
  const head = Buffer.alloc(sizes.attribute);
  head.writeUInt16LE(head.length + value.length, 0);
  head.writeUInt16LE(type, 2);
  return Buffer.concat([head, value]);
}

function aligned(length: number): number {
  return (length + 3) & ~3;
}
