/**
 * Finds a server again that somebody else has restarted, as logrotate does: it then runs in the
 * cgroup of that caller. It is known by its program and its arguments, and only if no other process
 * has the same.
 */

import {groupAround} from '../../base/os/linux/foreign-group.ts';
import type {ProcessFacts} from '../../base/os/parts/processes.ts';
import {system} from '../../base/os/system.ts';
import {firstOf} from '../../base/host/find-processes.ts';
import {exists, isSame} from '../../base/host/process-facts.ts';
import {pidsInGroup} from '../../base/host/process-set.ts';
import {readEach} from '../../base/os/read-each.ts';

/** The first process of a tree. */
interface Root extends ProcessFacts {
  readonly command: string;
}

/** A search reads the whole table of processes. So many in a row may fail. */
const searchesMax = 3;

export class Strays {
  readonly #known = new Map<string, {readonly roots: readonly Root[]; searches: number}>();

  /** Call it while the resource is up, and `pids` are all its processes. */
  async learn(key: string, pids: readonly number[]): Promise<void> {
    const before = this.#known.get(key)?.roots.map(({pid}) => pid) ?? [];
    const isAlike = before.length > 0 && before.every((pid) => pids.includes(pid));
    const facts = await readEach(isAlike ? before : pids, (pid) => system.processes.factsOf(pid));
    // A program may change its arguments, so they are read each time.
    const roots = await readEach(firstOf(facts), async (one) => ({
      ...one,
      command: await commandOf(one),
    }));
    // The restart may have begun meanwhile.
    const isComplete = roots.length >= Math.max(1, isAlike ? before.length : 0);
    if (isComplete && roots.every(({command}) => command !== '')) {
      this.#known.set(key, {roots, searches: 0});
    }
  }

  forget(key: string): void {
    this.#known.delete(key);
  }

  /**
   * Call it while the resource is up, although processes are missing. Returns the first processes
   * of the trees that have replaced them: of all, or of none.
   */
  async find(key: string): Promise<readonly number[]> {
    const known = this.#known.get(key);
    if (known === undefined || (known.searches += 1) > searchesMax) return [];
    const table = (await system.processes.list('none')).filter(exists);
    const lost = known.roots.filter((root) => !table.some((one) => isSame(one, root)));
    const heirs = await Promise.all(lost.map((root) => heirOf(root, table)));
    return heirs.every((pid) => pid !== null) ? heirs : [];
  }
}

/** Empty if it is unknown. Reading the arguments of a process that waits for a device may block. */
async function commandOf({pid, state}: ProcessFacts): Promise<string> {
  const words = state === 'D' ? null : await system.processes.wordsOf(pid);
  const exe = system.processes.exeOf(pid).replace(/ \(deleted\)$/, '');
  return words === null || exe === '' ? '' : [exe, ...words].join('\0');
}

async function heirOf(root: Root, table: readonly ProcessFacts[]): Promise<number | null> {
  const later = table.filter(({name, started}) => name === root.name && started >= root.started);
  const alike = await readEach(later, async (one) => {
    const command = await commandOf(one);
    const isOwned = (await groupAround(one.pid, (name) => name.endsWith('.svc'))) !== null;
    return isOwned || (command !== '' && command !== root.command) ? null : {...one, command};
  });
  const [one, second] = firstOf(alike);
  if (one === undefined || second !== undefined) return null;
  const isIt = (await commandOf(one)) === root.command;
  return isIt && !(await isSupervised(one, root, table)) ? one.pid : null;
}

/** True if another manager would start it again: its parent, or systemd for a unit of its own. */
async function isSupervised(
  one: ProcessFacts,
  root: Root,
  table: readonly ProcessFacts[],
): Promise<boolean> {
  if (one.parent !== 1 && one.parent !== root.parent) return true;
  const unit = await groupAround(one.pid, (name) => name.endsWith('.service'));
  const tree = treeOf([one.pid], table);
  return unit !== null && pidsInGroup(unit).every((pid) => tree.includes(pid));
}

/** The processes and all that descend from them, the parents first. */
export function treeOf(pids: readonly number[], table: readonly ProcessFacts[]): readonly number[] {
  const tree = new Set(pids);
  for (const pid of tree) for (const one of table) if (one.parent === pid) tree.add(one.pid);
  return [...tree];
}
