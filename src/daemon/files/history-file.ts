/**
 * Keeps the history in the state directory. A change first writes the next history beside the
 * current one, so that installing it needs no space on the disk.
 */

import {rename, rm} from 'node:fs/promises';
import {setImmediate} from 'node:timers/promises';
import {isMissing, readBounded} from '../../base/host/bounded.ts';
import {openNew, syncDirectory} from '../../base/host/durable-file.ts';
import {limits} from '../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {areGenerations, filesOf, headOf, noHistory, type History} from './history.ts';
import {digestOf, sumOf, sumsIn} from './marks.ts';

export const historyFileName = 'generations.json';
const format = 'understudy-generations';
const version = 1;
/** Room for the contents in base64, and for the lists of changes. */
const bytesMax = 4 * limits.files.historyBytes.most;
/** The event loop runs after each write of so many characters. */
const writeChars = 256 * 1_024;

const pathIn = (state: string): string => `${state}/${historyFileName}`;
const nextIn = (state: string): string => `${pathIn(state)}.next`;

/** Returns an empty history if there is no file, and an error message if it is unusable. */
export async function readHistory(state: string): Promise<Result<History, string>> {
  const path = pathIn(state);
  const read = await readBounded(path, bytesMax);
  if ('failure' in read) {
    return read.failure === 'missing' ? ok(noHistory) : err(`${path}: ${read.failure}`);
  }
  const [first = '', ...lines] = read.bytes.toString().trimEnd().split('\n');
  const contents = new Map<string, Buffer>();
  try {
    const {generations, ...kind} = JSON.parse(first) as Record<string, unknown>;
    if (kind['format'] !== format || kind['version'] !== version) throw new Error('other format');
    if (!areGenerations(generations)) throw new Error('invalid version');
    for (const [index, line] of lines.entries()) {
      const bytes = Buffer.from(JSON.parse(line) as string, 'base64');
      contents.set(sumOf(bytes), bytes);
      if (index % 256 === 255) await setImmediate();
    }
    const history = {generations, contents};
    const isWhole =
      sumsIn(generations.flatMap(({changes}) => changes)).every((sum) => contents.has(sum)) &&
      headOf(history)?.digest === digestOf(filesOf(generations));
    if (!isWhole) throw new Error('wrong checksum');
    return ok(history);
  } catch (error) {
    return err(`${path}: the file is damaged (${(error as Error).message})`);
  }
}

/** Writes one line with the generations, then one line for each content. */
export async function writeNext(state: string, {generations, contents}: History): Promise<void> {
  const file = await openNew(nextIn(state));
  try {
    let text = `${JSON.stringify({format, version, generations})}\n`;
    for (const bytes of contents.values()) {
      text += `"${bytes.toString('base64')}"\n`;
      if (text.length < writeChars) continue;
      await file.writeFile(text);
      text = '';
    }
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Makes the next history the current one, if there is one. */
export async function useNext(state: string): Promise<void> {
  try {
    await rename(nextIn(state), pathIn(state));
  } catch (error) {
    if (isMissing(error)) return;
    throw error;
  }
  await syncDirectory(state);
}

export const dropNext = (state: string): Promise<void> => rm(nextIn(state), {force: true});
