/**
 * Saves the latest status to a file, so that clients can show it, with its age, while no daemon is
 * running. No decision depends on this file.
 *
 * It is rewritten about 2 s after a change, and otherwise every 60 s. On a cluster where building
 * the status is slow, it is rewritten less often.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {stat} from 'node:fs/promises';
import {join} from 'node:path';
import {inGroups, jsonPieces} from '../../operator/control/json-pieces.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

export const viewFileName = 'last-view.json';

/**
 * Limits the cost of this file to 2 % of the daemon's time: the pause after a write is 50 times the
 * time that it took to build the status.
 */
const pauseFactor = 50;
/** The status is created and written in chunks of about this many characters. */
const groupChars = 256 * 1_024;

/** Returns the wall-clock time at which the status was last saved, or null if that is unknown. */
export async function viewSavedMs(directory: string): Promise<number | null> {
  const found = await stat(join(directory, viewFileName)).catch(() => null);
  return found?.mtimeMs ?? null;
}

export class ViewFile {
  readonly #path: string;
  readonly #view: () => DaemonView;
  readonly #minMs: number;
  #pauseMs: number;
  #timer: NodeJS.Timeout | null = null;
  #writing: Promise<void> = Promise.resolve();
  #refresh: NodeJS.Timeout | null = null;

  constructor(
    directory: string,
    view: () => DaemonView,
    pauses: {readonly minMs: number; readonly maxMs: number} = {minMs: 2_000, maxMs: 60_000},
  ) {
    this.#path = join(directory, viewFileName);
    this.#view = view;
    this.#minMs = pauses.minMs;
    this.#pauseMs = pauses.minMs;
    this.#refresh = setInterval(() => this.changed(), pauses.maxMs);
    this.changed();
  }

  /** Call this after a change. The file is then replaced within a few seconds. */
  changed(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      this.#writing = this.#writing.then(() => this.#write());
    }, this.#pauseMs);
  }

  /** Writes the final status at shutdown. It shows which services the daemon left running. */
  async close(): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#refresh !== null) clearInterval(this.#refresh);
    this.#timer = null;
    this.#refresh = null;
    await this.#writing;
    await this.#write();
  }

  async #write(): Promise<void> {
    try {
      await replaceFile(this.#path, this.#texts(), {sync: 'nothing'});
    } catch {
      // A failed write is not reported here. The journal is on the same disk and reports the error.
    }
  }

  /** Yields the status text in chunks, so that the event loop can run between them. */
  *#texts(): Generator<string, void> {
    let sinceMs = performance.now();
    let keptMs = 0;
    for (const text of inGroups(jsonPieces(this.#view()), groupChars)) {
      keptMs += performance.now() - sinceMs;
      yield text;
      sinceMs = performance.now();
    }
    this.#pauseMs = Math.max(this.#minMs, pauseFactor * keptMs);
    yield '\n';
  }
}
