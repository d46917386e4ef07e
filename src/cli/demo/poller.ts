/**
 * Polls the state of the demo continuously, so that the display is also updated while a command
 * runs.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {Sight} from './sight.ts';

const pauseMs = 100;

export class Poller {
  readonly #look: () => Promise<Sight>;
  readonly #onSight: (sight: Sight) => void;
  #waiting: ((sight: Sight) => void)[] = [];
  #closed = false;
  readonly #loop: Promise<void>;

  constructor(look: () => Promise<Sight>, onSight: (sight: Sight) => void) {
    this.#look = look;
    this.#onSight = onSight;
    this.#loop = this.#run();
  }

  /** Returns a fresh observation: the result of the first poll that starts after this call. */
  next(): Promise<Sight> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#loop;
  }

  async #run(): Promise<void> {
    while (!this.#closed) {
      const waiting = this.#waiting;
      this.#waiting = [];
      const sight = await this.#look();
      this.#onSight(sight);
      for (const resolve of waiting) resolve(sight);
      await sleep(pauseMs);
    }
  }
}
