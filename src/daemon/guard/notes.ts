/** Reads what the guard has noted while no daemon listened, so that the journal gets it. */

import {rm} from 'node:fs/promises';
import {join} from 'node:path';
import {readNotes} from '../../guard/io/notes.ts';
import {notesName} from '../../guard/io/wire.ts';
import type {GuardReport} from '../../guard/types.ts';

/** Returns the notes and removes them. */
export async function takeNotes(state: string): Promise<readonly GuardReport[]> {
  const notes = await readNotes(state);
  if (notes === null) return [];
  dropNotes(state);
  return notes.map((note) => ({kind: 'news', ...note}));
}

/** For a daemon that has hung: it gets the same news from the guard itself. */
export function dropNotes(state: string): void {
  rm(join(state, notesName), {force: true}).catch(() => undefined);
}
