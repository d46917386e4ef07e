/**
 * The slots of a heartbeat disk as objects of a bucket. Each object has one writer, so no lease
 * rests on a conditional write: `NODE.slot` is the daemon's, and `NODE.request` the guard's. The
 * daemon can not erase a request, as it does on a disk: a late write would erase the next one too.
 * Its slot names the request that it has dealt with.
 */

import {randomUUID} from 'node:crypto';
import {isRequest, requestBytes, requestRecord} from '../../../base/common/lease-request.ts';
import {monotonicMs, packSlot, unpackSlot} from '../disk-messages.ts';
import {BucketFault} from './credentials.ts';
import type {Store, Stored} from './store.ts';
import {matchOf, staleText, tryStore, type Matching} from './trial.ts';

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

const slotForm = /^ha-slot-1 (\S+) (\S*) ([\w+/=]*)\n$/;

export class Slots {
  readonly #store: Store;
  readonly #seat: Seat;
  /** With it each write of this process begins its name. */
  readonly #writer = randomUUID();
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

  constructor(store: Store, seat: Seat) {
    this.#store = store;
    this.#seat = seat;
  }

  /** The daemon calls it a fault after `io`. An answer that comes later still counts. */
  get #withinMs(): number {
    return 3 * this.#seat.ioMs;
  }

  /** Tries the store, unless that has been done. */
  async prepare(): Promise<void> {
    this.#matching ??= await tryStore(this.#store, this.#seat.node, this.#withinMs).catch(
      (error: Error) => {
        if (error.message === staleText) this.#staleMs = monotonicMs();
        throw error;
      },
    );
  }

  /** Returns true if a request of the guard stands beside it. A whole slot ends that request. */
  async write(bytes: Uint8Array, untilMs: number): Promise<boolean> {
    const {node, slotBytes} = this.#seat;
    if (isRequest(bytes)) {
      await this.#store.put(`${node}.request`, randomUUID(), {withinMs: this.#withinMs});
      return false;
    }
    await this.prepare();
    if (this.#own === undefined) await this.#readOwn();
    if (bytes.length === slotBytes) this.#dealtWith = this.#request;
    const [request] = await all([this.#requestOf(node), this.#put(bytes, untilMs)]);
    this.#request = request;
    this.#demandTrust();
    if (monotonicMs() < this.#openMs + unmatchedMs.doubt) throw new BucketFault(lateText);
    return bytes.length < slotBytes && request !== '' && request !== this.#dealtWith;
  }

  /** The slots of these nodes. They count only if the store also shows the last own write. */
  async read(nodes: readonly string[]): Promise<readonly Buffer[]> {
    const [, ...slots] = await all([this.#checkOwn(), ...nodes.map((one) => this.#slotOf(one))]);
    this.#demandTrust();
    return slots;
  }

  async #readOwn(): Promise<void> {
    this.#own = await this.#store.get(`${this.#seat.node}.slot`, this.#withinMs);
    this.#dealtWith ||= slotForm.exec(this.#own?.text ?? '')?.[2] ?? '';
  }

  async #put(bytes: Uint8Array, untilMs: number): Promise<void> {
    const [own, matching] = [this.#own, this.#matching!];
    this.#count += 1;
    const text = `ha-slot-1 ${this.#writer}/${this.#count} ${this.#dealtWith} ${packSlot(bytes)}\n`;
    const isMatched = matching !== 'none' && Boolean(own);
    // The other nodes would take the write as a sign that our daemon is alive now.
    const beforeSending = (): void => {
      if (monotonicMs() > untilMs)
        throw new BucketFault('the write was cancelled, because it could not begin in time');
      this.#own = undefined;
    };
    const how = isMatched
      ? {withinMs: this.#withinMs, headers: matchOf(matching, own!)}
      : {withinMs: unmatchedMs.answer};
    const put = await this.#store
      .put(`${this.#seat.node}.slot`, text, {...how, beforeSending})
      .catch((error: unknown) => {
        if (!isMatched && error instanceof BucketFault && error.isOpen)
          this.#openMs = monotonicMs();
        throw error;
      });
    if (put === 'unknown') this.#matching = null;
    if (typeof put === 'string') throw new BucketFault('the slot of this node had been changed');
    if (this.#confirmed === 0) this.#inherited = own?.text;
    [this.#own, this.#confirmed] = [put, this.#count];
  }

  async #checkOwn(): Promise<void> {
    if (this.#confirmed === 0) return;
    const found = await this.#store.get(`${this.#seat.node}.slot`, this.#withinMs);
    if (found?.text !== this.#own?.text) this.#own = undefined;
    const [writer, count] = slotForm.exec(found?.text ?? '')?.[1]?.split('/') ?? [];
    // A write whose answer was lost may have arrived since.
    if (writer === this.#writer && Number(count) >= this.#confirmed) return;
    if (found !== null && writer !== this.#writer && found.text !== this.#inherited)
      throw new BucketFault(foreignText);
    this.#staleMs = monotonicMs();
  }

  #demandTrust(): void {
    if (monotonicMs() < this.#staleMs + distrustMs) throw new BucketFault(staleText);
  }

  async #requestOf(node: string): Promise<string> {
    const found = await this.#store.get(`${node}.request`, this.#withinMs);
    return found === null ? '' : found.text.replaceAll(/\W/g, '').slice(0, 40) || 'empty';
  }

  async #slotOf(node: string): Promise<Buffer> {
    const [found, request] = await all([
      this.#store.get(`${node}.slot`, this.#withinMs),
      this.#requestOf(node),
    ]);
    const [, name, dealtWith = '', packed = ''] = slotForm.exec(found?.text ?? '') ?? [];
    if (found !== null && name === undefined)
      throw new BucketFault(`the object ${node}.slot is no slot: give each cluster its own URL`);
    const slot = unpackSlot(packed, this.#seat.slotBytes);
    const place = slot.subarray(-requestBytes);
    if (request !== '' && request !== dealtWith && !place.some(Boolean)) place.set(requestRecord());
    return slot;
  }
}

/** Unlike `Promise.all` it leaves nothing running, so that no request overlaps the next round. */
async function all<const Work extends readonly Promise<unknown>[]>(
  work: Work,
): Promise<{-readonly [At in keyof Work]: Awaited<Work[At]>}> {
  await Promise.allSettled(work);
  return Promise.all(work);
}
