/**
 * Converts the entries that release 0.2 has saved in `alerts.json`. Their keys included a reason or
 * a node, as in `DOWN disk-wait web`. With the current key, an open alert keeps its id.
 */

import type {Entry} from '../../operator/alerts/book.ts';
import {readBook, writeBook} from '../../operator/alerts/io/book-file.ts';

/**
 * A file that cannot be read or replaced stays as it is. That must not keep the daemon from
 * starting, because at worst an open alert is sent a second time.
 */
export async function convertAlerts(state: string): Promise<void> {
  const book = await readBook(state);
  if (!book.ok || !book.value.some(isOf02)) return;
  const entries = book.value.map((entry) => (isOf02(entry) ? converted(entry) : entry));
  await writeBook(state, entries).catch(() => undefined);
}

function isOf02(entry: Entry): boolean {
  return !Object.hasOwn(entry, 'hiddenMs');
}

function converted(entry: Entry): Entry {
  const key = entry.cause.key.replace(/^(DOWN|FROZEN|MOVING) .* /, '$1 ');
  return {...entry, cause: {...entry.cause, key, kind: key.split(' ', 1)[0]!}, hiddenMs: null};
}
