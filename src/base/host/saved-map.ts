/** A small map that is kept in a JSON file. A file that is missing or damaged counts as empty. */

import {readFile} from 'node:fs/promises';
import {moveRecords, type NewNames} from '../common/new-names.ts';
import {replaceFile} from './replace-file.ts';

export interface MapFormat<Value> {
  /** The limit of entries. Those that have changed least recently go first. */
  readonly most: number;
  /** Returns null for an entry that is damaged, or that another version has written. */
  readonly read: (stored: unknown) => Value | null;
  /** Returns the object with the entries, if the file has more than that. */
  readonly unwrap?: (file: Readonly<Record<string, unknown>>) => unknown;
  readonly print?: (entries: Readonly<Record<string, Value>>) => string;
  /**
   * True if a write must survive a power failure, and rejects if it fails. Otherwise a failure is
   * ignored: the journal is on the same disk, and reports it.
   */
  readonly isDurable?: boolean;
}

export class SavedMap<Value> extends Map<string, Value> {
  readonly #path: string;
  readonly #format: MapFormat<Value>;
  #loading: Promise<void> | null = null;
  #writing: Promise<unknown> = Promise.resolve();
  /** The write that has not begun yet. All changes until then share it. */
  #next: Promise<void> | null = null;

  constructor(path: string, format: MapFormat<Value>) {
    super();
    this.#path = path;
    this.#format = format;
  }

  /** Reads the file, only once. An entry that was set before stays. */
  load(): Promise<void> {
    return (this.#loading ??= this.#read().catch(() => undefined));
  }

  /** Makes the entry the newest one, in memory. */
  put(key: string, value: Value): void {
    this.delete(key);
    this.set(key, value);
    if (this.size > this.#format.most) this.delete(this.keys().next().value!);
  }

  /** Puts the entry and saves the map, unless it has this value already. */
  async keep(key: string, value: Value): Promise<void> {
    if (this.get(key) === value) return;
    this.put(key, value);
    await this.save();
  }

  async rename(names: NewNames): Promise<void> {
    if (moveRecords(this, names)) await this.save();
  }

  save(): Promise<void> {
    this.#next ??= this.#writing.then(() => {
      this.#next = null;
      return this.#write();
    });
    this.#writing = this.#next.catch(() => undefined); // The caller gets the error.
    return this.#next;
  }

  /** Waits for the writes that were asked for. */
  async close(): Promise<void> {
    await this.#writing;
  }

  async #read(): Promise<void> {
    const {most, read, unwrap = (file) => file} = this.#format;
    const all = unwrap(JSON.parse(await readFile(this.#path, 'utf8')) as Record<string, unknown>);
    if (typeof all !== 'object' || all === null) return;
    for (const [key, stored] of Object.entries(all).slice(-most)) {
      const value = read(stored);
      if (value !== null && !this.has(key)) this.put(key, value);
    }
  }

  async #write(): Promise<void> {
    const {print = (all) => `${JSON.stringify(all, null, 1)}\n`, isDurable = false} = this.#format;
    const [path, text] = [this.#path, print(Object.fromEntries(this))];
    if (isDurable) return replaceFile(path, text);
    await replaceFile(path, text, {sync: 'nothing'}).catch(() => undefined);
  }
}
