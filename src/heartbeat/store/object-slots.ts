/** The slots of a bucket or of the witness, as objects (docs/internals/wire-format.md). */

import {isRequest, requestBytes, requestRecord} from '../../base/common/lease-request.ts';
import type {Timers, Work} from '../../base/common/work.ts';
import {decodeObject, encodeObject, type SlotObject} from './slot-object.ts';
import {attemptsMax, Objects} from './objects.ts';
import {Pace} from './pace.ts';
import {StoreFault, type ObjectPort, type BusyFault} from './object-port.ts';
import type {Matching, Stored} from './object-port.ts';
import {nameOf, RequestObject} from './request-object.ts';
import {tryStore} from './bucket-trial.ts';
import {behindText, staleText, type OwnSlot, type SlotStore, type WriteSteps} from './round.ts';
import {together} from './together.ts';

export interface Seat {
  readonly node: string;
  readonly slotBytes: number;
  readonly ioMs: number;
  /** The longest time for which a write may be deferred. Without it, none is. */
  readonly renewMs?: number;
  /** True for the guard's lease watcher, which reads the slots of the peers and writes none. */
  readonly isWatcher?: boolean;
}

const lateText = 'a write may still arrive late, and the store ignores If-Match: wait a minute';

export class ObjectSlots implements SlotStore {
  readonly timers: Timers;
  readonly #port: ObjectPort;
  readonly #objects: Objects;
  readonly #requests: RequestObject;
  readonly #pace: Pace;
  readonly #seat: Seat;
  readonly #writer: string;
  #count = 0;
  #matching: Matching | null = null;
  /** The text of the last write of this process. */
  #text: string | undefined;
  /** That write as a read has shown it. Undefined if the last read has shown something else. */
  #own: Stored | undefined;
  #dealtWith = '';
  /** The guard's request, as the last read-back has found it. */
  #request: Stored | null = null;
  /** The request that this process has written, if it works for the guard. */
  #asked: Uint8Array | null = null;

  constructor(port: ObjectPort, seat: Seat) {
    this.timers = port.timers;
    this.#port = port;
    this.#objects = new Objects(port, seat.ioMs);
    this.#requests = new RequestObject(this.#objects, seat.node);
    this.#pace = new Pace(port.timers, seat.renewMs ?? 0);
    this.#seat = seat;
    this.#writer = port.uniqueId();
  }

  /** Tests the store, unless it has already passed the test or this process writes no slot. */
  *prepare(): Work<void> {
    if (this.#seat.isWatcher === true) return;
    this.#matching ??= this.#port.matching ?? null;
    this.#matching ??= yield* tryStore(this.#port, this.#seat.node, this.#objects.withinMs);
  }

  *write(bytes: Uint8Array, steps: WriteSteps): Work<void> {
    if (isRequest(bytes)) {
      this.#asked = bytes;
      this.#text = yield* this.#requests.store(this.#port.uniqueId(), steps);
      return;
    }
    this.#pace.check();
    yield* this.prepare();
    const matching = this.#matching!;
    // If the slot has changed, a precondition fails. Without one, only a read can reveal that.
    const own = (matching === 'none' ? undefined : this.#own) ?? (yield* this.#inspect(steps));
    // A write of the whole slot ends the guard's request, as it does on a disk.
    if (bytes.length === this.#seat.slotBytes && this.#isAsked) {
      const name = yield* this.#requests.settle(this.#request!, matching, this.#port.uniqueId());
      this.#dealtWith = name ?? this.#dealtWith;
    }
    this.#count += 1;
    const names = {writer: this.#writer, count: this.#count, dealtWith: this.#dealtWith};
    yield* this.#replace(encodeObject({...names, matching, bytes}), own, steps);
    if (this.#objects.mayBeOvertaken) throw new StoreFault(lateText);
  }

  /**
   * The lease watcher must not write the slot, because that is a sign of the daemon's life. Yet a
   * cache could show it unchanged slots forever, so it writes and reads back an object of its own.
   */
  *beforeReading(): Work<void> {
    if (this.#seat.isWatcher !== true) return;
    const {node, ioMs} = this.#seat;
    this.#text = this.#port.uniqueId();
    const how = {matching: 'none', replaces: null, untilMs: this.timers.nowMs() + ioMs} as const;
    yield* this.#objects.replace(`${node}.watch`, {...how, text: this.#text});
  }

  *readOwn(isAfterWrite: boolean): Work<OwnSlot> {
    const {node, isWatcher} = this.#seat;
    if (this.#asked !== null || isWatcher === true) {
      const found = yield* isWatcher ? this.#objects.get(`${node}.watch`) : this.#requests.read();
      if (found === null || found.text !== this.#text) throw new StoreFault(behindText);
      return {bytes: this.#asked ?? this.#bytesOf(null), isAsked: false};
    }
    this.#own = undefined;
    const reading = this.#objects.get(`${node}.slot`);
    const [found, request] = isAfterWrite
      ? yield* together(this.timers, [reading, this.#requests.read()])
      : [yield* reading, this.#request];
    const bytes = this.#bytesOf(objectOf(node, found));
    if (found !== null && found.text === this.#text) this.#own = found;
    this.#request = request;
    return {bytes, isAsked: this.#isAsked};
  }

  *readPeer(node: string): Work<Uint8Array> {
    const reads = [
      this.#objects.get(`${node}.slot`),
      new RequestObject(this.#objects, node).read(),
    ] as const;
    const [found, request] = yield* together(this.timers, reads);
    const object = objectOf(node, found);
    const slot = this.#bytesOf(object);
    const place = slot.subarray(-requestBytes);
    const isAsked = request !== null && nameOf(request) !== object?.dealtWith;
    if (isAsked && !place.some(Boolean)) place.set(requestRecord());
    return slot;
  }

  get #isAsked(): boolean {
    return this.#request !== null && nameOf(this.#request) !== this.#dealtWith;
  }

  /** Reads the slot before it is overwritten. A gateway's error page says nothing about it. */
  *#inspect(steps: WriteSteps): Work<Stored | null> {
    const found = yield* this.#objects.get(`${this.#seat.node}.slot`);
    const object = found && decodeObject(found.text);
    if (found === null || object !== null) steps.found(this.#bytesOf(object));
    this.#dealtWith ||= object?.dealtWith ?? '';
    return found;
  }

  *#replace(text: string, first: Stored | null, steps: WriteSteps): Work<void> {
    [this.#text, this.#own] = [text, undefined];
    const how = {
      text,
      matching: this.#matching!,
      untilMs: steps.untilMs,
      beforeSending: () => steps.sending(),
      // A single refusal is no sign of a limit, because a store may shed load at any time.
      onRefusal: ({isThrottled}: BusyFault, count: number) => {
        if (isThrottled && count > 1) this.#pace.noteThrottled();
      },
    };
    let replaces = first;
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const put = yield* this.#objects.replace(`${this.#seat.node}.slot`, {...how, replaces});
      if (put === 'unknown') {
        this.#matching = null;
        throw new StoreFault('the store no longer accepts preconditions, and is tested again');
      }
      this.#pace.noteWritten();
      if (put !== 'unmet') return;
      replaces = yield* this.#inspect(steps);
      // If a request is delivered twice, its precondition fails although the write has succeeded.
      if (replaces?.text === text) return;
    }
    // If the store keeps refusing the very version that its reads return, those reads are stale.
    const isStale = replaces?.text === first?.text;
    throw new StoreFault(isStale ? staleText : 'the slot of this node had been changed');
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
  throw new StoreFault(
    `the object ${node}.slot is not a slot: check for a proxy that answers in place of the ` +
      'store, and give each cluster its own URL',
  );
}
