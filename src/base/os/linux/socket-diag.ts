/** The messages of sock_diag(7) for TCP. All supported machines are little-endian. */

import {ownAddress, type Connection} from '../../common/connection.ts';
import type {IpAddress} from '../../common/ip-address.ts';
import type {BoundSocket} from '../parts/connections.ts';

export const families = {4: 2, 6: 10} as const;
/** A bit for each state of netinet/tcp.h. */
export const states = {
  /** ESTABLISHED, FIN_WAIT1, CLOSE_WAIT, LAST_ACK and CLOSING. */
  connected: (1 << 1) | (1 << 4) | (1 << 8) | (1 << 9) | (1 << 11),
  listening: 1 << 10,
};
export const protocolTcp = 6;

const types = {error: 2, done: 3, list: 20, destroy: 21};
const flags = {request: 0x1, dump: 0x300};
/** The sizes of struct nlmsghdr, inet_diag_req_v2 and inet_diag_sockid. */
const sizes = {header: 16, request: 56, id: 48};
/** Places in struct inet_diag_msg. */
const places = {id: 4, ports: 4, own: 8, client: 24, inode: 68, attributes: 72};
/** INET_DIAG_SKV6ONLY, which the kernel adds to each IPv6 listener. */
const ipv6OnlyAttribute = 11;
const operations = {jump: 1, isOwnAddress: 7};
const filterAttribute = 1;
/** The kernel tries the addresses of a filter one by one, so more are left to the reader. */
const filteredMax = 256;
const mappedPrefix = Buffer.from('00000000000000000000ffff', 'hex');

/** Asks for the sockets of a family. Without addresses it asks for all. */
export function listRequest(
  family: 4 | 6,
  wanted: number,
  addresses: readonly IpAddress[],
): Buffer {
  const body = Buffer.alloc(sizes.request);
  body.set([families[family], protocolTcp]);
  body.writeUInt32LE(wanted, 4);
  const isFiltered = addresses.length > 0 && addresses.length <= filteredMax;
  const parts = isFiltered ? [body, filterOf(addresses)] : [body];
  return message(types.list, flags.request | flags.dump, parts);
}

/** The request has the cookie of the socket, so it can not hit a listener or a later socket. */
export function destroyRequest(socket: Buffer): Buffer {
  const body = Buffer.alloc(sizes.request);
  body.set([socket[0]!, protocolTcp]);
  socket.copy(body, sizes.request - sizes.id, places.id, places.id + sizes.id);
  return message(types.destroy, flags.request, [body]);
}

function message(type: number, kind: number, parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(sizes.header), ...parts]);
  bytes.writeUInt32LE(bytes.length, 0);
  bytes.writeUInt16LE(type, 4);
  bytes.writeUInt16LE(kind, 6);
  return bytes;
}

/**
 * A program of linux/inet_diag.h. It accepts a socket if it jumps exactly to its end. Each address
 * has a test and such a jump, and the last operation jumps beyond the end.
 */
function filterOf(addresses: readonly IpAddress[]): Buffer {
  const program = Buffer.alloc(addresses.reduce((sum, {bytes}) => sum + 16 + bytes.length, 8));
  program.writeUInt16LE(program.length, 0);
  program.writeUInt16LE(filterAttribute, 2);
  let at = 4;
  const add = (code: number, ifTrue: number, ifFalse: number): void => {
    program.set([code, ifTrue], at);
    program.writeUInt16LE(ifFalse, at + 2);
    at += ifTrue;
  };
  for (const {family, bytes} of addresses) {
    const anyPort = [0xff, 0xff, 0xff, 0xff];
    program.set([families[family], bytes.length * 8, 0, 0, ...anyPort, ...bytes], at + 4);
    add(operations.isOwnAddress, 12 + bytes.length, 16 + bytes.length);
    add(operations.jump, 4, program.length - at);
  }
  add(operations.jump, 4, 8);
  return program;
}

export interface Part {
  /** Each is a struct inet_diag_msg. */
  readonly sockets: readonly Buffer[];
  /** Null if more parts follow. Otherwise 0, or the number of an error. */
  readonly errno: number | null;
}

export function readPart(part: Buffer): Part {
  const sockets: Buffer[] = [];
  for (let at = 0; at + sizes.header + 4 <= part.length;) {
    const length = Math.max(part.readUInt32LE(at), sizes.header);
    const type = part.readUInt16LE(at + 4);
    if (type === types.done || type === types.error) {
      return {sockets, errno: Math.abs(part.readInt32LE(at + sizes.header))};
    }
    const body = part.subarray(at + sizes.header, at + length);
    if (type === types.list && body.length >= places.id + sizes.id) sockets.push(body);
    at += (length + 3) & ~3;
  }
  return {sockets, errno: null};
}

export function boundSocketOf(socket: Buffer): BoundSocket {
  let isIpv6Only = false;
  for (let at = places.attributes; at + 4 < socket.length;) {
    if (socket.readUInt16LE(at + 2) === ipv6OnlyAttribute) isIpv6Only = socket[at + 4] === 1;
    at += (Math.max(socket.readUInt16LE(at), 4) + 3) & ~3;
  }
  const [port, id] = [socket.readUInt16BE(places.ports), socket.readUInt32LE(places.inode)];
  return {address: ownAddress(connectionOf(socket)), port, id, isIpv6Only};
}

/** A socket of IPv6 that serves a client of IPv4 gives a connection of IPv4. */
export function connectionOf(socket: Buffer): Connection {
  const isIpv4 = socket[0] === families[4];
  const isMapped = !isIpv4 && mappedPrefix.compare(socket, places.own, places.own + 12) === 0;
  const [skipped, size] = [isMapped ? 12 : 0, isIpv4 || isMapped ? 4 : 16];
  const bytes = Buffer.allocUnsafe(2 * size + 4);
  for (let index = 0; index < size; index += 1) {
    bytes[index] = socket[places.own + skipped + index]!;
    bytes[size + index] = socket[places.client + skipped + index]!;
  }
  bytes.writeUInt32BE(socket.readUInt32BE(places.ports), 2 * size);
  return bytes.toString('hex');
}
