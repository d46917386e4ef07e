/** What each database needs of its host. It is asked again only when that may have changed. */

import type {Postmaster} from './postmaster.ts';
import {needsCommand, type Database, type Needing, type Needs} from './rules/offer.ts';
import {asTrouble, Trouble, type Server} from './server.ts';

/** One check begins no further question after this time. The next one goes on. */
const spentMsMax = 2_000;
/** A database that is written all the time, or does not open, is asked so often. */
const againMs = 10_000;
/** With this SQLSTATE a login fails if the system lacks the locale of the database. */
const badParameter = '22023';

export async function needsOfDatabases(
  server: Server,
  here: Postmaster,
  databases: readonly Database[],
  isWary: boolean,
): Promise<readonly Needing[]> {
  const {memory} = server;
  const sinceMs = performance.now();
  const known = new Map(memory.databases.map((one) => [one.name, one]));
  const isDue = ({name, stamp, inserts}: Database): boolean => {
    const last = known.get(name);
    if (last?.stamp !== stamp) return true;
    const mayDiffer = typeof last.needs === 'string' || (isWary && last.inserts !== inserts);
    return mayDiffer && (sinceMs - last.atMs >= againMs || server.context.isForMove === true);
  };
  const askedAt = ({name}: Database): number => known.get(name)?.atMs ?? 0;
  for (const one of databases.filter(isDue).sort((a, b) => askedAt(a) - askedAt(b))) {
    if (performance.now() - sinceMs > spentMsMax) break;
    known.set(one.name, {...one, needs: await ask(server, here, one), atMs: performance.now()});
  }
  memory.databases = databases.flatMap(({name}) => known.get(name) ?? []);
  return memory.databases;
}

async function ask(server: Server, here: Postmaster, {name}: Database): Promise<Needs | string> {
  const answer = await server.sql({...here, database: name}, [needsCommand]).catch(asTrouble);
  if (!(answer instanceof Trouble)) return JSON.parse(answer) as Needs;
  if (answer.state === null) throw answer;
  // Otherwise pg_hba.conf does not admit the superuser there, or it was dropped just now.
  return answer.state === badParameter ? answer.message : {libraries: [], sorting: []};
}
