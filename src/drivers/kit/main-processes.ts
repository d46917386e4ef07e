/**
 * The main processes of a resource: the first of each tree that its start has left in the cgroup.
 * The resource is held only while they are there. If somebody else restarts the server, as
 * logrotate does, it runs in the cgroup of that caller, while an orphan may keep ours populated.
 */

import {readFile, writeFile} from 'node:fs/promises';
import type {ProcessId} from '../../base/common/kill-target.ts';
import type {BootFolder} from '../../base/host/boot-folder.ts';
import {firstOf} from '../../base/host/find-processes.ts';
import {exists} from '../../base/host/process-facts.ts';
import {pidsInGroup} from '../../base/host/process-set.ts';
import {groupAround} from '../../base/os/linux/foreign-group.ts';
import type {ProcessFacts} from '../../base/os/parts/processes.ts';
import {readEach} from '../../base/os/read-each.ts';
import {system} from '../../base/os/system.ts';

type Main = Pick<ProcessFacts, 'pid' | 'started' | 'name' | 'parent'>;

interface Known {
  /** Empty until the resource is seen up. */
  readonly mains: readonly Main[];
  /** Until then: how many trees the group must have. Release 0.4 has saved only this number. */
  readonly count: number;
  /** By pid. Arguments may hold secrets, so they are not saved. */
  readonly commands: Map<number, string>;
  /** When one of them was first found missing, and how often its successor was searched since. */
  lostMs: number;
  searches: number;
}

/** What a probe that says "up" leads to. */
interface Sight {
  readonly beganMs: number;
  pids(): readonly number[];
  /** Moves these processes and their children into the cgroup. */
  adopt(pids: readonly number[]): Promise<void>;
}

/** A search reads the whole table of processes. So many in a row may fail. */
const searchesMax = 3;

function knownAs(mains: readonly Main[], count = 1): Known {
  return {mains, count, commands: new Map(), lostMs: Infinity, searches: 0};
}

export class MainProcesses {
  readonly #folder: BootFolder;
  readonly #known = new Map<string, Known>();

  constructor(folder: BootFolder) {
    this.#folder = folder;
  }

  /** Call it when an action begins that may replace them. */
  forget(key: string): void {
    this.#known.set(key, knownAs([]));
  }

  /** Null unless all of them are among `pids`. Empty if they are not known yet. */
  async among(key: string, pids: readonly number[]): Promise<readonly ProcessId[] | null> {
    const nowMs = performance.now();
    const known = await this.#read(key);
    const {mains, count} = known;
    const hasTrees = count === 1 ? pids.length > 0 : rootsOf(pids).length >= count;
    if (hasTrees && mains.every(({pid}) => pids.includes(pid)))
      return mains.map(({pid, started}) => ({pid, started}));
    known.lostMs = Math.min(known.lostMs, nowMs);
    return null;
  }

  /** Learns them, or finds those that have replaced them. */
  async follow(key: string, sight: Sight): Promise<void> {
    const pids = sight.pids();
    const isWhole = (await this.among(key, pids)) !== null;
    const known = await this.#read(key);
    if (isWhole) {
      const first = known.mains.length === 0 ? this.#keep(key, rootsOf(pids)) : null;
      await learnCommands(this.#known.get(key)!);
      return void (await first);
    }
    if (known.mains.length === 0 || (known.searches += 1) > searchesMax) return;
    const next = await successorsOf(known, sight);
    if (next !== null && this.#known.get(key) === known) await this.#keep(key, next);
  }

  /** The resource `to` has taken the processes of `from`. */
  async pass(from: string, to: string): Promise<void> {
    await this.#keep(to, (await this.#read(from)).mains);
  }

  async #keep(key: string, found: readonly Main[]): Promise<void> {
    const mains = found.map(({pid, started, name, parent}) => ({pid, started, name, parent}));
    this.#known.set(key, knownAs(mains));
    try {
      await writeFile(await this.#fileOf(key), `${JSON.stringify(mains)}\n`, {mode: 0o600});
    } catch {
      // Only the next daemon misses it, and then takes what it finds for the whole.
    }
  }

  async #read(key: string): Promise<Known> {
    if (!this.#known.has(key)) {
      const saved = await this.#fileOf(key)
        .then(async (file) => parse(await readFile(file, 'utf8')))
        .catch(() => knownAs([]));
      if (!this.#known.has(key)) this.#known.set(key, saved);
    }
    return this.#known.get(key)!;
  }

  async #fileOf(key: string): Promise<string> {
    return `${await this.#folder.path()}/${key.replace('/', '.')}`;
  }
}

/** Throws if the text is damaged. */
function parse(text: string): Known {
  const saved = JSON.parse(text) as number | readonly Main[];
  if (typeof saved === 'number') return knownAs([], saved);
  return knownAs(saved.filter(({pid, started}) => [pid, started].every(Number.isInteger)));
}

/** The processes whose parent is not among them. */
function rootsOf(pids: readonly number[]): readonly ProcessFacts[] {
  return firstOf(
    pids.flatMap((pid) => {
      try {
        return system.processes.atOnce.factsOf(pid) ?? [];
      } catch {
        return []; // It can not be read.
      }
    }),
  );
}

/** A program may change its arguments, so they are read each time. */
async function learnCommands({mains, commands}: Known): Promise<void> {
  for (const {pid} of mains) {
    const facts = await system.processes.factsOf(pid);
    const command = facts === null ? '' : await commandOf(facts);
    if (command !== '') commands.set(pid, command);
  }
}

/** Empty if it is unknown. Reading the arguments of a process that waits for a device may block. */
async function commandOf({pid, state}: ProcessFacts): Promise<string> {
  const words = state === 'D' ? null : await system.processes.wordsOf(pid);
  const exe = system.processes.exeOf(pid).replace(/ \(deleted\)$/, '');
  return words === null || exe === '' ? '' : [exe, ...words].join('\0');
}

/** The main processes from now on. Null unless each lost one has a successor. */
async function successorsOf(known: Known, sight: Sight): Promise<readonly Main[] | null> {
  const table = (await system.processes.list('none')).filter(exists);
  const pids = sight.pids();
  const next = known.mains.filter(({pid}) => pids.includes(pid));
  const outside: number[] = [];
  for (const lost of known.mains.filter(({pid}) => !pids.includes(pid))) {
    const inside = firstOf(table.filter(({pid}) => pids.includes(pid))).filter(
      (one) => !next.some(({pid}) => pid === one.pid),
    );
    const found = await successorOf(lost, known.commands.get(lost.pid), {table, inside});
    // Between the stop and the start of a restart from outside, an orphan is all there is.
    if (found === null || (inside.includes(found) && known.lostMs > sight.beganMs)) return null;
    if (!inside.includes(found)) outside.push(found.pid);
    next.push(found);
  }
  if (outside.length > 0) await sight.adopt(outside);
  return next;
}

/**
 * A server that was restarted from outside is known by its program and its arguments, and only if
 * no other process has the same. A program may also replace itself inside the group, or leave its
 * work to a child. That is believed only if nothing outside could be the server.
 */
async function successorOf(
  lost: Main,
  command: string | undefined,
  {table, inside}: Readonly<Record<'table' | 'inside', readonly ProcessFacts[]>>,
): Promise<ProcessFacts | null> {
  const later = table.filter(({name, started}) => name === lost.name && started >= lost.started);
  const namesakes = await readEach(later, async (one) => {
    const isOwned = (await groupAround(one.pid, (name) => name.endsWith('.svc'))) !== null;
    return isOwned ? null : {...one, command: await commandOf(one)};
  });
  const [one, second] = firstOf(namesakes.filter((it) => [command, ''].includes(it.command)));
  if (one !== undefined) {
    const isIt = second === undefined && (await commandOf(one)) === command;
    return isIt && !(await isSupervised(one, lost, table)) ? one : null;
  }
  const commands = await Promise.all(inside.map(commandOf));
  const twin = inside[commands.findIndex((text) => text === command)];
  if (twin !== undefined || namesakes.length > 0) return twin ?? null;
  return inside.find(({name}) => name === lost.name) ?? inside[0] ?? null;
}

/** True if another manager would start it again: its parent, or systemd for a unit of its own. */
async function isSupervised(
  one: ProcessFacts,
  root: Main,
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
