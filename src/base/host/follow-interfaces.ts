/**
 * Says when to look at the interfaces: after the kernel has told of a change. Where it tells
 * nothing, and while an interface has a fault, that is every second. All followers share one timer.
 */

import type {Hint} from '../common/hint.ts';
import {interfaceLookMs} from '../common/reach.ts';
import {system} from '../os/system.ts';
import {apart, settled} from './faults.ts';
import {forgetInterfaces} from './interface-state.ts';

/** The events of one change of a link arrive within this time, ms. */
const gatherMs = 20;
/** The time between two looks without any event, in case a driver sends none, ms. */
const quietMs = 30_000;

interface Follower {
  readonly look: () => Promise<boolean>;
  state: 'idle' | 'looking' | 'outdated';
}

const followers = new Set<Follower>();
let next: {readonly atMs: number; readonly timer: NodeJS.Timeout} | null = null;
let kernel: 'unasked' | 'silent' | 'heard' = 'unasked';

/**
 * Calls `look` now, and whenever an interface may have changed, but never twice at a time. It
 * returns true if all is well. The result ends the calls.
 */
export function followInterfaces(look: () => Promise<boolean>): () => void {
  const follower: Follower = {look, state: 'idle'};
  followers.add(follower);
  if (kernel === 'unasked') apart('listening to the network interfaces', listen);
  lookWithin(interfaceLookMs);
  void call(follower);
  return () => void followers.delete(follower);
}

/** Looks at once after an event of a link or of CARP, because `track_delay` counts from then. */
export function heedDevd({source, words: [part]}: Hint): void {
  if (source !== 'devd' || part === 'DEVFS') return;
  forgetInterfaces();
  lookWithin(0);
}

async function listen(): Promise<void> {
  kernel = 'silent';
  const table = await system.network.addressTable();
  // A takeover adds up to a thousand addresses, and each look lists them all.
  const heed = (hint: Hint | null): void =>
    lookWithin(hint?.words[0] === 'ADDRESS' ? interfaceLookMs : gatherMs);
  // A link uses a service address while the host has no other, and this daemon may remove that.
  if ((table?.listen(heed, {withOwn: true}) ?? null) !== null) kernel = 'heard';
}

function lookWithin(ms: number): void {
  const atMs = performance.now() + ms;
  if (followers.size === 0 || (next !== null && next.atMs <= atMs)) return;
  clearTimeout(next?.timer);
  next = {atMs, timer: setTimeout(round, ms).unref()};
}

function round(): void {
  next = null;
  lookWithin(kernel === 'heard' ? quietMs : interfaceLookMs);
  for (const follower of followers) void call(follower);
}

async function call(follower: Follower): Promise<void> {
  const isIdle = follower.state === 'idle';
  follower.state = isIdle ? 'looking' : 'outdated';
  if (!isIdle) return;
  const isWell = await settled('checking a network interface', follower.look, () => false);
  if (follower.state === 'outdated') lookWithin(0);
  else if (!isWell) lookWithin(interfaceLookMs);
  follower.state = 'idle';
}
