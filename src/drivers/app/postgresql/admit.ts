/** Checks and classifies the data directory before a start changes anything in it. */

import {lstat, readdir, stat} from 'node:fs/promises';
import {dirname} from 'node:path';
import {requireAuthoritativeData} from './adopt.ts';
import {fixedFault, placeFaults} from './config/places-trial.ts';
import {
  dataFile,
  whyDiskUnwritable,
  hasFile,
  isUnmanagedPrimary,
  onDisk,
  readControl,
} from './files.ts';
import {requireHandover} from './handover.ts';
import {foreignDataRemedy, identityMismatch, type PgStatus} from './rules/status.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {isUnusedData} from './unused.ts';

/** Older versions cannot limit the size of slots, and need a restart to follow another primary. */
const majorMin = 13;

export interface Admitted {
  /**
   * What the data directory contains:
   * - `none`: nothing, so a standby must be cloned.
   * - `unused`: a package's empty database, while another node is the primary.
   * - `outgrown`: a replica of an older major version than the primary now runs.
   * - `newcomer`: a database that is not a standby, and that ha has never managed.
   * - `copy`: a standby, or a former primary of this service.
   */
  readonly data: 'none' | 'unused' | 'outgrown' | 'newcomer' | 'copy';
  /** The primary's node, or null if there is no primary or it does not respond. */
  readonly leader: string | null;
}

/** True if the service has never run, and another node is expected to start it. */
function awaitsFirstPrimary({context: {service, roles}, node, lastRun}: Server): boolean {
  return lastRun === null && !roles?.primary && (service.current ?? service).nodes[0] !== node;
}

/**
 * Classifies the data directory, and throws if the server must not be started on it. `isStart` is
 * true for a real start, which may wait for the other nodes' reports on their data, and false for a
 * readiness check, which does not wait.
 */
export async function admit(server: Server, isStart = false): Promise<Admitted> {
  const {resource} = server;
  const {data, programs} = resource;
  await requireHandover(server);
  // `major` is the version of the installed programs, and `stored` below is that of the data.
  // `primary` is the remote primary's status, or a `PgFailure` if there is none.
  const [major, primary] = await Promise.all([
    majorOf(server),
    remotePrimaryStatus(server).catch(asPgFailure),
  ]);
  const leader = primary instanceof PgFailure ? null : server.remotePrimary;
  const stored = await storedMajor(server);
  // Without local data, a primary of the same version is needed to clone from.
  if (stored === null) {
    if (primary instanceof PgFailure)
      throw new PgFailure(
        awaitsFirstPrimary(server) ? 'awaits-primary' : 'absent',
        `${data} has no database, and none can be cloned: ${primary.message}`,
      );
    if (primary.major === major) return {data: 'none', leader};
    throw new PgFailure(
      'mismatch',
      `${programs} has PostgreSQL ${major}, but ${leader} runs ${primary.major}`,
    );
  }
  if (stored !== major) {
    // An old replica may be replaced once the programs and the primary have both been upgraded.
    const isUpgraded = stored < major && !(primary instanceof PgFailure) && primary.major === major;
    if (isUpgraded && !(await isUnmanagedPrimary(server))) return {data: 'outgrown', leader};
    throw versionMismatch(server, stored, major);
  }
  const control = await readControl(server);
  const {system, segmentBytes} = control;
  const mayFetch = !(primary instanceof PgFailure) && primary.major === major;
  if (mayFetch && (await isUnusedData(server, control))) return {data: 'unused', leader};
  const isNew = await isUnmanagedPrimary(server);

  // The data must belong to the same database as the primary. Without a primary, data that ha has
  // never managed must be shown to be the service's real database.
  if (!(primary instanceof PgFailure)) {
    const mismatch = identityMismatch({system, major}, primary, leader!);
    if (mismatch !== null)
      throw new PgFailure('mismatch', `${data} ${mismatch}; ${foreignDataRemedy}`);
  } else if (isNew) {
    await requireAuthoritativeData(server, isStart, primary);
    // That check may have waited for a while, during which Patroni may have been started again.
    if (isStart) await requireHandover(server);
  }
  if (leader === null && (await awaitsRecovery(server))) {
    const why = 'ha would replay past its target. Finish that recovery first, or remove the file';
    throw new PgFailure('mismatch', `${data} has recovery.signal, and ${why}`);
  }
  const full = await whyDiskUnwritable(server, segmentBytes);
  if (full !== null) throw new PgFailure('degraded', full);
  return {data: isNew ? 'newcomer' : 'copy', leader};
}

function versionMismatch({resource}: Server, stored: number | null, major: number): PgFailure {
  const {data, programs} = resource;
  const what = `${data} belongs to PostgreSQL ${stored}, but ${programs} has ${major}`;
  return new PgFailure('mismatch', `${what}. Correct the paths`);
}

/** Throws if a server that is running now could not be started again by ha. */
export async function requireRestartable(server: Server): Promise<void> {
  const hasLog = server.memory.origin?.isManaged === true;
  const faults = await placeFaults(server.resource, (argv) => server.run(argv), hasLog);
  const fault = faults.find(({isFatal}) => isFatal);
  if (fault !== undefined) throw new PgFailure('unsupported', `${fault.message}. ${fault.hint}`);
  const [major, stored] = await Promise.all([majorOf(server), storedMajor(server)]);
  if (stored !== major) throw versionMismatch(server, stored, major);
  const full = await whyDiskUnwritable(server, (await readControl(server)).segmentBytes);
  if (full !== null) throw new PgFailure('degraded', full);
}

/** Returns true if the data is set up for a recovery from a backup, and not as a standby. */
async function awaitsRecovery(server: Server): Promise<boolean> {
  return (await hasFile(server, 'recovery.signal')) && !(await hasFile(server, 'standby.signal'));
}

/** Returns the remote primary's status. Throws if there is none, or if it is still in recovery. */
export async function remotePrimaryStatus(server: Server): Promise<PgStatus> {
  const {remotePrimary} = server;
  if (remotePrimary === null) throw new PgFailure('absent', 'no other node is the primary');
  const look = await server.look(remotePrimary);
  if (!look.writes)
    throw new PgFailure('busy', `PostgreSQL on ${remotePrimary} does not accept writes yet`);
  return look;
}

/** Returns the major version of the installed programs, and throws if it is too old. */
async function majorOf(server: Server): Promise<number> {
  const major = Number(/\) (\d+)/.exec(await server.program('pg_ctl', ['--version']))?.[1]);
  if (major >= majorMin) return major;
  throw new PgFailure(
    'unsupported',
    `${server.resource.programs} must have PostgreSQL ${majorMin} or newer`,
  );
}

/**
 * Returns the data directory's major version, or null if the directory is missing or empty. Throws
 * if it holds something else, or is a symbolic link or a mount point.
 */
async function storedMajor(server: Server): Promise<number | null> {
  const {data} = server.resource;
  const found = await onDisk(`list ${data}`, () =>
    Promise.all([lstat(data), stat(dirname(data)), readdir(data)]),
  );
  if (found === null) return null;
  const [own, above, names] = found;
  if (own.isSymbolicLink() || own.dev !== above.dev) {
    const {message, hint} = fixedFault(data);
    throw new PgFailure('unsupported', `${message}. ${hint}`);
  }
  if (names.length === 0) return null;
  const major = Number.parseInt((await dataFile(server, 'PG_VERSION')) ?? '', 10);
  if (major > 0) return major;
  throw new PgFailure(
    'mismatch',
    `${data} is neither empty nor a data directory. Correct the key "data"`,
  );
}
