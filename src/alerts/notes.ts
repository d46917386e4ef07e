/**
 * Encodes and decodes the notes in which the nodes tell each other which alerts they have sent.
 * Each note is one line of text. The daemons forward these lines without parsing them.
 */

import {noteCharsMax} from '../control/types.ts';
import {limits} from '../kernel/limit-table.ts';
import type {Note} from './book.ts';

const form = /^(problem|clear) (\d{1,13}) ([\w-]{1,40}) (alert#\S{1,64}) (\S[^\n]*)$/;

/** Formats each note as a line. If there are too many notes, only the newest ones are kept. */
export function linesOf(notes: readonly Note[]): readonly string[] {
  const {most} = limits.running.alertNotes;
  return notes
    .toSorted((left, right) => left.ageMs - right.ageMs)
    .slice(0, most)
    .map(({said, ageMs, id, alert, key}) =>
      `${said} ${Math.max(0, Math.round(ageMs))} ${id} ${alert} ${key}`.slice(0, noteCharsMax),
    );
}

/** Reads the notes. Lines in an unknown format, from another version of ha, are ignored. */
export function notesIn(data: unknown): readonly Note[] {
  if (!Array.isArray(data)) return [];
  return data.flatMap((line): readonly Note[] => {
    const found = form.exec(String(line));
    if (found === null) return [];
    const [, said, age, id = '', alert = '', key = ''] = found;
    return [{said: said === 'clear' ? 'clear' : 'problem', ageMs: Number(age), id, alert, key}];
  });
}
