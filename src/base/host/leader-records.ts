/**
 * Records the main process of each program that outlives the daemon, so that a restarted daemon can
 * find the program again. Each record is a small file that is valid until the next boot.
 */

import {readFile, rm} from 'node:fs/promises';
import {parseJson} from '../common/fields.ts';
import {err, ok, type Result} from '../common/result.ts';
import {faultOf, type BootFolder} from './boot-folder.ts';
import {isSame} from './process-facts.ts';
import type {Leader} from '../common/kill-target.ts';
import {replaceFile} from './replace-file.ts';

export class LeaderRecords {
  readonly #folder: BootFolder;
  readonly #former: string;
  /**
   * Caches each program's main process by the program's name. The value is null if the program has
   * no main process.
   */
  readonly #known = new Map<string, Leader | null>();
  #last: Promise<unknown> = Promise.resolve();

  /**
   * `former` is the directory in which release 0.1 stored these records, and in which releases up to
   * 0.6 kept a second copy. Records are read from there and removed there, but never written.
   */
  constructor(folder: BootFolder, former: string) {
    this.#folder = folder;
    this.#former = former;
  }

  /**
   * Returns the recorded main process of a program. Null if there is no record. Returns an error
   * message if the record can not be read.
   */
  async read(name: string): Promise<Result<Leader | null, string>> {
    const known = this.#known.get(name);
    if (known !== undefined) return ok(known);
    try {
      const leader =
        (await readLeader(`${await this.#folder.path()}/${fileOf(name)}`)) ??
        (await readLeader(`${this.#former}/${fileOf(name)}`));
      this.#known.set(name, leader);
      return ok(leader);
    } catch (error) {
      return err((error as Error).message);
    }
  }

  /**
   * Saves the main process of a program in a file, so that a restarted daemon can find the process.
   * Returns null on success, or an error message.
   */
  async keep(name: string, leader: Leader): Promise<string | null> {
    this.#known.set(name, leader);
    return this.#inTurn(async () => {
      const file = `${await this.#folder.path()}/${fileOf(name)}`;
      const text = `${JSON.stringify(leader)}\n`;
      try {
        await replaceFile(file, text, {sync: 'content'});
      } catch (error) {
        throw new Error(faultOf(file, error), {cause: error});
      }
    });
  }

  /**
   * Removes the record of this process. Does nothing if another process was recorded under the same
   * name meanwhile.
   */
  async forget(name: string, leader: Leader): Promise<void> {
    const known = this.#known.get(name) ?? null;
    if (known === null || !isSame(known, leader)) return;
    this.#known.set(name, null);
    await this.#inTurn(async () => {
      for (const folder of [this.#former, await this.#folder.path()]) {
        await rm(`${folder}/${fileOf(name)}`, {force: true});
      }
    });
  }

  /** Runs the writes one after the other, so that the latest record is the one that remains. */
  #inTurn(work: () => Promise<void>): Promise<string | null> {
    const told = this.#last.then(work).then(
      () => null,
      (error: unknown) => (error as Error).message,
    );
    this.#last = told;
    return told;
  }
}

function fileOf(name: string): string {
  return name.replace('/', '.').replace('#', '.');
}

/**
 * Reads a record. Returns null if there is none. A damaged record throws instead of counting as
 * missing, because the process that it describes may still be running.
 */
async function readLeader(file: string): Promise<Leader | null> {
  let text: string;
  try {
    text = await readFile(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw new Error(faultOf(file, error), {cause: error});
  }
  const leader = parse(text);
  if (leader !== null) return leader;
  throw new Error(
    `${file} is damaged. It records the process id of a program that ha started. ` +
      'Make sure that the program is not running, then remove this file',
  );
}

function parse(text: string): Leader | null {
  const {pid, started, exe} = (parseJson(text) ?? {}) as Partial<Leader>;
  const isWhole = Number.isInteger(pid) && Number.isInteger(started) && typeof exe === 'string';
  return isWhole ? {pid: pid!, started: started!, exe} : null;
}
