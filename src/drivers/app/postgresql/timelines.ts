/**
 * The timelines in pg_wal. The first file of each repeats the last file of the one before, up to
 * the fork. A standby streams that part again, and PostgreSQL reads the newer file even if that
 * stream was cut. Its replay then ends before commits that it has confirmed, or its promotion
 * panics. So no server starts or is promoted with such a short file.
 */

import {dataBytes, list, readControl, type Control} from './files.ts';
import {historyOf} from './rules/look.ts';
import {pageAddressAt, segmentName} from './rules/wal.ts';
import type {Server} from './server.ts';

const historyBytesMax = 2_000_000;
const readBytes = 2 ** 20;

/** The newest history, and where the timeline of the last checkpoint and each later one begins. */
export async function timelinesOf(server: Server, control: Control, names: readonly string[]) {
  const newest = names
    .filter((name) => /^[0-9A-F]{8}\.history$/.test(name))
    .toSorted()
    .at(-1);
  const text = newest && (await dataBytes(server, `pg_wal/${newest}`, 0, historyBytesMax));
  const history = historyOf(text?.toString() ?? '');
  const begins = new Map([[control.timeline, 0]]);
  const own = history.findIndex(({timeline}) => timeline === control.timeline);
  // A timeline that has parted before the last checkpoint is not that of this copy.
  if (own >= 0 && history[own]!.end > control.checkpoint) {
    for (let at = own; at < history.length; at += 1) {
      const {timeline, end} = history[at]!;
      // Nor is one that has parted before what was replayed, although its files may have arrived.
      if (timeline === control.consistentTimeline && end < control.consistentAt) break;
      begins.set(history[at + 1]?.timeline ?? Number.parseInt(newest!, 16), end);
    }
  }
  return {history, begins};
}

/** The first files that a replay can not read up to the fork, while it can read an earlier one. */
export async function shortAmong(
  server: Server,
  control: Control,
  begins: ReadonlyMap<number, number>,
): Promise<readonly string[]> {
  const {segmentBytes, checkpoint, consistentTimeline} = control;
  const short: string[] = [];
  for (const [timeline, fork] of begins) {
    const from = Math.max(checkpoint, fork - (fork % segmentBytes));
    // The data already depends on a timeline that was replayed.
    if (from >= fork || timeline <= consistentTimeline) continue;
    const has = (one: number) => hasPages(server, control, {timeline: one, from, to: fork});
    if ((await has(timeline)) !== false) continue;
    const earlier = await Promise.all([...begins.keys()].filter((one) => one < timeline).map(has));
    if (earlier.includes(true)) short.push(segmentName(timeline, from, segmentBytes));
  }
  return short;
}

/** Null if there is no such file. A page that was not written has zeros, or an older address. */
async function hasPages(
  server: Server,
  {pageBytes, segmentBytes}: Control,
  {timeline, from, to}: {readonly timeline: number; readonly from: number; readonly to: number},
): Promise<boolean | null> {
  const name = `pg_wal/${segmentName(timeline, from, segmentBytes)}`;
  for (let start = from - (from % pageBytes); start < to; start += readBytes) {
    const bytes = await dataBytes(server, name, start % segmentBytes, readBytes);
    if (bytes === null) return null;
    for (let at = 0; at < Math.min(readBytes, to - start); at += pageBytes)
      if (pageAddressAt(bytes, at) !== start + at) return false;
  }
  return true;
}

export async function shortFiles(server: Server): Promise<readonly string[]> {
  const names = await list(`${server.resource.data}/pg_wal`);
  // Without two files for one place, no program needs to run.
  const places = names.filter((name) => /^[0-9A-F]{24}$/.test(name)).map((name) => name.slice(8));
  if (new Set(places).size === places.length) return [];
  const control = await readControl(server);
  return shortAmong(server, control, (await timelinesOf(server, control, names)).begins);
}

/** Only while no server runs. It then reads the earlier file, and streams the removed one again. */
export async function removeShortFiles(server: Server): Promise<void> {
  for (const name of await shortFiles(server)) {
    server.context.log(`pg_wal/${name} ends before its timeline begins, so it is removed`);
    await server.run(['rm', '-f', `${server.resource.data}/pg_wal/${name}`], {action: 'start'});
  }
}
