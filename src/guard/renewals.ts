/**
 * An order that only moves deadlines later wakes nobody. The daemon writes its times into memory
 * that it shares with the guard, and the guard reads them before it does anything.
 *
 * A renewal quotes the ticket of the guard's answer to the last order. So it is never ahead of a
 * message, and it is void after the next order and for the next daemon.
 */

import {askTimes, type GuardOrder} from './types.ts';

/** Neither function throws or waits. They return false if they have failed. */
export interface SharedMemory {
  read(at: number, into: Float64Array): boolean;
  write(at: number, numbers: Float64Array): boolean;
}

/**
 * The memory holds the time of the guard's last look, and two slots that are written in turn: one
 * is whole while the other is being written. A slot is a checksum, the ticket, the count of the
 * renewal, `atMs`, the times of `ask`, and the two times of each term.
 */
const slotSize = 255;
const askAt = 4;
const headSize = askAt + askTimes.length;
export const sharedSize = 1 + 2 * slotSize;
const slotAt = (count: number): number => 1 + (count % 2) * slotSize;

/** The guard looks at least so often, ms. That is its sign of life. */
const lookEveryMs = 900;
const overdueMs = 1_000;
/** The same time differs by less than this when it is computed in two ways, ms. */
const roundingMs = 1e-4;

/** The daemon's side. Its orders have the times of the guard's clock. */
export class RenewalWriter {
  readonly #memory: SharedMemory;
  #last: {readonly order: GuardOrder; readonly shape: string} | null = null;
  #ticket: number | undefined;
  #count = 0;
  readonly #lookMs = new Float64Array(1);

  constructor(memory: SharedMemory) {
    this.#memory = memory;
  }

  /** With a ticket once the guard has answered all orders. Without one a message is next. */
  allow(ticket: number | undefined): void {
    this.#ticket = ticket;
  }

  /** For how long the guard has not looked although it should. A stall of both does not count. */
  silentMs(nowMs: number): number {
    const last = this.#last?.order;
    if (this.#ticket === undefined || last === undefined) return 0;
    if (nowMs > last.atMs + last.quietMs || !this.#memory.read(0, this.#lookMs)) return 0;
    return Math.min(overdueMs, Math.max(0, nowMs - this.#lookMs[0]!));
  }

  /** Returns false if the order must be sent as a message. */
  write(order: GuardOrder, nowMs: number): boolean {
    const shape = shapeOf(order);
    const last = this.#last;
    if (this.#ticket === undefined || last?.shape !== shape) return false;
    if (!isLater(order, last.order, nowMs) || !this.#isRead(nowMs)) return false;
    this.#count += 1;
    const slot = new Float64Array(headSize + 2 * order.terms.length);
    slot.set(
      [this.#ticket, this.#count, order.atMs, ...askTimes.map((name) => order.ask?.[name] ?? 0)],
      1,
    );
    order.terms.forEach(({stopMs, endMs}, at) => slot.set([stopMs, endMs], headSize + 2 * at));
    slot[0] = sumOf(slot);
    if (!this.#memory.write(slotAt(this.#count), slot)) return false;
    this.#last = {order, shape};
    return true;
  }

  /** Call it before an order is sent as a message. */
  sent(order: GuardOrder): void {
    this.#last = {order, shape: shapeOf(order)};
    this.#ticket = undefined;
  }

  #isRead(nowMs: number): boolean {
    const isFresh = (): boolean => Math.abs(nowMs - this.#lookMs[0]!) < overdueMs;
    return isFresh() || (this.#memory.read(0, this.#lookMs) && isFresh());
  }
}

/** The newest times of an order. */
export interface Renewal {
  /**
   * It keeps its `atMs`. The daemon writes a renewal only before the former times have come, so no
   * lease has lapsed since then.
   */
  readonly order: GuardOrder;
  /** When the engine decided the renewal. */
  readonly atMs: number;
  /** The least by which a time has moved. */
  readonly movedMs: number;
}

/** The guard's side. */
export class RenewalReader {
  readonly #memory: SharedMemory;
  /** The last order with its renewals. Null if it can not be renewed. */
  #order: GuardOrder | null = null;
  #ticket = 0;
  #count = 0;

  constructor(memory: SharedMemory) {
    this.#memory = memory;
  }

  /** When to read again at the latest. */
  dueMs(nowMs: number): number {
    return this.#order === null ? Infinity : nowMs + lookEveryMs;
  }

  /** Takes each order, and null when a daemon comes or goes. Returns the ticket for renewals. */
  follow(order: GuardOrder | null, nowMs: number): number | undefined {
    this.#ticket += 1;
    this.#count = 0;
    this.#order = order !== null && isRenewable(order) ? order : null;
    this.read(nowMs);
    return this.#order === null ? undefined : this.#ticket;
  }

  /** Returns null if there is nothing new. */
  read(nowMs: number): Renewal | null {
    const before = this.#order;
    if (before === null) return null;
    let newest: Float64Array | null = null;
    for (const at of [slotAt(0), slotAt(1)]) {
      const slot = new Float64Array(headSize + 2 * before.terms.length);
      // Without a sign of life the daemon sends messages.
      if (!this.#memory.read(at, slot)) return null;
      if (slot[1] !== this.#ticket || slot[2]! <= (newest?.[2] ?? this.#count)) continue;
      if (slot[0] === sumOf(slot)) newest = slot;
    }
    this.#memory.write(0, Float64Array.of(nowMs));
    if (newest === null) return null;
    this.#count = newest[2]!;
    this.#order = withTimes(before, newest);
    return {order: this.#order, atMs: newest[3]!, movedMs: leastMoveMs(this.#order, before)};
  }
}

function withTimes(order: GuardOrder, slot: Float64Array): GuardOrder {
  const times = slot.subarray(headSize);
  const terms = order.terms.map((term, at) => {
    return {...term, stopMs: times[2 * at]!, endMs: times[2 * at + 1]!};
  });
  if (order.ask === undefined) return {...order, terms};
  const ask = {...order.ask};
  askTimes.forEach((name, at) => (ask[name] = slot[askAt + at]!));
  return {...order, terms, ask};
}

/** A stop, a suspension and a node that is alone are rare, and their orders stay messages. */
function isRenewable({terms, released, resumed, isAlone}: GuardOrder): boolean {
  if (released !== 'others' || resumed !== undefined || isAlone === true) return false;
  const isPlain = terms.every((one) => !one.isStopping && !(one.isSuspended ?? one.isTaken));
  return isPlain && headSize + 2 * terms.length <= slotSize;
}

/** All of an order but its times. */
function shapeOf(order: GuardOrder): string {
  const terms = order.terms.map((term) => ({...term, stopMs: 0, endMs: 0}));
  return JSON.stringify({...order, atMs: 0, terms, ask: order.ask?.sinceMs});
}

/** True if no time moves earlier, and none of the former ones has come. */
function isLater(order: GuardOrder, before: GuardOrder, nowMs: number): boolean {
  const isAhead = before.terms.every(({stopMs, endMs}) => nowMs < Math.min(stopMs, endMs));
  return isAhead && leastMoveMs(order, before) > -roundingMs;
}

function leastMoveMs({terms}: GuardOrder, before: GuardOrder): number {
  return terms.reduce((ms, {stopMs, endMs}, at) => {
    const former = before.terms[at]!;
    return Math.min(ms, stopMs - former.stopMs, endMs - former.endMs);
  }, Infinity);
}

/** Of all but the first number. */
function sumOf(slot: Float64Array): number {
  const words = new Int32Array(slot.buffer, Float64Array.BYTES_PER_ELEMENT);
  return words.reduce((sum, word) => Math.imul(sum ^ (sum >>> 15) ^ word, 0x2c1b3c6d), 1);
}
