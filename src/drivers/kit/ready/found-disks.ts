/**
 * Only the disks themselves say which volume group, array or pool they belong to. So a program
 * searches them once. As long as all that it has found are there, later checks read no disk.
 */

import type {ResourceConfig} from '../../../config/types.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {identify} from '../device-identity.ts';
import {isFault, ready, statMs} from './answers.ts';
import {judgePath} from './paths.ts';
import {unlessStacked} from './provided.ts';
import type {Act} from '../act.ts';

/** Returns the disks, or the answer if there are none to use. */
type Search = () => Promise<readonly string[] | Readiness>;

export class FoundDisks {
  /** A reload makes new resources, and so a new search. */
  readonly #found = new WeakMap<ResourceConfig, readonly string[]>();

  forget(resource: ResourceConfig): void {
    this.#found.delete(resource);
  }

  ready(act: Act, name: string, search: Search): Promise<Readiness> {
    const {resource} = act;
    return unlessStacked(act, async () => {
      const known = this.#found.get(resource) ?? [];
      const disks = known.length > 0 && (await areThere(known)) ? known : await search();
      if ('word' in disks) {
        this.forget(resource);
        return disks;
      }
      this.#found.set(resource, disks);
      return ready(`${name} is visible${disks.length === 0 ? '' : ` on ${disks.join(' ')}`}`);
    });
  }
}

async function areThere(disks: readonly string[]): Promise<boolean> {
  for (const disk of disks) {
    if (isFault(judgePath(disk, await identify(disk, statMs), 'device or file'))) return false;
  }
  return true;
}
