/**
 * Asks the hosts of a network who has an address, by ARP or by neighbour discovery. These are
 * ordinary questions, so another node that is about to add the address takes them for no rival.
 */

import type {IpAddress} from '../../../base/common/ip-address.ts';
import type {LinkSocket} from '../../../base/os/parts/sockets.ts';
import {system} from '../../../base/os/system.ts';
import {arpQuestion, claimant, type Bytes} from '../neighbour-packets.ts';
import type {Neighbours} from '../neighbours.ts';

/** A host has an address, or is about to add it. */
export interface Claim {
  readonly bytes: Bytes;
  readonly hardware: string;
}

export interface Questions {
  /** False if the question was not sent. */
  ask(address: IpAddress): boolean;
  /** `isWhole` is false if so many packets have come that some may be lost. */
  read(): {readonly claims: readonly Claim[]; readonly isWhole: boolean};
  close(): void;
}

/** So many packets are read at once. */
const packetsMax = 128;
/** The types and options of neighbour discovery (RFC 4861). */
const [solicitation, advertisement, senderOption, targetOption] = [135, 136, 1, 2];
const optionsAt = 24;

/** `sender` is an address of the interface. Null if the system gives no socket. */
export async function openQuestions(
  {index, own, everybody}: Neighbours,
  sender: IpAddress,
): Promise<Questions | null> {
  const {packets} = system.network;
  const isIpv4 = sender.family === 4;
  const socket = await (isIpv4
    ? packets?.openArp(index, everybody)
    : packets?.openIcmpv6(index, sender.bytes));
  if (socket === undefined || socket === null || typeof socket === 'string') return null;
  const question = (bytes: Bytes): Uint8Array =>
    isIpv4 ? arpQuestion(own, sender.bytes, bytes) : neighbourSolicitation(own, bytes);
  return {
    ask: ({bytes}) => socket.send(question(bytes)) === null,
    read: () => readFrom(socket, (packet) => (isIpv4 ? arpClaim : ipv6Claim)(packet, own)),
    close: () => socket.close(),
  };
}

function readFrom(
  socket: LinkSocket,
  claimIn: (packet: Uint8Array) => Claim | null,
): ReturnType<Questions['read']> {
  const claims: Claim[] = [];
  for (let count = 0; count < packetsMax; count += 1) {
    const packet = socket.receive();
    if (packet === null) return {claims, isWhole: true};
    const claim = claimIn(packet);
    if (claim !== null) claims.push(claim);
  }
  return {claims, isWhole: false};
}

function arpClaim(packet: Uint8Array, own: Bytes): Claim | null {
  const addressAt = (at: number): Bytes => [...packet.subarray(at, at + 4)];
  const sender = addressAt(8 + own.length);
  const bytes = sender.some((byte) => byte !== 0) ? sender : addressAt(12 + 2 * own.length);
  const hardware = claimant(packet, own, bytes);
  return hardware === null ? null : {bytes, hardware};
}

/** The kernel fills in the checksum. An option is padded before the address, to 8 bytes. */
function neighbourSolicitation(own: Bytes, address: Bytes): Uint8Array {
  const packet = new Uint8Array(optionsAt + Math.ceil((2 + own.length) / 8) * 8);
  packet[0] = solicitation;
  packet.set([...address, senderOption, (packet.length - optionsAt) / 8], 8);
  packet.set(own, packet.length - own.length);
  return packet;
}

/** The answer to a question to all hosts always has the option with the hardware address. */
function ipv6Claim(packet: Uint8Array, own: Bytes): Claim | null {
  if (packet[0] !== advertisement) return null;
  for (let at = optionsAt; (packet[at + 1] ?? 0) > 0; at += packet[at + 1]! * 8) {
    if (packet[at] !== targetOption) continue;
    const end = at + packet[at + 1]! * 8;
    const bytes = [...packet.subarray(end - own.length, end)];
    const hardware = bytes.map((byte) => byte.toString(16).padStart(2, '0')).join(':');
    return {bytes: [...packet.subarray(8, optionsAt)], hardware};
  }
  return null;
}
