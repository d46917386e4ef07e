/**
 * Derives the local replica's status from its files, for when its server cannot be queried. That
 * happens with a standby that does not accept connections yet, and with a former primary that is
 * deliberately left shut down because it is likely to become the primary again.
 *
 * `here` is the local postmaster process, or null if none runs.
 */

import {stat} from 'node:fs/promises';
import {dataFile, hasFile, list, onDisk, readControl, seemsStandby} from './files.ts';
import type {Control} from './files.ts';
import {recoveryOf, type Postmaster} from './postmaster.ts';
import {mayStayShutDown, type PgReplicaStatus} from './rules/following.ts';
import {primaryMarkerFile, readMark} from './rules/primary-marker.ts';
import {states} from './rules/sqlstates.ts';
import {segmentName} from './rules/wal.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {shortAmong, timelinesOf} from './timelines.ts';
import {endOfWal} from './waldump.ts';

/** A replica's status as read from its files. */
export interface StatusFromFiles extends PgReplicaStatus {
  /** True if a primary was shut down cleanly on this data, so it can restart without recovery. */
  readonly isClean: boolean;
}

/**
 * Returns true if a former primary is deliberately left shut down, in which case it counts as up
 * (see rules/following.ts). If the reason for that has passed, this clears `shutDownPrimary`.
 */
export function staysShutDown(server: Server): boolean {
  const {memory} = server;
  if (memory.shutDownPrimary !== null && !mayStayShutDown(memory.shutDownPrimary, server))
    memory.shutDownPrimary = null;
  return memory.shutDownPrimary !== null;
}

/**
 * Returns the local replica's status, from its server if possible and otherwise from its files. A
 * standby rejects connections until it is consistent, and also while its WAL shows an open
 * transaction with more than 64 subtransactions. Only more WAL or a promotion ends that state.
 */
export async function localReplicaStatus(
  server: Server,
  here: Postmaster | null,
  ask = (_: Server, one: Postmaster) => server.look(one),
): Promise<PgReplicaStatus> {
  if (here === null) return shutDownPrimaryStatus(server);
  const result = await ask(server, here).catch(asPgFailure);
  if (!(result instanceof PgFailure)) return result;
  // The SQLSTATE `notNow` means that the server is starting up, recovering or shutting down.
  const isStartingUp = result.state === states.notNow && !here.isStopping;
  if (!isStartingUp || !(await seemsStandby(server))) throw result;
  return unqueryableStandbyStatus(server, here);
}

/** Returns the status of a standby that is running but cannot be queried. */
export async function unqueryableStandbyStatus(
  server: Server,
  here: Postmaster,
): Promise<PgReplicaStatus> {
  const {isWaiting, receives} = await recoveryOf(here);
  const {memory} = server;
  if (memory.walChecked?.pid !== here.pid) memory.walChecked = {pid: here.pid, upTo: 0};
  return {
    ...(await replicaStatusFromFiles(server, memory.walChecked)),
    hasAsked: isWaiting,
    receives,
  };
}

/**
 * Returns the status of a former primary that was shut down cleanly. The files are read each time,
 * because an operator may have replaced the data. If they do not show such a primary, this clears
 * `shutDownPrimary` and throws.
 */
async function shutDownPrimaryStatus(server: Server): Promise<PgReplicaStatus> {
  const own = await replicaStatusFromFiles(server).catch(asPgFailure);
  if (!(own instanceof PgFailure) && own.isClean && own.mark !== null) return own;
  server.throwIfCancelled();
  server.memory.shutDownPrimary = null;
  throw own instanceof PgFailure ? own : new PgFailure('absent', 'PostgreSQL does not run');
}

/**
 * Reads the replica's status from pg_control and pg_wal. The WAL scan resumes at `checked.upTo` and
 * advances it, so the work of a call that times out is not lost.
 */
export async function replicaStatusFromFiles(
  server: Server,
  checked = {upTo: 0},
): Promise<StatusFromFiles> {
  const folder = `${server.resource.data}/pg_wal`;
  const [control, names, mark, version, hasLabel] = await Promise.all([
    readControl(server),
    list(folder),
    dataFile(server, primaryMarkerFile),
    dataFile(server, 'PG_VERSION'),
    hasFile(server, 'backup_label'),
  ]);
  // Find the end of the valid WAL, ignoring truncated segments (`short`). `begins` maps each
  // timeline to the position at which it starts.
  const {history, begins} = await timelinesOf(server, control, names);
  const short = await shortAmong(server, control, begins);
  const files = {control, begins, names: new Set(names.filter((name) => !short.includes(name)))};
  const fileOf = (position: number) => fileFor(position, files);
  const end = await endOfWal(server, control, (position) => fileOf(position)?.name, checked);
  // `last` is the segment that holds the last byte of WAL, and `reached` lists the timelines that
  // have begun by then.
  const last = fileOf((end ?? 1) - 1);
  const position = end ?? control.checkpoint;
  const reached = [...begins].filter(([one, at]) => one <= (last?.timeline ?? 0) && at <= position);
  const written = last && (await onDisk(`stat ${folder}`, () => stat(`${folder}/${last.name}`)));
  // A fresh clone or rewind is not consistent until it has replayed the WAL that belongs to it.
  const isCopying = hasLabel || control.isCopying;
  return {
    system: control.system,
    segmentBytes: control.segmentBytes,
    major: Number.parseInt(version ?? '', 10),
    timeline: Math.max(control.timeline, ...reached.map(([timeline]) => timeline)),
    history,
    position,
    // This is the position that the server is certain to reach after a restart.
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

interface Files {
  readonly control: Control;
  readonly begins: ReadonlyMap<number, number>;
  readonly names: ReadonlySet<string>;
}

/**
 * Returns the segment file that holds `position`. It prefers the latest timeline, whose first
 * segment repeats the contents of the previous timeline's last one.
 */
function fileFor(position: number, {control: {segmentBytes}, begins, names}: Files) {
  const segment = Math.floor(position / segmentBytes);
  return [...begins]
    .filter(([, begin]) => begin < (segment + 1) * segmentBytes)
    .map(([timeline]) => ({timeline, name: segmentName(timeline, position, segmentBytes)}))
    .findLast(({name}) => names.has(name));
}
