/**
 * Keeps a history of the replication lag (the age of each replica) over the last few days. It is
 * only displayed, and no decision depends on it. So it is saved rarely, and a crash may lose the
 * last few minutes.
 */

import {readFile, rename, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {lagHoursMax, withCopy, type LagHour} from '../../base/common/lag-trace.ts';
import {moveRecords, type NewNames} from '../../base/common/new-names.ts';

const fileName = 'lags.json';
/**
 * Maximum number of replicas that are recorded, one per resource and receiver. Above this limit,
 * the oldest entries are removed.
 */
const keysMax = 512;
/** Minimum pause between two writes, ms. */
const restMs = 600_000;

type Row = readonly [hour: number, worstS: number, asOfS: number];

export class LagHistory {
  readonly #path: string;
  readonly #hours = new Map<string, readonly LagHour[]>();
  #timer: NodeJS.Timeout | null = null;

  constructor(directory: string) {
    this.#path = join(directory, fileName);
  }

  /** Loads the history. A file that can not be read counts as empty. */
  async load(): Promise<void> {
    try {
      const data: unknown = JSON.parse(await readFile(this.#path, 'utf8'));
      if (typeof data !== 'object' || data === null) return;
      for (const [key, rows] of Object.entries(data).slice(-keysMax)) {
        if (!Array.isArray(rows)) continue;
        const hours = rows.filter(isRow).slice(-lagHoursMax);
        this.#hours.set(
          key,
          hours.map(([hour, worstS, asOfS]) => ({hour, worstS, asOfS})),
        );
      }
    } catch {
      // This is the first start, or the file is damaged. Start with an empty history.
    }
  }

  of(key: string): readonly LagHour[] {
    return this.#hours.get(key) ?? [];
  }

  note(key: string, copy: {readonly atMs: number; readonly asOfMs: number}): void {
    const hours = withCopy(this.of(key), copy);
    this.#hours.delete(key);
    this.#hours.set(key, hours);
    for (const oldest of this.#hours.keys()) {
      if (this.#hours.size <= keysMax) break;
      this.#hours.delete(oldest);
    }
    this.#timer ??= setTimeout(() => void this.#write(), restMs).unref();
  }

  rename(names: NewNames): void {
    if (!moveRecords(this.#hours, names)) return;
    this.#timer ??= setTimeout(() => void this.#write(), restMs).unref();
  }

  async close(): Promise<void> {
    if (this.#timer !== null) await this.#write();
  }

  async #write(): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const rows = [...this.#hours].map(([key, hours]) => [
      key,
      hours.map(({hour, worstS, asOfS}): Row => [hour, worstS, asOfS]),
    ]);
    try {
      const temporary = `${this.#path}.tmp`;
      await writeFile(temporary, JSON.stringify(Object.fromEntries(rows)), {mode: 0o600});
      await rename(temporary, this.#path);
    } catch {
      // A failed write is not reported here. The journal is on the same disk and reports the error.
    }
  }
}

function isRow(value: unknown): value is Row {
  return Array.isArray(value) && value.length === 3 && value.every(Number.isSafeInteger);
}
