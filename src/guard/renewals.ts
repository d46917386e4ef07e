/**
 * Passes lease renewals from the daemon to the guard, the process that enforces the lease, without
 * waking the guard. The daemon normally sends its deadlines (`terms`) in a deadline message. If a
 * new deadline message only moves the times later, the daemon instead writes them to shared memory,
 * which the guard reads before it does anything.
 *
 * The guard answers each deadline message with a ticket number, and a renewal must quote that
 * ticket. So a renewal can never overtake a message, and it becomes invalid with the next deadline
 * message or the next daemon.
 */

import {leaseRequestTimeKeys, type DeadlineMessage} from './types.ts';

/**
 * An array of numbers that the daemon and the guard share, where `at` is an index. Neither function
 * throws or blocks, and both return false if they fail.
 */
export interface SharedMemory {
  read(at: number, into: Float64Array): boolean;
  write(at: number, numbers: Float64Array): boolean;
}

/**
 * The memory holds the time of the guard's last read, followed by two slots. The slots are written
 * alternately, so that one is intact while the other is being written. A slot holds a checksum, the
 * ticket, the renewal's serial number, when it was issued, the times for the guard's own request
 * for a longer lease (`ask`), and for each deadline the time at which the guard begins to stop the
 * service (`stopMs`) and the time at which it kills or suspends it (`endMs`).
 */
const slotSize = 255;
const ticketAt = 1;
const serialAt = 2;
const issuedAt = 3;
const askAt = 4;
const headSize = askAt + leaseRequestTimeKeys.length;
export const sharedSize = 1 + 2 * slotSize;
const slotAt = (count: number): number => 1 + (count % 2) * slotSize;

/** The guard reads the memory at least this often, ms. Each read also shows that it is alive. */
const readIntervalMs = 900;
/** If the guard has not read the memory for this many ms, the daemon sends messages instead. */
const overdueMs = 1_000;
/** The largest rounding error between two computations of the same time, ms. */
const roundingMs = 1e-4;

/**
 * Writes renewals in the daemon. The times in its deadline messages must be on the guard's clock.
 */
export class RenewalWriter {
  readonly #memory: SharedMemory;
  #last: {readonly order: DeadlineMessage; readonly shape: string} | null = null;
  #ticket: number | undefined;
  #serial = 0;
  readonly #guardReadMs = new Float64Array(1);

  constructor(memory: SharedMemory) {
    this.#memory = memory;
  }

  /**
   * Permits renewals with this ticket. Call it once the guard has answered all deadline messages.
   * Without a ticket, the next deadline message must be sent through the socket.
   */
  setTicket(ticket: number | undefined): void {
    this.#ticket = ticket;
  }

  /**
   * Returns how long ago the guard last read the memory, but at most `overdueMs`. Returns 0 if the
   * daemon is late itself, because a stall of both processes is no fault of the guard.
   */
  silentMs(nowMs: number): number {
    const last = this.#last?.order;
    if (this.#ticket === undefined || last === undefined) return 0;
    // The daemon is late if it has issued no deadline message for `quietMs`.
    if (nowMs > last.atMs + last.quietMs || !this.#memory.read(0, this.#guardReadMs)) return 0;
    return Math.min(overdueMs, Math.max(0, nowMs - this.#guardReadMs[0]!));
  }

  /**
   * Writes the deadline message as a renewal. Returns false if it must be sent as a message
   * instead.
   */
  write(message: DeadlineMessage, nowMs: number): boolean {
    // A renewal needs a ticket, the same deadline message apart from its times, times that only
    // move later, and a guard that still reads the memory.
    const shape = textWithoutTimes(message);
    const last = this.#last;
    if (this.#ticket === undefined || last?.shape !== shape) return false;
    if (!onlyPostpones(message, last.order, nowMs) || !this.#hasGuardReadRecently(nowMs))
      return false;
    this.#serial += 1;
    const slot = new Float64Array(headSize + 2 * message.terms.length);
    slot.set(
      [
        this.#ticket,
        this.#serial,
        message.atMs,
        ...leaseRequestTimeKeys.map((name) => message.ask?.[name] ?? 0),
      ],
      ticketAt,
    );
    message.terms.forEach(({stopMs, endMs}, at) => slot.set([stopMs, endMs], headSize + 2 * at));
    slot[0] = checksumOfSlot(slot);
    if (!this.#memory.write(slotAt(this.#serial), slot)) return false;
    this.#last = {order: message, shape};
    return true;
  }

  /** Invalidates the ticket. Call this before a deadline message is sent through the socket. */
  noteSentAsMessage(message: DeadlineMessage): void {
    this.#last = {order: message, shape: textWithoutTimes(message)};
    this.#ticket = undefined;
  }

  /** Returns true if the guard has read the memory recently. */
  #hasGuardReadRecently(nowMs: number): boolean {
    const isFresh = (): boolean => Math.abs(nowMs - this.#guardReadMs[0]!) < overdueMs;
    return isFresh() || (this.#memory.read(0, this.#guardReadMs) && isFresh());
  }
}

/** The last deadline message with its most recent times. */
export interface Renewal {
  /**
   * The renewed deadline message, which keeps its original `atMs`. The daemon writes a renewal only
   * before the previous times have been reached, so no lease has expired since then.
   */
  readonly order: DeadlineMessage;
  /** When the daemon issued the renewal. */
  readonly atMs: number;
  /** The smallest amount by which any time of the deadline message has moved. */
  readonly movedMs: number;
}

/** Reads renewals in the guard. */
export class RenewalReader {
  readonly #memory: SharedMemory;
  /** The last deadline message with its renewals applied. Null if it cannot be renewed. */
  #deadlines: DeadlineMessage | null = null;
  #ticket = 0;
  #serial = 0;

  constructor(memory: SharedMemory) {
    this.#memory = memory;
  }

  /** Returns the latest time for the next read. */
  dueMs(nowMs: number): number {
    return this.#deadlines === null ? Infinity : nowMs + readIntervalMs;
  }

  /**
   * Switches to a new deadline message, and returns the ticket for its renewals if it can be
   * renewed. Call this with each deadline message, and with null when a daemon connects or
   * disconnects.
   */
  switchToOrder(message: DeadlineMessage | null, nowMs: number): number | undefined {
    this.#ticket += 1;
    this.#serial = 0;
    this.#deadlines = message !== null && isRenewable(message) ? message : null;
    this.read(nowMs);
    return this.#deadlines === null ? undefined : this.#ticket;
  }

  /**
   * Returns the latest renewal, or null if there is no new one. It also writes the time of this
   * read to the memory, which shows the daemon that the guard is alive.
   */
  read(nowMs: number): Renewal | null {
    const before = this.#deadlines;
    if (before === null) return null;
    let newest: Float64Array | null = null;
    for (const at of [slotAt(0), slotAt(1)]) {
      const slot = new Float64Array(headSize + 2 * before.terms.length);
      // After a failed read, the guard does not record its read time, so the daemon falls back to
      // messages.
      if (!this.#memory.read(at, slot)) return null;
      // Use the slot with our ticket, the highest serial number and a valid checksum.
      const newestSerial = newest?.[serialAt] ?? this.#serial;
      if (slot[ticketAt] !== this.#ticket || slot[serialAt]! <= newestSerial) continue;
      if (slot[0] === checksumOfSlot(slot)) newest = slot;
    }
    this.#memory.write(0, Float64Array.of(nowMs));
    if (newest === null) return null;
    this.#serial = newest[serialAt]!;
    this.#deadlines = withTimes(before, newest);
    return {
      order: this.#deadlines,
      atMs: newest[issuedAt]!,
      movedMs: leastMoveMs(this.#deadlines, before),
    };
  }
}

/** Returns the deadline message with its times replaced by those in the slot. */
function withTimes(message: DeadlineMessage, slot: Float64Array): DeadlineMessage {
  const times = slot.subarray(headSize);
  const terms = message.terms.map((deadline, at) => {
    return {...deadline, stopMs: times[2 * at]!, endMs: times[2 * at + 1]!};
  });
  if (message.ask === undefined) return {...message, terms};
  const ask = {...message.ask};
  leaseRequestTimeKeys.forEach((name, at) => (ask[name] = slot[askAt + at]!));
  return {...message, terms, ask};
}

/**
 * Returns true if the deadline message may be renewed through the memory. Deadline messages about a
 * stop, a suspension or a node whose peers are all off are rare, so they are always sent through
 * the socket.
 */
function isRenewable({terms, released, resumed, isAlone}: DeadlineMessage): boolean {
  // `others` means that `terms` is the complete list of deadlines.
  if (released !== 'others' || resumed !== undefined || isAlone === true) return false;
  const isPlain = terms.every((one) => !one.isStopping && !(one.isSuspended ?? one.isTaken));
  return isPlain && headSize + 2 * terms.length <= slotSize;
}

/** Returns the deadline message without its times, as text that can be compared. */
function textWithoutTimes(message: DeadlineMessage): string {
  const terms = message.terms.map((deadline) => ({...deadline, stopMs: 0, endMs: 0}));
  return JSON.stringify({...message, atMs: 0, terms, ask: message.ask?.sinceMs});
}

/** Returns true if no time moves earlier, and none of the previous times has been reached. */
function onlyPostpones(message: DeadlineMessage, before: DeadlineMessage, nowMs: number): boolean {
  const isNoneDue = before.terms.every(({stopMs, endMs}) => nowMs < Math.min(stopMs, endMs));
  return isNoneDue && leastMoveMs(message, before) > -roundingMs;
}

/**
 * Returns the smallest amount by which a deadline has moved. It is negative for an earlier time.
 */
function leastMoveMs({terms}: DeadlineMessage, before: DeadlineMessage): number {
  return terms.reduce((ms, {stopMs, endMs}, at) => {
    const former = before.terms[at]!;
    return Math.min(ms, stopMs - former.stopMs, endMs - former.endMs);
  }, Infinity);
}

/** Returns the checksum of a slot, which covers all numbers except the first. */
function checksumOfSlot(slot: Float64Array): number {
  const words = new Int32Array(slot.buffer, Float64Array.BYTES_PER_ELEMENT);
  return words.reduce((sum, word) => Math.imul(sum ^ (sum >>> 15) ^ word, 0x2c1b3c6d), 1);
}
