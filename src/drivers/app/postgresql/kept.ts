/**
 * Reports the data directories that were set aside because they may hold confirmed commits, and
 * measures whether there is room to set another one aside. places.ts describes their layout.
 */

import {stat, statfs} from 'node:fs/promises';
import {dirname} from 'node:path';
import type {KeptCopy, Room} from '../../../base/common/overwrite.ts';
import {onDisk} from './files.ts';
import {keptDirectories, pathsOfKept} from './places.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';

/** The time limit for adding up the sizes of all files of a database. */
const measureMs = 120_000;

/** Lists the kept data directories. Each is measured once, in the background. */
export async function keptCopies(server: Server): Promise<readonly KeptCopy[]> {
  const {memory} = server;
  // A start may be moving a directory's tablespaces and WAL at this moment.
  if (memory.runningActions > 0) return [...memory.kept.values()];
  const found = await keptDirectories(server);
  for (const path of memory.kept.keys()) if (!found.includes(path)) memory.kept.delete(path);
  for (const path of found.filter((one) => !memory.kept.has(one))) {
    const copy = {paths: await pathsOfKept(path), bytes: null};
    memory.kept.set(path, copy);
    void measure(server.forBackground(measureMs), path, copy);
  }
  return [...memory.kept.values()];
}

async function measure(server: Server, path: string, {paths}: KeptCopy): Promise<void> {
  const sizes = await server.run(['du', '-skc', ...paths]).catch(asPgFailure);
  const {kept} = server.memory;
  // The next probe repeats a measurement that a start or a stop has cancelled.
  if (server.context.signal.aborted) kept.delete(path);
  if (sizes instanceof PgFailure || !kept.has(path)) return;
  const total = sizes.trimEnd().split('\n').at(-1)!;
  kept.set(path, {paths, bytes: Number.parseInt(total, 10) * 1_024});
}

/** The location is empty for the tablespaces inside the data directory. */
const sizesQuery = `select jsonb_agg(jsonb_build_object('location', pg_tablespace_location(oid),
  'bytes', pg_tablespace_size(oid))) from pg_tablespace`;

/**
 * Returns the room for a clone of the primary beside the local data, on the file system that would
 * have the least space left.
 */
export async function roomForClone(server: Server, leader: string): Promise<Room> {
  const answer = await server.sql(leader, [sizesQuery], {withinMs: measureMs});
  const rooms = new Map<number, Room>();
  for (const {location, bytes} of JSON.parse(answer) as {location: string; bytes: number}[]) {
    const path = location.startsWith('/') ? location : dirname(server.resource.data);
    const found = await onDisk(`measure ${path}`, () => Promise.all([stat(path), statfs(path)]));
    if (found === null) throw new PgFailure('absent', `the directory ${path} does not exist`);
    const [{dev}, {bavail, bsize}] = found;
    const neededBytes = bytes + (rooms.get(dev)?.neededBytes ?? 0);
    rooms.set(dev, {neededBytes, freeBytes: bavail * bsize});
  }
  const spare = ({neededBytes, freeBytes}: Room): number => freeBytes - neededBytes;
  return [...rooms.values()].toSorted((one, other) => spare(one) - spare(other))[0]!;
}
