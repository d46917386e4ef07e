/**
 * Executes the decisions of a simulated engine in the same way as the real daemon.
 *
 * The decisions of one engine turn form a batch, and batches are executed in order. Some decisions
 * are records that must be saved. Such a record must be on disk BEFORE any later decision of its
 * batch is executed. If the write fails, the rest of the batch is dropped. Heartbeats are an
 * exception to the order of batches: a heartbeat waits only for the records of its own batch.
 */

import {SlotOrder} from '../engine/turn/slot-order.ts';
import type {Effect} from '../engine/state/types.ts';
import type {Life} from './life.ts';
import type {DurableEffect, StateDirectory} from './storage.ts';

export type OutwardEffect = Exclude<Effect, DurableEffect>;

export interface ExecutorPorts {
  readonly life: Life;
  readonly storage: StateDirectory;
  perform(effect: OutwardEffect): void;
  dropped(effect: OutwardEffect): void;
  storageState(failed: boolean, detail: string): void;
  onDurable(effect: DurableEffect): void;
}

interface Batch {
  readonly effects: readonly Effect[];
  /** The index of the first decision that was not carried out yet. */
  next: number;
  outcome: 'none' | 'pending' | 'durable' | 'failed';
  readonly done: () => void;
}

/** The delay before a failed write is retried, in ms. */
const retryMs = 2_000;
/** The timeout for a write, in ms. */
const commitMsMax = 5_000;
const keptInOrder: ReadonlySet<Effect['type']> = new Set(['run-plan', 'reply', 'progress', 'exit']);

export class SimExecutor {
  readonly #ports: ExecutorPorts;
  readonly #waiting: Batch[] = [];
  readonly #slots = new SlotOrder();
  #committing = false;
  #failed = false;
  /**
   * State changes that could not be saved, because the write of their batch failed. The engine
   * emits each change only once, so they are kept here and added to the next write.
   */
  #remembered: DurableEffect[] = [];

  constructor(ports: ExecutorPorts) {
    this.#ports = ports;
  }

  get waitingCount(): number {
    return this.#waiting.length;
  }

  /** Queues a batch of decisions. `done` is called once all of them are executed or dropped. */
  submit(effects: readonly Effect[], done: () => void): void {
    const left = this.#passDirectly(effects);
    if (left.length === 0) {
      done();
      return;
    }
    this.#waiting.push({effects: left, next: 0, outcome: this.#failed ? 'failed' : 'none', done});
    if (!this.#failed) this.#commit();
    this.#pump();
  }

  #passDirectly(effects: readonly Effect[]): readonly Effect[] {
    if (effects.some(isDurable)) return this.#withoutDrain(effects);
    if (this.#waiting.length === 0) {
      for (const effect of effects) if (!isDurable(effect)) this.#perform(effect);
      return [];
    }
    const left: Effect[] = [];
    let barred = false;
    for (const effect of effects) {
      if (!barred && !isDurable(effect) && this.#mayPass(effect)) {
        this.#perform(effect);
      } else {
        left.push(effect);
        barred ||= effect.type === 'run-plan' || effect.type === 'exit';
      }
    }
    return left;
  }

  /**
   * Executes `drain` decisions (read all queued packets) immediately, and returns the remaining
   * decisions. The engine sends no heartbeats until the drain is done, so a drain should not wait
   * for journal writes. Skipping the wait is safe, because a drain only reads.
   */
  #withoutDrain(effects: readonly Effect[]): readonly Effect[] {
    const isDrain = (effect: Effect): boolean => effect.type === 'drain';
    for (const effect of effects) {
      if (isDrain(effect) && !isDurable(effect)) this.#perform(effect);
    }
    return effects.filter((effect) => !isDrain(effect));
  }

  #mayPass(effect: OutwardEffect): boolean {
    if (keptInOrder.has(effect.type)) return false;
    if (effect.type !== 'abort-plan') return true;
    return !this.#waiting.some((batch) =>
      batch.effects.some((one) => one.type === 'run-plan' && one.plan.id === effect.plan),
    );
  }

  #commit(): void {
    if (this.#committing) return;
    const batches = this.#waiting.filter((batch) => batch.outcome === 'none');
    if (batches.length === 0) return;
    this.#committing = true;
    for (const batch of batches) batch.outcome = 'pending';
    const effects = [...this.#remembered, ...batches.flatMap((batch) => durableOf(batch))];
    const {life, storage} = this.#ports;
    const takesMs = storage.commitMs();
    const settle = (durable: boolean): void => {
      this.#committing = false;
      for (const batch of batches) {
        if (batch.outcome === 'pending') batch.outcome = durable ? 'durable' : 'failed';
      }
      if (durable) this.#remembered = [];
      else this.#fail();
      this.#commit();
      this.#pump();
    };
    life.outside(takesMs, () => {
      // The kernel completes the write even while the daemon is paused.
      const durable = takesMs < commitMsMax && storage.commit(effects);
      if (durable) for (const effect of effects) this.#ports.onDurable(effect);
      life.event(() => settle(durable));
    });
  }

  #pump(): void {
    for (let batch = this.#waiting[0]; batch !== undefined; batch = this.#waiting[0]) {
      if (!this.#advance(batch)) return;
      this.#waiting.shift();
      batch.done();
    }
  }

  /**
   * Executes a batch's decisions up to the first record that is not written yet. Returns false if
   * the batch must wait for that write.
   */
  #advance(batch: Batch): boolean {
    for (; batch.next < batch.effects.length; batch.next += 1) {
      const effect = batch.effects[batch.next]!;
      if (!isDurable(effect)) this.#perform(effect);
      else if (batch.outcome === 'failed') {
        this.#drop(batch);
        return true;
      } else if (batch.outcome !== 'durable') return false;
    }
    return true;
  }

  #perform(effect: OutwardEffect): void {
    if (effect.type === 'write-slot' && !this.#slots.take(effect)) return;
    this.#ports.perform(effect);
  }

  #drop(batch: Batch): void {
    for (const effect of batch.effects.slice(batch.next)) {
      if (!isDurable(effect)) this.#ports.dropped(effect);
      else if (effect.type !== 'record') this.#remembered.push(effect);
    }
  }

  #fail(): void {
    for (const batch of this.#waiting) if (batch.outcome !== 'durable') batch.outcome = 'failed';
    if (this.#failed) return;
    this.#failed = true;
    this.#ports.storageState(true, 'the state directory is full');
    this.#retryLater();
  }

  #retryLater(): void {
    this.#ports.life.later(retryMs, () => {
      if (this.#ports.storage.mode === 'full') {
        this.#retryLater();
        return;
      }
      this.#failed = false;
      if (this.#ports.storage.commit(this.#remembered)) {
        for (const effect of this.#remembered.splice(0)) this.#ports.onDurable(effect);
      }
      this.#ports.storageState(false, 'the state directory is writable again');
      this.#commit();
      this.#pump();
    });
  }
}

function isDurable(effect: Effect): effect is DurableEffect {
  return (
    effect.type === 'record' || effect.type === 'persist-service' || effect.type === 'persist-node'
  );
}

function durableOf(batch: Batch): DurableEffect[] {
  return batch.effects.filter(isDurable);
}
