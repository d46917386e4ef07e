/**
 * Handles the user's logical replication slots. It finds the slots that a promotion would lose, and
 * lets a former primary synchronize its failover slots again. `here` is the local server, and `own`
 * lists its slots.
 */

import {createHash} from 'node:crypto';
import {printable} from '../../../base/host/output.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {dropSlots} from './replication.ts';
import type {SlotState} from './rules/physical-slots.ts';
import type {PgStatus} from './rules/status.ts';
import {asPgFailure, type Server, type Target} from './server.ts';

export interface Slot extends SlotState {
  /** The position that a logical slot's consumer has confirmed. */
  readonly confirmed: number | null;
  /** True if the slot keeps VACUUM on the primary from removing rows, through standby feedback. */
  readonly holdsRows: boolean;
  /** True for a logical slot that is valid and not temporary. */
  readonly isLasting: boolean;
  /** True for a logical slot with the `failover` option. It is null before version 17. */
  readonly failsOver: boolean | null;
  /** True if this is a standby's synchronized copy of one of the primary's slots. */
  readonly isSynced: boolean | null;
}

const slotsQuery = `select coalesce(jsonb_agg(jsonb_build_object('name', slot_name,
  'isActive', active, 'from', restart_lsn - '0/0', 'confirmed', confirmed_flush_lsn - '0/0',
  'isPhysical', slot_type = 'physical', 'isInvalid', wal_status is not distinct from 'lost',
  'holdsRows', xmin is not null and current_setting('hot_standby_feedback')::bool,
  'isLasting', slot_type = 'logical' and not temporary and wal_status is distinct from 'lost'
    and to_jsonb(slot) ->> 'invalidation_reason' is null,
  'failsOver', to_jsonb(slot) -> 'failover', 'isSynced', to_jsonb(slot) -> 'synced')
  order by slot_name), '[]') from pg_replication_slots slot`;

export const slotsOn = async (server: Server, target: Target): Promise<readonly Slot[]> =>
  JSON.parse(await server.sql(target, [slotsQuery])) as Slot[];

/** How long the check before a switchover waits for the slots to be synchronized. */
const copiesMs = 1_000;
/** A message names at most this many slots. */
const namesMax = 5;

/** The prefix of the placeholder slots. No node's slot can have such a name. */
const placeholderPrefix = 'ha__kept_';
const isPlaceholder = ({name}: Slot): boolean => name.startsWith(placeholderPrefix);
const placeholderOf = ({name}: Slot): string =>
  placeholderPrefix + createHash('sha256').update(name).digest('hex').slice(0, 16);

/** Returns the local synchronized copy of a slot, if there is a usable one. */
const copyOf = ({name}: Slot, own: readonly Slot[]): Slot | undefined =>
  own.find((one) => one.name === name && one.isSynced && one.isLasting);

/**
 * Replaces a former primary's stale failover slots with placeholders, so that they can be
 * synchronized. PostgreSQL does not synchronize a slot whose name is taken. Simply dropping the old
 * slot is not enough, because a new copy becomes usable only after the consumer has passed the
 * oldest WAL and catalog rows that the standby retains, and the consumer may be paused. So each old
 * slot is kept under another name, as a placeholder, until its synchronized copy exists. This
 * function also drops the placeholders that are no longer needed. `wanted` lists the current
 * primary's slots that are to be synchronized.
 */
export async function replaceStaleFailoverSlots(
  server: Server,
  here: Postmaster,
  own: readonly Slot[],
  wanted: readonly Slot[],
): Promise<void> {
  const awaited = wanted.filter((one) => one.isLasting && !copyOf(one, own)).map(placeholderOf);
  const isWanted = ({name}: Slot): boolean => wanted.some((one) => one.name === name);
  const stale = own.filter((one) => one.failsOver && !one.isSynced && isWanted(one));
  for (const one of stale.filter(({isLasting}) => isLasting)) {
    const keep = `select pg_copy_logical_replication_slot('${one.name}', '${placeholderOf(one)}')`;
    // If this fails, the synchronized copy merely arrives later, and until then a switchover warns.
    await server.sql(here, [keep]).catch(asPgFailure);
  }
  const done = own.filter((one) => isPlaceholder(one) && !awaited.includes(one.name));
  const names = [...stale, ...done].map(({name}) => name);
  await dropSlots(server, here, names);
}

/**
 * Describes the primary's logical slots that this standby would lack after a promotion, or returns
 * null. Before a switchover (`isForMove`), it first waits briefly for the local copies to catch up,
 * and reloads the server to speed that up.
 */
export async function lostSlots(
  server: Server,
  here: Postmaster,
  {major}: PgStatus,
): Promise<string | null> {
  const all = await slotsOn(server, server.remotePrimary!);
  const wanted = all.filter((one) => one.isLasting && !isPlaceholder(one));
  const copied = wanted.filter(({failsOver}) => failsOver);
  let own: readonly Slot[] = [];
  const hasCaughtUp = async (): Promise<boolean> => {
    own = await slotsOn(server, here);
    return copied.every((one) => (copyOf(one, own)?.confirmed ?? -1) >= (one.confirmed ?? 0));
  };
  if (copied.length > 0 && !(await hasCaughtUp()) && server.context.isForMove === true) {
    // The reload wakes the slot sync worker, which otherwise sleeps for up to 30 s.
    reload(here);
    await server.until(copiesMs, hasCaughtUp);
  }
  const lost = wanted.filter((one) => !copied.includes(one) || !copyOf(one, own));
  if (lost.length === 0) return null;
  const names = lost.slice(0, namesMax).map(({name}) => printable(name, 63));
  const more = lost.length > namesMax ? ` and ${lost.length - namesMax} more` : '';
  const why =
    major < 17
      ? 'PostgreSQL synchronizes slots only in version 17 and later'
      : lost.every(({failsOver}) => failsOver)
        ? 'a synchronized slot becomes usable once its consumer has advanced'
        : 'only a slot with "failover" is copied';
  const what = `the logical slot${lost.length > 1 ? 's' : ''} ${names.join(', ')}${more}`;
  return `${what}, whose consumers must start over (${why})`;
}
