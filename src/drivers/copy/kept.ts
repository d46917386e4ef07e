/** Lists the old data that rsync and btrfs have set aside on this node, and measures its size. */

import {readdir} from 'node:fs/promises';
import {join} from 'node:path';
import type {KeptCopy} from '../../base/common/overwrite.ts';
import {apart} from '../../base/host/faults.ts';
import {inTime} from '../../base/host/in-time.ts';
import {run} from '../../base/host/run.ts';
import {succeeded} from '../kit.ts';

/** The time limits for reading a directory and for measuring a tree, ms. */
const listMs = 2_000;
const measureMs = 600_000;
/** A transfer may still be filling a new directory, so it is measured again, ever less often. */
const restMsMin = 30_000;
const restMsMax = 86_400_000;

/** Returns the names in a directory. There are none if it is missing or does not answer. */
export function namesOf(folder: string): Promise<readonly string[]> {
  const list = (): Promise<readonly string[]> => readdir(folder).catch(() => []);
  return inTime({name: `list ${folder}`, deadlineMs: listMs, late: []}, list);
}

/** Returns the space that a tree occupies, or null if it could not be measured. */
export async function bytesOf(path: string, deadlineMs: number): Promise<number | null> {
  const result = await run({argv: ['du', '-sk', path], deadlineMs});
  const kibibytes = /^\d+/.exec(result.stdout)?.[0];
  return succeeded(result) && kibibytes ? Number(kibibytes) * 1_024 : null;
}

interface Size {
  bytes: number | null;
  dueMs: number;
  restMs: number;
}

export class KeptCopies {
  /** The sizes of the copies in each folder, by their names. */
  readonly #sizes = new Map<string, ReadonlyMap<string, Size>>();
  #isMeasuring = false;

  /**
   * Describes the directories `names` in `folder`, except empty ones. This does not wait for a
   * size, which a later call reports.
   */
  async describe(folder: string, names: readonly string[]): Promise<readonly KeptCopy[]> {
    const sizes = new Map<string, Size>();
    for (const name of names.toSorted()) {
      if ((await namesOf(join(folder, name))).length === 0) continue;
      const fresh = {bytes: null, dueMs: 0, restMs: restMsMin};
      sizes.set(name, this.#sizes.get(folder)?.get(name) ?? fresh);
    }
    if (sizes.size === 0) this.#sizes.delete(folder);
    else this.#sizes.set(folder, sizes);
    if (sizes.size > 0) apart('measuring kept data', () => this.#measure(folder, sizes));
    return [...sizes].map(([name, {bytes}]) => ({paths: [join(folder, name)], bytes}));
  }

  async #measure(folder: string, sizes: ReadonlyMap<string, Size>): Promise<void> {
    if (this.#isMeasuring) return;
    this.#isMeasuring = true;
    for (const [name, size] of sizes) {
      if (size.dueMs > performance.now()) continue;
      size.bytes = (await bytesOf(join(folder, name), measureMs)) ?? size.bytes;
      size.dueMs = performance.now() + size.restMs;
      size.restMs = Math.min(restMsMax, 2 * size.restMs);
    }
    this.#isMeasuring = false;
  }
}
