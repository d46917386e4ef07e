/**
 * Remembers which start launchers a running resource has called, so that a start can call those
 * that were added since. A stop and a reboot end the record.
 */

import {rm} from 'node:fs/promises';
import {textOf} from '../os/linux/file-text.ts';
import {BootFolder} from './boot-folder.ts';
import {replaceFile} from './replace-file.ts';

export interface Called {
  readonly folder: string;
  readonly names: readonly string[];
}

/** The record is a convenience: if it is lost, no launcher counts as new. */
export class CalledLaunchers {
  readonly #folder: BootFolder | null;

  constructor(state: string | undefined) {
    this.#folder = state === undefined ? null : new BootFolder(state, 'launchers');
  }

  /** Null if nothing is known. */
  async read(service: string, rid: string): Promise<Called | null> {
    const path = await this.#pathOf(service, rid);
    const [folder, ...names] = ((path === null ? null : await textOf(path)) ?? '').split('\n');
    return folder === undefined || folder === '' ? null : {folder, names};
  }

  async write(service: string, rid: string, called: Called | null): Promise<void> {
    const path = await this.#pathOf(service, rid);
    if (path === null) return;
    const forget = (): Promise<void> => rm(path, {force: true}).catch(() => undefined);
    if (called === null) return forget();
    const text = [called.folder, ...called.names].join('\n');
    await replaceFile(path, text, {sync: 'content'}).catch(forget);
  }

  async #pathOf(service: string, rid: string): Promise<string | null> {
    const folder = (await this.#folder?.path().catch(() => null)) ?? null;
    return folder === null ? null : `${folder}/${service}.${rid}`;
  }
}
