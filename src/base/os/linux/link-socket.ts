/**
 * Linux sockets for packets on one interface: for ARP (packet(7)), for ICMPv6 (raw(7)), and for
 * watching IPv4 packets. Their functions never wait.
 */

import {loadSocketCalls, type SocketCalls} from '../libc-socket.ts';
import {closeOnExec, dontWait} from './sockets.ts';
import type {LinkSocket} from '../parts/sockets.ts';

const afPacket = 17;
const afInet6 = 10;
const sockDgram = 2;
const sockRaw = 3;
const protocolIcmpv6 = 58;
const ethernetArp = 0x0806;
/** ETH_P_ALL: includes the packets that this host sends. */
const allProtocols = 3;
const solPacket = 263;
const packetAddMembership = 1;
const ipprotoIpv6 = 41;
const multicastHops = 18;
const multicastInterface = 17;
/** All nodes of the link: ff02::1. */
const allNodes = [0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1];
const packetBytesMax = 256;
const ethernetBroadcast = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff];

/**
 * Opens a socket for ARP packets on one interface. Returns an error message if that fails.
 */
export async function openArp(
  interfaceIndex: number,
  everybody: readonly number[] = ethernetBroadcast,
): Promise<LinkSocket | string> {
  const calls = await loadSocketCalls();
  // With protocol 0 the socket receives nothing yet, so `bind` need not wait for the kernel.
  const fd = calls.socket(afPacket, sockDgram | closeOnExec, 0);
  if (fd < 0) return `a packet socket could not be opened (errno ${calls.errno()})`;
  const address = packetAddress(interfaceIndex, ethernetArp, everybody);
  if (calls.bind(fd, address, address.length) !== 0) {
    const fault = `the packet socket could not be bound (errno ${calls.errno()})`;
    calls.close(fd);
    return fault;
  }
  return socketOn(calls, fd, address);
}

/**
 * Receives the IPv4 packets of one protocol that arrive at an interface or leave it. Each packet
 * begins with its IP header.
 */
export async function openIpv4Tap(
  device: string,
  {protocol, group}: {readonly protocol: number; readonly group: readonly number[]},
): Promise<LinkSocket | string> {
  const calls = await loadSocketCalls();
  const index = calls.indexOf(device);
  if (index === 0) return `there is no interface ${device}`;
  // Protocol 0 keeps the socket from receiving anything until it is bound. Otherwise unfiltered
  // packets would be queued before the filter is attached.
  const fd = calls.socket(afPacket, sockDgram | closeOnExec, 0);
  if (fd < 0) return `a packet socket could not be opened (errno ${calls.errno()})`;
  const address = packetAddress(index, allProtocols);
  const member = membership(index, group);
  const isReady =
    calls.attachFilter(fd, ipv4Filter(protocol)) === 0 &&
    calls.setsockopt(fd, solPacket, packetAddMembership, member, member.length) === 0 &&
    calls.bind(fd, address, address.length) === 0;
  if (isReady) return socketOn(calls, fd, address);
  const fault = `the packet socket could not be set up (errno ${calls.errno()})`;
  calls.close(fd);
  return fault;
}

/**
 * Sends ICMPv6 packets from `source`, which must be an address of this node, to all hosts on the
 * interface.
 */
export async function openIcmpv6(
  interfaceIndex: number,
  source: readonly number[],
): Promise<LinkSocket | string> {
  const calls = await loadSocketCalls();
  const fd = calls.socket(afInet6, sockRaw | closeOnExec, protocolIcmpv6);
  if (fd < 0) return `a raw socket could not be opened (errno ${calls.errno()})`;
  // Set the hop limit to 255, as neighbour discovery requires. Each router lowers the hop limit, so
  // receivers treat an advertisement with a lower value as coming from another network, and drop it
  // (RFC 4861, 7.1.2).
  calls.setsockopt(fd, ipprotoIpv6, multicastHops, int32(255), 4);
  calls.setsockopt(fd, ipprotoIpv6, multicastInterface, int32(interfaceIndex), 4);
  const own = ipv6Address(source, interfaceIndex);
  if (calls.bind(fd, own, own.length) !== 0) {
    const fault = `the raw socket could not be bound (errno ${calls.errno()})`;
    calls.close(fd);
    return fault;
  }
  return socketOn(calls, fd, ipv6Address(allNodes, interfaceIndex));
}

function socketOn(calls: SocketCalls, fd: number, to: Buffer): LinkSocket {
  const buffer = Buffer.alloc(packetBytesMax);
  return {
    send: (packet) => {
      const bytes = Buffer.from(packet);
      const sent = calls.sendto(fd, bytes, bytes.length, dontWait, to, to.length);
      return sent === bytes.length ? null : `errno ${calls.errno()}`;
    },
    receive: () => {
      const count = calls.recv(fd, buffer, buffer.length, dontWait);
      return count > 0 ? Uint8Array.from(buffer.subarray(0, count)) : null;
    },
    close: () => calls.closeAside(fd),
  };
}

/**
 * Builds a struct sockaddr_ll: family, protocol, interface index, hardware type, packet type,
 * address length and address. The address field nominally has 8 bytes, but the kernel accepts
 * longer addresses, which InfiniBand needs.
 */
export function packetAddress(
  interfaceIndex: number,
  protocol: number,
  everybody: readonly number[] = ethernetBroadcast,
): Buffer {
  const bytes = Buffer.alloc(12 + Math.max(8, everybody.length));
  bytes.writeUInt16LE(afPacket, 0);
  bytes.writeUInt16BE(protocol, 2);
  bytes.writeInt32LE(interfaceIndex, 4);
  bytes.writeUInt16LE(1, 8);
  bytes.writeUInt8(everybody.length, 11);
  bytes.set(everybody, 12);
  return bytes;
}

/** struct packet_mreq with the Ethernet address for an IPv4 multicast group (RFC 1112, 6.4). */
function membership(interfaceIndex: number, [, ...low]: readonly number[]): Buffer {
  const bytes = Buffer.alloc(16);
  bytes.writeInt32LE(interfaceIndex, 0);
  bytes.writeUInt16LE(6, 6);
  bytes.set([0x01, 0x00, 0x5e, low[0]! & 0x7f, low[1]!, low[2]!], 8);
  return bytes;
}

/** A packet filter (linux/filter.h) that accepts IPv4 packets of this protocol, and no others. */
function ipv4Filter(protocol: number): Buffer {
  const [loadHalf, loadByte, equal, end] = [0x28, 0x30, 0x15, 0x06];
  /** SKF_AD_OFF + SKF_AD_PROTOCOL: the Ethernet type. */
  const ethernetType = 0xfffff000;
  const program = [
    [loadHalf, 0, 0, ethernetType],
    [equal, 0, 3, 0x0800],
    [loadByte, 0, 0, 9],
    [equal, 0, 1, protocol],
    [end, 0, 0, 0xffff],
    [end, 0, 0, 0],
  ] as const;
  const bytes = Buffer.alloc(program.length * 8);
  for (const [index, [code, ifTrue, ifFalse, value]] of program.entries()) {
    bytes.writeUInt16LE(code, index * 8);
    bytes.set([ifTrue, ifFalse], index * 8 + 2);
    bytes.writeUInt32LE(value, index * 8 + 4);
  }
  return bytes;
}

/** Creates a struct sockaddr_in6. */
function ipv6Address(address: readonly number[], scope: number): Buffer {
  const bytes = Buffer.alloc(28);
  bytes.writeUInt16LE(afInet6, 0);
  bytes.set(address, 8);
  bytes.writeUInt32LE(scope, 24);
  return bytes;
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
}
