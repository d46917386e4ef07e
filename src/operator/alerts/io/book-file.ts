/**
 * Saves the list of faults to disk, so that an alert that is not delivered yet survives a restart.
 */

import {readFile} from 'node:fs/promises';
import {err, ok, type Result} from '../../../base/common/result.ts';
import type {Entry} from '../book.ts';
import {replaceFile} from '../../../base/host/replace-file.ts';

export const bookPath = (state: string): string => `${state}/alerts.json`;

const version = 1;

/** Reads the saved list of faults, or says why it can not be read. A missing file is empty. */
export async function readBook(state: string): Promise<Result<readonly Entry[], string>> {
  try {
    const found = JSON.parse(await readFile(bookPath(state), 'utf8')) as {
      version?: unknown;
      entries?: unknown;
    } | null;
    return found?.version === version && Array.isArray(found.entries)
      ? ok(found.entries.filter(isEntry))
      : err('the file has an unknown format');
  } catch (error) {
    if (error instanceof SyntaxError) return err('the file is damaged');
    const {code, message} = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? ok([]) : err(message);
  }
}

function isEntry(value: unknown): value is Entry {
  const {id, cause, sinceMs, returns, tellings} = (value ?? {}) as Partial<Entry>;
  return (
    typeof id === 'string' &&
    typeof cause?.key === 'string' &&
    typeof cause.sentence === 'string' &&
    typeof sinceMs === 'number' &&
    typeof returns === 'number' &&
    typeof tellings === 'object'
  );
}

export function writeBook(state: string, entries: readonly Entry[]): Promise<void> {
  return replaceFile(bookPath(state), JSON.stringify({version, entries}));
}
