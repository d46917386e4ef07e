/**
 * The reset line and the watchdog timer of one machine. Programs inside can only append a line to
 * the machine's own board.log. The test reads it, and cuts the power of that machine alone.
 */

import {existsSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Machine} from '../../recipes/kit/machine.ts';

const lookMs = 50;

export class Board {
  readonly #machine: Machine;
  readonly #timer: NodeJS.Timeout;
  readonly #resets: string[] = [];
  #read = 0;
  #timeoutMs = 0;
  #dueMs = Infinity;
  #cutting: Promise<void> | null = null;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.#timer = setInterval(() => this.#look(), lookMs);
  }

  /** The timeout of the watchdog, or 0 if it is not armed. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** What has reset the machine so far: `watchdog`, a command, or a call such as `reboot(4)`. */
  get resets(): readonly string[] {
    return this.#resets;
  }

  /** Waits for the first reset. The machine then stays off until the test switches it on. */
  untilReset(): Promise<string> {
    return waitFor(`${this.#machine.name} is reset`, () => this.#resets[0], 120_000);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#cutting;
  }

  #look(): void {
    const {directory, isOn} = this.#machine.node;
    const [path, nowMs] = [join(directory, 'logs/board.log'), performance.now()];
    const all = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
    const lines = all.slice(this.#read);
    this.#read = all.length;
    if (!isOn || this.#cutting !== null) return this.#arm(0);
    // sys/sys/watchdog.h: a timeout is 2^N ns, and 0 disarms.
    const power = lines.findLast((line) => line.startsWith('pat '))?.slice(4);
    if (power !== undefined) this.#arm(power === '0' ? 0 : 2 ** Number(power) / 1e6);
    const order = lines.find((line) => line.startsWith('reset '))?.slice(6);
    if (order === undefined && nowMs < this.#dueMs) return;
    this.#cutting = this.#machine.powerOff().then(() => {
      this.#resets.push(order ?? 'watchdog');
      this.#cutting = null;
    });
  }

  #arm(timeoutMs: number): void {
    this.#timeoutMs = timeoutMs;
    this.#dueMs = timeoutMs === 0 ? Infinity : performance.now() + timeoutMs;
  }
}
