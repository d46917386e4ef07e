/**
 * Tells whether a cgroup still has all that the start of its resource left there. If a server was
 * restarted by hand, it runs outside of the group, while a helper may keep the group populated. So
 * the trees of processes are counted: a program that replaces itself inside the group keeps one.
 */

import {readFile, rm, writeFile} from 'node:fs/promises';
import {system} from '../../base/os/system.ts';
import type {BootFolder} from '../../base/host/boot-folder.ts';

export class ProcessTrees {
  readonly #folder: BootFolder;
  /** How many trees each start has left. More than one is saved for the next daemon. */
  readonly #counts = new Map<string, number>();

  constructor(folder: BootFolder) {
    this.#folder = folder;
  }

  /** Call it when the resource is first seen up after its start. */
  note(key: string, pids: readonly number[]): Promise<void> {
    return this.#keep(key, pids.length > 1 ? Math.max(1, countTrees(pids)) : 1);
  }

  async #keep(key: string, count: number): Promise<void> {
    this.#counts.set(key, count);
    try {
      const file = await this.#fileOf(key);
      await (count > 1 ? writeFile(file, `${count}\n`, {mode: 0o600}) : rm(file, {force: true}));
    } catch {
      // Only the next daemon misses it, and then takes any process for the whole.
    }
  }

  /** How many trees the start has left. 1 if that is not known. */
  async #countOf(key: string): Promise<number> {
    if (!this.#counts.has(key)) {
      const saved = await this.#fileOf(key)
        .then((file) => readFile(file, 'utf8'))
        .catch(() => '');
      if (!this.#counts.has(key)) this.#counts.set(key, Number(saved) || 1);
    }
    return this.#counts.get(key)!;
  }

  /** The processes are counted at the call, however long the saved count takes to read. */
  async hasAll(key: string, pids: readonly number[]): Promise<boolean> {
    const isOneEnough = this.#counts.get(key) === 1 || pids.length <= 1;
    const trees = isOneEnough ? Math.min(1, pids.length) : Math.max(1, countTrees(pids));
    return trees >= (await this.#countOf(key));
  }

  /** The resource `to` has taken the processes of `from`. */
  async pass(from: string, to: string): Promise<void> {
    await this.#keep(to, await this.#countOf(from));
  }

  async #fileOf(key: string): Promise<string> {
    return `${await this.#folder.path()}/${key.replace('/', '.')}`;
  }
}

/** The number of processes whose parent is not among them. */
function countTrees(pids: readonly number[]): number {
  const members = new Set(pids);
  return pids.filter((pid) => {
    try {
      const one = system.processes.atOnce.factsOf(pid);
      return one !== null && !members.has(one.parent);
    } catch {
      return false; // It can not be read.
    }
  }).length;
}
