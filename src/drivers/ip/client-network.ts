/**
 * Monitors the network interfaces over which clients reach the services of this node, and reports
 * every change.
 */

import {performance} from 'node:perf_hooks';
import {interfaceLookMs} from '../../kernel/reach.ts';
import {apart} from '../host/faults.ts';
import {readInterfaces} from './read-interfaces.ts';
import {Uplink} from './uplink.ts';

/**
 * The state of one interface. `fault` says what is wrong with it, or is null if it works. An
 * interface in an unknown state is left out of the report.
 */
export interface InterfaceWord {
  readonly device: string;
  readonly fault: string | null;
}

/**
 * The time between two checks, ms. On systems other than Linux, each check must run a program, so
 * there are fewer checks.
 */
const lookEveryMs = process.platform === 'linux' ? interfaceLookMs : 5 * interfaceLookMs;
/**
 * If a check of the interfaces is still running after this many check intervals, it is treated as
 * hung, and the state of all interfaces is reported as unknown.
 */
const patienceLooks = 3;

export class ClientNetwork {
  readonly #tell: (words: readonly InterfaceWord[]) => void;
  #uplinks: ReadonlyMap<string, Uplink> = new Map();
  #timer: NodeJS.Timeout | null = null;
  #isLooking = false;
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
    this.#uplinks = new Map(wanted.map((device) => [device, new Uplink(device)]));
    if (wanted.length === 0) return this.#say([]);
    this.#timer = setInterval(() => this.#round(), lookEveryMs).unref();
    this.#round();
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
    this.#missed = 0;
    apart('checking the network interfaces of the services', async () => {
      try {
        const words = await wordsOf(uplinks);
        if (uplinks === this.#uplinks) this.#say(words);
      } finally {
        this.#isLooking = false;
      }
    });
  }

  #say(words: readonly InterfaceWord[]): void {
    const text = JSON.stringify(words);
    if (text === this.#told) return;
    this.#told = text;
    this.#tell(words);
  }
}

async function wordsOf(uplinks: ReadonlyMap<string, Uplink>): Promise<readonly InterfaceWord[]> {
  const devices = [...uplinks.keys()];
  const faults =
    process.platform === 'linux'
      ? await Promise.all([...uplinks.values()].map((uplink) => uplink.look(performance.now())))
      : await faultsByProgram(devices);
  return devices.flatMap((device, index) => {
    const fault = faults[index];
    return fault === undefined ? [] : [{device, fault}];
  });
}

async function faultsByProgram(
  devices: readonly string[],
): Promise<readonly (string | null | undefined)[]> {
  const interfaces = await readInterfaces();
  if (typeof interfaces === 'string') return [];
  return devices.map((device) => {
    const on = interfaces.find(({name}) => name === device);
    if (on === undefined) return `no interface ${device}`;
    if (!on.isUp) return `${device} is down`;
    if (on.hasCarrier === null) return undefined;
    return on.hasCarrier ? null : `no carrier on ${device}`;
  });
}
