/** Stores the configuration that the daemon uses, for the next start. A failed write is retried. */

import {settled} from '../../base/host/faults.ts';
import {acceptedOf, keepAccepted, noteUse} from './accepted-files.ts';
import type {Log} from '../log/log.ts';
import type {Conf} from './read-conf.ts';
import {Deadline} from '../../base/os/deadline.ts';

/**
 * The interval in ms at which the daemon records that it still uses the configuration. A failed
 * write is retried at the same interval.
 */
const pauseMs = 600_000;
const savedMsMax = 5_000;

export class AcceptedSaver {
  readonly #directory: string;
  readonly #log: Pick<Log, 'warn'>;
  readonly #saved: (() => Promise<unknown>) | undefined;
  #work: Promise<void> = Promise.resolve();
  #unkept: Conf | null = null;
  readonly #timer: NodeJS.Timeout;

  constructor(directory: string, log: Pick<Log, 'warn'>, saved?: () => Promise<unknown>) {
    this.#saved = saved;
    this.#directory = directory;
    this.#log = log;
    this.#timer = setInterval(() => this.#next(), pauseMs).unref();
  }

  /** Call this when the daemon begins to use the configuration. */
  keep(conf: Conf): void {
    this.#unkept = conf;
    this.#next();
  }

  /** True if the current configuration is stored for the next daemon start. */
  get isKept(): boolean {
    return this.#unkept === null;
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#work;
  }

  #next(): void {
    this.#work = this.#work.then(() =>
      settled(
        'saving the configuration for the next daemon start',
        () => this.#write(),
        (why) => this.#log.warn(why),
      ),
    );
  }

  async #write(): Promise<void> {
    const conf = this.#unkept;
    if (conf === null) return noteUse(this.#directory);
    // The state is saved FIRST: until then, only the old files tell the next daemon of a rename.
    await Deadline.in(savedMsMax).race(this.#saved?.(), null);
    const {config, files, keys} = conf;
    const names = {cluster: config.name, node: files.facts.nodeName};
    const acceptedAt = new Date().toISOString();
    await keepAccepted(this.#directory, acceptedOf(files, {...names, acceptedAt, keys}));
    if (this.#unkept === conf) this.#unkept = null;
  }
}
