/**
 * Writes the journal and the saved state ("facts") in parallel. A takeover has to wait for both
 * writes, so doing them in sequence would double its wait.
 */

import type {CommitOutcome, DurableEffect} from '../../engine/executor.ts';
import type {JournalFile} from '../../journal/io/journal-file.ts';
import type {JournalEntry} from '../../journal/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {HaError} from '../../base/common/result.ts';
import {apart} from '../../base/host/faults.ts';
import type {FactsStore} from './facts-store.ts';
import type {SpareInventory} from './spare-inventory.ts';

export type {CommitOutcome, DurableEffect};

/**
 * Writes the journal and the facts to disk. The methods return errors, and their promises never
 * reject.
 */
export interface Storage {
  commit(effects: readonly DurableEffect[]): Promise<CommitOutcome>;
  /**
   * Queues a change of the saved state for the next write. Call this even if the decision that
   * caused the change was dropped because a write failed. The engine has already changed its state
   * in memory, so the state on disk must catch up.
   */
  remember(effect: DurableEffect): void;
  /**
   * Tries to write again after a failure. `lostCount` is the number of journal records that were
   * lost meanwhile.
   */
  recover(lostCount: number): Promise<HaError | null>;
}

export class DiskStorage implements Storage {
  readonly #journal: JournalFile;
  readonly #facts: FactsStore;
  readonly #spare: Pick<SpareInventory, 'follow'> | undefined;
  readonly #node: NodeName;
  readonly #nowMs: () => number;
  readonly #test: () => Promise<HaError | null>;

  constructor(options: {
    readonly journal: JournalFile;
    readonly facts: FactsStore;
    readonly spare?: Pick<SpareInventory, 'follow'>;
    readonly node: NodeName;
    /** The monotonic clock of the engine. */
    readonly nowMs: () => number;
    /** Returns the error that a larger write would get, or null. */
    readonly test: () => Promise<HaError | null>;
  }) {
    this.#test = options.test;
    this.#journal = options.journal;
    this.#facts = options.facts;
    this.#spare = options.spare;
    this.#node = options.node;
    this.#nowMs = options.nowMs;
  }

  async commit(effects: readonly DurableEffect[]): Promise<CommitOutcome> {
    const entries: JournalEntry[] = [];
    for (const effect of effects) {
      if (effect.type === 'record') entries.push(effect.entry);
      else this.remember(effect);
    }
    const [record, persist] = await Promise.all([
      entries.length > 0 ? this.#journal.append(entries) : null,
      entries.length < effects.length ? this.#facts.flush() : null,
    ]);
    return {
      record: record === null || record.ok ? null : record.error,
      persist: persist === null || persist.ok ? null : persist.error,
    };
  }

  remember(effect: DurableEffect): void {
    if (effect.type === 'persist-node') this.#facts.setNode(effect.facts);
    if (effect.type !== 'persist-service') return;
    this.#facts.setService(effect.service, effect.facts);
    apart('the second copy of the inventory', () =>
      this.#spare?.follow(effect.service, effect.facts),
    );
  }

  async recover(lostCount: number): Promise<HaError | null> {
    // One record may still fit into the last block of the journal on a full file system.
    const fault = await this.#test();
    if (fault !== null) return fault;
    const detail = `the journal is writable again; ${lostCount} records were lost`;
    const entry: JournalEntry = {
      kind: 'alarm',
      service: null,
      node: this.#node,
      atMs: this.#nowMs(),
      cause: {reason: 'journal-refused', detail},
      data: {lostCount},
    };
    const record = await this.#journal.append([entry]);
    if (!record.ok) return record.error;
    const persist = await this.#facts.renew();
    return persist.ok ? null : persist.error;
  }
}
