/**
 * Keeps a promotion from reusing the number of a timeline that the promoted data has never seen.
 *
 * Restored data knows nothing of later timelines. Without an archive, PostgreSQL would give it one
 * of their numbers again, and neither PostgreSQL nor ha could then tell the two histories apart.
 * PostgreSQL chooses the first number that has no history file, so each number to be skipped gets
 * an empty one. These files stay, because a standby looks for new timelines in the same way.
 */

import {dataBytes, list} from './files.ts';
import {historyOf} from './rules/status.ts';
import {historyName} from './rules/wal.ts';
import type {Server} from './server.ts';

const historyBytesMax = 2_000_000;

/** Makes the next promotion skip the timelines after `own`, up to and including `last`. */
export async function reserveTimelines(server: Server, own: number, last: number): Promise<void> {
  if (last <= own) return;
  const names = Array.from({length: last - own}, (_, index) => historyName(own + 1 + index));
  const script = 'cd "$1" && xargs touch && sync .';
  const argv = ['sh', '-c', script, 'sh', `${server.resource.data}/pg_wal`];
  await server.run(argv, {action: 'start', input: names.join('\n')});
}

/**
 * Reads the newest history file among the `names` in pg_wal that is not empty. `unused` lists the
 * empty ones after it, which remain from a promotion that has not happened.
 */
export async function newestHistory(server: Server, names: readonly string[]) {
  const unused: string[] = [];
  const histories = names.filter((name) => /^[0-9A-F]{8}\.history$/.test(name));
  for (const name of histories.toSorted().toReversed()) {
    const text = (await dataBytes(server, `pg_wal/${name}`, 0, historyBytesMax))?.toString();
    if (text !== '') return {newest: name, history: historyOf(text ?? ''), unused};
    unused.push(name);
  }
  return {newest: undefined, history: [], unused};
}

/**
 * Removes the unused reservations, and must only be called while the server is stopped. A standby
 * would otherwise try to recover to the last of them, and fail to start.
 */
export async function releaseTimelines(server: Server): Promise<void> {
  const folder = `${server.resource.data}/pg_wal`;
  const {unused} = await newestHistory(server, await list(folder));
  if (unused.length === 0) return;
  const argv = ['sh', '-c', 'cd "$1" && xargs rm -f', 'sh', folder];
  await server.run(argv, {action: 'start', input: unused.join('\n')});
}
