import {assert} from './assert.ts';

/**
 * A seeded random number generator (sfc32). The same seed gives the same run on every machine, so
 * one number is enough to reproduce a failed simulation. Not for secrets.
 */
export class Chance {
  #a: number;
  #b: number;
  #c = 0x9e3779b9;
  #counter = 1;

  constructor(seed: number) {
    this.#a = seed | 0;
    this.#b = Math.imul(seed, 0x85ebca6b) ^ 0xdeadbeef;
    for (let round = 0; round < 12; round += 1) this.nextUint32();
  }

  nextUint32(): number {
    const sum = (((this.#a + this.#b) | 0) + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = ((this.#c << 21) | (this.#c >>> 11)) + sum;
    return sum >>> 0;
  }

  /** Returns a number in [0, 1). */
  fraction(): number {
    return this.nextUint32() / 0x1_0000_0000;
  }

  /** A whole number from low to high, both included. */
  between(low: number, high: number): number {
    assert(low <= high, `chance: ${low} is above ${high}`);
    return low + Math.floor(this.fraction() * (high - low + 1));
  }

  /** Returns true with a probability of `percent` (0 to 100). */
  percent(percent: number): boolean {
    return this.fraction() * 100 < percent;
  }

  pick<Item>(items: readonly Item[]): Item {
    const item = items[this.between(0, items.length - 1)];
    assert(item !== undefined, 'chance: nothing to pick from');
    return item;
  }

  /**
   * Returns a new, independent generator. Drawing numbers from either generator does not affect the
   * sequence of the other.
   */
  fork(): Chance {
    return new Chance(this.nextUint32());
  }
}
