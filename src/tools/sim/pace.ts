/**
 * Aborts a simulation that makes no progress, by limiting the number of steps and pending timers.
 * Otherwise an endless loop would use up all memory.
 */

import {nextDueMs} from '../../engine/index.ts';
import type {Input} from '../../state/inputs.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Turn} from './observer.ts';

export interface PaceLimits {
  /**
   * Maximum number of steps within one simulated millisecond. A step is one timer or one turn of an
   * engine.
   */
  readonly stepsPerInstant: number;
  /** Maximum number of steps within one simulated second. */
  readonly stepsPerSecond: number;
  /**
   * Maximum number of turns within one simulated second in which an engine decides nothing and asks
   * for the next turn at once. Late timers slow such a loop down, so the other limits miss it.
   */
  readonly spinsPerSecond: number;
  /** Maximum number of steps in the whole run. */
  readonly stepsPerRun: number;
  /** Maximum number of pending timers. A cancelled timer still counts until its due time. */
  readonly timers: number;
}

/** The default limits, about twenty times higher than the largest simulations need. */
export const paceLimits: PaceLimits = {
  stepsPerInstant: 20_000,
  stepsPerSecond: 100_000,
  spinsPerSecond: 300,
  stepsPerRun: 20_000_000,
  timers: 500_000,
};

/**
 * To help debug an endless loop, the error message lists the most frequent engine inputs. It looks
 * at the last `recentMax` turns and lists up to `namedMax` inputs.
 */
const recentMax = 64;
const namedMax = 4;

/** This error ends the simulation. */
export class Runaway extends Error {
  override readonly name = 'Runaway';
  /** The limit that was exceeded. */
  readonly kind: keyof PaceLimits;
  /** Virtual time, ms. */
  readonly atMs: number;

  constructor(kind: keyof PaceLimits, atMs: number, text: string) {
    super(`no progress at ${Math.round(atMs)} ms: ${text}`);
    this.kind = kind;
    this.atMs = atMs;
  }
}

export class Pace {
  readonly #limits: PaceLimits;
  /** A ring buffer of the most recent engine turns. */
  readonly #recent: {readonly node: NodeName; readonly input: Input}[] = [];
  #recentAt = 0;
  #instantMs = -1;
  #second = -1;
  #stepsNow = 0;
  #stepsThisSecond = 0;
  #spinsThisSecond = 0;
  #steps = 0;

  constructor(limits: PaceLimits) {
    this.#limits = limits;
  }

  /** Call this when a timer runs. `waiting` is the number of pending timers. */
  timer(atMs: number, waiting: number): void {
    if (waiting > this.#limits.timers) this.#end('timers', atMs, `${waiting} timers are pending`);
    this.#step(atMs);
  }

  /** Call this for each turn of an engine. */
  turn(turn: Turn): void {
    this.#recent[this.#recentAt] = turn;
    this.#recentAt = (this.#recentAt + 1) % recentMax;
    this.#step(turn.atMs);
    const {engine, input, effects, atMs} = turn;
    if (input.type !== 'tick' || effects.length > 0 || nextDueMs(engine) > engine.nowMs) return;
    this.#spinsThisSecond += 1;
    if (this.#spinsThisSecond > this.#limits.spinsPerSecond) {
      this.#end('spinsPerSecond', atMs, `${this.#spinsThisSecond} idle turns in one second`);
    }
  }

  #step(atMs: number): void {
    const instantMs = Math.floor(atMs);
    if (instantMs !== this.#instantMs) {
      this.#instantMs = instantMs;
      this.#stepsNow = 0;
      const second = Math.floor(atMs / 1_000);
      if (second !== this.#second) this.#stepsThisSecond = this.#spinsThisSecond = 0;
      this.#second = second;
    }
    this.#stepsNow += 1;
    this.#stepsThisSecond += 1;
    this.#steps += 1;
    const {stepsPerInstant, stepsPerSecond, stepsPerRun} = this.#limits;
    if (this.#stepsNow > stepsPerInstant) {
      this.#end('stepsPerInstant', atMs, `${this.#stepsNow} steps in one millisecond`);
    }
    if (this.#stepsThisSecond > stepsPerSecond) {
      this.#end('stepsPerSecond', atMs, `${this.#stepsThisSecond} steps in one second`);
    }
    if (this.#steps > stepsPerRun) this.#end('stepsPerRun', atMs, `${this.#steps} steps in a run`);
  }

  #end(kind: keyof PaceLimits, atMs: number, what: string): never {
    const counts = new Map<string, number>();
    for (const {node, input} of this.#recent) {
      const text = `${node} ${describe(input)}`;
      counts.set(text, (counts.get(text) ?? 0) + 1);
    }
    const most = [...counts].toSorted(([, left], [, right]) => right - left).slice(0, namedMax);
    const inputs = most.map(([text, count]) => `${count} x ${text}`).join(', ');
    const again = inputs === '' ? 'no engine had a turn' : `recent inputs: ${inputs}`;
    throw new Runaway(kind, atMs, `${what}; ${again}`);
  }
}

/** Returns a short label for an engine input: its type and the details that identify it. */
function describe(input: Input): string {
  switch (input.type) {
    case 'packet':
      return `packet ${input.link}`;
    case 'slot':
      return `slot ${input.disk}`;
    case 'disk-state':
      return `disk-state ${input.disk} ${input.action}`;
    case 'plan-result':
      return `plan-result ${input.plan} ${input.outcome.kind}`;
    case 'plan-progress':
      return `plan-progress ${input.progress.plan} ${input.progress.phase}`;
    case 'probe-result':
      return `probe-result ${input.service}`;
    case 'command':
      return `command ${input.command.verb}`;
    default:
      return input.type;
  }
}
