/**
 * The slots of a heartbeat disk as objects of a bucket (docs/internals/wire-format.md). The daemon
 * writes `NODE.slot`, and the guard writes `NODE.request`. The daemon cannot erase a request as it
 * does on a disk, because a late erasure would remove the next request too. Instead, its slot names
 * the request that it has dealt with.
 */

import {isRequest, requestBytes, requestRecord} from '../../base/common/lease-request.ts';
import type {Timers, Work} from '../../base/common/work.ts';
import {decodeObject, encodeObject, type SlotObject} from './bucket-object.ts';
import {BucketFault, type BucketPort, type Stored, type Written} from './bucket-port.ts';
import {tryStore, type Matching} from './bucket-trial.ts';
import type {OwnSlot, SlotMedium, WriteSteps} from './round.ts';
import {together} from './together.ts';

export interface Seat {
  readonly node: string;
  readonly slotBytes: number;
  readonly ioMs: number;
}

/**
 * Without a precondition, nothing keeps a late write from replacing a newer one. So such a write
 * waits longer for its answer, and if none comes, the next writes do not count for a while.
 */
const unmatchedMs = {answer: 20_000, doubt: 60_000};
const lateText = 'a write may still arrive late, and the store ignores If-Match: wait a minute';
/** How often one write is tried if its precondition fails, as after a late write of this node. */
const attemptsMax = 3;

export class BucketSlots implements SlotMedium {
  readonly timers: Timers;
  readonly #port: BucketPort;
  readonly #seat: Seat;
  readonly #writer: string;
  #count = 0;
  #matching: Matching | null = null;
  /** The text of the last write of the slot. */
  #text: string | undefined;
  /** That write as a read has shown it. Undefined if the last read has shown something else. */
  #own: Stored | undefined;
  #dealtWith = '';
  /** The guard's request, as the last read-back has found it. */
  #request = '';
  /** The request that this process has written, if it works for the guard. */
  #asked: {readonly text: string; readonly bytes: Uint8Array} | null = null;
  /** When a write without a precondition last ended with an unknown outcome. */
  #openMs = -Infinity;

  constructor(port: BucketPort, seat: Seat) {
    this.timers = port.timers;
    this.#port = port;
    this.#seat = seat;
    this.#writer = port.uniqueId();
  }

  /** The daemon reports a fault after `io`, but an answer that comes later still counts. */
  get #withinMs(): number {
    return 3 * this.#seat.ioMs;
  }

  /** Tests the store, unless it has already passed the test. */
  *prepare(): Work<Matching> {
    return (this.#matching ??= yield* tryStore(this.#port, this.#seat.node, this.#withinMs));
  }

  *write(bytes: Uint8Array, steps: WriteSteps): Work<void> {
    if (isRequest(bytes)) return yield* this.#ask(bytes, steps);
    const matching = yield* this.prepare();
    // If the slot has changed, a precondition fails. Without one, only a read can reveal that.
    let own = (matching === 'none' ? undefined : this.#own) ?? (yield* this.#inspect(steps));
    if (bytes.length === this.#seat.slotBytes) this.#dealtWith = this.#request;
    this.#count += 1;
    const text = encodeObject({
      writer: this.#writer,
      count: this.#count,
      dealtWith: this.#dealtWith,
      bytes,
    });
    [this.#text, this.#own] = [text, undefined];
    // If the request was delivered twice, the precondition fails although the write has succeeded.
    for (let attempt = 1; own?.text !== text; attempt += 1) {
      if (attempt > attemptsMax) throw new BucketFault('the slot of this node had been changed');
      if ((yield* this.#put(text, own, steps)) !== 'unmet') break;
      own = yield* this.#inspect(steps);
    }
    if (this.timers.nowMs() < this.#openMs + unmatchedMs.doubt) throw new BucketFault(lateText);
  }

  *readOwn(isAfterWrite: boolean): Work<OwnSlot> {
    const {node} = this.#seat;
    if (this.#asked !== null) {
      const {text, bytes} = this.#asked;
      const isStored = (yield* this.#get(`${node}.request`))?.text === text;
      return {bytes: isStored ? bytes : new Uint8Array(bytes.length), isAsked: false};
    }
    this.#own = undefined;
    const [found, request] = isAfterWrite
      ? yield* together(this.timers, [this.#get(`${node}.slot`), this.#requestOf(node)])
      : [yield* this.#get(`${node}.slot`), this.#request];
    const bytes = this.#bytesOf(objectOf(node, found));
    if (found !== null && found.text === this.#text) this.#own = found;
    this.#request = request;
    return {bytes, isAsked: request !== '' && request !== this.#dealtWith};
  }

  *readPeer(node: string): Work<Uint8Array> {
    const reads = [this.#get(`${node}.slot`), this.#requestOf(node)] as const;
    const [found, request] = yield* together(this.timers, reads);
    const object = objectOf(node, found);
    const slot = this.#bytesOf(object);
    const place = slot.subarray(-requestBytes);
    const isAsked = request !== '' && request !== object?.dealtWith;
    if (isAsked && !place.some(Boolean)) place.set(requestRecord());
    return slot;
  }

  *#ask(bytes: Uint8Array, steps: WriteSteps): Work<void> {
    const text = this.#port.uniqueId();
    this.#asked = {text, bytes};
    const how = {withinMs: this.#withinMs, beforeSending: () => steps.sending()};
    yield* this.#port.put(`${this.#seat.node}.request`, text, how);
  }

  /** Reads the slot before it is overwritten. A gateway's error page says nothing about it. */
  *#inspect(steps: WriteSteps): Work<Stored | null> {
    const found = yield* this.#get(`${this.#seat.node}.slot`);
    const object = found && decodeObject(found.text);
    if (found === null || object !== null) steps.found(this.#bytesOf(object));
    this.#dealtWith ||= object?.dealtWith ?? '';
    return found;
  }

  *#put(text: string, replaces: Stored | null, steps: WriteSteps): Work<Written> {
    const dialect = this.#matching!;
    const isMatched = dialect !== 'none' && replaces !== null;
    const beforeSending = (): void => steps.sending();
    const how = isMatched
      ? {withinMs: this.#withinMs, precondition: {dialect, replaces}}
      : {withinMs: unmatchedMs.answer};
    try {
      const put = yield* this.#port.put(`${this.#seat.node}.slot`, text, {...how, beforeSending});
      if (put !== 'unknown') return put;
    } catch (error) {
      if (!isMatched && error instanceof BucketFault && error.isOpen)
        this.#openMs = this.timers.nowMs();
      throw error;
    }
    this.#matching = null;
    throw new BucketFault('the store no longer accepts preconditions, and will be tested again');
  }

  *#get(name: string): Work<Stored | null> {
    return yield* this.#port.get(name, this.#withinMs);
  }

  *#requestOf(node: string): Work<string> {
    const found = yield* this.#get(`${node}.request`);
    return found === null ? '' : found.text.replaceAll(/\W/g, '').slice(0, 40) || 'empty';
  }

  #bytesOf(object: SlotObject | null): Uint8Array {
    const slot = new Uint8Array(this.#seat.slotBytes);
    if (object !== null) slot.set(object.bytes.subarray(0, slot.length));
    return slot;
  }
}

/** Returns null if the object does not exist. */
function objectOf(node: string, found: Stored | null): SlotObject | null {
  const object = found && decodeObject(found.text);
  if (found === null || object !== null) return object;
  throw new BucketFault(
    `the object ${node}.slot is not a slot: check for a proxy that answers in place of the ` +
      'store, and give each cluster its own URL',
  );
}
