/**
 * Saves the deadlines at which the guard must suspend or stop each service, so that a restart of
 * both the daemon and the guard does not extend the node's lease.
 *
 * The file is in the run directory. The daemon writes it, and so does the guard while no daemon is
 * connected. Only its first line counts, so that one write in place replaces it, and a process that
 * is killed leaves either the old line or the new one.
 */

import {closeSync, constants, openSync, rmSync, statfsSync, writeFileSync} from 'node:fs';
import {readFile, rm, writeFile} from 'node:fs/promises';
import {isTmpfs} from '../../base/os/tmpfs.ts';
import type {SavedDeadlines} from '../types.ts';

type Line = Partial<SavedDeadlines & {readonly bootId: string}>;

const inPlace = {flag: constants.O_WRONLY | constants.O_CREAT, mode: 0o600};

/** Reads and writes the file `deadlines`. Its line includes the boot id. */
export class DeadlinesFile {
  readonly #path: string;
  readonly #bootId: string;
  readonly #isInMemory: boolean;
  /** The line that is waiting for the write in progress to finish. A newer line replaces it. */
  #next: string | null = null;
  #writing = Promise.resolve();

  constructor(run: string, bootId: string) {
    this.#path = `${run}/deadlines`;
    this.#bootId = bootId;
    this.#isInMemory = isInMemory(run);
  }

  /** Resolves when all earlier calls of `write` have taken effect, or have failed. */
  get written(): Promise<void> {
    return this.#writing;
  }

  /**
   * Returns the saved deadlines, or null if the file is missing, damaged, or from an earlier boot.
   */
  async read(): Promise<SavedDeadlines | null> {
    const text = await readFile(this.#path, 'utf8').catch(() => '');
    try {
      return validDeadlinesOf(JSON.parse(text.split('\n', 1)[0]!) as Line, this.#bootId);
    } catch {
      return null;
    }
  }

  /**
   * Writes at once on a tmpfs, and otherwise in the background, because a disk may hang. If the
   * write fails, the file is removed, so that the next daemon does not trust an outdated one.
   */
  write(saved: SavedDeadlines): void {
    const line = `${JSON.stringify({bootId: this.#bootId, ...saved})}\n`;
    if (this.#isInMemory) return this.#writeNow(line);
    if (this.#next === null) this.#writing = this.#writing.then(() => this.#writeNext());
    this.#next = line;
  }

  /** Writes the line synchronously, and removes the file if that fails. */
  #writeNow(line: string): void {
    try {
      const fd = openSync(this.#path, inPlace.flag, inPlace.mode);
      try {
        writeFileSync(fd, line);
      } finally {
        closeSync(fd);
      }
    } catch {
      try {
        rmSync(this.#path, {force: true});
      } catch {
        // Nothing more can be done here, and the running guard still enforces the deadlines.
      }
    }
  }

  /** Writes the waiting line in the background, and removes the file if that fails. */
  async #writeNext(): Promise<void> {
    const line = this.#next!;
    this.#next = null;
    await writeFile(this.#path, line, inPlace)
      .catch(() => rm(this.#path, {force: true}))
      .catch(() => undefined);
  }
}

/** Returns true if the directory is known to be on a tmpfs. */
function isInMemory(directory: string): boolean {
  try {
    return isTmpfs(statfsSync(directory));
  } catch {
    return false;
  }
}

/** Returns the deadlines in the line, or null if it is malformed or from another boot. */
function validDeadlinesOf(line: Line, bootId: string): SavedDeadlines | null {
  const {deadlines, isAlone} = line;
  if (line.bootId !== bootId || !Array.isArray(deadlines)) return null;
  const isValid = (one: {service?: unknown; endMs?: unknown} | null): boolean =>
    typeof one?.service === 'string' && Number.isFinite(one.endMs);
  return deadlines.every(isValid) ? {deadlines, isAlone: isAlone === true} : null;
}
