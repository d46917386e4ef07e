/**
 * A folder for data that is valid until the next boot. It is below the state directory, because
 * systemd empties the run directory when the daemon ends. Its name contains the boot id, so data
 * from before a reboot is never used.
 */

import {mkdir, readdir, rm} from 'node:fs/promises';
import {readBootId} from './boot-id.ts';

export class BootFolder {
  readonly #state: string;
  readonly #base: string;
  #path: Promise<string> | null = null;

  /** `state` is the state directory. If it is undefined, the default directory is used. */
  constructor(state: string | undefined, name: string) {
    this.#state = state ?? '/var/lib/ha';
    this.#base = `${this.#state}/${name}`;
  }

  /**
   * Creates the folder if needed and resolves to its path. Rejects with a readable error if that
   * fails.
   */
  path(): Promise<string> {
    this.#path ??= this.#make().catch((error: unknown) => {
      this.#path = null; // If the folder could not be created, the next caller tries again.
      throw error;
    });
    return this.#path;
  }

  async #make(): Promise<string> {
    const boot = await readBootId({state: this.#state});
    if (!boot.ok) throw new Error(boot.error.message);
    const path = `${this.#base}/${boot.value}`;
    try {
      await mkdir(path, {recursive: true, mode: 0o700});
      for (const name of await readdir(this.#base)) {
        if (name !== boot.value) await rm(`${this.#base}/${name}`, {recursive: true, force: true});
      }
      return path;
    } catch (error) {
      throw new Error(faultOf(path, error), {cause: error});
    }
  }
}

/** Formats an error as `/var/lib/ha/apps: ENOSPC`. */
export function faultOf(path: string, error: unknown): string {
  return `${path}: ${(error as NodeJS.ErrnoException).code ?? (error as Error).message}`;
}
