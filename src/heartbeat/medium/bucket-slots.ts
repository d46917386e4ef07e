/**
 * The slots of a heartbeat disk as objects of a bucket. Each object has one writer, so no lease
 * rests on a conditional write: `NODE.slot` is the daemon's, and `NODE.request` the guard's. The
 * daemon can not erase a request, as it does on a disk: a late write would erase the next one too.
 * Its slot names the request that it has dealt with.
 */

import {isRequest, requestBytes, requestRecord} from '../../base/common/lease-request.ts';
import type {Work} from '../../base/common/work.ts';
import {decodeObject, encodeObject} from './bucket-object.ts';
import {BucketFault, type BucketPort, type Stored, type Written} from './bucket-port.ts';
import {staleText, tryStore, type Matching} from './bucket-trial.ts';
import type {SlotMedium} from './round.ts';
import {together} from './together.ts';

export interface Seat {
  readonly node: string;
  readonly slotBytes: number;
  readonly ioMs: number;
}

/** After a stale read the store proves nothing until it has been right for so long. */
const distrustMs = 300_000;
/**
 * Without `If-Match` nothing keeps a late write from replacing a newer one. So its answer is waited
 * for, and if none comes, the next writes do not count for a while.
 */
const unmatchedMs = {answer: 20_000, doubt: 60_000};
const lateText = 'a write may still arrive late, and the store ignores If-Match: wait a minute';
const foreignText = 'another program wrote to the slot of this node: give each cluster its own URL';

export class BucketSlots implements SlotMedium {
  readonly #port: BucketPort;
  readonly #seat: Seat;
  /** With it each write of this process begins its name. */
  readonly #writer: string;
  #count = 0;
  /** The number of the last write that the store has confirmed. */
  #confirmed = 0;
  /** What the first such write has replaced. */
  #inherited: string | undefined;
  #matching: Matching | null = null;
  /** The own slot in the store. Undefined if that is not known. */
  #own: Stored | null | undefined;
  #dealtWith = '';
  #request = '';
  #staleMs = -Infinity;
  #openMs = -Infinity;

  constructor(port: BucketPort, seat: Seat) {
    this.#port = port;
    this.#writer = port.uniqueId();
    this.#seat = seat;
  }

  /** The daemon calls it a fault after `io`. An answer that comes later still counts. */
  get #withinMs(): number {
    return 3 * this.#seat.ioMs;
  }

  /** Tries the store, unless that has been done. */
  *prepare(): Work<void> {
    try {
      this.#matching ??= yield* tryStore(this.#port, this.#seat.node, this.#withinMs);
    } catch (error) {
      if (error instanceof BucketFault && error.message === staleText)
        this.#staleMs = this.#port.timers.nowMs();
      throw error;
    }
  }

  /** Returns true if a request of the guard stands beside it. A whole slot ends that request. */
  *write(bytes: Uint8Array, untilMs: number): Work<boolean> {
    const {node, slotBytes} = this.#seat;
    if (isRequest(bytes)) {
      yield* this.#port.put(`${node}.request`, this.#port.uniqueId(), {withinMs: this.#withinMs});
      return false;
    }
    yield* this.prepare();
    if (this.#own === undefined) yield* this.#readOwn();
    if (bytes.length === slotBytes) this.#dealtWith = this.#request;
    const [request] = yield* together(this.#port.timers, [
      this.#requestOf(node),
      this.#put(bytes, untilMs),
    ]);
    this.#request = request;
    this.#demandTrust();
    if (this.#port.timers.nowMs() < this.#openMs + unmatchedMs.doubt)
      throw new BucketFault(lateText);
    return bytes.length < slotBytes && request !== '' && request !== this.#dealtWith;
  }

  /** The slots of these nodes. They count only if the store also shows the last own write. */
  *read(nodes: readonly string[]): Work<readonly Uint8Array[]> {
    const [, ...slots] = yield* together(this.#port.timers, [
      this.#checkOwn(),
      ...nodes.map((one) => this.#slotOf(one)),
    ]);
    this.#demandTrust();
    return slots;
  }

  *#readOwn(): Work<void> {
    this.#own = yield* this.#port.get(`${this.#seat.node}.slot`, this.#withinMs);
    this.#dealtWith ||= decodeObject(this.#own?.text ?? '')?.dealtWith ?? '';
  }

  *#put(bytes: Uint8Array, untilMs: number): Work<void> {
    const [own, matching] = [this.#own, this.#matching!];
    this.#count += 1;
    const text = encodeObject({
      writer: this.#writer,
      count: this.#count,
      dealtWith: this.#dealtWith,
      bytes,
    });
    const isMatched = matching !== 'none' && Boolean(own);
    // The other nodes would take the write as a sign that our daemon is alive now.
    const beforeSending = (): void => {
      if (this.#port.timers.nowMs() > untilMs)
        throw new BucketFault('the write was cancelled, because it could not begin in time');
      this.#own = undefined;
    };
    const how = isMatched
      ? {withinMs: this.#withinMs, precondition: {dialect: matching, replaces: own!}}
      : {withinMs: unmatchedMs.answer};
    let put: Written;
    try {
      put = yield* this.#port.put(`${this.#seat.node}.slot`, text, {...how, beforeSending});
    } catch (error) {
      if (!isMatched && error instanceof BucketFault && error.isOpen)
        this.#openMs = this.#port.timers.nowMs();
      throw error;
    }
    if (put === 'unknown') this.#matching = null;
    if (typeof put === 'string') throw new BucketFault('the slot of this node had been changed');
    if (this.#confirmed === 0) this.#inherited = own?.text;
    [this.#own, this.#confirmed] = [put, this.#count];
  }

  *#checkOwn(): Work<void> {
    if (this.#confirmed === 0) return;
    const found = yield* this.#port.get(`${this.#seat.node}.slot`, this.#withinMs);
    if (found?.text !== this.#own?.text) this.#own = undefined;
    const {writer, count = 0} = decodeObject(found?.text ?? '') ?? {};
    // A write whose answer was lost may have arrived since.
    if (writer === this.#writer && count >= this.#confirmed) return;
    if (found !== null && writer !== this.#writer && found.text !== this.#inherited)
      throw new BucketFault(foreignText);
    this.#staleMs = this.#port.timers.nowMs();
  }

  #demandTrust(): void {
    if (this.#port.timers.nowMs() < this.#staleMs + distrustMs) throw new BucketFault(staleText);
  }

  *#requestOf(node: string): Work<string> {
    const found = yield* this.#port.get(`${node}.request`, this.#withinMs);
    return found === null ? '' : found.text.replaceAll(/\W/g, '').slice(0, 40) || 'empty';
  }

  *#slotOf(node: string): Work<Uint8Array> {
    const [found, request] = yield* together(this.#port.timers, [
      this.#port.get(`${node}.slot`, this.#withinMs),
      this.#requestOf(node),
    ]);
    const object = decodeObject(found?.text ?? '');
    if (found !== null && object === null)
      throw new BucketFault(`the object ${node}.slot is no slot: give each cluster its own URL`);
    const {bytes, dealtWith = ''} = object ?? {};
    const slot = new Uint8Array(this.#seat.slotBytes);
    if (bytes !== undefined) slot.set(bytes.subarray(0, slot.length));
    const place = slot.subarray(-requestBytes);
    if (request !== '' && request !== dealtWith && !place.some(Boolean)) place.set(requestRecord());
    return slot;
  }
}
