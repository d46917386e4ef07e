/** Judges the copy of this node from its files, if no server can be asked about it. */

import {readdir, stat} from 'node:fs/promises';
import {dataBytes, dataFile, hasFile, onDisk, readControl, seemsStandby} from './files.ts';
import type {Control} from './files.ts';
import {recoveryOf, type Postmaster} from './postmaster.ts';
import {mayRest, type Copy} from './rules/following.ts';
import {historyOf} from './rules/look.ts';
import {markFile, readMark} from './rules/mark.ts';
import {states} from './rules/states.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {recordsOf, type Wal} from './wal.ts';

export interface Stored extends Copy {
  /** True if a primary has shut it down, so that it can go on without a recovery. */
  readonly isClean: boolean;
}

/** The daemon does nothing else while it checks so much WAL. It divides each size of a file. */
const chunkBytes = 2 ** 18;
const historyBytesMax = 2_000_000;

/** True if the instance is up without a server: see `mayRest`. */
export function rests(server: Server): boolean {
  const {memory} = server;
  if (memory.resting !== null && !mayRest(memory.resting, server)) memory.resting = null;
  return memory.resting !== null;
}

/**
 * A standby admits nobody until it is consistent, or while its WAL shows an open transaction with
 * more than 64 subtransactions. Only more WAL or a promotion ends that.
 */
export async function ownCopy(
  server: Server,
  here: Postmaster | null,
  ask = (_: Server, one: Postmaster) => server.look(one),
): Promise<Copy> {
  if (here === null) return restingCopy(server);
  const look = await ask(server, here).catch(asTrouble);
  if (!(look instanceof Trouble)) return look;
  if (look.state !== states.notNow || here.isStopping || !(await seemsStandby(server))) throw look;
  return closedCopy(server, here);
}

/** For a standby that runs, but can not be asked. */
export async function closedCopy(server: Server, here: Postmaster): Promise<Copy> {
  const {isWaiting, receives} = await recoveryOf(here);
  const {memory} = server;
  if (memory.walChecked?.pid !== here.pid) memory.walChecked = {pid: here.pid, upTo: 0};
  return {...(await storedCopy(server, memory.walChecked)), hasAsked: isWaiting, receives};
}

/** An operator may have replaced the data meanwhile. */
async function restingCopy(server: Server): Promise<Copy> {
  const own = await storedCopy(server).catch(asTrouble);
  if (!(own instanceof Trouble) && own.isClean && own.mark !== null) return own;
  server.heedCancel();
  server.memory.resting = null;
  throw own instanceof Trouble ? own : new Trouble('absent', 'PostgreSQL does not run');
}

/** It goes on from `checked`, and moves it. So a call that runs out of time is not in vain. */
export async function storedCopy(server: Server, checked = {upTo: 0}): Promise<Stored> {
  const folder = `${server.resource.data}/pg_wal`;
  const [control, names, mark, version, hasLabel] = await Promise.all([
    readControl(server),
    onDisk(`list ${folder}`, () => readdir(folder)),
    dataFile(server, markFile),
    dataFile(server, 'PG_VERSION'),
    hasFile(server, 'backup_label'),
  ]);
  const {history, begins} = await timelinesOf(server, control, names ?? []);
  const fileOf = (position: number) => fileFor(position, {control, begins, names: names ?? []});
  const end = await endOf(server, control, (position) => fileOf(position)?.name, checked);
  const last = fileOf((end ?? 1) - 1);
  const position = end ?? control.checkpoint;
  const reached = [...begins].filter(([one, at]) => one <= (last?.timeline ?? 0) && at <= position);
  const written = last && (await onDisk(`stat ${folder}`, () => stat(`${folder}/${last.name}`)));
  const isCopying = hasLabel || control.isCopying;
  return {
    system: control.system,
    segmentBytes: control.segmentBytes,
    major: Number.parseInt(version ?? '', 10),
    timeline: Math.max(control.timeline, ...reached.map(([timeline]) => timeline)),
    history,
    position,
    applied: Math.max(position, control.checkpoint + 1, isCopying ? 0 : control.consistentAt),
    mark: readMark(mark),
    replayedAgeMs: Math.max(1, Math.round(Date.now() - (written?.mtimeMs ?? 0))),
    isSettled: end !== null && end >= control.consistentAt && !isCopying,
    isClean: end !== null && control.state === 'shut down' && !isCopying,
    writes: false,
    hasAsked: false,
    receives: false,
    isPaused: false,
  };
}

/** The newest history, and where the timeline of the last checkpoint and each later one begins. */
async function timelinesOf(server: Server, control: Control, names: readonly string[]) {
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

interface Files {
  readonly control: Control;
  readonly begins: ReadonlyMap<number, number>;
  readonly names: readonly string[];
}

/** The first file of a timeline repeats what the timeline before has in its last one. */
function fileFor(position: number, {control: {segmentBytes}, begins, names}: Files) {
  const segment = Math.floor(position / segmentBytes);
  const place = [Math.floor(position / 2 ** 32), segment % (2 ** 32 / segmentBytes)];
  return [...begins]
    .filter(([, begin]) => begin < (segment + 1) * segmentBytes)
    .map(([timeline]) => {
      const parts = [timeline, ...place].map((one) => one.toString(16).padStart(8, '0'));
      return {timeline, name: parts.join('').toUpperCase()};
    })
    .findLast(({name}) => names.includes(name));
}

/** Null if not even the last checkpoint can be read. */
async function endOf(
  server: Server,
  {checkpoint, pageBytes, segmentBytes}: Control,
  nameOf: (position: number) => string | undefined,
  checked: {upTo: number},
): Promise<number | null> {
  let chunk: {readonly from: number; readonly bytes: Buffer | null} | undefined;
  const page: Wal['page'] = async (position) => {
    const from = position - (position % chunkBytes);
    if (chunk?.from !== from) {
      server.heedCancel();
      const [name, at] = [nameOf(from), from % segmentBytes];
      const bytes = name && (await dataBytes(server, `pg_wal/${name}`, at, chunkBytes));
      chunk = {from, bytes: bytes || null};
    }
    const found = chunk.bytes?.subarray(position - from, position - from + pageBytes);
    return found?.length === pageBytes ? found : null;
  };
  let end: number | null = null;
  const wal = {page, pageBytes, segmentBytes};
  for await (const record of recordsOf(wal, Math.max(checkpoint, checked.upTo))) {
    checked.upTo = record.start;
    end = record.end;
  }
  if (end === null) checked.upTo = 0;
  return end;
}
