/**
 * Creates and reads packets for other hosts in the same network: ARP for IPv4 (RFC 826, RFC 5227)
 * and neighbour advertisements for IPv6 (RFC 4861). Supports Ethernet and InfiniBand, whose
 * addresses have 20 bytes (RFC 4391). The sockets are in src/base/os.
 */

import {internetChecksum} from '../../../base/common/internet-checksum.ts';
import type {LinkFrame} from '../../../base/os/parts/sockets.ts';

export type Bytes = readonly number[];

const request = 1;
const reply = 2;
/** Maps the length of a hardware address to its ARP hardware type. */
const hardwareTypes: ReadonlyMap<number, number> = new Map([
  [6, 1],
  [20, 32],
]);

/**
 * Builds an ARP probe, which asks which host has `address`. Its sender address is 0.0.0.0, so that
 * it does not change the ARP caches of other hosts.
 */
export function arpProbe(own: Bytes, address: Bytes): Uint8Array {
  return arp({operation: request, own, sender: [0, 0, 0, 0], target: address});
}

/**
 * Builds an ordinary ARP request for `address`, with a real sender address. Use it instead of
 * `arpProbe` if this node does not intend to add `address`. An ARP probe announces that its sender
 * is about to add the address. If another node were adding that address at the same moment, it
 * would take our probe for a conflict.
 */
export function arpQuestion(own: Bytes, sender: Bytes, address: Bytes): Uint8Array {
  return arp({operation: request, own, sender, target: address});
}

/**
 * Builds the gratuitous ARP packets for an address: one request and one reply, because some systems
 * accept only one of the two forms.
 */
export function arpAnnouncements(own: Bytes, address: Bytes): readonly Uint8Array[] {
  return [request, reply].map((operation) =>
    arp({operation, own, sender: address, target: address}),
  );
}

/**
 * Returns the hardware address of another host that has `address` or wants to take it. Null if the
 * packet does not come from such a host.
 */
export function claimant(packet: Uint8Array, own: Bytes, address: Bytes): string | null {
  const size = own.length;
  if (packet.length < 16 + 2 * size) return null;
  if (!sameBytes([...packet.subarray(0, 6)], arpStart(own))) return null;
  const hardware = [...packet.subarray(8, 8 + size)];
  if (sameBytes(hardware, own)) return null;
  const sender = [...packet.subarray(8 + size, 12 + size)];
  const target = [...packet.subarray(12 + 2 * size, 16 + 2 * size)];
  const claims = sameBytes(sender, address);
  const probes = packet[7] === request && sender.every((byte) => byte === 0);
  if (!claims && !(probes && sameBytes(target, address))) return null;
  return hardware.map((byte) => byte.toString(16).padStart(2, '0')).join(':');
}

/**
 * Builds an unsolicited neighbour advertisement with the override flag. Its fields are type, code,
 * checksum, flags, address and our hardware address. The checksum is left empty. A host that gets
 * one without the router flag stops using the address as its gateway (RFC 4861, 7.2.5).
 */
export function neighbourAdvertisement(own: Bytes, address: Bytes, isRouter = false): Uint8Array {
  const flags = isRouter ? 0xa0 : 0x20;
  // The packet ends with an option that contains our hardware address. An option's size must be a
  // multiple of 8 bytes, so pad with zeros before the address.
  const length = Math.ceil((2 + own.length) / 8);
  const gap = Array.from({length: length * 8 - 2 - own.length}, () => 0);
  return Uint8Array.from([136, 0, 0, 0, flags, 0, 0, 0, ...address, 2, length, ...gap, ...own]);
}

/** The packets that announce an address of 4 or 16 bytes on a link. */
export function announcementFrames(
  {own, everybody}: {readonly own: Bytes; readonly everybody: Bytes},
  address: Bytes,
  isRouter: boolean,
): readonly LinkFrame[] {
  if (address.length === 4) {
    return arpAnnouncements(own, address).map((bytes) => ({type: 0x0806, to: everybody, bytes}));
  }
  const bytes = toAllNodes(address, neighbourAdvertisement(own, address, isRouter));
  // The hardware address of the group: RFC 2464, 7 for Ethernet, and RFC 4391, 4 for InfiniBand.
  const to =
    everybody.length === 6
      ? [0x33, 0x33, ...allNodes.slice(12)]
      : [...everybody.slice(0, 6), 0x60, 0x1b, ...everybody.slice(8, 10), ...allNodes.slice(6)];
  return [{type: 0x86dd, to, bytes}];
}

/** ff02::1 */
const allNodes = [0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1];

/** Puts an ICMPv6 message into an IPv6 packet. Neighbours accept only the hop limit 255. */
function toAllNodes(source: Bytes, message: Uint8Array): Uint8Array {
  const icmp = 58;
  const ends = [...source, ...allNodes];
  const summed = Uint8Array.from([...ends, 0, 0, 0, message.length, 0, 0, 0, icmp, ...message]);
  const packet = Uint8Array.from([
    0x60,
    0,
    0,
    0,
    0,
    message.length,
    icmp,
    255,
    ...ends,
    ...message,
  ]);
  new DataView(packet.buffer).setUint16(42, internetChecksum(summed));
  return packet;
}

/** Converts `02:00:0a:32:00:01` to bytes. Null if it is not an Ethernet or InfiniBand address. */
export function hardwareBytes(text: string): Bytes | null {
  if (!/^[0-9a-f]{2}(?::[0-9a-f]{2})*$/i.test(text)) return null;
  const bytes = text.split(':').map((part) => Number.parseInt(part, 16));
  return hardwareTypes.has(bytes.length) ? bytes : null;
}

/**
 * The first bytes of an ARP packet: types and lengths of the hardware address and of the protocol
 * address.
 */
const arpStart = (own: Bytes): Bytes => [0, hardwareTypes.get(own.length)!, 8, 0, own.length, 4];

function arp(parts: {
  readonly operation: number;
  readonly own: Bytes;
  readonly sender: Bytes;
  readonly target: Bytes;
}): Uint8Array {
  const {operation, own, sender, target} = parts;
  const start = [...arpStart(own), 0, operation];
  return Uint8Array.from([...start, ...own, ...sender, ...own.map(() => 0), ...target]);
}

function sameBytes(left: Bytes, right: Bytes): boolean {
  return left.length === right.length && left.every((byte, index) => byte === right[index]);
}
