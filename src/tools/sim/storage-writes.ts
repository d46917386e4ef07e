/** The writes of a simulated daemon to its state directory, as the executor asks for them. */

import type {CommitOutcome, DurableEffect, ExecutorStorage} from '../../engine/executor.ts';
import type {HaError} from '../../base/common/result.ts';
import type {Life} from './life.ts';
import type {StateDirectory} from './storage.ts';

const full: HaError = {code: 'HA_STORAGE_IO', message: 'the state directory is full'};

export class StorageWrites implements ExecutorStorage {
  readonly #life: Life;
  readonly #directory: StateDirectory;
  readonly #onDurable: (effect: DurableEffect) => void;
  /** Changes of the saved state whose own write was dropped. They go with the next write. */
  readonly #remembered: DurableEffect[] = [];

  constructor(life: Life, directory: StateDirectory, onDurable: (effect: DurableEffect) => void) {
    this.#life = life;
    this.#directory = directory;
    this.#onDurable = onDurable;
  }

  commit(effects: readonly DurableEffect[], done: (outcome: CommitOutcome) => void): void {
    // The kernel completes the write even while the daemon is paused.
    this.#life.outside(this.#directory.commitMs(), () => {
      const error = this.#write(effects);
      this.#life.event(() => done({record: error, persist: error}));
    });
  }

  remember(effect: DurableEffect): void {
    if (effect.type !== 'record') this.#remembered.push(effect);
  }

  recover(_lostCount: number, done: (error: HaError | null) => void): void {
    done(this.#write([]));
  }

  #write(own: readonly DurableEffect[]): HaError | null {
    const effects = [...this.#remembered, ...own];
    if (!this.#directory.commit(effects)) return full;
    this.#remembered.length = 0;
    for (const effect of effects) this.#onDurable(effect);
    return null;
  }
}
