/**
 * Remembers where the files in copied folders came from, and when the service used them. The
 * records are in the state directory, so that no file of ours lies among the service's data. If
 * they are lost, the origin of each folder is unknown, and nothing in it is overwritten.
 */

import {randomBytes} from 'node:crypto';
import {join} from 'node:path';
import {SavedMap} from '../../../../base/host/saved-map.ts';
import {servicesMax} from '../../../../base/common/limits.ts';
import type {NewNames} from '../../../../base/common/new-names.ts';
import {anyText, fits, list, number, object} from '../../../../base/common/fields.ts';

export interface FolderRecord {
  /** The identity of the folder (`placeOf`). Another folder at the same path has no record. */
  readonly place: string;
  /** The newest round of which the folder may have files. */
  readonly from: string;
  /** Whatever has changed after this time (ms since 1970) belongs to no round. */
  readonly cleanMs: number;
  /** The rounds that the folder has had completely. */
  readonly rounds: readonly string[];
  /** The last epoch of which it has received all writes, or 0. */
  readonly whole: number;
  /** True if a transfer that keeps the replaced files has begun, and none has finished since. */
  readonly isKeeping?: boolean;
}

/** What this node knows about one `[sync#N]`. */
export interface CopyRecord {
  /** The last epoch in which the service ran here, or 0. */
  readonly ran: number;
  /**
   * How that run ended. `kept`: it has not ended, or its last writes may be only here. `sent`: a
   * node has received them. `given-up`: the service failed here, and may go on without them.
   */
  readonly end: 'kept' | 'sent' | 'given-up';
  /** True if the service has run on this node's files, and no whole transfer has come since. */
  readonly isOwn?: boolean;
  /** No other node has run the service since this time (ms since 1970). */
  readonly sinceMs: number;
  /** The epoch whose last transfer another node has announced, or 0. */
  readonly due: number;
  /** The time in the name of the last round that this node has sent. */
  readonly roundMs: number;
  readonly folders: readonly FolderRecord[];
}

const fileName = 'folders.json';
const blank: CopyRecord = {ran: 0, end: 'sent', sinceMs: 0, due: 0, roundMs: 0, folders: []};
/** Limits on what is remembered. The records that have changed least recently go first. */
const foldersMax = 8;
const recordsMax = 4 * servicesMax;

export class FolderRecords {
  readonly #records: SavedMap<CopyRecord>;
  #id = randomBytes(8).toString('hex');

  constructor(state: string) {
    this.#records = new SavedMap(join(state, fileName), {
      most: recordsMax,
      read: (record) => (isRecord(record) ? record : null),
      unwrap: ({id, copies}) => {
        if (typeof id === 'string') this.#id = id;
        return copies;
      },
      print: (copies) => `${JSON.stringify({id: this.#id, copies})}\n`,
      isDurable: true,
    });
  }

  /** Tells this node from every other one, also from an earlier installation with its name. */
  async id(): Promise<string> {
    await this.#records.load();
    return this.#id;
  }

  async of(key: string): Promise<CopyRecord> {
    await this.#records.load();
    return this.#records.get(key) ?? blank;
  }

  async folder(key: string, place: string | null): Promise<FolderRecord | undefined> {
    return (await this.of(key)).folders.find((one) => one.place === place);
  }

  /** Resolves when the change is on disk. Rejects if it is only in memory. */
  async change(key: string, edit: (record: CopyRecord) => Partial<CopyRecord>): Promise<void> {
    await this.#records.load();
    const before = this.#records.get(key) ?? blank;
    await this.#records.keep(key, {...before, ...edit(before)});
  }

  async rename(names: NewNames): Promise<void> {
    if (names.size === 0) return;
    await this.#records.load();
    await this.#records.rename(names);
  }

  changeFolder(
    key: string,
    now: Pick<FolderRecord, 'place' | 'from' | 'cleanMs'> & Partial<FolderRecord>,
  ): Promise<void> {
    return this.change(key, ({folders}) => {
      const before = folders.find(({place}) => place === now.place);
      const others = folders.filter((one) => one !== before);
      return {folders: [...others, {rounds: [], whole: 0, ...before, ...now}].slice(-foldersMax)};
    });
  }

  close(): Promise<void> {
    return this.#records.close();
  }
}

const folder = object({
  place: anyText,
  from: anyText,
  cleanMs: number,
  rounds: list(anyText),
  whole: number,
});
const isRecord = fits<CopyRecord>(
  object({
    ran: number,
    end: anyText,
    sinceMs: number,
    due: number,
    roundMs: number,
    folders: list(folder),
  }),
);
