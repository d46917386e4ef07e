/**
 * Carries out the engine's decisions (*effects*) in order, with write-ahead logging: a decision's
 * journal record must be on disk BEFORE the decision is carried out. Pending records are written in
 * batches.
 *
 * Heartbeats have no record and never wait for the disk, so a hung disk does not make the node look
 * dead. More generally, an engine step that writes nothing may overtake the waiting ones
 * (`#mayPass`), and a few effects never wait at all (`isUrgent`).
 *
 * If a journal write fails or times out, the decisions that depend on it are dropped, and this is
 * reported. The write is retried until it succeeds.
 */

import {assert} from '../base/common/assert.ts';
import type {HaError} from '../base/common/result.ts';
import type {Timers} from '../base/common/work.ts';
import type {Effect} from '../state/effects.ts';
import {SlotOrder} from './turn/slot-order.ts';

/**
 * Data that the engine wants on disk: a journal record, or the saved state of a service or of this
 * node. The daemon must write it before it carries out the related decision.
 */
export type DurableEffect = Extract<
  Effect,
  {readonly type: 'record' | 'persist-service' | 'persist-node'}
>;

/**
 * The result of a write. `record` is the error from writing the journal, and `persist` the error
 * from writing the saved state. Each is null on success.
 */
export interface CommitOutcome {
  readonly record: HaError | null;
  readonly persist: HaError | null;
}

/** A decision that is carried out rather than stored, such as a start, a reply or a heartbeat. */
export type OutwardEffect = Exclude<Effect, DurableEffect>;

/** The interface to the state directory. Each write calls its `done` callback exactly once. */
export interface ExecutorStorage {
  commit(effects: readonly DurableEffect[], done: (outcome: CommitOutcome) => void): void;
  /** Keeps a change of the saved state for the next write, because its own write was dropped. */
  remember(effect: DurableEffect): void;
  /** Tries to write again after a failure, during which `lostCount` records were lost. */
  recover(lostCount: number, done: (error: HaError | null) => void): void;
}

/** The functions through which the executor acts on the rest of the daemon. */
export interface ExecutorPorts {
  readonly timers: Timers;
  readonly storage: ExecutorStorage;
  /** Carries out a decision. Must neither throw nor wait. */
  perform(effect: OutwardEffect): void;
  /**
   * Called in place of `perform` for a decision that depends on records that could not be written
   * to disk.
   */
  dropped(effect: OutwardEffect, error: HaError): void;
  /** Reports that the state directory has failed, or is writable again. */
  storageState(failed: boolean, detail: string): void;
}

/** The limits beyond which the disk counts as failed, and the retry interval. */
export interface ExecutorLimits {
  /** A disk write counts as failed if it takes longer than this many ms. Default 5,000. */
  readonly commitMsMax: number;
  /** The pause before the next attempt to write, in ms. Default 2,000. */
  readonly retryMs: number;
  /**
   * Maximum number of batches that may wait for the disk. A batch holds the decisions from one
   * engine input. If more are waiting, the disk counts as failed. Default 4,096.
   */
  readonly waitingMax: number;
}

const defaultLimits: ExecutorLimits = {commitMsMax: 5_000, retryMs: 2_000, waitingMax: 4_096};
/** Maximum number of records in one write, about 400 KB of journal. */
const commitEffectsMax = 1_024;

/** The effects that never overtake an earlier batch. A *plan* is a start or stop of a service. */
const keptInOrder: ReadonlySet<Effect['type']> = new Set(['run-plan', 'reply', 'progress', 'exit']);

/**
 * The effects of one engine step. `next` is the index of the first one that has not been handled.
 * `outcome` is `none` until their write has begun, and `pending` while it runs.
 */
interface Batch {
  readonly effects: readonly Effect[];
  next: number;
  outcome: CommitOutcome | 'none' | 'pending';
  readonly done: (() => void) | undefined;
}

/** Queues the engine's effects, and carries each one out once the preceding records are on disk. */
export class WriteAheadExecutor {
  readonly #ports: ExecutorPorts;
  readonly #limits: ExecutorLimits;
  readonly #waiting: Batch[] = [];
  readonly #slots = new SlotOrder();
  #committing = false;
  #failure: HaError | null = null;
  #lostCount = 0;
  #cancelRetry: (() => void) | null = null;
  #closed = false;

  constructor(ports: ExecutorPorts, limits: Partial<ExecutorLimits> = {}) {
    this.#ports = ports;
    this.#limits = {...defaultLimits, ...limits};
  }

  /** The number of batches of decisions that wait for the disk. */
  get waitingCount(): number {
    return this.#waiting.length;
  }

  /**
   * Carries out the decisions, each as soon as the journal records that precede it are on disk.
   * `done` is called when the last decision was carried out or dropped.
   */
  submit(effects: readonly Effect[], done?: () => void): void {
    for (const effect of effects) if (isUrgent(effect)) this.#perform(effect);
    const awaited = effects.filter((effect) => !isUrgent(effect) && !isUnawaited(effect));
    this.#enqueue(this.#passDirectly(awaited), done);
    // A batch of its own keeps this write from delaying the step's heartbeats.
    this.#enqueue(effects.filter(isUnawaited));
  }

  /** Queues a batch, and carries out as much of the queue as possible. */
  #enqueue(left: readonly Effect[], done?: () => void): void {
    if (left.length === 0) {
      done?.();
      return;
    }
    this.#waiting.push({effects: left, next: 0, outcome: 'none', done});
    if (this.#waiting.length > this.#limits.waitingMax) {
      this.#fail({
        code: 'HA_STORAGE_BEHIND',
        message:
          `the disk that holds the state directory is too slow: ${this.#waiting.length} batches ` +
          'of records are waiting to be written',
      });
    }
    this.#pump();
  }

  /** Marks the state directory as failed, because a test has shown that a write would fail. */
  noteUnwritable(error: HaError): void {
    // A write that is in progress has its own result, which decides.
    if (!this.#committing) this.#fail(error);
  }

  /** Stops retrying failed writes. */
  close(): void {
    this.#closed = true;
    this.#cancelRetry?.();
    this.#cancelRetry = null;
  }

  /**
   * Carries out the decisions that do not need to wait for a journal write. Returns the other
   * decisions in their original order.
   */
  #passDirectly(effects: readonly Effect[]): readonly Effect[] {
    // If this step writes anything itself, everything except a request to read packets is queued.
    if (effects.some(isDurable)) return this.#withoutDrain(effects);
    if (this.#waiting.length === 0) {
      for (const effect of effects) this.#perform(effect);
      return [];
    }
    const left: Effect[] = [];
    // Earlier steps are waiting for the disk. Nothing may overtake a start, stop or exit of this
    // step.
    let isBlocked = false;
    for (const effect of effects) {
      if (!isBlocked && this.#mayPass(effect)) {
        this.#perform(effect);
      } else {
        left.push(effect);
        isBlocked ||= effect.type === 'run-plan' || effect.type === 'exit';
      }
    }
    return left;
  }

  /**
   * Carries out any `drain` (the engine's request to read all queued packets) immediately, and
   * returns the remaining decisions. A drain must not wait for the disk, because the engine sends
   * no heartbeats until the drain is done. A drain changes nothing, so it needs no journal record.
   */
  #withoutDrain(effects: readonly Effect[]): readonly Effect[] {
    if (!effects.some((effect) => effect.type === 'drain')) return effects;
    for (const effect of effects) if (effect.type === 'drain') this.#perform(effect);
    return effects.filter((effect) => effect.type !== 'drain');
  }

  /**
   * True if the decision can be carried out ahead of earlier decisions that are still waiting for a
   * disk write. Starts, stops, replies and `exit` always keep their order. A cancellation keeps its
   * order only if the start or stop that it cancels is still in the queue.
   */
  #mayPass(effect: Effect): boolean {
    if (keptInOrder.has(effect.type)) return false;
    // A probe's `record` is not a journal record, but says which replicas are up to date.
    if (effect.type === 'give-record' || (effect.type === 'probe' && effect.record !== undefined)) {
      // A replication record must be on disk BEFORE it is passed to the driver, which may then
      // confirm commits without waiting for a replica.
      const saves = (one: Effect): boolean =>
        one.type === 'persist-service' && one.service === effect.service && !isUnawaited(one);
      return !this.#waiting.some((batch) => batch.effects.some(saves));
    }
    if (effect.type !== 'abort-plan') return true;
    return !this.#waiting.some((batch) =>
      batch.effects.some((one) => startsPlan(one, effect.plan)),
    );
  }

  /** Works through the queue, until it is empty or the first batch has to wait for the disk. */
  #pump(): void {
    while (this.#waiting[0] !== undefined && this.#advance(this.#waiting[0])) {
      this.#waiting.shift()?.done?.();
    }
  }

  /**
   * Carries out the effects of a batch in their order. Returns false if it has to pause until a
   * journal record or saved state has been written to disk.
   */
  #advance(batch: Batch): boolean {
    for (; batch.next < batch.effects.length; batch.next += 1) {
      const effect = batch.effects[batch.next]!;
      if (!isDurable(effect)) {
        this.#perform(effect);
        continue;
      }
      if (batch.outcome === 'none' && this.#failure === null) this.#commitSoon();
      const error = this.#errorOf(batch, effect);
      if (error === 'pending') return false;
      if (error !== null) {
        this.#drop(batch, error);
        return true;
      }
    }
    return true;
  }

  /** Returns the result of writing the effect: null if it is on disk, an error, or `pending`. */
  #errorOf(batch: Batch, effect: DurableEffect): HaError | null | 'pending' {
    const {outcome} = batch;
    if (outcome === 'none' && this.#failure !== null) return this.#failure;
    if (outcome === 'none' || outcome === 'pending') return 'pending';
    return effect.type === 'record' ? outcome.record : outcome.persist;
  }

  /**
   * Abandons the rest of a batch after a failed write. Changes of the saved state are kept for the
   * next write.
   */
  #drop(batch: Batch, error: HaError): void {
    for (const effect of batch.effects.slice(batch.next)) {
      if (isDurable(effect)) {
        if (effect.type === 'record') this.#lostCount += 1;
        this.#ports.storage.remember(effect);
      } else {
        this.#ports.dropped(effect, error);
      }
    }
  }

  /**
   * Defers the write to the end of this event loop iteration, to batch all records that arrive
   * until then.
   */
  #commitSoon(): void {
    if (this.#committing) return;
    this.#committing = true;
    this.#ports.timers.soon(() => this.#commit());
  }

  /**
   * Writes the waiting records together. If there are too many for one write, the rest follows in
   * the next one.
   */
  #commit(): void {
    const batches: Batch[] = [];
    const effects: DurableEffect[] = [];
    for (const batch of this.#waiting) {
      if (effects.length >= commitEffectsMax) break;
      batches.push(batch);
      batch.outcome = 'pending';
      for (const effect of batch.effects) if (isDurable(effect)) effects.push(effect);
    }
    if (effects.length === 0) {
      this.#committing = false; // Everything that waited was dropped meanwhile.
      return;
    }
    const {commitMsMax} = this.#limits;
    const cancelLate = laterInParts(this.#ports.timers, commitMsMax, () => {
      this.#fail({
        code: 'HA_STORAGE_LATE',
        message: `a write to the state directory timed out after ${commitMsMax} ms`,
        hint: 'Check the disk that holds the state directory.',
      });
      this.#pump();
    });
    this.#ports.storage.commit(effects, (outcome) => {
      cancelLate();
      this.#committing = false;
      for (const batch of batches) if (batch.outcome === 'pending') batch.outcome = outcome;
      const error = outcome.record ?? outcome.persist;
      if (error !== null) this.#fail(error);
      this.#pump();
    });
  }

  /**
   * Marks the state directory as failed, and all pending records as not written. This is called
   * when a write fails or times out, or when too many decisions are waiting for the disk.
   */
  #fail(error: HaError): void {
    for (const batch of this.#waiting) {
      if (batch.outcome === 'pending') batch.outcome = {record: error, persist: error};
    }
    if (this.#failure !== null || this.#closed) return;
    this.#failure = error;
    this.#ports.storageState(true, error.message);
    this.#retryLater();
  }

  /** Schedules the next attempt to write to the failed state directory. */
  #retryLater(): void {
    if (this.#closed) return;
    this.#cancelRetry = this.#ports.timers.later(this.#limits.retryMs, () => {
      // If a write hangs, no second one is started, because it would hang too.
      if (this.#committing) this.#retryLater();
      else this.#recover();
    });
  }

  /** Tries to write again. On success it ends the failure and resumes the queue. */
  #recover(): void {
    this.#committing = true;
    const lostCount = this.#lostCount;
    this.#ports.storage.recover(lostCount, (error) => {
      this.#committing = false;
      if (error !== null) {
        this.#retryLater();
        return;
      }
      this.#lostCount -= lostCount;
      this.#failure = null;
      if (!this.#closed) this.#ports.storageState(false, 'the state directory is writable again');
      this.#pump();
    });
  }

  /** Carries out one effect now. */
  #perform(effect: Effect): void {
    assert(
      !isDurable(effect),
      'internal error: a record that must be saved was passed to code that does not save records',
    );
    // Skip a write to a heartbeat disk that a newer one has overtaken.
    if (effect.type === 'write-slot' && !this.#slots.take(effect)) return;
    // If the state directory is not writable at the moment, the command that this reply answers
    // might not have been carried out or saved. So pass the reply to `dropped` instead of
    // `perform`. `dropped` still answers the client, and reports the storage error if necessary.
    if (effect.type === 'reply' && this.#failure !== null) {
      this.#ports.dropped(effect, this.#failure);
    } else this.#ports.perform(effect);
  }
}

/**
 * Like `timers.later`, but splits the timeout into several parts, so that a pause of the daemon
 * uses up only one of them. A single timer could report a false timeout, because after a pause
 * timers fire before the completion of a write is noticed.
 */
function laterInParts(timers: Timers, ms: number, then: () => void): () => void {
  const parts = 5;
  let cancel: () => void;
  const wait = (left: number): void => {
    cancel = timers.later(ms / parts, () => (left === 1 ? then() : wait(left - 1)));
  };
  wait(parts);
  return () => cancel();
}

/**
 * Returns true for the effects that never wait for the disk. The guard, the process that enforces
 * the lease, must get its deadlines before a service starts, and a slow disk must not let them
 * expire. Likewise, a fence agent must be stopped at once if its target turns out to be alive.
 */
function isUrgent({type}: Effect): boolean {
  return type === 'guard' || type === 'fence-word';
}

/** Returns true for a write on which no decision depends. */
function isUnawaited(effect: Effect): boolean {
  return effect.type === 'persist-service' && effect.isUnawaited === true;
}

/** Returns true for an effect that is a write to the journal or to the saved state. */
function isDurable(effect: Effect): effect is DurableEffect {
  return (
    effect.type === 'record' || effect.type === 'persist-service' || effect.type === 'persist-node'
  );
}

/** Returns true if the effect begins the start or stop with the id `plan`. */
function startsPlan(effect: Effect, plan: string): boolean {
  return effect.type === 'run-plan' && effect.plan.id === plan;
}
