/**
 * Maps command ids to the clients that wait for them. The engine knows a command only by its id.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {Answer} from '../../state/commands.ts';
import type {Work} from '../../state/work.ts';
import {ordersMax} from '../../base/common/limits.ts';

/** A client that waits for the end of a command. */
export interface Waiter {
  progress(text: string): void;
  end(answer: Answer): void;
}

/**
 * The maximum number of waiting clients. The engine runs up to `ordersMax` commands at once. The
 * limit is twice that, to allow for finished commands whose reply has not been sent yet.
 */
const waitersMax = 2 * ordersMax;

/** A drill counts for this long after its fault, so that a killed daemon has time to restart. */
const drillRecoveryMs = 5_000;

export class Orders {
  readonly #waiters = new Map<number, Waiter>();
  #nextId = 1;
  /** Called when an order or a round ends, whether a client waits or not, or a drill begins. */
  onEnd = (): void => undefined;
  readonly #rounds = new Map<Omit<Work, 'ageMs'>, number>();

  /** Notes a command that goes from node to node. The engines see only its steps. */
  async during<Result>(round: Omit<Work, 'ageMs'>, work: () => Promise<Result>): Promise<Result> {
    this.#rounds.set(round, performance.now());
    return work().finally(() => {
      this.#rounds.delete(round);
      this.onEnd();
    });
  }

  /** Notes a drill whose fault lasts for `faultMs`, and tells the other nodes at once. */
  noteDrill(node: Work['node'], by: string, faultMs: number): void {
    const forMs = faultMs + drillRecoveryMs;
    const wait = () => sleep(forMs, undefined, {ref: false});
    void this.during({service: null, verb: 'drill', by, node, forMs}, wait);
    this.onEnd();
  }

  rounds(): readonly Work[] {
    return [...this.#rounds].map(([one, sinceMs]) => ({
      ...one,
      ageMs: performance.now() - sinceMs,
    }));
  }

  /**
   * Adds a client. Returns the number by which the engine knows its command, or null if too many
   * clients wait.
   */
  open(waiter: Waiter): number | null {
    if (this.#waiters.size >= waitersMax) return null;
    const id = this.#nextId;
    this.#nextId += 1;
    this.#waiters.set(id, waiter);
    return id;
  }

  /** Removes a client that does not wait any more. Its command continues. */
  detach(id: number): void {
    this.#waiters.delete(id);
  }

  isOpen(id: number): boolean {
    return this.#waiters.has(id);
  }

  progress(id: number, text: string): void {
    this.#waiters.get(id)?.progress(text);
  }

  end(id: number, answer: Answer): void {
    const waiter = this.#waiters.get(id);
    this.#waiters.delete(id);
    waiter?.end(answer);
    this.onEnd();
  }
}
