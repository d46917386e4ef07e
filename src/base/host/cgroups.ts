/**
 * Makes and removes the cgroups of this node's services. No controller is switched on, so the
 * groups limit nothing, and the daemon may stay in the group above them.
 */

import {existsSync} from 'node:fs';
import {mkdir, readdir, rmdir, writeFile} from 'node:fs/promises';
import {dirname} from 'node:path';
import {faultOf} from './boot-folder.ts';
import {baseRecord, findBase, leaveServices, type NodePlaces} from './cgroup-place.ts';
import {attempt} from './faults.ts';
import {pidsInGroup} from './process-set.ts';
import {replaceFile} from './replace-file.ts';

export class Cgroups {
  readonly #places: NodePlaces;
  #base: string | null | undefined;
  #recorded: Promise<void> | null = null;
  /** For each group, how many commands are about to enter it or run in it. */
  readonly #users = new Map<string, number>();
  readonly #removals = new Map<string, Promise<void>>();

  constructor(places: NodePlaces) {
    this.#places = places;
    attempt(
      'leaving the cgroup of a service',
      () => leaveServices(places),
      () => undefined,
    );
  }

  /** The directory of a group of a service, whether it exists or not. Null without cgroups. */
  pathOf(service: string, name: string): string | null {
    if (this.#base === undefined) this.#base = findBase(this.#places);
    // With the suffix, no service has the name of a file of the kernel, such as `tasks`.
    return this.#base === null ? null : `${this.#base}/${service}.svc/${name}`;
  }

  /**
   * Keeps the group in existence during `work`, and removes it afterwards if it is empty. `work`
   * is told why the group could not be made, or null.
   */
  async within<Value>(
    group: string,
    work: (fault: string | null) => Promise<Value>,
  ): Promise<Value> {
    this.#users.set(group, (this.#users.get(group) ?? 0) + 1);
    try {
      return await work(await this.#make(group));
    } finally {
      const others = this.#users.get(group)! - 1;
      if (others > 0) this.#users.set(group, others);
      else this.#users.delete(group);
      void this.prune(group);
    }
  }

  /** Moves all processes, also those that are forked meanwhile. Rejects if some stay. */
  async move(source: string, target: string): Promise<void> {
    if (pidsInGroup(source).length === 0) return;
    await this.gather(target, async () => pidsInGroup(source));
    await this.prune(source);
  }

  /** Moves the processes that `outside` lists, until it lists none. Rejects if some stay. */
  gather(target: string, outside: () => Promise<readonly number[]>): Promise<void> {
    const roundsMax = 20;
    return this.within(target, async (fault) => {
      if (fault !== null) throw new Error(fault);
      for (let round = 0; ; round += 1) {
        const pids = await outside();
        if (pids.length === 0) return;
        if (round === roundsMax) throw new Error(`processes stay outside of ${target}`);
        // A write fails if the process has ended, and then the next round does not list it.
        for (const pid of pids.filter((one) => one > 0)) {
          await writeFile(`${target}/cgroup.procs`, `${pid}`).catch(() => undefined);
        }
      }
    });
  }

  /** Removes the group, that of its service and that of the node, as far as they are empty. */
  prune(group: string): Promise<void> {
    if (this.#users.has(group)) return Promise.resolve();
    const removal =
      this.#removals.get(group) ?? removeEmpty(group).finally(() => this.#removals.delete(group));
    this.#removals.set(group, removal);
    return removal;
  }

  async #make(group: string): Promise<string | null> {
    this.#recorded ??= this.#record();
    await Promise.all([this.#recorded, this.#removals.get(group)]);
    try {
      await mkdir(group, {recursive: true, mode: 0o755});
      return null;
    } catch (error) {
      return faultOf(group, error);
    }
  }

  async #record(): Promise<void> {
    const file = baseRecord(this.#places);
    try {
      await mkdir(dirname(file), {recursive: true, mode: 0o700});
      await replaceFile(file, `${this.#base}\n`, {sync: 'nothing', isShared: true});
    } catch {
      // A process in the daemon's cgroup finds the place without it. The next start tries again.
      this.#recorded = null;
    }
  }
}

async function removeEmpty(group: string): Promise<void> {
  try {
    if (!existsSync(group) || pidsInGroup(group).length > 0) return;
    await rmdir(group).catch(() => removeTree(group));
    await rmdir(dirname(group));
    await rmdir(dirname(dirname(group)));
  } catch {
    // The group does not exist, or the kernel refuses because it is still in use.
  }
}

/** A program may have made groups of its own. */
async function removeTree(group: string): Promise<void> {
  for (const one of await readdir(group, {withFileTypes: true})) {
    if (one.isDirectory()) await removeTree(`${group}/${one.name}`);
  }
  await rmdir(group);
}
