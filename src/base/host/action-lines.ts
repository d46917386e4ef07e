/**
 * Reads the files in which a daemon records its actions: starts, stops and tasks. An action has
 * several lines with the same id, each of which adds fields. A final line marks the action as
 * finished.
 */

import {readdir, readFile} from 'node:fs/promises';
import {join} from 'node:path';
import {parseJson} from '../common/fields.ts';
import {servicesMax} from '../common/limits.ts';

export interface ActionFacts {
  readonly service: string;
  readonly rid: string;
  readonly action: 'start' | 'stop' | 'run';
  readonly deadlineMs: number;
  /**
   * The program and its arguments. The process's real command line ends with these words, but may
   * begin with an interpreter or a wrapper.
   */
  readonly words: readonly string[];
}

/** An action that the previous daemon started, but did not record as finished. */
export interface FoundAction {
  /** The action id, which is also in the environment of its processes. */
  readonly id: string;
  /** The data about the action. Null if its record is damaged. */
  readonly facts: ActionFacts | null;
  /**
   * The process of the action, which is also the leader of its process group. Null if its pid was
   * not recorded.
   */
  readonly pid: number | null;
  /** The start time of the process, as the kernel counts it. Null if it is unknown. */
  readonly started: number | null;
}

/**
 * One line of an action file. Only `id` is certain to exist, so the other fields must be checked
 * before use.
 */
export type ActionLine = {readonly id: string} & Readonly<Record<string, unknown>>;

/**
 * Maximum number of action files in the directory. No daemon writes more, so `readActionLines`
 * throws if it finds more.
 */
const filesMax = 4 * servicesMax;
const namePattern = /^[0-9a-f-]{36}$/;

/** Returns the file names in the directory, and the records of the unfinished actions. */
export async function readActionLines(
  directory: string,
): Promise<{readonly names: readonly string[]; readonly lines: ReadonlyMap<string, ActionLine>}> {
  const names = (await readdir(directory)).filter((name) => namePattern.test(name));
  if (names.length > filesMax) throw new Error(`${directory} has too many files: ${names.length}`);
  const known = new Map<string, ActionLine>();
  const ended = new Set<string>();
  for (const name of names) {
    for (const line of linesOf(name, await readFile(join(directory, name), 'utf8'))) {
      if (line['ended'] === true) ended.add(line.id);
      else known.set(line.id, {...known.get(line.id), ...line});
    }
  }
  for (const id of ended) known.delete(id);
  return {names, lines: known};
}

/**
 * Parses the lines of a file, and skips incomplete ones. A damaged file, which has text but no
 * valid line, still counts as one action, with the file name as its id.
 */
function linesOf(name: string, text: string): readonly ActionLine[] {
  if (text === '') return [];
  const lines = text.split('\n').flatMap((line) => asLine(line) ?? []);
  return lines.length === 0 ? [{id: name}] : lines;
}

function asLine(line: string): ActionLine | null {
  const value = parseJson(line);
  if (typeof value !== 'object' || value === null) return null;
  return 'id' in value && typeof value.id === 'string' ? {...value, id: value.id} : null;
}

/**
 * Converts a record to a `FoundAction`. Returns null if the action was started before the last
 * boot, because none of its processes can still be running.
 */
export function foundIn(line: ActionLine, bootId: string): FoundAction | null {
  const facts = factsOf(line);
  if (facts !== null && line['bootId'] !== bootId) return null;
  const {id, pid, started} = line;
  return {
    id,
    facts,
    pid: typeof pid === 'number' && Number.isSafeInteger(pid) && pid > 1 ? pid : null,
    started: typeof started === 'number' ? started : null,
  };
}

function factsOf({service, rid, action, deadlineMs, words}: ActionLine): ActionFacts | null {
  if (typeof service !== 'string' || typeof rid !== 'string') return null;
  if (action !== 'start' && action !== 'stop' && action !== 'run') return null;
  if (typeof deadlineMs !== 'number') return null;
  return {service, rid, action, deadlineMs, words: wordsOf(words)};
}

/** Returns the command line of the action, which is empty if the record of it is damaged. */
function wordsOf(value: unknown): readonly string[] {
  const isText = (word: unknown): word is string => typeof word === 'string';
  return Array.isArray(value) && value.every(isText) ? value : [];
}
