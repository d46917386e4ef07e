/**
 * Searches for other hosts with an address while a start is expected, so that the start finds the
 * answer ready. It asks as often as the search of a start does (conflict.ts), and goes on until the
 * address is here or the expectation ends. Whatever it can not prove, the start searches for.
 *
 * Only an address in a network of its interface is watched, because only there silence is a proof.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {IpResource} from './type.ts';
import type {Expectation} from '../../../failover/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {sameAddress, sameNetwork, type IpAddress} from '../../../base/common/ip-address.ts';
import {apart, settled} from '../../../base/host/faults.ts';
import {probeCount, probeGapMs} from './conflict.ts';
import {findAddress, type Interface} from '../../kit/network/interfaces.ts';
import {neighboursOn, type Neighbours} from '../../kit/network/neighbours.ts';
import {kernelAddresses} from '../../kit/network/read-interfaces.ts';
import type {ActContext} from '../../kit/context.ts';
import type {LinkSocket} from '../../../base/os/parts/sockets.ts';
import {system} from '../../../base/os/system.ts';
import {arpQuestion, claimant, type Bytes} from '../../kit/network/neighbour-packets.ts';

const turnMs = 20;
/** So many questions are sent in a turn. That is enough for `watchesMax` addresses. */
const questionsMax = 24;
const watchesMax = 200;

export interface AddressMonitorPorts {
  addressOf(resource: IpResource): Promise<IpAddress | string>;
  /** The hardware addresses of another node. Null if it does not tell them. */
  hardwareOf(node: NodeName): Promise<readonly string[] | null>;
}

interface Holder {
  readonly node: NodeName;
  /** Until when it may have had the address. */
  untilMs: number;
  hardware: readonly string[] | null;
  readonly told: Promise<unknown>;
}

interface Watch {
  readonly resource: IpResource;
  readonly tally: Tally;
  /** Null until the name is resolved. */
  address: IpAddress | null;
  untilMs: number;
  dueMs: number;
  holder: Holder | null;
  /** Its key in `#sockets`. */
  socket: string | null;
}

export class AddressMonitor {
  readonly #ports: AddressMonitorPorts;
  /** By `ipname`. */
  readonly #watches = new Map<string, Watch>();
  readonly #sockets = new Map<string, Questions>();
  #turning: Promise<void> | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(ports: AddressMonitorPorts) {
    this.#ports = ports;
  }

  expect(resource: IpResource, {forMs, holder: node}: Expectation): void {
    const known = this.#watches.get(resource.name);
    const watch = known?.resource.device === resource.device ? known : this.#begin(resource);
    if (watch === null) return;
    const untilMs = performance.now() + forMs;
    watch.untilMs = Math.max(watch.untilMs, untilMs);
    if (node === undefined) return;
    if (watch.holder?.node !== node || watch.holder.untilMs < performance.now()) {
      if (watch.address !== null) watch.tally.renew();
      const told = this.#ports.hardwareOf(node).then((all) => (holder.hardware = all));
      const holder: Holder = {node, untilMs, hardware: null, told};
      watch.holder = holder;
    }
    watch.holder.untilMs = untilMs;
  }

  /**
   * Before a planned move: the hardware address of a host other than the present node that answers
   * for the address. Null if there is none, or if the two can not be told apart.
   */
  async stranger(resource: IpResource, context: ActContext): Promise<string | null> {
    const watch = this.#watches.get(resource.name);
    const holder = watch?.holder ?? null;
    if (watch === undefined || holder === null) return null;
    const endMs = performance.now() + context.deadline.leftMs / 2;
    await holder.told;
    if (holder.hardware === null) return null;
    const found = await this.#await(watch, excuseOf(holder), {...context, endMs});
    return typeof found === 'string' ? null : found.hardware;
  }

  /**
   * True if the search has proved that a start may add the address now. With `waits`, a search that
   * has begun may end first.
   */
  async isFree(
    {name, device}: IpResource,
    address: IpAddress,
    context: ActContext & {readonly waits: boolean},
  ): Promise<boolean> {
    const watch = this.#watches.get(name);
    if (watch?.resource.device !== device || watch.address === null) return false;
    if (!sameAddress(watch.address, address)) return false;
    const {holder} = watch;
    const excuse = holder !== null && hasLetGo(holder.node, context) ? excuseOf(holder) : never;
    const endMs = context.waits ? performance.now() + searchMs + probeGapMs : 0;
    return (await this.#await(watch, excuse, {...context, endMs})) === 'free';
  }

  async #await(
    watch: Watch,
    excuse: Excuse,
    {endMs, signal}: {readonly endMs: number; readonly signal: AbortSignal},
  ): Promise<Finding> {
    for (;;) {
      this.#read();
      const nowMs = performance.now();
      const found = watch.tally.finding(nowMs, excuse);
      if (found !== 'early' || nowMs >= endMs || signal.aborted) return found;
      watch.untilMs = Math.max(watch.untilMs, nowMs + probeGapMs);
      await sleep(Math.min(turnMs, Math.max(1, watch.tally.leftMs(nowMs))));
    }
  }

  #begin(resource: IpResource): Watch | null {
    if (this.#watches.size >= watchesMax) return null;
    const nothing = {address: null, holder: null, socket: null, untilMs: 0, dueMs: 0};
    const watch: Watch = {resource, tally: new Tally(), ...nothing};
    this.#watches.set(resource.name, watch);
    this.#timer ??= setInterval(() => void this.#turn(), turnMs).unref();
    apart('resolving the name of an address', async () => {
      const address = await this.#ports.addressOf(resource);
      if (typeof address === 'string') return watch.tally.doubt();
      watch.address = address;
      await this.#turn();
    });
    return watch;
  }

  #turn(): Promise<void> {
    this.#turning ??= settled(
      'the early search for an address',
      () => this.#askDue(),
      () => undefined,
    ).finally(() => (this.#turning = null));
    return this.#turning;
  }

  async #askDue(): Promise<void> {
    const kernel = await kernelAddresses();
    const nowMs = performance.now();
    this.#read();
    this.#forget(kernel === null ? Infinity : nowMs);
    const due = [...this.#watches.values()]
      .filter(({address, dueMs}) => address !== null && dueMs <= nowMs)
      .toSorted((one, other) => one.dueMs - other.dueMs)
      .slice(0, questionsMax);
    const interfaces = due.length === 0 ? [] : (kernel?.interfaces() ?? []);
    for (const watch of due) {
      watch.dueMs = nowMs + probeGapMs - turnMs / 2;
      if (await this.#ask(watch, interfaces)) watch.tally.asked(performance.now());
      else watch.tally.doubt();
    }
  }

  /** False if no question has left this host. */
  async #ask(watch: Watch, interfaces: readonly Interface[]): Promise<boolean> {
    const address = watch.address!;
    if (findAddress(interfaces, address) !== null) {
      this.#watches.delete(watch.resource.name);
      return false;
    }
    const on = interfaces.find(({name}) => name === watch.resource.device);
    if (on?.hasCarrier !== true) return false;
    const [there, sender] = [neighboursOn(on), senderOn(on, address)];
    if (typeof there === 'string' || sender === null) return false;
    const key = `${on.index} ${on.hardware} ${sender.text}`;
    if (watch.socket !== null && watch.socket !== key) watch.tally.doubt();
    watch.socket = key;
    const socket = this.#sockets.get(key) ?? (await openQuestions(there, sender));
    if (socket !== null) this.#sockets.set(key, socket);
    return socket?.ask(address) === true;
  }

  #read(): void {
    const nowMs = performance.now();
    for (const [key, socket] of this.#sockets) {
      const {claims, isWhole} = socket.read();
      if (claims.length === 0 && isWhole) continue;
      const byAddress = Map.groupBy(claims, ({bytes}) => bytes.join());
      for (const {socket: own, address, tally} of this.#watches.values()) {
        if (own !== key) continue;
        if (!isWhole) tally.doubt();
        for (const one of byAddress.get(address!.bytes.join()) ?? []) {
          tally.hear(one.hardware, nowMs);
        }
      }
    }
  }

  #forget(nowMs: number): void {
    for (const [name, {untilMs, tally}] of this.#watches) {
      if (untilMs > nowMs) continue;
      tally.doubt();
      this.#watches.delete(name);
    }
    const used = new Set([...this.#watches.values()].map(({socket}) => socket));
    for (const [key, socket] of this.#sockets) {
      if (!used.has(key) && this.#sockets.delete(key)) socket.close();
    }
    if (this.#watches.size > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}

/** A host may ignore a question from outside of its network. */
function senderOn(on: Interface, address: IpAddress): IpAddress | null {
  const near = on.addresses.find(
    (one) => one.state === 'ok' && sameNetwork(one.address, address, one.prefix),
  );
  return near?.address ?? null;
}

/** True if the start rests on the node's own word that it has stopped the service. */
function hasLetGo(node: NodeName, {proof, gone = [], left = [], forced}: ActContext): boolean {
  return proof !== undefined && forced !== true && (!gone.includes(node) || left.includes(node));
}

function excuseOf(holder: Holder): Excuse {
  return (hardware, atMs) => atMs <= holder.untilMs && holder.hardware?.includes(hardware) === true;
}

const never: Excuse = () => false;

// Asks the hosts of a network who has an address, by ARP or by neighbour discovery. These are
// ordinary questions, so another node that is about to add the address takes them for no rival.

/** A host has an address, or is about to add it. */
interface Claim {
  readonly bytes: Bytes;
  readonly hardware: string;
}

interface Questions {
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
async function openQuestions(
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

// The questions about one address and the answers to them, and what they prove at a given time.

/** `early` will become one of the others. `unknown` proves nothing. */
type Finding = 'free' | 'early' | 'unknown' | {readonly hardware: string};

/** True for an answer that a host gave before it let go of the address. */
type Excuse = (hardware: string, atMs: number) => boolean;

const searchMs = probeCount * probeGapMs;
/** After a longer pause between two questions, the earlier ones no longer count. */
const pauseMsMax = 2 * probeGapMs;
/** An answer counts until a whole search has followed it. */
const answerMs = searchMs + probeGapMs;
const hostsMax = 16;

export class Tally {
  /** The questions in a row. Null before the first attempt. */
  #count: number | null = null;
  #sinceMs = 0;
  #askedMs = -Infinity;
  /** When each hardware address last answered. */
  readonly #heard = new Map<string, number>();

  asked(nowMs: number): void {
    if (this.#count === null || nowMs - this.#askedMs > pauseMsMax) this.#count = 0;
    if (this.#count === 0) this.#sinceMs = nowMs;
    this.#count += 1;
    this.#askedMs = nowMs;
  }

  /** Only the questions from now on count. */
  renew(): void {
    this.#count = null;
  }

  /** A question or an answer may have been lost. */
  doubt(): void {
    this.#count = 0;
  }

  hear(hardware: string, nowMs: number): void {
    for (const [one, atMs] of this.#heard) if (nowMs - atMs > answerMs) this.#heard.delete(one);
    if (this.#heard.size < hostsMax || this.#heard.has(hardware)) this.#heard.set(hardware, nowMs);
    else this.doubt();
  }

  finding(nowMs: number, isExcused: Excuse): Finding {
    for (const [hardware, atMs] of this.#heard) {
      if (nowMs - atMs <= answerMs && !isExcused(hardware, atMs)) return {hardware};
    }
    if (this.#count === null) return 'early';
    if (this.#count === 0 || nowMs - this.#askedMs > pauseMsMax) return 'unknown';
    return this.#count >= probeCount && this.leftMs(nowMs) <= 0 ? 'free' : 'early';
  }

  /** How long the search still needs at least. */
  leftMs(nowMs: number): number {
    return this.#count === null ? searchMs : this.#sinceMs + searchMs - nowMs;
  }
}
