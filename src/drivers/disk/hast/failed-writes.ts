/**
 * Remembers that the local disk of a HAST resource has failed writes. hastd counts them only in its
 * worker process, which ends with each change of role and on a secondary with the connection
 * (sbin/hastd/control.c). It never repeats such a write, so the copy stays damaged.
 *
 * The record is one file for each resource in the state directory. It ends when `hastctl create`
 * has made the copy blank, because hastd then copies everything (sbin/hastd/secondary.c), or when
 * an operator removes the file.
 */

import {readFile, rm} from 'node:fs/promises';
import {join} from 'node:path';
import type {HastSight} from './judge.ts';
import {replaceFile} from '../../../base/host/replace-file.ts';

/** Asks whether the metadata of a resource is as `hastctl create` has left it. */
type IsBlank = (name: string) => Promise<boolean>;

export class FailedWrites {
  readonly #state: string | undefined;
  /** Counts that are not on disk yet. Each look tries again. */
  readonly #unsaved = new Map<string, number>();
  #writing: Promise<unknown> = Promise.resolve();

  /** Without a state directory the counts last as long as the daemon. */
  constructor(state: string | undefined) {
    this.#state = state;
  }

  /** Stores the counts of hastd, and adds the stored ones to what it has reported. */
  recall(sights: readonly HastSight[], isBlank: IsBlank): Promise<readonly HastSight[]> {
    return Promise.all(sights.map((sight) => this.#recall(sight, isBlank)));
  }

  async #recall(sight: HastSight, isBlank: IsBlank): Promise<HastSight> {
    const {name, reading} = sight;
    if (reading === null) return sight;
    const record = this.#state === undefined ? null : join(this.#state, `hast-errors.${name}`);
    const stored = record === null ? 0 : await countIn(record);
    const failedWrites = Math.max(stored, this.#unsaved.get(name) ?? 0, reading.failedWrites ?? 0);
    if (failedWrites === 0) return sight;
    if (reading.role === 'init' && (await isBlank(name))) {
      this.#unsaved.delete(name);
      if (record === null || (await this.#inTurn(() => rm(record, {force: true})))) return sight;
    } else if (failedWrites > stored) {
      this.#unsaved.set(name, failedWrites);
      const text = `${failedWrites}\n`;
      const isSaved = record !== null && (await this.#inTurn(() => replaceFile(record, text)));
      if (isSaved) this.#unsaved.delete(name);
    }
    return {...sight, reading: {...reading, failedWrites}, ...(record !== null && {record})};
  }

  /** Returns false if the change has failed. */
  #inTurn(change: () => Promise<void>): Promise<boolean> {
    const isDone = this.#writing.then(change).then(
      () => true,
      () => false,
    );
    this.#writing = isDone;
    return isDone;
  }
}

/** A record that can not be read still says that a write has failed. */
async function countIn(record: string): Promise<number> {
  try {
    const count = Number(await readFile(record, 'utf8'));
    return Number.isSafeInteger(count) && count > 0 ? count : 1;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? 0 : 1;
  }
}
