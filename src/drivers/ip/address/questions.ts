/**
 * Asks the hosts of a network who has an address, by ARP or by neighbour discovery. These are
 * ordinary questions, so another node that is about to add the address takes them for no rival.
 */

import {randomInt} from 'node:crypto';
import {setTimeout as sleep} from 'node:timers/promises';
import {sameNetwork, type IpAddress} from '../../../base/common/ip-address.ts';
import type {LinkSocket} from '../../../base/os/parts/sockets.ts';
import {system} from '../../../base/os/system.ts';
import {probeCount} from '../../../config/times/address-search.ts';
import {guessPrefix, type Interface} from '../../kit/network/interfaces.ts';
import {arpQuestion, claimant, type Bytes} from '../../kit/network/neighbour-packets.ts';
import {neighboursOn, type Neighbours} from '../../kit/network/neighbours.ts';

/** How long a round waits for its answers. */
const roundMs = 200;
/** So many other addresses are asked for. A proxy may leave one of them to a real host. */
const othersMax = 8;
/** A proxy of Linux delays its answers by up to 0.8 s. */
const rounds = {toBegin: 2, most: 5};

/** Hardware addresses. */
export interface Answerers {
  /** Those that answer for the address, and are no proxies. */
  readonly owners: readonly string[];
  /** Those that answer for any address, as some clouds and routers do. That proves no conflict. */
  readonly proxies: readonly string[];
}

/** Asks for the address, and for others of its network that no single host would have. */
export async function whoAnswers(
  on: Interface,
  address: IpAddress,
  signal: AbortSignal,
): Promise<Answerers> {
  const there = neighboursOn(on);
  const sender = senderOn(on, address) ?? (address.family === 4 ? (anyOf(on, 4) ?? nobody) : null);
  const socket = typeof there === 'string' ? null : sender && (await openQuestions(there, sender));
  if (socket === null) return {owners: [], proxies: []};
  const others = othersNear(on, address);
  const enough = Math.max(2, Math.min(others.length, othersMax - 1));
  const heard = new Map<string, Set<string>>();
  const countOf = (hardware: string): number =>
    others.filter((bytes) => heard.get(hardware)!.has(bytes.join())).length;
  const isProxy = (hardware: string): boolean => countOf(hardware) >= enough;
  const claimants = (): readonly string[] =>
    [...heard.keys()].filter((hardware) => heard.get(hardware)!.has(address.bytes.join()));
  try {
    for (let round = 1; round <= rounds.most && !signal.aborted; round += 1) {
      for (const bytes of [address.bytes, ...others]) socket.ask({bytes});
      await sleep(roundMs);
      for (const {bytes, hardware} of socket.read().claims) {
        heard.set(hardware, (heard.get(hardware) ?? new Set<string>()).add(bytes.join()));
      }
      if (round >= rounds.toBegin && claimants().some((one) => countOf(one) === 0)) break;
      if (round >= probeCount && claimants().length > 0 && claimants().every(isProxy)) break;
    }
  } finally {
    socket.close();
  }
  return {
    owners: claimants().filter((one) => !isProxy(one)),
    proxies: [...heard.keys()].filter(isProxy),
  };
}

/** The sender of an ARP probe. */
const nobody: IpAddress = {family: 4, text: '0.0.0.0', bytes: [0, 0, 0, 0]};

/** Chosen by chance among those that differ from the address only in the last byte. */
function othersNear(on: Interface, address: IpAddress): readonly Bytes[] {
  const hostBits = address.bytes.length * 8 - (guessPrefix(on, address) ?? 0);
  const size = 2 ** Math.min(8, Math.max(3, hostBits));
  const first = address.bytes.at(-1)! - (address.bytes.at(-1)! % size);
  const known = [address, ...on.addresses.map((one) => one.address)].map(({bytes}) => bytes.join());
  const start = address.bytes.slice(0, -1);
  const all = Array.from({length: size - 2}, (_, at) => [...start, first + 1 + at]);
  const left = all.filter((bytes) => !known.includes(bytes.join()));
  while (left.length > othersMax) left.splice(randomInt(left.length), 1);
  return left;
}

/** A host may ignore ARP from outside of its network. It always answers neighbour discovery. */
export function senderOn(on: Interface, address: IpAddress): IpAddress | null {
  const near = on.addresses.find(
    (one) => one.state === 'ok' && sameNetwork(one.address, address, one.prefix),
  );
  return near?.address ?? (address.family === 6 ? anyOf(on, 6) : null);
}

function anyOf({addresses}: Interface, family: IpAddress['family']): IpAddress | null {
  return (
    addresses.find((one) => one.state === 'ok' && one.address.family === family)?.address ?? null
  );
}

/** A host has an address, or is about to add it. */
interface Claim {
  readonly bytes: Bytes;
  readonly hardware: string;
}

export interface Questions {
  /** False if the question was not sent. */
  ask(address: Pick<IpAddress, 'bytes'>): boolean;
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
  if (socket === undefined || typeof socket === 'string') return null;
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
