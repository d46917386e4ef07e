/**
 * Notices that a package has replaced a program or a library while it runs. The old code, with its
 * security holes, serves until a restart. No probe waits for the search.
 */

import {membersOf} from '../../base/host/process-set.ts';
import {someOf} from '../../base/common/plural.ts';
import {system} from '../../base/os/system.ts';
import type {ResourceConfig} from '../../config/types.ts';
import type {Driver, DriverContext} from '../../failover/types.ts';
import type {HeldProcesses} from '../kit/held-processes.ts';
import {keyOf} from '../kit/resource-groups.ts';
import {traitsOf} from '../traits.ts';

const searchEveryMs = 30_000;
const processesMax = 256;

interface Order {
  readonly resource: ResourceConfig;
  readonly context: DriverContext;
}

interface Search {
  /** Infinite while it is under way. */
  dueMs: number;
  paths: readonly string[];
}

export class ReplacedPrograms {
  readonly #held: HeldProcesses;
  readonly #searches = new Map<string, Search>();

  constructor(held: HeldProcesses) {
    this.#held = held;
  }

  watch(driver: Driver): Driver {
    if (driver.killTarget === undefined) return driver;
    const anew =
      (action: 'start' | 'stop'): Driver['start'] =>
      (resource, context) => {
        this.#searches.delete(keyOf({resource, context}));
        return driver[action](resource, context);
      };
    const probe: Driver['probe'] = async (resource, context) => {
      const seen = await driver.probe(resource, context);
      const paths =
        seen.state === 'up' && isOnHost(resource) ? this.#found(driver, {resource, context}) : [];
      if (paths.length === 0 || seen.pendingRestart !== undefined) return seen;
      return {...seen, pendingRestart: `replaced on disk: ${someOf(paths)}`};
    };
    return {...driver, start: anew('start'), stop: anew('stop'), probe};
  }

  #found(driver: Driver, order: Order): readonly string[] {
    const nowMs = performance.now();
    const search = this.#searches.get(keyOf(order)) ?? {dueMs: nowMs + searchEveryMs, paths: []};
    this.#searches.set(keyOf(order), search);
    if (nowMs >= search.dueMs) void this.#search(search, driver, order);
    return search.paths;
  }

  async #search(search: Search, driver: Driver, order: Order): Promise<void> {
    search.dueMs = Infinity;
    const paths = await replacedIn(driver, order).catch(() => search.paths);
    const isNews = paths.length !== search.paths.length;
    Object.assign(search, {dueMs: performance.now() + searchEveryMs, paths});
    if (isNews) this.#held.checkNow(order);
  }
}

/** The packages of this node replace nothing inside of a container. A primary has no processes. */
function isOnHost(resource: ResourceConfig): boolean {
  return !resource.encap && traitsOf(resource).encloses !== true && resource.part !== 'primary';
}

async function replacedIn(driver: Driver, {resource, context}: Order): Promise<readonly string[]> {
  const {processes = []} = await driver.killTarget!(resource, context);
  // To search for marks would read the whole table of processes.
  const pids = processes.flatMap((set) =>
    'group' in set ? membersOf(set) : (set.leader?.pid ?? []),
  );
  const {exeOf, replacedIn: filesOf} = system.processes;
  const programs = new Map(pids.slice(0, processesMax).map((pid) => [exeOf(pid), pid]));
  const paths = new Set<string>();
  for (const pid of programs.values()) for (const path of await filesOf(pid)) paths.add(path);
  return [...paths];
}
