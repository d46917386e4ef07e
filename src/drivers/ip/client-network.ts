/**
 * Monitors the network interfaces over which clients reach the services of this node, and reports
 * every change.
 */

import {interfaceLookMs} from '../../base/common/reach.ts';
import {followInterfaces} from '../../base/host/follow-interfaces.ts';
import {readUplink} from '../../base/host/interface-state.ts';

/**
 * The state of one interface. `fault` says what is wrong with it, or is null if it works. An
 * interface in an unknown state is left out of the report.
 */
export interface InterfaceWord {
  readonly device: string;
  readonly fault: string | null;
}

/** While a check takes longer than this, the state of all interfaces is unknown, ms. */
const patienceMs = 3 * interfaceLookMs;

export class ClientNetwork {
  readonly #tell: (words: readonly InterfaceWord[]) => void;
  #devices: readonly string[] = [];
  #unfollow: (() => void) | null = null;
  #told = '[]';

  constructor(tell: (words: readonly InterfaceWord[]) => void) {
    this.#tell = tell;
  }

  /** Watches these interfaces from now on. Changes nothing if they are the same as before. */
  apply(devices: readonly string[]): void {
    const wanted = [...new Set(devices)].toSorted();
    if (wanted.join(' ') === this.#devices.join(' ')) return;
    this.close();
    this.#devices = wanted;
    if (wanted.length === 0) this.#say([]);
    else this.#unfollow = followInterfaces(() => this.#look(wanted));
  }

  close(): void {
    this.#unfollow?.();
    this.#devices = [];
  }

  async #look(devices: readonly string[]): Promise<boolean> {
    const say = (words: readonly InterfaceWord[]): void => {
      if (devices === this.#devices) this.#say(words);
    };
    const hung = setTimeout(() => say([]), patienceMs).unref();
    const faults = await Promise.all(devices.map(readUplink)).finally(() => clearTimeout(hung));
    say(
      devices.flatMap((device, index) => {
        const fault = faults[index];
        return fault === undefined ? [] : [{device, fault}];
      }),
    );
    return faults.every((fault) => fault === null);
  }

  #say(words: readonly InterfaceWord[]): void {
    const text = JSON.stringify(words);
    if (text === this.#told) return;
    this.#told = text;
    this.#tell(words);
  }
}
