/**
 * Decodes a CARP advertisement (version 2). The master of an address sends one about every second.
 * An advertisement must not be used as proof of who is the master: packets can be replayed, and the
 * signature does not cover `advbase` and `advskew`.
 */

import {createHmac} from 'node:crypto';
import {internetChecksum} from '../../common/internet-checksum.ts';

export const carpProtocol = 112;
/** 224.0.0.18, which CARP shares with VRRP. */
export const carpGroup = [224, 0, 0, 18] as const;

/** Why a packet was ignored, as `ha carp watch` prints it. */
export const carpFaults = {
  foreign: 'is not a CARP advertisement (VRRP uses the same multicast group)',
  short: 'is truncated',
  ttl: 'was forwarded by a router, or its sender is not configured correctly (its TTL is not 255)',
  version: 'has a CARP version other than 2',
  checksum: 'was damaged in the network',
} as const;
export type CarpFault = keyof typeof carpFaults;

export interface Advertisement {
  /** The sender's own address, and not the shared address of the group. */
  readonly from: string;
  /** The id of the CARP group (virtual host id), 1 to 255. */
  readonly vhid: number;
  /** The time between two advertisements is `advbase` + `advskew` / 256 seconds. */
  readonly advbase: number;
  readonly advskew: number;
  readonly counter: Uint8Array;
  readonly digest: Uint8Array;
}

const ipHeaderBytesMin = 20;
const advertisementBytes = 36;
/**
 * The value of byte 3 in every CARP packet: the length of the counter plus the digest, in 32-bit
 * words. VRRP stores its number of addresses in that byte, so the value helps to tell the two
 * protocols apart.
 */
const authenticationWords = 7;
/** CARP uses only this many bytes of the password, and ignores the others. */
const passwordBytesMax = 19;

/** Decodes a packet that begins with its IPv4 header. Never throws an error. */
export function decodeAdvertisement(packet: Uint8Array): Advertisement | CarpFault {
  if (packet.length < ipHeaderBytesMin || packet[0]! >> 4 !== 4) return 'foreign';
  const start = (packet[0]! & 0x0f) * 4;
  const isFragment = ((packet[6]! & 0x3f) | packet[7]!) !== 0;
  if (start < ipHeaderBytesMin || isFragment || packet[9] !== carpProtocol) return 'foreign';
  const bytes = packet.subarray(start, start + advertisementBytes);
  if (bytes.length >= 4 && bytes[0] === 0x21 && bytes[3] !== authenticationWords) return 'foreign';
  if (bytes.length < advertisementBytes) return 'short';
  if (packet[8] !== 255) return 'ttl';
  if (bytes[0] !== 0x21) return 'version';
  if (internetChecksum(bytes) !== 0) return 'checksum';
  return {
    from: [...packet.subarray(12, 16)].join('.'),
    vhid: bytes[1]!,
    advskew: bytes[2]!,
    advbase: bytes[5]!,
    counter: bytes.slice(8, 16),
    digest: bytes.slice(16),
  };
}

/** The values that all hosts of a group must have in common. */
export interface CarpSecret {
  readonly password: string;
  /** All IPv4 addresses of the group, 4 bytes each, in any order. */
  readonly addresses: readonly (readonly number[])[];
}

/**
 * Checks the signature of an advertisement. False if the sender uses another password or another
 * list of addresses.
 */
export function isSignedWith(
  {vhid, counter, digest}: Advertisement,
  {password, addresses}: CarpSecret,
): boolean {
  const key = Buffer.from(password, 'latin1').subarray(0, passwordBytesMax);
  const sorted = addresses.map((one) => Buffer.from(one)).sort((a, b) => Buffer.compare(a, b));
  const hmac = createHmac('sha1', key).update(Uint8Array.from([2, 1, vhid]));
  for (const address of sorted) hmac.update(address);
  return hmac.update(counter).digest().equals(digest);
}
