/**
 * Manages the parts of a data directory that are stored outside of it, namely tablespaces and a
 * `pg_wal` that is a symbolic link. Only the active data directory, `DATA`, occupies their real
 * locations.
 *
 * Other data directories can exist next to it, named `DATA.ENDING`. `DATA.new` is about to become
 * the active one, and `DATA.old` and `DATA.kept-DATE` are former ones that were set aside. Each of
 * them keeps its tablespaces in `LOCATION/ha.ENDING` and its WAL inside itself.
 *
 * Every step can be interrupted and repeated. Only files to which one of these directories has a
 * link are ever moved or deleted.
 */

import {readdir, readlink} from 'node:fs/promises';
import {basename, dirname} from 'node:path';
import {list, onDisk} from './files.ts';
import {PgFailure, type Server} from './server.ts';

const shell = (server: Server, script: string, ...words: readonly string[]): Promise<string> =>
  server.run(['sh', '-ec', script, 'sh', ...words], {action: 'start'});
/** Returns the target of a symbolic link, or null if the path is anything else. */
const targetOf = (path: string): Promise<string | null> =>
  onDisk(`read ${path}`, () => readlink(path).catch(() => null));
/**
 * Arguments for `find` that select the contents of the WAL directory, which may be a mount point.
 */
const contents = '-mindepth 1 -maxdepth 1 ! -name lost+found';

/** Maps each tablespace link of a data directory to its target. */
async function tablespacesOf(copy: string): Promise<ReadonlyMap<string, string>> {
  const links = (await list(`${copy}/pg_tblspc`)).map(async (name) => {
    const link = `${copy}/pg_tblspc/${name}`;
    const target = await targetOf(link);
    return target === null ? [] : [[link, target] as const];
  });
  return new Map((await Promise.all(links)).flat());
}

/** Returns the paths of the data directories that may hold confirmed commits, newest first. */
export async function keptDirectories({resource: {data}}: Server): Promise<readonly string[]> {
  return (await list(dirname(data)))
    .filter((name) => name.startsWith(`${basename(data)}.kept-`))
    .map((name) => `${dirname(data)}/${name}`)
    .toSorted()
    .toReversed();
}

/** Returns the path of a kept data directory, followed by those of its own tablespaces. */
export async function pathsOfKept(copy: string): Promise<readonly string[]> {
  const name = `ha${copy.slice(copy.lastIndexOf('.kept-'))}`;
  return [
    copy,
    ...[...(await tablespacesOf(copy)).values()].filter((one) => basename(one) === name),
  ];
}

/** Returns the suffixes of the data directories that were set aside, the kept ones first. */
async function endingsOf(server: Server): Promise<readonly string[]> {
  const kept = await keptDirectories(server);
  return [...kept.map((one) => one.slice(one.lastIndexOf('.kept-') + 1)), 'old'];
}

/**
 * Returns the tablespace locations to which the active or a set-aside data directory has a link.
 */
async function usedLocations(server: Server): Promise<readonly string[]> {
  const {data} = server.resource;
  const copies = [data, ...(await endingsOf(server)).map((ending) => `${data}.${ending}`)];
  return (await Promise.all(copies.map(tablespacesOf))).flatMap((links) => [...links.values()]);
}

/**
 * Returns a tablespace's directories for one major version. Other versions may share the location.
 */
async function foldersIn(location: string, major: number): Promise<readonly string[]> {
  const names = (await list(location)).filter((name) => name.startsWith(`PG_${major}_`));
  return names.map((name) => `${location}/${name}`);
}

/** Deletes `DATA.old` together with its tablespaces. */
export async function discardOld(server: Server): Promise<void> {
  const old = `${server.resource.data}.old`;
  const apart = [...(await tablespacesOf(old)).values()].filter((one) => one.endsWith('/ha.old'));
  await server.run(['rm', '-rf', ...apart, old], {action: 'start'});
}

/**
 * Prepares for pg_basebackup to clone the primary into `DATA.new`, by deleting the leftovers of an
 * earlier attempt. `locations` are the primary's tablespace locations. Returns the tablespace
 * options for pg_basebackup.
 */
export async function makeRoom(
  server: Server,
  locations: readonly string[],
  major: number,
): Promise<readonly string[]> {
  const fresh = `${server.resource.data}.new`;
  const used = await usedLocations(server);
  const placed = [...(await tablespacesOf(fresh)).values()];
  const leftovers = [];
  for (const location of locations) {
    // Files that no other data directory uses are leftovers only if `DATA.new` links to them.
    // Otherwise they belong to somebody else, and must not be deleted.
    const folders = used.includes(location) ? [] : await foldersIn(location, major);
    if (folders.length > 0 && !placed.includes(location)) {
      const why = "is in a tablespace's location, but does not belong to any data directory here";
      throw new PgFailure('mismatch', `${folders[0]} ${why}: move it away`);
    }
    leftovers.push(`${location}/ha.new`, ...folders);
  }
  if ((await targetOf(`${fresh}/pg_wal`)) !== null)
    await shell(server, `find "$1/" ${contents} -exec rm -rf {} +`, `${fresh}/pg_wal`);
  await server.run(['rm', '-rf', ...leftovers, fresh], {action: 'start'});
  const escaped = locations.map((one) => one.replaceAll('=', String.raw`\=`));
  return escaped.map((one) => `--tablespace-mapping=${one}=${one}/ha.new`);
}

/**
 * Records the WAL's location in the link `DATA.wal`, which survives while there is no data
 * directory.
 */
export async function noteWalPlace(server: Server): Promise<void> {
  const {data} = server.resource;
  // `DATA.wal` may be the WAL directory itself, in which case no link is needed.
  const link = '[ "$1.wal" -ef "$1/pg_wal" ] || ln -sfn "$(readlink -f "$1/pg_wal")" "$1.wal"';
  if ((await targetOf(`${data}/pg_wal`)) !== null) await shell(server, link, data);
  else if ((await targetOf(`${data}.wal`)) !== null) await shell(server, 'rm "$1.wal"', data);
}

/**
 * Moves the tablespaces and the WAL of `DATA.new` to their real locations. `DATA` must not exist.
 */
export async function moveIntoRealLocations(server: Server, major: number): Promise<void> {
  const {data} = server.resource;
  for (const ending of await endingsOf(server)) await vacate(server, ending, major);
  await occupyLocations(server, 'new', major);
  // If `noteWalPlace` has recorded a location for the WAL, link `pg_wal` to it and move the WAL.
  const place = `${data}.wal`;
  const found = await onDisk(`list ${place}`, () => readdir(place));
  if (found === null) return;
  if (found.some((name) => name !== 'lost+found'))
    return server.context.log(`${place} is not empty, so the WAL stays in ${data}/pg_wal`);
  const script = `cd "$1.new"; mv pg_wal pg_wal.own; ln -s "$(readlink -f "$1.wal")" pg_wal; sync .
    mv pg_wal.own/* pg_wal/; rmdir pg_wal.own; sync -f pg_wal/`;
  await shell(server, script, data);
}

/**
 * Points each tablespace link of `DATA.ENDING` at the real location, and moves the files there from
 * `ha.ENDING`. Anything else in that directory is deleted, because pg_rewind has copied it from the
 * primary's location, and it belongs to no tablespace.
 */
export async function occupyLocations(
  server: Server,
  ending: 'new' | 'old',
  major: number,
): Promise<void> {
  for (const [link, apart] of await tablespacesOf(`${server.resource.data}.${ending}`)) {
    if (!apart.endsWith(`/ha.${ending}`)) continue;
    const script = `link=$1 apart=$2 location=$3; shift 3; ln -sfn "$location" "$link"
      sync "\${link%/*}"; [ $# = 0 ] || mv "$@" "$location"; sync "$location"; rm -rf "$apart"`;
    await shell(server, script, link, apart, dirname(apart), ...(await foldersIn(apart, major)));
  }
}

/** Moves the tablespaces of `DATA.ENDING` from their real locations to `LOCATION/ha.ENDING`. */
export async function vacateLocations(
  server: Server,
  ending: string,
  major: number,
): Promise<void> {
  for (const [link, location] of await tablespacesOf(`${server.resource.data}.${ending}`)) {
    if (location.endsWith(`/ha.${ending}`)) continue;
    const script = `link=$1 apart=$2; shift 2; mkdir -p "$apart"; [ $# = 0 ] || mv "$@" "$apart"
      sync "$apart" "$apart/.."; ln -sfn "$apart" "$link"; sync "\${link%/*}"`;
    const folders = await foldersIn(location, major);
    await shell(server, script, link, `${location}/ha.${ending}`, ...folders);
  }
}

/**
 * Moves the tablespaces and the WAL of a set-aside data directory out of their real locations. That
 * directory remains complete, so an operator can still start a server on it.
 */
async function vacate(server: Server, ending: string, major: number): Promise<void> {
  const copy = `${server.resource.data}.${ending}`;
  await vacateLocations(server, ending, major);
  // Replace the link `pg_wal` with a copy of the WAL, which is built in `pg_wal.own`. The link is
  // kept as `pg_wal.left` until its target has been emptied, so that a repeated run can finish.
  const links = await Promise.all(
    ['pg_wal', 'pg_wal.left'].map((one) => targetOf(`${copy}/${one}`)),
  );
  if (links.every((one) => one === null)) return;
  const script = `cd "$1"
    if [ -L pg_wal ]; then
      rm -rf pg_wal.own; mkdir pg_wal.own
      for one in pg_wal/*; do [ "$one" = pg_wal/lost+found ] || cp -pR "$one" pg_wal.own; done
      sync -f .; mv pg_wal pg_wal.left
    fi
    [ -d pg_wal ] || mv pg_wal.own pg_wal
    sync .; find pg_wal.left/ ${contents} -exec rm -rf {} +; rm pg_wal.left; sync .`;
  await shell(server, script, copy);
}
