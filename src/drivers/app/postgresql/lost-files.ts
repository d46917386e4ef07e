/**
 * Finds databases whose directory has disappeared, for example because somebody has removed it or a
 * tablespace is no longer mounted. The server keeps running, but no client can open such a database.
 *
 * A primary with such a loss gives way to a standby that still has the files. A standby with such a
 * loss is cloned again if the primary has lost nothing.
 */

import type {Postmaster} from './postmaster.ts';
import type {ReplicaRepair} from './rules/following.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {someOf} from '../../../base/common/plural.ts';
import {printable} from '../../kit.ts';

const intervalMs = 5_000;
const remoteMsMax = 2_000;

/**
 * Maps each database's name to whether it has its files. A database that is being dropped or moved
 * is locked, and one whose drop was interrupted has the connection limit -2.
 */
const filesQuery = `select coalesce(jsonb_object_agg(datname, whole), '{}') from (
    select d.oid, datname, exists(select from (
        select 'base' where dattablespace = 1663 union all
        select concat_ws('/', 'pg_tblspc', dattablespace, version)
          from pg_ls_dir('pg_tblspc/' || dattablespace, true, false) version) places (place)
      where (pg_stat_file(concat_ws('/', place, d.oid, 'PG_VERSION'), true)).size is not null) whole
    from pg_database d where datallowconn and datconnlimit <> -2) found
  where whole or not exists(select from pg_locks where classid = 'pg_database'::regclass
    and objid = found.oid and mode = 'AccessExclusiveLock')`;

type Files = ReadonlyMap<string, boolean>;

/** Returns null if the server cannot be queried. The probes report that themselves. */
async function filesOn(server: Server, target: Postmaster | string): Promise<Files | null> {
  const limit = typeof target === 'string' ? {withinMs: remoteMsMax} : {};
  const answer = await server.sql(target, [filesQuery], limit).catch(asPgFailure);
  if (answer instanceof PgFailure) return null;
  return new Map(Object.entries(JSON.parse(answer) as Record<string, boolean>));
}

const lostIn = (files: Files | null): readonly string[] =>
  [...(files ?? [])].filter(([, isWhole]) => !isWhole).map(([name]) => name);

/** Returns the databases that the local server has lost. A healthy result is reused for a while. */
async function lostHere(server: Server, here: Postmaster): Promise<readonly string[]> {
  const {run} = server.memory;
  if (performance.now() < (run.filesDueMs ?? 0)) return [];
  const first = lostIn(await filesOn(server, here));
  if (first.length === 0) {
    run.filesDueMs = performance.now() + intervalMs;
    return [];
  }
  // A database may have been dropped while the first query was running.
  return lostIn(await filesOn(server, here)).filter((name) => first.includes(name));
}

const lossText = (names: readonly string[]): string =>
  `the files of the database ${someOf(names.map((name) => printable(name, 63)))} are missing`;

/**
 * Returns what the primary has lost, or null. `isReplaceable` is true if one of the synchronous
 * `standbys` has lost nothing.
 */
export async function lossOfPrimary(
  server: Server,
  here: Postmaster,
  standbys: readonly string[],
): Promise<{readonly why: string; readonly isReplaceable: boolean} | null> {
  const lost = await lostHere(server, here);
  if (lost.length === 0) return null;
  const others = await Promise.all(standbys.map((node) => filesOn(server, node)));
  const isReplaceable = others.some((files) => files !== null && lostIn(files).length === 0);
  const remedy = '; no synchronous standby has them, so restore a backup or drop the database';
  return {why: `${lossText(lost)}${isReplaceable ? '' : remedy}`, isReplaceable};
}

/**
 * Records in `memory.lostFiles` whether this standby lacks files that the primary has. Returns the
 * repair if a new clone would lose nothing, because the primary has all of its own files.
 */
export async function repairOfLoss(
  server: Server,
  here: Postmaster,
): Promise<ReplicaRepair | null> {
  const lost = await lostHere(server, here);
  const theirs = lost.length === 0 ? new Map() : await filesOn(server, server.remotePrimary!);
  if (theirs === null) return null;
  const lacking = lost.filter((name) => theirs.get(name) === true);
  const why = lacking.length === 0 ? null : `${lossText(lacking)} on this standby`;
  server.memory.lostFiles = why;
  return why === null || lostIn(theirs).length > 0 ? null : {method: 'fetch', surplus: 'none', why};
}
