/**
 * The main loop, which drives the engine. Other components add inputs to a queue without waiting.
 * The loop feeds them to the engine in order, and keeps one timer for the engine's next deadline.
 *
 * Heartbeats come before timers. Each turn follows a poll of the sockets, and begins with all
 * heartbeats and slots that have arrived. The engine judges no timer before the last of them.
 *
 * After a stall these may be seconds old. The engine sees from its clock that it is late, before it
 * handles any input. It then makes no decisions until the input `drained` tells it that the backlog
 * of packets has been read. It does the same if other inputs have waited for too long.
 */

import type {Effect} from '../../state/effects.ts';
import type {Input} from '../../state/inputs.ts';
import {BoundedQueue} from '../../base/common/bounded-queue.ts';
import {inCore} from '../process/core-fault.ts';
import {LagMeter, type LoopLag} from './lag.ts';

/**
 * The capacity of the input queue. Action results and commands always fit, because their number is
 * limited elsewhere.
 */
const inputsMax = 8_192;
/**
 * Heartbeats from the network and from disks have their own queue. What does not fit is dropped.
 * This is harmless, because the next heartbeat repeats the information.
 */
const packetsMax = 2_048;
/**
 * After processing inputs for this many ms, the loop yields so that timers and sockets are handled.
 */
const turnMsMax = 10;
/** libuv reads this many packets from a socket in one turn. After that, more may be waiting. */
const packetsPerPoll = 32;
/** Timers wait for at most this many turns in a row, so that a flood can not stop them. */
const heldTurnsMax = 16;
/** Maximum number of turns for which `drain` reads packets: 8,000 from each socket. */
const drainTurnsMax = 256;
/**
 * The longest time until the next call of the engine, ms. It must be below 24 days, the longest
 * timer in Node.js.
 */
const sleepMsMax = 60_000;
/** Node.js counts in whole ms, so a timer can fire almost this much too early. */
const earlyMs = 1;

export interface LoopPorts {
  /** The current time on the monotonic clock, ms. */
  nowMs(): number;
  step(input: Input, nowMs: number): readonly Effect[];
  /** The time when the engine wants to be called next, on the monotonic clock, ms. */
  nextDueMs(): number;
  submit(effects: readonly Effect[], done?: () => void): void;
}

type Beat = Extract<Input, {readonly type: 'packet' | 'slot'}>;

interface Waiting<Given extends Input = Input> {
  readonly input: Given;
  readonly givenMs: number;
  readonly done: (() => void) | undefined;
}

/**
 * The engine acts once for a row of these. With many services each act takes so long that the last
 * answers would be late. That counts as a stall, which gives the engine still more to do. The
 * slots, the write and the read of one round on a store also form a row.
 */
const isAnswer = (input: Input | undefined): boolean =>
  input?.type === 'probe-result' || input?.type === 'ready-result' || input?.type === 'disk-state';

export class Loop {
  readonly #ports: LoopPorts;
  readonly #lag = new LagMeter();
  readonly #queue = new BoundedQueue<Waiting>(inputsMax);
  readonly #beats = new BoundedQueue<Waiting<Beat>>(packetsMax);
  #timer: NodeJS.Timeout | null = null;
  #armedMs = Number.POSITIVE_INFINITY;
  #scheduled = false;
  #running = false;
  #startedMs = 0;
  #beatCount = 0;
  #heldTurns = 0;

  constructor(ports: LoopPorts) {
    this.#ports = ports;
  }

  get lag(): LoopLag {
    return this.#lag.read();
  }

  /** The number of inputs that were dropped because the queue was full. */
  get refusedCount(): number {
    return this.#queue.refusedCount + this.#beats.refusedCount;
  }

  start(): void {
    this.#running = true;
    this.#startedMs = this.#ports.nowMs();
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
    const givenMs = this.#ports.nowMs();
    this.#schedule();
    if (input.type !== 'packet' && input.type !== 'slot') {
      return this.#queue.push({input, givenMs, done});
    }
    this.#beatCount += 1;
    return this.#beats.push({input, givenMs, done});
  }

  /**
   * Waits until the backlog of packets in the sockets has been read, then gives the engine the
   * input `drained`. `done` is called when the resulting decisions have been carried out.
   *
   * The sockets count as empty after two turns in a row without a new heartbeat.
   */
  drain(done?: () => void): void {
    this.#drainTurn({turns: 0, quiet: 0}, done);
  }

  #drainTurn(count: {readonly turns: number; readonly quiet: number}, done?: () => void): void {
    const before = this.#beatCount;
    setImmediate(() => {
      const quiet = this.#beatCount === before ? count.quiet + 1 : 0;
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
    if (!this.#hearAll()) return this.#schedule();
    if (this.#isDue()) this.#step({type: 'tick'});
    while (this.#queue.size > 0 && this.#running) {
      const {input, givenMs, done} = this.#queue.shift()!;
      const waitedMs = this.#ports.nowMs() - Math.max(givenMs, this.#startedMs);
      const isEarly = this.#ports.nowMs() - startMs <= turnMsMax;
      if (isEarly && isAnswer(input) && isAnswer(this.#queue.peek()?.input)) {
        this.#step({...input, waitedMs, hasMore: true}, done);
        continue;
      }
      this.#step({...input, waitedMs}, done);
      // What has become due meanwhile waits for the next poll.
      if (this.#ports.nowMs() - startMs > turnMsMax || this.#isDue()) break;
    }
    if (this.#queue.size > 0) this.#schedule();
    this.#arm();
  }

  /** Gives the engine all heartbeats. Returns false if the sockets must be polled again first. */
  #hearAll(): boolean {
    const isHeld = this.#beats.size >= packetsPerPoll && this.#heldTurns < heldTurnsMax;
    this.#heldTurns = isHeld ? this.#heldTurns + 1 : 0;
    while (this.#beats.size > (isHeld ? 1 : 0) && this.#running) {
      const {input, done} = this.#beats.shift()!;
      const hasMore = this.#beats.size > 0 || isAnswer(this.#queue.peek()?.input);
      this.#step(hasMore ? {...input, hasMore} : input, done);
    }
    return !isHeld;
  }

  #isDue(): boolean {
    return this.#running && this.#ports.nowMs() >= this.#ports.nextDueMs();
  }

  #step(input: Input, done?: () => void): void {
    const nowMs = this.#ports.nowMs();
    const lateMs = nowMs - this.#ports.nextDueMs();
    if (lateMs >= 0 && input.hasMore !== true) this.#lag.add(lateMs);
    const effects = this.#ports.step(input, nowMs);
    // Those who follow the engine look at it after the last input of the row.
    if (input.hasMore === true && effects.length === 0) done?.();
    else this.#ports.submit(effects, done);
  }

  /** Sets the timer for the engine's next deadline. An earlier one would wake us for nothing. */
  #arm(): void {
    if (!this.#running) return;
    const dueMs = this.#ports.nextDueMs();
    const sleepMs = Math.ceil(dueMs - this.#ports.nowMs());
    if (sleepMs <= 0) {
      this.#schedule();
      return;
    }
    if (this.#timer !== null && this.#armedMs === dueMs) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#armedMs = dueMs;
    this.#timer = setTimeout(() => this.#onTimer(), Math.min(sleepMs + earlyMs, sleepMsMax));
  }

  #onTimer(): void {
    this.#timer = null;
    // Node.js runs its timers before it polls the sockets.
    this.#schedule();
  }
}
