/**
 * Encodes the ICMP echo request to a ping target, and decodes the reply (RFC 792, 4443). Each
 * request contains a random token, and the reply repeats it. So a host that did not receive the
 * request cannot forge a reply.
 */

import {internetChecksum} from '../base/common/internet-checksum.ts';

export const echoTokenBytes = 8;

export interface Echo {
  /**
   * The ICMP identifier, 16 bits. Together with the token it distinguishes our requests from those
   * of other programs.
   */
  readonly id: number;
  /** The sequence number has 16 bits. */
  readonly sequence: number;
  readonly token: Uint8Array;
}

const echoReply = 0;
const echoRequest = 8;
const echoRequest6 = 128;
const echoReply6 = 129;
const headerBytes = 8;
const ipHeaderBytesMin = 20;

export function encodeEcho({id, sequence, token}: Echo): Uint8Array {
  const bytes = new Uint8Array(headerBytes + echoTokenBytes);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, echoRequest);
  view.setUint16(4, id);
  view.setUint16(6, sequence);
  bytes.set(token.subarray(0, echoTokenBytes), headerBytes);
  view.setUint16(2, internetChecksum(bytes));
  return bytes;
}

/** The kernel fills in the checksum, which covers the addresses too. */
export function encodeEcho6(echo: Echo): Uint8Array {
  const bytes = encodeEcho(echo);
  bytes.set([echoRequest6, 0, 0, 0]);
  return bytes;
}

/** A raw socket of IPv6 returns no header, and only packets with a right checksum. */
export function decodeReply6(bytes: Uint8Array): Echo | null {
  if (bytes.length !== headerBytes + echoTokenBytes) return null;
  if (bytes[0] !== echoReply6 || bytes[1] !== 0) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return {id: view.getUint16(4), sequence: view.getUint16(6), token: bytes.slice(headerBytes)};
}

/**
 * Decodes an echo reply from a packet with its IPv4 header, as a raw socket returns it. Null if the
 * packet is something else.
 */
export function decodeReply(packet: Uint8Array): (Echo & {readonly from: string}) | null {
  if (packet.length < ipHeaderBytesMin || packet[0]! >> 4 !== 4) return null;
  const start = (packet[0]! & 0x0f) * 4;
  const bytes = packet.subarray(start);
  if (start < ipHeaderBytesMin || bytes.length !== headerBytes + echoTokenBytes) return null;
  if (bytes[0] !== echoReply || bytes[1] !== 0 || internetChecksum(bytes) !== 0) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return {
    from: [...packet.subarray(12, 16)].join('.'),
    id: view.getUint16(4),
    sequence: view.getUint16(6),
    token: bytes.slice(headerBytes),
  };
}
