/**
 * Monitors the network interfaces over which clients reach the services of this node, and reports
 * every change.
 */

import {performance} from 'node:perf_hooks';
import type {Hint} from '../../base/common/hint.ts';
import {interfaceLookMs} from '../../base/common/reach.ts';
import {apart} from '../../base/host/faults.ts';
import {forgetInterfaces, watchUplink} from '../../base/host/interface-state.ts';
import type {UplinkWatch} from '../../base/os/parts/network.ts';

/**
 * The state of one interface. `fault` says what is wrong with it, or is null if it works. An
 * interface in an unknown state is left out of the report.
 */
export interface InterfaceWord {
  readonly device: string;
  readonly fault: string | null;
}

/**
 * If a check of the interfaces is still running after this many check intervals, it is treated as
 * hung, and the state of all interfaces is reported as unknown.
 */
const patienceLooks = 3;

export class ClientNetwork {
  readonly #tell: (words: readonly InterfaceWord[]) => void;
  #uplinks: ReadonlyMap<string, UplinkWatch> = new Map();
  #timer: NodeJS.Timeout | null = null;
  #isLooking = false;
  #isOutdated = false;
  #missed = 0;
  #told = '[]';

  constructor(tell: (words: readonly InterfaceWord[]) => void) {
    this.#tell = tell;
  }

  /** Watches these interfaces from now on. Changes nothing if they are the same as before. */
  apply(devices: readonly string[]): void {
    const wanted = [...new Set(devices)].toSorted();
    if (wanted.join(' ') === [...this.#uplinks.keys()].join(' ')) return;
    this.close();
    this.#uplinks = new Map(wanted.map((device) => [device, watchUplink(device)]));
    if (wanted.length === 0) return this.#say([]);
    this.#timer = setInterval(() => this.#round(), interfaceLookMs).unref();
    this.#round();
  }

  /** Looks at once after an event of a link or of CARP, because `track_delay` counts from then. */
  heed({source, words: [system]}: Hint): void {
    if (source !== 'devd' || system === 'DEVFS' || this.#timer === null) return;
    forgetInterfaces();
    if (this.#isLooking) this.#isOutdated = true;
    else this.#round();
  }

  close(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
    for (const uplink of this.#uplinks.values()) uplink.close();
    this.#uplinks = new Map();
  }

  #round(): void {
    if (this.#isLooking) {
      this.#missed += 1;
      if (this.#missed === patienceLooks) this.#say([]);
      return;
    }
    const uplinks = this.#uplinks;
    this.#isLooking = true;
    this.#isOutdated = false;
    this.#missed = 0;
    apart('checking the network interfaces of the services', async () => {
      try {
        const words = await wordsOf(uplinks);
        if (uplinks === this.#uplinks) this.#say(words);
      } finally {
        this.#isLooking = false;
      }
      if (this.#isOutdated && this.#timer !== null) this.#round();
    });
  }

  #say(words: readonly InterfaceWord[]): void {
    const text = JSON.stringify(words);
    if (text === this.#told) return;
    this.#told = text;
    this.#tell(words);
  }
}

async function wordsOf(
  uplinks: ReadonlyMap<string, UplinkWatch>,
): Promise<readonly InterfaceWord[]> {
  const devices = [...uplinks.keys()];
  const faults = await Promise.all([...uplinks.values()].map((one) => one.look(performance.now())));
  return devices.flatMap((device, index) => {
    const fault = faults[index];
    return fault === undefined ? [] : [{device, fault}];
  });
}
