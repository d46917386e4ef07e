/**
 * Reads the notes in which the guard, the process that enforces the node's lease, has recorded what
 * it did to the services while no daemon was listening.
 */

import {open, rm} from 'node:fs/promises';
import {join} from 'node:path';
import {newsKinds, type GuardNews} from '../types.ts';
import {notesName, readLines} from './wire.ts';

/** One action of the guard (`news`), and the date at which it was recorded. */
export interface GuardNote {
  readonly date: string;
  readonly news: GuardNews;
}

const bytesMax = 1_000_000;

/** Deletes the notes from the state directory, without waiting for the result. */
export function dropNotes(state: string): void {
  rm(join(state, notesName), {force: true}).catch(() => undefined);
}

/**
 * Returns the notes in the state directory, or null if there is no such file. A line that a reset
 * of the node has left incomplete is skipped. So is a second note of the same reset, because the
 * guard and the backup guard inside the daemon may both have written one.
 */
export async function readNotes(state: string): Promise<readonly GuardNote[] | null> {
  const notes: GuardNote[] = [];
  const lastKinds = new Map<string, string>();
  const take = ({date, news}: {readonly date?: unknown; readonly news?: GuardNews}): void => {
    if (typeof date !== 'string' || Number.isNaN(Date.parse(date))) return;
    if (typeof news?.service !== 'string' || !Array.isArray(news.remains)) return;
    const isRepeat = news.kind === 'reset' && lastKinds.get(news.service) === 'reset';
    if (isRepeat || !newsKinds.includes(news.kind)) return;
    lastKinds.set(news.service, news.kind);
    notes.push({news, date});
  };
  const file = await open(join(state, notesName), 'r').catch(() => null);
  if (file === null) return null;
  const read = await file.read(Buffer.alloc(bytesMax)).catch(() => null);
  await file.close();
  if (read !== null) readLines(take)(read.buffer.toString('utf8', 0, read.bytesRead));
  return notes;
}
