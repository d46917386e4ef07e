/**
 * Keeps the WAL archive free of gaps, with either `archive_command` or `archive_library`.
 * rules/archive.ts explains the method and makes the decisions.
 *
 * Each node uses two replication slots for this. The *archive slot* retains the WAL that the
 * primary has not archived yet, so that a promoted standby can archive it. The *gap slot* retains
 * nothing and is only a flag: it exists if the archive has a gap, or would have one after this
 * standby's promotion.
 */

import {reload, type Postmaster} from './postmaster.ts';
import {dropSlots, holdSlot} from './replication.ts';
import {archiveSlot, copyLabel, gapSlot, inherited, noBacklog} from './rules/archive.ts';
import {gapWarning, stepOf, unarchivedFrom, wouldLeaveGap, type Archiver} from './rules/archive.ts';
import type {PgStatus} from './rules/status.ts';
import type {Server} from './server.ts';

/** Returns a query for the names of the WAL files that have this archive status. */
const withStatus = (status: string): string =>
  `select left(name, -${status.length + 1}) from pg_ls_archive_statusdir()
    where name like '%.${status}' order by name collate "C"`;

const archiverQuery = `select jsonb_build_object('ready', array(${withStatus('ready')} limit 1000),
  'accepted', archived_count, 'refused', failed_count, 'lastRefused',
    case when last_failed_time > coalesce(last_archived_time, '-infinity') then last_failed_wal end)
  from pg_stat_archiver where current_setting('archive_mode') <> 'off'`;

/**
 * Maintains the archive and its slots on the primary. Returns a warning if archiving fails or the
 * archive has a gap.
 */
export async function maintainArchive(
  server: Server,
  here: Postmaster,
  own: PgStatus,
): Promise<string | null> {
  const {run} = server.memory;
  const from = own.slots[archiveSlot];
  // The first time, queue the files that this server received as a standby and that the previous
  // primary may not have archived.
  if (run.backlog === undefined && typeof from === 'number') {
    const received = (await server.sql(here, [withStatus('done')])).split('\n');
    await mark(server, here, inherited(received, own, from), 'ready');
  }
  // If the slot became invalid just before the promotion, some of those files may be gone.
  const hasLostFiles = run.backlog === undefined && from === null && own.history.length > 0;
  if (hasLostFiles && !(gapSlot in own.slots)) await server.sql(here, [createGapSlot]);
  run.backlog ??= noBacklog;
  const answer = (await server.sql(here, [archiverQuery])).trim();
  // The query returns no row if archiving is off, and neither slot is needed then.
  if (answer === '') {
    await holdSlot(server, here, own, [archiveSlot, null]);
    await holdSlot(server, here, own, [gapSlot, null]);
    run.archive = null;
    return null;
  }
  const archiver = JSON.parse(answer) as Archiver;
  // A rejected file that the archive may already have is set aside, so that it does not block the
  // archiver, and is offered again later. Meanwhile it is listed in `doubted`.
  const step = stepOf(run.backlog, archiver, own, performance.now());
  await mark(server, here, step.offer, 'ready');
  await mark(server, here, step.setAside, 'done');
  run.backlog = step.backlog;
  for (const name of step.givenUp)
    server.context.log(
      `the archive accepts other files, but not ${name}, probably because it already has that file`,
    );
  // Complete a WAL segment to test whether the archive accepts other files. `pg_switch_wal()` does
  // nothing unless a record has been written since the last switch.
  if (step.needsProof)
    await server.sql(here, [`select pg_create_restore_point('ha')`, 'select pg_switch_wal()']);
  const pending = [...archiver.ready, ...step.backlog.doubted.keys()];
  const archived = unarchivedFrom(pending, own);
  await holdSlot(server, here, own, [archiveSlot, archived]);
  const hasGap = gapSlot in own.slots && !(await closeGap(server, here, own));
  // A pending timeline history file counts as position 0, so the lag is limited to the existing
  // WAL.
  run.archive = {lagBytes: own.position - Math.max(archived, own.oldest), hasGap};
  return step.warning ?? (hasGap ? gapWarning : null);
}

const createGapSlot = `select pg_create_physical_replication_slot('${gapSlot}')`;
const firstUnarchived = `select left(min(name collate "C"), 24) from pg_ls_archive_statusdir()
  where name ~ '^[0-9A-F]{24}[.]ready$'`;

/**
 * Maintains both slots on a standby. If the standby is promoted, the gap slot reports a gap. It is
 * updated BEFORE an invalid archive slot is replaced, so that one of the two always shows the gap.
 */
export async function prepareArchive(
  server: Server,
  here: Postmaster,
  own: PgStatus,
  primary: PgStatus,
): Promise<void> {
  const unarchived = await unarchivedOnPrimary(server, primary);
  const hasGap = wouldLeaveGap(own, primary, unarchived);
  if (hasGap && !(gapSlot in own.slots)) await server.sql(here, [createGapSlot]);
  if (!hasGap && gapSlot in own.slots) await dropSlots(server, here, [gapSlot]);
  await holdSlot(server, here, own, [archiveSlot, unarchived]);
}

/**
 * Returns the position from which the remote primary has not archived its WAL, or null if it does
 * not archive. Its slot alone does not tell, because `max_slot_wal_keep_size` invalidates the slot
 * during a long outage of the archive, and the new slot begins at the last checkpoint.
 */
async function unarchivedOnPrimary(server: Server, primary: PgStatus): Promise<number | null> {
  if (!(archiveSlot in primary.slots)) return null;
  const first = (await server.sql(server.remotePrimary!, [firstUnarchived])).trim();
  return Math.min(unarchivedFrom([first], primary), primary.slots[archiveSlot] ?? Infinity);
}

/**
 * Drops the gap slot and returns true if the user has taken a backup on this timeline, and it has
 * been archived. Every base backup leaves a `.backup` file, whose label tells it from a standby's
 * clone.
 */
async function closeGap(server: Server, here: Postmaster, {timeline}: PgStatus): Promise<boolean> {
  const query = `select count(*) from pg_ls_archive_statusdir() where case
    when name ilike '${timeline.toString(16).padStart(8, '0')}%.backup.done'
    then position('LABEL: ${copyLabel}'::bytea
      in pg_read_binary_file('pg_wal/' || left(name, -5), 0, 4096, true)) = 0 end`;
  if (Number(await server.sql(here, [query])) === 0) return false;
  await dropSlots(server, here, [gapSlot]);
  return true;
}

/**
 * Sets the archive status of WAL files. The archiver picks up those that are `ready`, and the
 * reload wakes it up.
 */
async function mark(
  server: Server,
  here: Postmaster,
  names: readonly string[],
  status: 'ready' | 'done',
): Promise<void> {
  if (names.length === 0) return;
  // The old status is removed first, because the archiver itself may rename a new `ready` to
  // `done`.
  const script = `cd "$1" && names=$(cat) && for name in $names; do echo $name.$2; done |
    xargs rm -f && for name in $names; do : >$name.$3; done`;
  const folder = `${server.resource.data}/pg_wal/archive_status`;
  const words = [folder, status === 'ready' ? 'done' : 'ready', status];
  await server.run(['sh', '-c', script, 'sh', ...words], {input: names.join('\n')});
  reload(here);
}
