/**
 * Finds out which libraries and collation providers each database needs from its host, and which
 * unlogged tables it has. A database is queried again only when that may have changed.
 */

import type {Postmaster} from './postmaster.ts';
import {
  needsCommand,
  type Database,
  type DatabaseWithNeeds,
  type Needs,
} from './rules/client-environment.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';

/** One check starts no further query after this time. The next check continues with the rest. */
const spentMsMax = 2_000;
/** The shortest interval between queries to a database that keeps changing or cannot be opened. */
const againMs = 10_000;
/** A login fails with this SQLSTATE if the system lacks the database's locale. */
const badParameter = '22023';

/**
 * Returns the needs of the databases, from the cache where possible. With `isThorough`, any
 * inserted row makes a database due for another query. Before a switchover, all of them are due.
 */
export async function needsOfDatabases(
  server: Server,
  here: Postmaster,
  databases: readonly Database[],
  isThorough: boolean,
): Promise<readonly DatabaseWithNeeds[]> {
  const {memory} = server;
  const sinceMs = performance.now();
  const known = new Map(memory.databases.map((one) => [one.name, one]));
  const isDue = ({name, changeKey, inserts}: Database): boolean => {
    const last = known.get(name);
    if (last?.changeKey !== changeKey || server.context.isForMove === true) return true;
    const mayDiffer = typeof last.needs === 'string' || (isThorough && last.inserts !== inserts);
    return mayDiffer && sinceMs - last.atMs >= againMs;
  };
  const askedAt = ({name}: Database): number => known.get(name)?.atMs ?? 0;
  for (const one of databases.filter(isDue).sort((a, b) => askedAt(a) - askedAt(b))) {
    if (performance.now() - sinceMs > spentMsMax) break;
    known.set(one.name, {
      ...one,
      needs: await queryNeeds(server, here, one),
      atMs: performance.now(),
    });
  }
  memory.databases = databases.flatMap(({name}) => known.get(name) ?? []);
  return memory.databases;
}

async function queryNeeds(
  server: Server,
  here: Postmaster,
  {name}: Database,
): Promise<Needs | string> {
  const answer = await server.sql({...here, database: name}, [needsCommand]).catch(asPgFailure);
  if (!(answer instanceof PgFailure)) return JSON.parse(answer) as Needs;
  if (answer.state === null) throw answer;
  // Any other error means that pg_hba.conf excludes the superuser, or that the database was just
  // dropped.
  return answer.state === badParameter
    ? answer.message
    : {libraries: [], sorting: [], unlogged: []};
}
