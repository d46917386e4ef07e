/** The messages of rtnetlink(7) about links and addresses. All our machines are little-endian. */

import {parseAddress, type IpAddress} from '../../common/ip-address.ts';
import type {Interface, InterfaceAddress, KnownPlacement} from '../parts/network.ts';

export const afInet = 2;
const afInet6 = 10;
/** From linux/netlink.h and linux/rtnetlink.h. */
export const types = {
  error: 2,
  done: 3,
  link: 16,
  deleteLink: 17,
  getLink: 18,
  setLink: 19,
  address: 20,
  deleteAddress: 21,
  getAddress: 22,
};
/** The sizes of struct nlmsghdr, ifaddrmsg, ifinfomsg and rtattr. */
export const sizes = {header: 16, address: 8, link: 16, attribute: 4};
/** The kernel sends at most this many bytes at once. */
export const partBytes = 32_768;
/** The longest prefix with which an IPv4 network has a broadcast address (RFC 3021). */
export const broadcastPrefixMax = 30;

/** From linux/if_addr.h, linux/if_link.h and linux/if.h. */
const ofAddress = {address: 1, local: 2, label: 3, broadcast: 4, lifetimes: 6, flags: 8};
const addressFlags = {secondary: 0x1, noDad: 0x2, duplicate: 0x8, tentative: 0x40, noRoute: 0x200};
const ofLink = {hardware: 1, broadcast: 2, name: 3, master: 10};
const linkFlags = {up: 0x1, loopback: 0x8, noArp: 0x80, carrier: 0x1_0000};
const hostScope = 254;

/** The messages in what one read has returned, each with its header. */
export function* messagesIn(part: Buffer): Generator<Buffer> {
  for (let at = 0; at + sizes.header <= part.length;) {
    const length = Math.max(part.readUInt32LE(at), sizes.header);
    yield part.subarray(at, at + length);
    at += aligned(length);
  }
}

export type Link = Omit<Interface, 'addresses'> & {readonly index: number};

/** Null if the message has no name. */
export function linkIn(body: Buffer): Link | null {
  const name = valueIn(body, sizes.link, ofLink.name);
  if (name === null) return null;
  const has = (flag: number): boolean => (body.readUInt32LE(8) & flag) !== 0;
  const written = (type: number): string | null =>
    valueIn(body, sizes.link, type)?.toString('hex').match(/../g)?.join(':') ?? null;
  return {
    name: name.toString('utf8', 0, name.length - 1),
    index: body.readUInt32LE(4),
    hardware: written(ofLink.hardware),
    broadcast: written(ofLink.broadcast),
    isUp: has(linkFlags.up),
    hasCarrier: has(linkFlags.carrier),
    hasNeighbours: !has(linkFlags.noArp | linkFlags.loopback),
  };
}

/** The index of the bridge or bond of which the link is a port, or null. */
export function masterIn(body: Buffer): number | null {
  return valueIn(body, sizes.link, ofLink.master)?.readUInt32LE(0) ?? null;
}

/** The bytes of the address. Null if it is neither of IPv4 nor of IPv6. */
export function ownBytesIn(body: Buffer): Buffer | null {
  if (body[0] !== afInet && body[0] !== afInet6) return null;
  // If both are given, `address` is the other end of a point-to-point link.
  const local = valueIn(body, sizes.address, ofAddress.local);
  return local ?? valueIn(body, sizes.address, ofAddress.address);
}

/** What tells an address from all others. With IPv4, one link may have it for several networks. */
export function identityOf(body: Buffer): string {
  const own = `${body.readUInt32LE(4)} ${ownBytesIn(body)?.toString('hex')}`;
  if (body[0] !== afInet) return own;
  return `${own} ${valueIn(body, sizes.address, ofAddress.address)?.toString('hex')}/${body[1]}`;
}

export function isSecondary(body: Buffer): boolean {
  return body[0] === afInet && (body[2]! & addressFlags.secondary) !== 0;
}

export function addressIn(body: Buffer): InterfaceAddress | null {
  const bytes = ownBytesIn(body);
  const text = bytes?.length === 4 ? bytes.join('.') : bytes?.toString('hex').match(/.{4}/g);
  const address = parseAddress(typeof text === 'string' ? text : (text?.join(':') ?? ''));
  if (address === null) return null;
  const has = (flag: number): boolean => (body[2]! & flag) !== 0;
  const isTentative = has(addressFlags.tentative);
  const state = has(addressFlags.duplicate) ? 'duplicate' : isTentative ? 'tentative' : 'ok';
  return {address, prefix: body[1]!, state, secondary: isSecondary(body)};
}

/** Names an address in a request, as `ip addr del` does. */
export function addressBody(index: number, address: IpAddress, prefix: number): Buffer {
  const isIpv4 = address.family === 4;
  const scope = isIpv4 && address.bytes[0] === 127 ? hostScope : 0;
  const head = Buffer.from([isIpv4 ? afInet : afInet6, prefix, 0, scope]);
  const own = [ofAddress.local, ofAddress.address].map((type) =>
    attribute(type, Buffer.from(address.bytes)),
  );
  return Buffer.concat([head, words(index), ...own]);
}

/** What the `addCommand` of the same place sends. */
export function newAddressBody(index: number, place: KnownPlacement): Buffer {
  const {address, prefix, label, isCovered, isAlone} = place;
  const parts = [addressBody(index, address, prefix)];
  if (address.family === 6) {
    // The preferred and the valid lifetime, and two dates that the kernel sets.
    parts.push(attribute(ofAddress.lifetimes, words(0, 0xffff_ffff, 0, 0)));
    if (isAlone === true) parts.push(attribute(ofAddress.flags, words(addressFlags.noDad)));
    return Buffer.concat(parts);
  }
  if (prefix <= broadcastPrefixMax) {
    const last = address.bytes.map((byte, at) => byte | (0xff >> Math.max(0, prefix - at * 8)));
    parts.push(attribute(ofAddress.broadcast, Buffer.from(last)));
  }
  if (label !== null) parts.push(attribute(ofAddress.label, Buffer.from(`${label}\0`)));
  if (isCovered === true) parts.push(attribute(ofAddress.flags, words(addressFlags.noRoute)));
  return Buffer.concat(parts);
}

export function attribute(type: number, value: Buffer): Buffer {
  const whole = Buffer.alloc(aligned(sizes.attribute + value.length));
  whole.writeUInt16LE(sizes.attribute + value.length, 0);
  whole.writeUInt16LE(type, 2);
  whole.set(value, sizes.attribute);
  return whole;
}

export function words(...values: readonly number[]): Buffer {
  return Buffer.from(Uint32Array.from(values).buffer);
}

export function valueIn(body: Buffer, from: number, type: number): Buffer | null {
  for (let at = from; at + sizes.attribute <= body.length;) {
    const length = Math.max(body.readUInt16LE(at), sizes.attribute);
    if (body.readUInt16LE(at + 2) === type) return body.subarray(at + sizes.attribute, at + length);
    at += aligned(length);
  }
  return null;
}

function aligned(length: number): number {
  return (length + 3) & ~3;
}
