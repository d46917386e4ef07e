/**
 * Runs a shell command that outlives the daemon, because it may upgrade or restart it. A process of
 * its own (lasting-command-main.ts) holds the time limit and writes the outcome. Everything is in
 * files, so the next daemon reads the same as the one that began it.
 */

import {mkdir, open, readFile, rm, writeFile} from 'node:fs/promises';
import {hideInOutput} from '../common/secret-names.ts';
import {system} from '../os/system.ts';
import {isOnlyZombies, signalGroup} from './process-group.ts';
import {programUrl, startHelper} from './start-helper.ts';
import {replaceFile} from './replace-file.ts';

/** What the process gets on its standard input. */
export interface LastingOrder {
  readonly folder: string;
  readonly command: string;
  readonly limitMs: number;
  readonly environment: Readonly<Record<string, string>>;
}

/** `how` completes "the command ...". */
export interface LastingEnd {
  readonly isDone: boolean;
  readonly how: string;
}

export type LastingState =
  | {readonly state: 'none'; readonly key?: undefined}
  | {readonly state: 'running' | 'lost'; readonly key: string}
  | ({readonly state: 'ended'; readonly key: string} & LastingEnd);

interface Begun {
  readonly key: string;
  readonly pid: number;
  readonly bootId: string;
}

/** At most so much output is read at a time. The log leaves out what came before it. */
const readBytesMax = 64 * 1_024;

export class LastingCommand {
  readonly #folder: string;
  readonly #bootId: string;

  constructor(place: {readonly folder: string; readonly bootId: string}) {
    this.#folder = place.folder;
    this.#bootId = place.bootId;
  }

  get outputPath(): string {
    return `${this.#folder}/output`;
  }

  /** Forgets the last run, which must have ended. If this rejects, the command was not started. */
  async begin(key: string, order: Omit<LastingOrder, 'folder'>): Promise<void> {
    const folder = this.#folder;
    await rm(folder, {recursive: true, force: true});
    await mkdir(folder, {recursive: true, mode: 0o700});
    const helper = startHelper({
      script: programUrl(new URL('./lasting-command-main.js', import.meta.url)),
      flags: ['--disable-sigusr1'],
      argument: 'patch',
      onText: () => undefined,
      onEnd: () => undefined,
    });
    try {
      if (helper.pid === null) throw new Error('no process could be started');
      const begun: Begun = {key, pid: helper.pid, bootId: this.#bootId};
      // The process is on record BEFORE it learns the command.
      await replaceFile(`${folder}/begun`, JSON.stringify(begun));
    } catch (error) {
      helper.kill();
      throw error;
    }
    helper.tell(`${JSON.stringify({...order, folder})}\n`);
  }

  async look(): Promise<LastingState> {
    const begun = await this.#read<Begun>('begun');
    if (begun === null) return {state: 'none'};
    const {key, pid, bootId} = begun;
    // In this order, or a command that ends in between would count as lost.
    const isAlive = bootId === this.#bootId && pid > 1 && (await hasProcesses(pid));
    const end = await this.#read<LastingEnd>('end');
    if (end !== null) return {...end, state: 'ended', key};
    return {state: isAlive ? 'running' : 'lost', key};
  }

  /** The lines that no daemon has taken yet. A line without its end waits until `isOver`. */
  async takeLines({isOver}: {readonly isOver: boolean}): Promise<readonly string[]> {
    const taken = (await this.#read<number>('taken')) ?? 0;
    const {bytes, from} = await this.#outputAfter(taken);
    const isFull = bytes.length === readBytesMax;
    const length = isOver || isFull ? bytes.length : bytes.lastIndexOf('\n') + 1;
    if (length === 0) return [];
    await writeFile(`${this.#folder}/taken`, String(from + length), {mode: 0o600});
    const gap = from > taken ? [`(${from - taken} bytes left out: see ${this.outputPath})`] : [];
    return [...gap, ...linesOf(bytes.subarray(0, length))];
  }

  async lastLines(): Promise<readonly string[]> {
    return linesOf((await this.#outputAfter(0)).bytes);
  }

  async #outputAfter(offset: number): Promise<{bytes: Buffer; from: number}> {
    const file = await open(this.outputPath).catch(unlessMissing);
    if (file === null) return {bytes: Buffer.alloc(0), from: 0};
    try {
      const {size} = await file.stat();
      const from = Math.max(offset > size ? 0 : offset, size - readBytesMax);
      const {buffer, bytesRead} = await file.read(Buffer.alloc(size - from), {position: from});
      return {bytes: buffer.subarray(0, bytesRead), from};
    } finally {
      await file.close();
    }
  }

  async #read<Value>(name: string): Promise<Value | null> {
    const text = await readFile(`${this.#folder}/${name}`, 'utf8').catch(unlessMissing);
    try {
      return text === null ? null : (JSON.parse(text) as Value);
    } catch {
      return null; // A damaged file says nothing, and no command runs again because of that.
    }
  }
}

/** The table of all processes is read only if the leader of the group is gone. */
async function hasProcesses(pgid: number): Promise<boolean> {
  if (!signalGroup(pgid, 0)) return false;
  const leader = await system.processes.factsOf(pgid).catch(() => null);
  return leader !== null || !(await isOnlyZombies(pgid));
}

function unlessMissing(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
  throw error;
}

function linesOf(bytes: Buffer): readonly string[] {
  return bytes
    .toString('utf8')
    .split(/[\r\n]/)
    .filter((line) => line.trim() !== '')
    .map(hideInOutput);
}
