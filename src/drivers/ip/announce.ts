/**
 * Tells the other hosts in the network that an address is now on this node: gratuitous ARP for
 * IPv4, unsolicited neighbour advertisements for IPv6. The message is repeated for a few seconds,
 * because a switch or host may miss the first one. The repetition ends early if the address is
 * removed.
 */

import type {IpAddress} from '../../kernel/ip-address.ts';
import type {Interface} from './interfaces.ts';
import {arpAnnouncements, neighbourAdvertisement} from './neighbour-packets.ts';
import {neighboursOn} from './neighbours.ts';
import {glimpse} from './read-interfaces.ts';
import {system} from '../../os/system.ts';
import type {LinkSocket} from '../../os/parts/sockets.ts';

/** When to repeat the announcement, in ms after the first one. */
const repeatsMs = [100, 500, 2_000, 5_000] as const;
/** The time needed to send an announcement and all its repetitions, ms. */
export const announcedMs = repeatsMs.at(-1)! + 500;

export class Announcer {
  readonly #timers = new Map<string, NodeJS.Timeout[]>();

  /**
   * Sends the first announcement and schedules the repetitions. Returns an error message, or null
   * on success.
   */
  async announce(address: IpAddress, on: Interface): Promise<string | null> {
    this.cancel(address);
    const fault = await announceOnce(address, on);
    if (fault !== null) return fault;
    const timers = repeatsMs.map((ms) =>
      setTimeout(() => {
        // Repeat only while the address is still on the interface. A failed repetition is ignored,
        // because the first announcement was sent.
        if (glimpse(address)?.device === on.name) void announceOnce(address, on);
      }, ms).unref(),
    );
    this.#timers.set(address.text, timers);
    setTimeout(() => this.#forget(address, timers), repeatsMs.at(-1)! + 1).unref();
    return null;
  }

  /**
   * Cancels the pending repetitions. Call this BEFORE the address is removed. Otherwise a late
   * announcement could claim the address again.
   */
  cancel(address: IpAddress): void {
    for (const timer of this.#timers.get(address.text) ?? []) clearTimeout(timer);
    this.#timers.delete(address.text);
  }

  #forget(address: IpAddress, timers: readonly NodeJS.Timeout[]): void {
    if (this.#timers.get(address.text) === timers) this.#timers.delete(address.text);
  }
}

async function announceOnce(address: IpAddress, on: Interface): Promise<string | null> {
  if (system.network.announcesItself) return null;
  const there = neighboursOn(on);
  if (typeof there === 'string') return there;
  const {index, own, everybody} = there;
  const isIpv4 = address.family === 4;
  const socket = await (isIpv4
    ? (system.network.packets?.openArp(index, everybody) ?? null)
    : (system.network.packets?.openIcmpv6(index, address.bytes) ?? null));
  if (socket === null) return 'the Node.js package koffi is not installed';
  if (typeof socket === 'string') return socket;
  const packets = isIpv4
    ? arpAnnouncements(own, address.bytes)
    : [neighbourAdvertisement(own, address.bytes)];
  return sendAll(socket, packets);
}

function sendAll(socket: LinkSocket, packets: readonly Uint8Array[]): string | null {
  try {
    return packets.reduce<string | null>((fault, one) => socket.send(one) ?? fault, null);
  } finally {
    socket.close();
  }
}
