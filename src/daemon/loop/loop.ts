/**
 * The main loop, which drives the engine. Other components add inputs to a queue without waiting.
 * The loop feeds them to the engine in order, and keeps one timer for the engine's next deadline.
 *
 * If that deadline has passed, the engine is called BEFORE it gets any queued input. This matters
 * after a stall, when the kernel delivers packets that are seconds old. The engine thus learns of
 * the stall first. It then makes no decisions until the input `drained` tells it that the backlog
 * of packets has been read.
 */

import type {Effect, Input} from '../../engine/state/types.ts';
import {BoundedQueue} from '../../base/common/bounded-queue.ts';
import {inCore} from '../process/core-fault.ts';
import {LagMeter} from './lag.ts';
import type {LoopLag} from './lag.ts';

/**
 * The capacity of the input queue. Action results and commands always fit, because their number is
 * limited elsewhere. Heartbeats can not fill the queue, because they are dropped once it is longer
 * than `packetsMax`.
 */
const inputsMax = 8_192;
/**
 * When the queue is longer than this, incoming heartbeats from the network and from disks are
 * dropped. This is harmless, because the next heartbeat repeats the information.
 */
const packetsMax = 2_048;
/**
 * After processing inputs for this many ms, the loop yields so that timers and sockets are handled.
 */
const turnMsMax = 10;
/**
 * Maximum number of event loop turns for which `drain` reads packets. libuv reads up to 32 packets
 * per socket in each turn, so this is enough for 8,000 packets from each socket.
 */
const drainTurnsMax = 256;
/**
 * The longest time until the next call of the engine, ms. It must be below 24 days, the longest
 * timer in Node.js.
 */
const sleepMsMax = 60_000;

export interface LoopPorts {
  /** The current time on the monotonic clock, ms. */
  nowMs(): number;
  step(input: Input, nowMs: number): readonly Effect[];
  /** The time when the engine wants to be called next, on the monotonic clock, ms. */
  nextDueMs(): number;
  submit(effects: readonly Effect[], done?: () => void): void;
}

interface Waiting {
  readonly input: Input;
  readonly done: (() => void) | undefined;
}

export class Loop {
  readonly #ports: LoopPorts;
  readonly #lag = new LagMeter();
  readonly #queue = new BoundedQueue<Waiting>(inputsMax);
  #timer: NodeJS.Timeout | null = null;
  #armedMs = Number.POSITIVE_INFINITY;
  #scheduled = false;
  #running = false;
  #givenCount = 0;
  #droppedCount = 0;

  constructor(ports: LoopPorts) {
    this.#ports = ports;
  }

  get lag(): LoopLag {
    return this.#lag.read();
  }

  /** The number of inputs that were dropped because the queue was full. */
  get refusedCount(): number {
    return this.#queue.refusedCount + this.#droppedCount;
  }

  start(): void {
    this.#running = true;
    this.#arm();
    this.#schedule();
  }

  stop(): void {
    this.#running = false;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }

  /**
   * Queues an input for the engine. If the queue is full, drops the input and returns false. `done`
   * is called once the engine's decisions on this input have been carried out or discarded.
   */
  give(input: Input, done?: () => void): boolean {
    this.#givenCount += 1;
    const beat = input.type === 'packet' || input.type === 'slot';
    if (beat && this.#queue.size >= packetsMax) {
      this.#droppedCount += 1;
      return false;
    }
    const taken = this.#queue.push({input, done});
    this.#schedule();
    return taken;
  }

  /**
   * Waits until the backlog of packets in the sockets has been read, then gives the engine the
   * input `drained`. `done` is called when the resulting decisions have been carried out.
   *
   * One event loop iteration is not enough, because libuv reads at most 32 packets per socket in
   * each. The sockets count as empty after two iterations in a row without new input.
   */
  drain(done?: () => void): void {
    this.#drainTurn({turns: 0, quiet: 0}, done);
  }

  #drainTurn(count: {readonly turns: number; readonly quiet: number}, done?: () => void): void {
    const before = this.#givenCount;
    setImmediate(() => {
      const quiet = this.#givenCount === before ? count.quiet + 1 : 0;
      const isOver = quiet >= 2 || count.turns >= drainTurnsMax;
      // If the queue is full, `drained` is added in a later turn.
      if (isOver && this.give({type: 'drained'}, done)) return;
      this.#drainTurn({turns: count.turns + 1, quiet: isOver ? 0 : quiet}, done);
    });
  }

  #schedule(): void {
    if (this.#scheduled || !this.#running) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#work();
    });
  }

  #work(): void {
    if (!this.#running) return;
    try {
      inCore(() => this.#turn());
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  #turn(): void {
    const startMs = this.#ports.nowMs();
    this.#tickIfDue();
    while (this.#queue.size > 0 && this.#running) {
      const {input, done} = this.#queue.shift()!;
      this.#step(input, done);
      if (this.#ports.nowMs() - startMs > turnMsMax) break;
      this.#tickIfDue();
    }
    if (this.#queue.size > 0) this.#schedule();
    this.#arm();
  }

  #tickIfDue(): void {
    const nowMs = this.#ports.nowMs();
    const dueMs = this.#ports.nextDueMs();
    if (nowMs < dueMs) return;
    this.#lag.add(nowMs - dueMs);
    this.#step({type: 'tick'}, undefined);
  }

  #step(input: Input, done: (() => void) | undefined): void {
    this.#ports.submit(this.#ports.step(input, this.#ports.nowMs()), done);
  }

  /**
   * Sets the timer for the engine's next deadline. If the timer is already set for an earlier time,
   * it is kept: calling the engine too early is harmless.
   */
  #arm(): void {
    if (!this.#running) return;
    const dueMs = this.#ports.nextDueMs();
    const sleepMs = Math.ceil(dueMs - this.#ports.nowMs());
    if (sleepMs <= 0) {
      this.#schedule();
      return;
    }
    if (this.#timer !== null && this.#armedMs <= dueMs) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#armedMs = dueMs;
    this.#timer = setTimeout(() => this.#onTimer(), Math.min(sleepMs, sleepMsMax));
  }

  #onTimer(): void {
    this.#timer = null;
    this.#work();
  }
}
