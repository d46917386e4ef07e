/**
 * Finds the unlogged tables whose rows a switchover would lose. A standby has their definitions but
 * none of their rows, so it asks the primary whether their files are empty.
 */

import {printable} from '../../../base/host/output.ts';
import type {Server} from './server.ts';

/** A message names at most this many tables. */
const namesMax = 3;

/**
 * Describes the unlogged tables that have rows on the primary, or returns null if there are none.
 * Their definitions come from the last inspection of the databases (databases.ts).
 */
export async function lostUnloggedRows(server: Server): Promise<string | null> {
  const tables = server.memory.databases.flatMap(({name: database, needs}) =>
    (typeof needs === 'string' ? [] : needs.unlogged).map((one) => ({...one, database})),
  );
  if (tables.length === 0) return null;
  // The server has generated these paths, which consist of digits and fixed words.
  const query = `select path from unnest('{${tables.map(({path}) => path).join(',')}}'::text[]) path
    where (pg_stat_file(path, true)).size > 0`;
  const filled = new Set((await server.sql(server.remotePrimary!, [query])).split('\n'));
  const lost = tables.filter(({path}) => filled.has(path));
  if (lost.length === 0) return null;
  const names = lost
    .slice(0, namesMax)
    .map(({database, name}) => printable(`${database}.${name}`, 100));
  const more = lost.length > namesMax ? ` and ${lost.length - namesMax} more` : '';
  return `the rows of the unlogged table${lost.length > 1 ? 's' : ''} ${names.join(', ')}${more}`;
}
