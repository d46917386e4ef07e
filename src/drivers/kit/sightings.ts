/**
 * Remembers the resources that were seen up while their cgroup did not hold the program, until
 * their end is proved. The next daemon and the guard's stop read the same files.
 */

import type {ProcessId} from '../../base/common/kill-target.ts';
import {readFile, rm, writeFile} from 'node:fs/promises';
import type {Client} from '../../base/common/clients.ts';
import {parseJson} from '../../base/common/fields.ts';
import type {BootFolder} from '../../base/host/boot-folder.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

export interface Sighting {
  /** The first processes of the program, if they were found by their marks. */
  readonly roots: readonly ProcessId[];
  readonly client?: Client;
  /** Set if the client had to be killed while it waited for the end of the work. */
  readonly isCut?: true;
}

/** The program ran, and nothing is known of its processes. */
export const outOfSight: Sighting = {roots: []};

/** Neither a probe nor a stop waits longer for the state directory, ms. */
export const sightMsMax = 500;

export class Sightings {
  readonly #folder: BootFolder;
  readonly #known = new Map<string, Sighting | null>();
  /** The last write of each resource, until it has succeeded. */
  readonly #unsaved = new Map<string, Promise<void> | 'failed'>();

  constructor(folder: BootFolder) {
    this.#folder = folder;
  }

  /**
   * With `isFresh` it learns what another process has saved. A file that is damaged, or does not
   * answer, counts as `outOfSight`.
   */
  async read(key: string, {isFresh = false} = {}): Promise<Sighting | null> {
    const before = this.#known.get(key);
    if (before !== undefined && (!isFresh || this.#unsaved.has(key))) return before;
    const saved = await Deadline.in(sightMsMax).race(this.#load(key), undefined);
    if (saved !== undefined && this.#known.get(key) === before) this.#known.set(key, saved);
    return this.#known.has(key) ? this.#known.get(key)! : outOfSight;
  }

  /** It counts at once. A write that has failed is repeated by the next call. */
  keep(key: string, sighting: Sighting | null): void {
    const last = this.#unsaved.get(key);
    const isSame = JSON.stringify(sighting) === JSON.stringify(this.#known.get(key));
    if (isSame && last !== 'failed') return;
    this.#known.set(key, sighting);
    const write: Promise<void> = Promise.resolve(last)
      .then(() => this.#save(key, sighting))
      .then(
        () => void (this.#unsaved.get(key) === write && this.#unsaved.delete(key)),
        () => void (this.#unsaved.get(key) === write && this.#unsaved.set(key, 'failed')),
      );
    this.#unsaved.set(key, write);
  }

  async #load(key: string): Promise<Sighting | null | undefined> {
    try {
      const saved = parseJson(await readFile(await this.#fileOf(key), 'utf8')) as Sighting | null;
      const isWhole = saved?.roots.every(({pid}) => Number.isInteger(pid)) === true;
      return isWhole ? saved : outOfSight;
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'ENOENT' ? null : undefined;
    }
  }

  async #save(key: string, sighting: Sighting | null): Promise<void> {
    const file = await this.#fileOf(key);
    if (sighting === null) return rm(file, {force: true});
    // A full disk usually still takes the empty file, which says the most important part.
    await writeFile(file, '', {mode: 0o600, flag: 'a'});
    await replaceFile(file, `${JSON.stringify(sighting)}\n`, {sync: 'nothing'});
  }

  async #fileOf(key: string): Promise<string> {
    return `${await this.#folder.path()}/${key.replace('/', '.')}:seen`;
  }
}
