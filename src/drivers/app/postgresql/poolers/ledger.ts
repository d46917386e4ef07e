/**
 * Records what a node knows about the service's databases on one pooler, and which pauses it owns.
 * The record is kept in a file in the runtime directory, so that the next daemon takes it over.
 */

import {readFileSync} from 'node:fs';

/** The number of names that are remembered. The entry `*` lets clients invent any number. */
const namesMax = 4_096;
/** TCP gives up within this time, so a command that has not arrived by then never will. */
const deliveryMsMax = 600_000;

/** The part of a ledger that outlives the daemon. */
export interface SavedLedger {
  readonly hasDuty: boolean;
  readonly known: readonly string[];
  readonly unanswered: readonly string[];
}

export class Ledger {
  readonly #save: () => void;
  readonly #known: Set<string>;
  /** The time at which each unanswered command was sent, by database. */
  readonly #sentMs: Map<string, number>;

  /** `save` is called whenever the list of unanswered commands changes. */
  constructor(save: () => void = () => undefined, saved?: SavedLedger) {
    this.#save = save;
    this.#known = new Set(saved?.known);
    this.#sentMs = new Map(saved?.unanswered.map((name) => [name, performance.now()]));
  }

  /** The databases that the pooler has listed. It may hide one of them while that is paused. */
  get known(): readonly string[] {
    return [...this.#known];
  }

  /** The databases for which a command that pauses them may still be on its way. */
  get unanswered(): readonly string[] {
    const recent = [...this.#sentMs].filter(([, ms]) => performance.now() - ms < deliveryMsMax);
    return recent.map(([name]) => name);
  }

  noteListed(name: string): void {
    this.#known.delete(name);
    this.#known.add(name);
    if (this.#known.size > namesMax) this.#known.delete(this.known[0]!);
  }

  /** Must be called before the command is sent, because the daemon may be killed at any moment. */
  noteSent(name: string): void {
    this.#sentMs.set(name, performance.now());
    this.#save();
  }

  /** Notes that the command has been answered, or that its effect has been seen. */
  noteArrived(name: string): void {
    if (this.#sentMs.delete(name)) this.#save();
  }
}

/** Returns the saved ledgers by pooler. There are none after a reboot. */
export function savedLedgers(path: string): readonly (readonly [string, SavedLedger])[] {
  try {
    return Object.entries(JSON.parse(readFileSync(path, 'utf8')) as Record<string, SavedLedger>);
  } catch {
    return [];
  }
}
