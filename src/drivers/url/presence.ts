/**
 * Whether a program with a `check_url`, but without a check of its own, is on this node. The URL
 * can not tell: another node may answer it. The cgroup of the start tells. If the start has left no
 * process there, the program counts as present until its stop.
 */

import {readFile, rm, writeFile} from 'node:fs/promises';
import type {BootFolder} from '../../base/host/boot-folder.ts';
import {keyOf, type ResourceGroups, type Subject} from '../kit/resource-groups.ts';
import {answer, Deadline, type Driver, type ProbeOutcome} from '../kit.ts';

/**
 * What an empty cgroup means. `started`: the work is elsewhere on this node. `held`: it is down,
 * and layers/evidence.ts says whether that is proved. `stopped`: the exit code of the stop counts.
 */
type Mark = 'started' | 'held' | 'stopped' | null;

/** No probe waits longer for the state directory, ms. */
const readMsMax = 500;

export class Presence {
  readonly #groups: ResourceGroups;
  readonly #folder: BootFolder;
  readonly #marks = new Map<string, Mark>();
  #saved: Promise<unknown> = Promise.resolve();

  constructor(groups: ResourceGroups, folder: BootFolder) {
    this.#groups = groups;
    this.#folder = folder;
  }

  wrap(driver: Driver): Driver {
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
        if (outcome.kind === 'done') this.#keep(key, 'started');
        return outcome;
      },
      stop: async (resource, context) => {
        const key = keyOf({resource, context});
        const outcome = await driver.stop(resource, context);
        if (outcome.kind === 'done') this.#keep(key, 'stopped');
        else if ((await this.#read(key)) === 'started') this.#keep(key, 'held');
        return outcome;
      },
    };
  }

  async #look(subject: Subject): Promise<ProbeOutcome | null> {
    const key = keyOf(subject);
    const mark = await this.#read(key);
    if (mark === 'stopped') return null;
    const [pid] = this.#groups.pidsOf(subject);
    if (pid !== undefined) {
      this.#keep(key, 'held');
      return answer('up', `process ${pid}`);
    }
    if (mark === 'held') return answer('down', 'no process of its start is left');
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
