/**
 * Checks whether another host already uses an address that a service needs. Two methods run in
 * parallel: ARP, which firewalls do not block, and ping, which also reaches hosts behind a router.
 *
 * For an address in the interface's own subnet, ARP is conclusive, because every host there must
 * reply to ARP. If no host replies, the address is free, and the check does not wait for ping.
 * Where the network replies for every address, its reply says nothing, and ping has the last word.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {IpAddress} from '../../../base/common/ip-address.ts';
import {run} from '../../../base/host/run.ts';
import {system} from '../../../base/os/system.ts';
import type {Interface} from '../../kit/network/interfaces.ts';
import {arpProbe, arpQuestion, claimant, type Bytes} from '../../kit/network/neighbour-packets.ts';
import {neighboursOn} from '../../kit/network/neighbours.ts';
import type {LinkSocket} from '../../../base/os/parts/sockets.ts';
import {probeCount, type SearchTimes} from '../../../config/times/address-search.ts';
import {succeeded} from '../../kit.ts';
import {whoAnswers} from './questions.ts';

export interface ConflictQuestion {
  readonly address: IpAddress;
  readonly on: Interface;
  /**
   * True if the interface has an address in the same network, so that other hosts can be reached
   * without a router.
   */
  readonly isNear: boolean;
  /**
   * True if the caller only checks for a conflict and is not about to add the address. The check
   * then sends ordinary ARP requests instead of ARP probes. A probe would look like a conflict to
   * another node that is adding the address at that moment.
   */
  readonly isLook: boolean;
  readonly times: SearchTimes;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

/**
 * A description of the host that already has the address, for an error message. Null if no host
 * answered.
 */
export type Conflict = string | null;

/** The pause between two reads of the socket, ms. */
const lookMs = 20;
const pingSeconds = 1;
/**
 * Maximum number of packets that are read in one turn, so that many ARP packets do not block the
 * event loop.
 */
const packetsMax = 256;

export async function findConflict(question: ConflictQuestion): Promise<Conflict> {
  const stop = new AbortController();
  const signal = AbortSignal.any([stop.signal, question.signal]);
  const asked = {...question, signal};
  try {
    return await settle(askByArp(asked), askByPing(asked), question.isNear);
  } finally {
    stop.abort();
  }
}

/**
 * Combines the results of ARP and ping. Returns the first conflicting host that either finds, or
 * null if there is none. If the address is in the local subnet (`isNear`), an unanswered ARP
 * request is conclusive, and ping is not waited for.
 */
async function settle(
  byArp: Promise<Conflict | undefined>,
  byPing: Promise<Conflict>,
  isNear: boolean,
): Promise<Conflict> {
  let pinged: Conflict = null;
  const arpSettles = byArp.then((found) => {
    if (found === undefined || (found === null && !isNear)) return byPing;
    return found ?? pinged;
  });
  const pingFinds = byPing.then(async (found) => {
    pinged = found;
    if (found === null) return arpSettles;
    // Ping has found a host. Wait for its ARP reply too, so that the error message can name its MAC
    // address. ARP asks only a fixed number of times.
    return (await byArp) ?? found;
  });
  return Promise.race([arpSettles, pingFinds]);
}

/**
 * Uses ARP to find the host that has the address. Returns null if no host replied, or undefined if
 * no request could be sent, or only a proxy has replied.
 */
async function askByArp(question: ConflictQuestion): Promise<Conflict | undefined> {
  const {address, on, times, signal, log} = question;
  const there = neighboursOn(on);
  if (address.family !== 4 || typeof there === 'string') return undefined;
  const {index, own, everybody} = there;
  const packet = questionFor(question, own);
  if (packet === null) return undefined;
  const socket = (await system.network.packets?.openArp(index, everybody)) ?? null;
  if (socket === null || typeof socket === 'string') {
    log('the ARP check for an address conflict was skipped: ' + (socket ?? 'it needs Linux'));
    return undefined;
  }
  try {
    let sent = 0;
    for (let count = 0; count < probeCount; count += 1) {
      const fault = socket.send(packet);
      if (fault === null) sent += 1;
      else log(`arp probe not sent on ${on.name}: ${fault}`);
      const claimed = await listen(socket, {own, address, signal}, times.gapMs);
      if (claimed !== null) return await weigh(claimed, question);
    }
    // Nobody answered. This means that the address is free (null) only if at least one ARP request
    // was sent. Otherwise the result is unknown (undefined).
    return sent > 0 ? null : undefined;
  } finally {
    socket.close();
  }
}

async function weigh(claimed: string, question: ConflictQuestion): Promise<string | undefined> {
  const {address, on, signal, log} = question;
  const {owners, proxies} = await whoAnswers(on, address, signal);
  const owner = proxies.includes(claimed) ? owners[0] : claimed;
  if (owner !== undefined) return `${owner} answered on ${on.name}`;
  log(proxyLine(claimed, on));
  return undefined;
}

export function proxyLine(hardware: string, {name}: Interface): string {
  return (
    `${hardware} answers on ${name} for every address, so its reply does not indicate a ` +
    'conflict'
  );
}

/**
 * Builds the ARP packet that asks whether another host uses the address. By default this is an ARP
 * probe, which has no sender IP address. If `isLook` is true, it is an ordinary ARP request, sent
 * from an IPv4 address of the interface. Returns null if the request needs such an address and the
 * interface has no usable one.
 */
function questionFor({address, on, isLook}: ConflictQuestion, own: Bytes): Uint8Array | null {
  if (!isLook) return arpProbe(own, address.bytes);
  const sender = on.addresses.find((one) => one.address.family === 4 && one.state === 'ok');
  return sender === undefined ? null : arpQuestion(own, sender.address.bytes, address.bytes);
}

interface Wanted {
  readonly own: readonly number[];
  readonly address: IpAddress;
  readonly signal: AbortSignal;
}

/**
 * Waits for an answer to one ARP request, for `gapMs` at most. Returns the hardware
 * address of a host that claims the IP address, or null if no host does.
 */
async function listen(socket: LinkSocket, wanted: Wanted, gapMs: number): Promise<string | null> {
  const endMs = performance.now() + gapMs;
  while (performance.now() < endMs && !wanted.signal.aborted) {
    await sleep(Math.min(lookMs, Math.max(1, Math.ceil(endMs - performance.now()))));
    const claimed = claimIn(socket, wanted);
    if (claimed !== null) return claimed;
  }
  return null;
}

function claimIn(socket: LinkSocket, {own, address}: Wanted): string | null {
  for (let count = 0; count < packetsMax; count += 1) {
    const packet = socket.receive();
    if (packet === null) return null;
    const claimed = claimant(packet, own, address.bytes);
    if (claimed !== null) return claimed;
  }
  return null;
}

async function askByPing({address, times, signal}: ConflictQuestion): Promise<Conflict> {
  const argv = system.network.pingCommand(address, pingSeconds);
  // Not every ping takes a fraction of a second, so a shorter wait ends the program. That wait
  // counts from its start, which may be late on a busy machine.
  const enough = new AbortController();
  const isShort = times.pingMs < pingSeconds * 1_000;
  // After a stall the timer is due before the exit is read.
  const end = (): void => void setImmediate(() => enough.abort());
  const result = await run({
    argv,
    deadlineMs: (pingSeconds + 1) * 1_000,
    signal: AbortSignal.any([signal, enough.signal]),
    ...(isShort && {onSpawn: () => void setTimeout(end, times.pingMs).unref()}),
  });
  return succeeded(result) ? 'it answers ping' : null;
}
