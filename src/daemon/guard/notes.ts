/** Reads what the guard has noted while no daemon listened, so that the journal gets it. */

import {open, rm} from 'node:fs/promises';
import {join} from 'node:path';
import {notesName, readLines} from '../../guard/io/wire.ts';
import {newsKinds, type GuardNews, type GuardReport} from '../../guard/types.ts';

const bytesMax = 1_000_000;

/** Returns the notes and removes them. A line that a reset has torn is left out. */
export async function takeNotes(state: string): Promise<readonly GuardReport[]> {
  const reports: GuardReport[] = [];
  const take = ({date, news}: {readonly date?: unknown; readonly news?: GuardNews}): void => {
    if (typeof date !== 'string' || Number.isNaN(Date.parse(date))) return;
    if (typeof news?.service !== 'string' || !Array.isArray(news.remains)) return;
    if (newsKinds.includes(news.kind)) reports.push({kind: 'news', news, date});
  };
  const file = await open(join(state, notesName), 'r').catch(() => null);
  if (file === null) return [];
  const read = await file.read(Buffer.alloc(bytesMax)).catch(() => null);
  await file.close();
  if (read !== null) readLines(take)(read.buffer.toString('utf8', 0, read.bytesRead));
  dropNotes(state);
  return reports;
}

/** For a daemon that has hung: it gets the same news from the guard itself. */
export function dropNotes(state: string): void {
  rm(join(state, notesName), {force: true}).catch(() => undefined);
}
