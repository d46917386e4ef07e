/** Reads what the guard has noted while no daemon listened. */

import {open, rm} from 'node:fs/promises';
import {join} from 'node:path';
import {newsKinds, type GuardNews} from '../types.ts';
import {notesName, readLines} from './wire.ts';

export interface GuardNote {
  readonly date: string;
  readonly news: GuardNews;
}

const bytesMax = 1_000_000;

export function dropNotes(state: string): void {
  rm(join(state, notesName), {force: true}).catch(() => undefined);
}

/**
 * Returns null if there is no file. A line that a reset has torn is left out. So is a second
 * note of the same reset: the guard and the daemon, which stands in for it, may both leave one.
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
