/**
 * A client beside the cluster. It writes one number after the other, and notes which of them the
 * service has acknowledged, and when. A write that hangs does not delay the next ones.
 */

import {setTimeout as delay} from 'node:timers/promises';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must, runCommand} from '../../cluster/harness/command.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';

/** Between two writes: the gaps are measured as exactly as that. */
const pauseMs = 200;
const writeMsMax = 20_000;
const takeoverMs = 180_000;

export interface Traffic {
  /** What a client does once, such as to create its table. */
  readonly prepare?: readonly string[];
  /** Stores a number. Exit code 0 acknowledges it. */
  readonly write: (number: number) => readonly string[];
  /** Prints all stored numbers, one on each line. Without it the service stores nothing. */
  readonly read?: readonly string[];
}

export class Client {
  readonly #enter: readonly string[];
  readonly #traffic: Traffic;
  readonly #acknowledged = new Map<number, number>();
  readonly #open = new Set<Promise<void>>();
  #last = 0;
  #verified = 0;
  readonly #failed: number[] = [];
  #writes = false;
  #loop: Promise<void> = Promise.resolve();
  #said = '';

  private constructor(enter: readonly string[], traffic: Traffic) {
    this.#enter = enter;
    this.#traffic = traffic;
  }

  static async plug({network}: Pick<Cluster, 'network'>, traffic: Traffic): Promise<Client> {
    await network.plug('client', 77);
    return new Client(['ip', 'netns', 'exec', network.namespaceOf('client')], traffic);
  }

  async start(): Promise<void> {
    const {prepare} = this.#traffic;
    if (prepare !== undefined) await must([...this.#enter, ...prepare]);
    this.resume();
  }

  /** Writes again after `lost`. */
  resume(): void {
    this.#writes = true;
    this.#loop = this.#write();
  }

  /** Ends, and lists what was acknowledged and is not there. */
  async lost(): Promise<readonly number[]> {
    this.#writes = false;
    await this.#loop;
    await Promise.all(this.#open);
    return this.missing();
  }

  /** Lists what was acknowledged before this call and is not there. */
  async missing(): Promise<readonly number[]> {
    const {read} = this.#traffic;
    if (read === undefined) return [];
    const acknowledged = [...this.#acknowledged.keys()];
    const stored = await must([...this.#enter, ...read]);
    const there = new Set(stored.split('\n').map(Number));
    const missing = acknowledged.filter((number) => !there.has(number));
    this.#verified = acknowledged.length - missing.length;
    return missing;
  }

  /** The number that it tried last. */
  get last(): number {
    return this.#last;
  }

  get count(): number {
    return this.#acknowledged.size;
  }

  /** How many writes the last check has read back. It is 0 if the service stores nothing. */
  get verified(): number {
    return this.#verified;
  }

  /** The writes after that one which have failed so far. */
  failedSince(number: number): readonly number[] {
    return this.#failed.filter((one) => one > number);
  }

  /** Waits until a write that began after this call is acknowledged. */
  async served(): Promise<void> {
    const next = this.#last + 1;
    const look = (): boolean => {
      if ([...this.#acknowledged.keys()].some((number) => number >= next)) return true;
      throw new Error(this.#said);
    };
    await waitFor("the service acknowledges a client's write", look, takeoverMs);
  }

  /** The longest time without an acknowledged write since that moment, ms. */
  gapSince(momentMs: number): number {
    const times = [...this.#acknowledged.values()].sort((left, right) => left - right);
    const gaps = times.slice(1).map((time, index) => ({time, gap: time - times[index]!}));
    return Math.max(0, ...gaps.filter(({time}) => time > momentMs).map(({gap}) => gap));
  }

  async #write(): Promise<void> {
    while (this.#writes) {
      this.#last += 1;
      const one = this.#store(this.#last);
      this.#open.add(one);
      void one.then(() => this.#open.delete(one));
      await delay(pauseMs);
    }
  }

  #fail(number: number, said: string): void {
    // The test has failed, and its cluster is gone.
    if (said.startsWith('Cannot open network namespace')) this.#writes = false;
    this.#failed.push(number);
    this.#said = said;
  }

  async #store(number: number): Promise<void> {
    const argv = [...this.#enter, ...this.#traffic.write(number)];
    try {
      const {code, stderr} = await runCommand(argv, {deadlineMs: writeMsMax});
      if (code === 0) this.#acknowledged.set(number, performance.now());
      else this.#fail(number, stderr);
    } catch (error) {
      this.#fail(number, String(error)); // nobody knows whether it was stored
    }
  }
}
