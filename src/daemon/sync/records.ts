/**
 * Remembers the checksum of a service's configuration files from when they were last sent or
 * received. A different checksum later means that somebody has edited the files on this node. If
 * the record is lost, the next sync falls back to modification times, and the newer files win.
 */

import {readFile, rename, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {servicesMax} from '../../base/common/limits.ts';

const fileName = 'sync.json';

export class SyncRecords {
  readonly #path: string;
  readonly #sums = new Map<string, string>();
  #writing: Promise<void> = Promise.resolve();

  constructor(state: string) {
    this.#path = join(state, fileName);
  }

  async load(): Promise<void> {
    try {
      const data: unknown = JSON.parse(await readFile(this.#path, 'utf8'));
      if (typeof data !== 'object' || data === null) return;
      for (const [service, sum] of Object.entries(data).slice(0, servicesMax)) {
        if (typeof sum === 'string') this.#sums.set(service, sum);
      }
    } catch {
      // This is the first start, or the file is damaged. So no earlier checksums are known.
    }
  }

  of(service: string): string | null {
    return this.#sums.get(service) ?? null;
  }

  async note(service: string, sum: string): Promise<void> {
    if (this.#sums.get(service) === sum) return;
    this.#sums.delete(service);
    this.#sums.set(service, sum);
    for (const oldest of this.#sums.keys()) {
      if (this.#sums.size <= servicesMax) break;
      this.#sums.delete(oldest);
    }
    this.#writing = this.#writing.then(() => this.#write());
    await this.#writing;
  }

  async #write(): Promise<void> {
    try {
      const text = `${JSON.stringify(Object.fromEntries(this.#sums), null, 1)}\n`;
      await writeFile(`${this.#path}.tmp`, text, {mode: 0o600});
      await rename(`${this.#path}.tmp`, this.#path);
    } catch {
      // Ignore the error. At worst, the next sync will need --force.
    }
  }
}
