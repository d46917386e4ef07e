/**
 * The faults of a medium that answers requests, but does not behave like one consistent store. A
 * disk, a bucket and the witness share them.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import {parseMs} from './parse-ms.ts';

/**
 * - `delay`: each write of the node takes effect after `ms`, even if the node has no power by then.
 * - `duplicate`: each write takes effect at once, and again after `ms`.
 * - `discard`: each write is acknowledged, but not stored.
 * - `gateway`: a proxy answers every request with success and a page of its own.
 * - `stale`: each read returns what the medium held `ms` ago.
 * - `throttle`: the medium accepts one write to an object in `ms`.
 * - `lag`: the node uses a second replica, and writes reach the other replica after `ms`.
 * - `split`: the node uses a second replica, and the replication stops.
 * - `redirect`: the node reaches another store, which is empty and has the same identifier.
 * - `ok` ends the fault. If the node used a second replica, the replicas catch up and become one.
 */
export const timedModes = ['delay', 'duplicate', 'stale', 'throttle', 'lag'] as const;
export const plainModes = ['ok', 'discard', 'gateway', 'split', 'redirect'] as const;
export type StoreMode = (typeof timedModes)[number] | (typeof plainModes)[number];

/** `medium` is the name of a disk or bucket, `etcd`, or `*` for all of them. */
export type StoreAction =
  | {
      readonly verb: 'medium';
      readonly medium: string;
      readonly node: string;
      readonly mode: StoreMode;
      /** Zero for the modes without a time. */
      readonly ms: number;
    }
  /** The new medium has the content of `ageMs` ago, or is empty if that is null. */
  | {
      readonly verb: 'replace';
      readonly medium: string;
      readonly identifier: 'same' | 'other';
      readonly ageMs: number | null;
    };

export function formatStoreAction(action: StoreAction): string {
  if (action.verb === 'replace')
    return `replace ${action.medium} ${action.identifier} ${action.ageMs ?? 'empty'}`;
  const time = timedModes.some((one) => one === action.mode) ? ` ${action.ms}` : '';
  return `medium ${action.medium} ${action.node} ${action.mode}${time}`;
}

export function parseStoreAction(words: readonly string[]): StoreAction | null {
  const [verb, medium = '', second = '', third = '', time = ''] = words;
  if (verb === 'replace') {
    if (second !== 'same' && second !== 'other') return null;
    const ageMs = parseMs(third);
    return ageMs === null && third !== 'empty' ? null : {verb, medium, identifier: second, ageMs};
  }
  const ms = time === '' ? 0 : parseMs(time);
  const mode = (time === '' ? plainModes : timedModes).find((one) => one === third);
  return mode === undefined || ms === null
    ? null
    : {verb: 'medium', medium, node: second, mode, ms};
}

interface Fault {
  readonly mode: StoreMode;
  readonly ms: number;
  readonly sinceMs: number;
}

/** One write, as the medium carries it out. */
export interface Write<Answer> {
  /** Carries the write out, and returns the answer. */
  store(): Answer;
  /** The answer of a medium that only pretends to store the write. */
  pretend(): Answer;
  answer(answer: Answer): void;
}

const noFault: Fault = {mode: 'ok', ms: 0, sinceMs: 0};

export class StoreFaults {
  /** The kinds of fault that the medium has had in this run. */
  readonly past = new Set<StoreMode | 'replace'>();
  /** True once the medium has gone back in time, or a write was torn or went to a copy of it. */
  isDamaged = false;
  /** The nodes of which a delayed or repeated write has arrived. */
  readonly lateWriters = new Set<NodeName>();
  /** The nodes that use the second replica. */
  readonly remote = new Set<NodeName>();
  readonly #clock: VirtualClock;
  readonly #faults = new Map<NodeName, Fault>();
  /** When each object last accepted a write. */
  readonly #acceptedMs = new Map<string, number>();
  #lagMs = 0;
  #splitMs = Infinity;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  /** True if some reader may now get another version than the newest. */
  get needsHistory(): boolean {
    return this.remote.size > 0 || [...this.#faults.values()].some(({mode}) => mode === 'stale');
  }

  /** The writes up to this time have reached the other replica. */
  get replicatedMs(): number {
    return Math.min(this.#clock.nowMs(), this.#splitMs) - this.#lagMs;
  }

  set(node: NodeName, mode: StoreMode, ms: number): void {
    const nowMs = this.#clock.nowMs();
    if (mode !== 'ok') this.past.add(mode);
    if (mode === 'lag' || mode === 'split') {
      this.remote.add(node);
      if (mode === 'lag') [this.#lagMs, this.#splitMs] = [ms, Infinity];
      else this.#splitMs = Math.min(this.#splitMs, nowMs);
      return;
    }
    this.#faults.set(node, {mode, ms, sinceMs: nowMs});
    if (mode !== 'ok' || !this.remote.has(node)) return;
    this.remote.clear();
    [this.#lagMs, this.#splitMs] = [0, Infinity];
  }

  modeOf(node: NodeName): StoreMode {
    return this.#of(node).mode;
  }

  /** The node reads what the medium held at this time. Infinity if its reads are not stale. */
  readsAsOfMs(node: NodeName): number {
    const {mode, ms, sinceMs} = this.#of(node);
    return mode === 'stale' ? Math.max(sinceMs, this.#clock.nowMs() - ms) : Infinity;
  }

  /** True if `reader` can see a write that `writer` has stored at `storedMs`. */
  shows(reader: NodeName, writer: NodeName, storedMs: number): boolean {
    const isRemote = this.remote.has(reader) !== this.remote.has(writer);
    return storedMs <= Math.min(this.readsAsOfMs(reader), isRemote ? this.replicatedMs : Infinity);
  }

  /** Returns 0 if the rate limit admits a write to this object now, or else the time to wait. */
  admit(node: NodeName, object: string): number {
    const {mode, ms} = this.#of(node);
    if (mode !== 'throttle') return 0;
    const nowMs = this.#clock.nowMs();
    const waitMs = (this.#acceptedMs.get(object) ?? -Infinity) + ms - nowMs;
    if (waitMs > 0) return Math.ceil(waitMs);
    this.#acceptedMs.set(object, nowMs);
    return 0;
  }

  /** Handles a write that has left `node`, so that nothing on that node can stop it any more. */
  write<Answer>(node: NodeName, write: Write<Answer>): void {
    const {mode, ms} = this.#of(node);
    const later = (done: (answer: Answer) => void): unknown =>
      this.#clock.at(this.#clock.nowMs() + ms, () => {
        this.lateWriters.add(node);
        done(write.store());
      });
    if (mode === 'duplicate') later(() => undefined);
    if (mode === 'delay') later((answer) => write.answer(answer));
    else write.answer(mode === 'discard' || mode === 'gateway' ? write.pretend() : write.store());
  }

  #of(node: NodeName): Fault {
    return this.#faults.get(node) ?? noFault;
  }
}
