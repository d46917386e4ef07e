/**
 * Adopts a primary and standbys that were set up without ha, whether by hand, by another cluster
 * manager or by a script.
 *
 * Before such data may become the primary, the daemons exchange reports on their data directories
 * to make sure that it is the right database. An existing standby has its former replication
 * settings commented out, and cannot be promoted without `--force` until it has caught up.
 *
 * The report on a data directory also says whether ha has had to raise limits such as
 * `max_connections` on this node (limits.ts). That is unrelated to an adoption.
 */

import {dataFile, hasFile, hasOwnMark, isRestoredBackup, readControl} from './files.ts';
import {settingOf, settingsFile, usersFile} from './files.ts';
import {askOtherNodes, localManager} from './handover.ts';
import {raisedLimitsState} from './limits.ts';
import {findPostmaster} from './postmaster.ts';
import {primaryMarkerFile} from './rules/primary-marker.ts';
import {
  adoptionObstacle,
  expectedPrimary,
  type Objection,
  type DataDirectoryState,
  type DataDirectoryReport,
} from './rules/original.ts';
import {PgFailure, type Server} from './server.ts';

/** The file in which `alter system` stores its settings. */
export const autoFile = 'postgresql.auto.conf';
/**
 * A standby has this file from its adoption until it has caught up. Until then it may lack commits,
 * even if ha lists it as a synchronous standby, because its former primary may not have waited for
 * it. The file contains the name of the slot that the standby used before.
 */
const adoptedFile = 'ha-adopted';
/** Matches the settings that ha controls. A value from `alter system` would override ha's. */
const settingOwnedByHa =
  /^\s*(primary_conninfo|primary_slot_name|synchronous_standby_names|port)\b/i;

/**
 * How long a start waits for the operator to stop the other servers, or for their daemons to
 * answer.
 */
const transientWaitMs = 30_000;

/**
 * Returns this node's report on its data directory, which the other nodes request. `stored` is null
 * if there is no database, and `raised` is the result of `raisedLimitsState`.
 */
export async function reportDataDirectory(
  server: Server,
): Promise<DataDirectoryReport & {readonly raised?: string}> {
  const manager = await localManager(server);
  const {member} = server.memory;
  const former = {...(manager && {manager}), ...(member && {member})};
  if (!(await hasFile(server, 'PG_VERSION'))) return {stored: null, ...former};
  const [stored, raised] = await Promise.all([
    inspectDataDirectory(server),
    raisedLimitsState(server),
  ]);
  return {stored, ...former, ...(raised && {raised})};
}

/** Describes the local data directory from its files, without connecting to the server. */
async function inspectDataDirectory(server: Server): Promise<DataDirectoryState> {
  const control = await readControl(server);
  const {system, state, checkpoint} = control;
  // `unsignalled` means that pg_control shows a recovery, as on a standby, but `standby.signal` is
  // missing.
  const kindWithoutMarker = (await hasFile(server, 'standby.signal'))
    ? 'standby'
    : /in (?:archive )?recovery/.test(state)
      ? 'unsignalled'
      : 'primary';
  return {
    system,
    // `marked` means that the data has the marker file that ha writes on its primaries.
    kind: (await hasOwnMark(server)) ? 'marked' : kindWithoutMarker,
    timeline: Math.max(control.timeline, control.consistentTimeline),
    checkpoint,
    position: Math.max(checkpoint, control.consistentAt),
    isClean: state.startsWith('shut down'),
    isForeign: (await findPostmaster(server))?.isOurs === false,
  };
}

/**
 * Throws unless the local data, which ha has never managed, is known to be the service's
 * authoritative database (see rules/original.ts). A forced start skips this check. `noPrimary` says
 * why no primary could be queried.
 */
export async function requireAuthoritativeData(
  server: Server,
  isStart: boolean,
  noPrimary: PgFailure,
): Promise<void> {
  const {host, context, resource, node, others, lastRun} = server;
  if (others.length === 0 || context.forced === true) return;
  const [own, isBackup] = await Promise.all([
    inspectDataDirectory(server),
    isRestoredBackup(server),
  ]);
  const {name, nodes} = context.service.current ?? context.service;
  let objection = null as Objection | null;
  let expected = null as string | null;
  // A start waits for a transient objection to go away, whereas a readiness check asks only once.
  await server.until(isStart ? Math.min(transientWaitMs, server.remainingMs / 2) : 0, async () => {
    const answers = await askOtherNodes(server);
    const claim = {
      node,
      firstNode: nodes[0]!,
      lastPrimary: lastRun?.node ?? null,
      own,
      others: answers,
    };
    objection = isBackup ? {detail: 'it was restored from a backup'} : adoptionObstacle(claim);
    expected = expectedPrimary(claim);
    return objection?.isTransient !== true || host.dataOn === undefined;
  });
  if (objection === null) return;
  if (objection.isTransient === true) throw new PgFailure('busy', objection.detail);
  // `--force` is not suggested while another node is the primary, or is about to become it.
  if (server.remotePrimary !== null && context.roles?.primary) throw noPrimary;
  expected = server.remotePrimary ?? expected;
  if (expected !== null) {
    const why = `${node} can become a standby only after ${expected} has started as the primary`;
    throw new PgFailure('awaits-primary', why);
  }
  const force = `if it is the original, run: ha start ${name} --node ${node} --force`;
  const remedy = `${force}; if it is not needed, move it away, and ha clones a new standby`;
  const what = `${resource.data} is not known to be this database`;
  throw new PgFailure('no-proof', `${what} (${objection.detail}); ${remedy}`);
}

/**
 * Returns true if ha must not stop a server that somebody else has started on this data, because ha
 * has not taken control of the data yet.
 */
export async function mustNotStopForeignServer(server: Server): Promise<boolean> {
  // ha controls data that it has marked as a primary, but not a primary without that marker.
  if (await hasOwnMark(server)) return false;
  if (!(await hasFile(server, 'standby.signal'))) return true;
  if ((await localManager(server)) !== null) return true;
  // A standby is left running only until the service first runs, which the last run or a non-blank
  // replication record shows. From then on, commits may be waiting for this standby.
  const record = server.context.roles?.record;
  return server.lastRun === null && (record === undefined || record.isBlank === true);
}

/**
 * Comments out the settings in `postgresql.auto.conf` that would override ha's, and flags a standby
 * from an earlier setup as adopted. Call it BEFORE every start on existing data.
 */
export async function dropFormerSettings(server: Server): Promise<void> {
  const {data} = server.resource;
  const lines = ((await dataFile(server, autoFile)) ?? '').split('\n');
  const found = lines.flatMap((line, at) => {
    const name = settingOwnedByHa.exec(line)?.[1]?.toLowerCase();
    return name === undefined ? [] : [{name, line: at + 1}];
  });
  const names = [...new Set(found.map(({name}) => name))];
  const follows = names.includes('primary_conninfo');
  const wasStartedByHa = (await dataFile(server, 'postmaster.opts'))?.includes(
    settingsFile(server),
  );
  const isStandby =
    (await hasFile(server, 'standby.signal')) && !(await hasFile(server, primaryMarkerFile));
  // A standby comes from an earlier setup if it has its own upstream (`follows`), or if it has its
  // own slot and was last started by something other than ha. The outer condition avoids looking up
  // the slot where it cannot matter.
  if (isStandby && (follows || wasStartedByHa !== true) && !(await isAdoptionPending(server))) {
    const slot = await settingOf(server, 'primary_slot_name', usersFile(server));
    const script = 'printf %s "$2" >"$1" && sync "$1"';
    // Patroni writes the upstream into postgresql.conf, and uses no slot if `use_slots` is off.
    const hadUpstream = server.memory.origin?.former?.entries?.some(
      ({name}) => name === 'primary_conninfo',
    );
    if (follows || slot !== '' || hadUpstream === true)
      await server.run(['sh', '-c', script, 'sh', `${data}/${adoptedFile}`, slot]);
  }
  if (found.length === 0) return;
  const edits = found.map(({line}) => `${line}s/^/# /`).join(';');
  const script = 'umask 077 && sed "$2" "$1" >"$1.new" && sync "$1.new" && mv "$1.new" "$1"';
  await server.run(['sh', '-c', script, 'sh', `${data}/${autoFile}`, edits]);
  server.context.log(
    `ha manages ${names.join(', ')}, so those lines were commented out in ${data}/${autoFile}`,
  );
}

/** Returns true if this standby comes from an earlier setup, and has not caught up yet. */
export const isAdoptionPending = (server: Server): Promise<boolean> => hasFile(server, adoptedFile);

/**
 * Completes an adoption, and drops the standby's former slot. Call it only once the standby has
 * caught up, because until then that slot retains the WAL that it lacks.
 */
export async function endAdoption(server: Server): Promise<void> {
  const slot = await dataFile(server, adoptedFile);
  if (slot === null || (await findPostmaster(server)) === null) return;
  const drop = `select pg_drop_replication_slot(slot_name) from pg_replication_slots
    where slot_type = 'physical' and not active and slot_name !~ '^ha_' and slot_name = '${slot}'`;
  if (/^\w+$/.test(slot)) await server.sql(server.remotePrimary!, [drop]);
  await server.run(['rm', '-f', `${server.resource.data}/${adoptedFile}`]);
  server.context.log(
    `this standby has caught up${slot === '' ? '' : `; its slot ${slot} is dropped`}`,
  );
}
