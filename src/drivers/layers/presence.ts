/**
 * Judges a program that has no check of its own by the cgroup of its start. Once a server was seen
 * there, the program is up while the cgroup has a process, and down when it is empty.
 *
 * A start may also leave no process, or only one that ends soon, such as a mailer. Such a resource
 * cannot be checked. With a `check_url`, it counts as present until its stop instead, so that the
 * URL is asked. The URL alone cannot tell, because another node may answer it.
 */

import {readFile, rm, writeFile} from 'node:fs/promises';
import {setTimeout as sleep} from 'node:timers/promises';
import {BootFolder} from '../../base/host/boot-folder.ts';
import {system} from '../../base/os/system.ts';
import {isTracked, keyOf, type ResourceGroups} from '../kit/resource-groups.ts';
import {answer, Deadline} from '../kit.ts';
import type {Driver, DriverContext, ProbeOutcome, ResourceConfig} from '../kit.ts';
import {traitsOf} from '../traits.ts';

interface Order {
  readonly resource: ResourceConfig;
  readonly context: DriverContext;
}

/**
 * What an empty cgroup means. `started`: the work is elsewhere on this node. `held`: it is down,
 * and layers/evidence.ts says whether that is proved. `stopped`: the exit code of the stop counts.
 */
type Mark = 'started' | 'held' | 'stopped' | null;

export const emptiedText =
  'no process of its start is left (if that is normal, add a check or set leftovers = keep)';

/** No probe waits longer for the state directory, ms. */
const readMsMax = 500;
/** The pauses between the looks after a start. What outlasts all of them counts as a server. */
const pausesMs = [250, 750, 1_000, 3_000];

/** Returns true if the resource's processes can stand in for the check that it lacks. */
function isJudgedByProcesses(resource: ResourceConfig): boolean {
  const {isScript, staysDown} = traitsOf(resource);
  const hasCheck =
    'probe' in resource
      ? resource.probe !== 'none'
      : 'check' in resource && resource.check !== null;
  const isLeftAlone = resource.leftovers === 'keep' || resource.tags.includes('noaction');
  return (
    isScript === true && staysDown !== true && !hasCheck && !isLeftAlone && isTracked(resource)
  );
}

/** Returns true if one of the processes waits for clients on the network. */
async function isListening(pids: readonly number[]): Promise<boolean> {
  const {connections} = system.network;
  const own = await connections?.socketsOf(pids);
  const listeners = own?.size === 0 ? null : await connections?.tcpListeners();
  return listeners?.some(({id}) => own?.has(id)) === true;
}

export class Presence {
  readonly #groups: ResourceGroups;
  readonly #folder: BootFolder;
  readonly #marks = new Map<string, Mark>();
  /** The starts whose processes may still be transient. */
  readonly #young = new Map<string, Order>();
  #saved: Promise<unknown> = Promise.resolve();

  constructor(groups: ResourceGroups, state: string | undefined) {
    this.#groups = groups;
    this.#folder = new BootFolder(state, 'trees');
  }

  watch(driver: Driver, config: ResourceConfig): Driver {
    const hasUrl = config.checkUrl !== undefined && config.part !== 'primary';
    if (!hasUrl && !isJudgedByProcesses(config)) return driver;
    return {
      ...driver,
      probe: async (resource, context) => {
        const seen = await driver.probe(resource, context);
        return seen.verifiable ? seen : ((await this.#look({resource, context})) ?? seen);
      },
      start: async (resource, context) => {
        const key = keyOf({resource, context});
        this.#keep(key, null);
        const outcome = await driver.start(resource, context);
        if (outcome.kind === 'done' && hasUrl) this.#keep(key, 'started');
        else if (outcome.kind === 'done') void this.#awaitServer({resource, context});
        return outcome;
      },
      stop: async (resource, context) => {
        const key = keyOf({resource, context});
        this.#young.delete(key);
        const outcome = await driver.stop(resource, context);
        if (outcome.kind === 'done') this.#keep(key, 'stopped');
        else if ((await this.#read(key)) === 'started') this.#keep(key, 'held');
        return outcome;
      },
    };
  }

  /** Notes the processes of a start as its server once they listen, or have lasted. */
  async #awaitServer(order: Order): Promise<void> {
    const key = keyOf(order);
    const isCurrent = (): boolean => this.#young.get(key) === order;
    this.#young.set(key, order);
    try {
      for (const pauseMs of pausesMs) {
        await sleep(pauseMs, null, {ref: false});
        const pids = isCurrent() ? this.#groups.pidsOf(order) : [];
        if (pids.length === 0) return;
        if (await isListening(pids)) break;
      }
      if (isCurrent()) this.#keep(key, 'held');
    } catch {
      // The next probe reports a cgroup that cannot be read.
    } finally {
      if (isCurrent()) this.#young.delete(key);
    }
  }

  async #look(subject: Order): Promise<ProbeOutcome | null> {
    const key = keyOf(subject);
    const mark = await this.#read(key);
    if (mark === 'stopped' || this.#young.has(key)) return null;
    const [pid] = this.#groups.pidsOf(subject);
    if (pid !== undefined) {
      this.#keep(key, 'held');
      return answer('up', `process ${pid}`);
    }
    if (mark === 'held') return answer('down', emptiedText);
    return mark === 'started' ? answer('up', 'it was started here') : null;
  }

  async #read(key: string): Promise<Mark> {
    if (!this.#marks.has(key)) {
      const reading = this.#fileOf(key)
        .then((file) => readFile(file, 'utf8'))
        .catch(() => '');
      const saved = await Deadline.in(readMsMax).race(reading);
      const mark = saved === 'started' || saved === 'held' ? saved : null;
      if (saved !== undefined && !this.#marks.has(key)) this.#marks.set(key, mark);
    }
    return this.#marks.get(key) ?? null;
  }

  #keep(key: string, mark: Mark): void {
    if (this.#marks.get(key) === mark) return;
    this.#marks.set(key, mark);
    const isKept = mark === 'started' || mark === 'held';
    this.#saved = this.#saved
      .then(() => this.#fileOf(key))
      .then((file) => (isKept ? writeFile(file, mark, {mode: 0o600}) : rm(file, {force: true})))
      // Only the next daemon misses it, and then goes by the processes or the last action.
      .catch(() => undefined);
  }

  async #fileOf(key: string): Promise<string> {
    return `${await this.#folder.path()}/${key.replace('/', '.')}:here`;
  }
}
