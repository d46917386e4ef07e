/**
 * Reads the timelines in pg_wal, and finds the truncated ("short") first segment of a new timeline.
 *
 * The first segment of a timeline repeats the last segment of the previous one, up to the fork. A
 * standby streams that part a second time, and PostgreSQL prefers the newer file even if streaming
 * was interrupted within that part. Replay then ends before commits that the standby has already
 * acknowledged, or the promotion panics. So no server is started or promoted with such a file.
 */

import {dataBytes, list, readControl, type Control} from './files.ts';
import {pageAddressAt, segmentName} from './rules/wal.ts';
import type {Server} from './server.ts';
import {newestHistory} from './timeline-numbers.ts';

const readBytes = 2 ** 20;

/**
 * Returns the newest timeline history, and a map of where each timeline begins that this replica
 * can replay. The map starts with the last checkpoint's timeline, at position 0.
 */
export async function timelinesOf(server: Server, control: Control, names: readonly string[]) {
  const {newest, history} = await newestHistory(server, names);
  const begins = new Map([[control.timeline, 0]]);
  const own = history.findIndex(({timeline}) => timeline === control.timeline);
  // A timeline that forked off before the last checkpoint does not belong to this replica.
  if (own >= 0 && history[own]!.end > control.checkpoint) {
    for (let at = own; at < history.length; at += 1) {
      const {timeline, end} = history[at]!;
      // Neither does one that forked off before the replayed position, even if its files have
      // arrived.
      if (timeline === control.consistentTimeline && end < control.consistentAt) break;
      begins.set(history[at + 1]?.timeline ?? Number.parseInt(newest!, 16), end);
    }
  }
  return {history, begins};
}

/**
 * Returns the names of the truncated first segments of the timelines in `begins`. A first segment
 * is truncated if its WAL ends before the fork. It is returned only if an earlier timeline's
 * segment has the missing part in full.
 */
export async function shortAmong(
  server: Server,
  control: Control,
  begins: ReadonlyMap<number, number>,
): Promise<readonly string[]> {
  const {segmentBytes, checkpoint, consistentTimeline} = control;
  const short: string[] = [];
  for (const [timeline, fork] of begins) {
    const from = Math.max(checkpoint, fork - (fork % segmentBytes));
    // A timeline that has already been replayed must stay, because the data depends on it.
    if (from >= fork || timeline <= consistentTimeline) continue;
    const has = (one: number) => hasPages(server, control, {timeline: one, from, to: fork});
    if ((await has(timeline)) !== false) continue;
    const earlier = await Promise.all([...begins.keys()].filter((one) => one < timeline).map(has));
    if (earlier.includes(true)) short.push(segmentName(timeline, from, segmentBytes));
  }
  return short;
}

/**
 * Returns true if a segment has all pages in the range, or null if the file does not exist. A page
 * that was never written contains zeros, or an older address if the file was recycled.
 */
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

/** Returns the names of the truncated first segments in pg_wal. */
export async function shortFiles(server: Server): Promise<readonly string[]> {
  const names = await list(`${server.resource.data}/pg_wal`);
  // Unless two timelines have a file for the same segment, there is no need to run pg_controldata.
  // A segment's name has 24 hexadecimal digits, of which the first 8 are the timeline.
  const places = names.filter((name) => /^[0-9A-F]{24}$/.test(name)).map((name) => name.slice(8));
  if (new Set(places).size === places.length) return [];
  const control = await readControl(server);
  return shortAmong(server, control, (await timelinesOf(server, control, names)).begins);
}

/**
 * Removes the truncated first segments, and must only be called while the server is stopped. The
 * server then reads the earlier timeline's file, and streams the removed one again.
 */
export async function removeShortFiles(server: Server): Promise<void> {
  for (const name of await shortFiles(server)) {
    server.context.log(`pg_wal/${name} ends before its timeline begins, so it is removed`);
    await server.run(['rm', '-f', `${server.resource.data}/pg_wal/${name}`], {action: 'start'});
  }
}
