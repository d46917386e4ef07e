/**
 * The maintenance of replication slots and the WAL archive that each probe performs. ha neither
 * limits nor removes the user's own slots, apart from replacing stale failover slots (see
 * slots.ts), dropping Patroni's member slots (see handover.ts), and maintaining the slots that
 * `physical_slots` names (see physical-slots.ts).
 */

import {maintainArchive, prepareArchive} from './archive.ts';
import {adjustSettings} from './files.ts';
import {dropMemberSlots} from './handover.ts';
import {maintainPhysicalSlots} from './physical-slots.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {dropFormerSlots, dropSlots, limitSlots, prepareSlots, renew} from './replication.ts';
import {archiveSlot} from './rules/archive.ts';
import {streamsTo, type PgStatus} from './rules/status.ts';
import {slotOf} from './rules/settings.ts';
import type {Server, Target} from './server.ts';
import {replaceStaleFailoverSlots, slotsOn, type Slot} from './slots.ts';

/** Lists a server's slots if it supports failover slots, which requires version 17. */
const slotsIfFailoverCapable = async (server: Server, target: Target, {major}: PgStatus) =>
  major < 17 ? [] : slotsOn(server, target);

/** Performs the maintenance on the primary. */
export async function maintainPrimary(
  server: Server,
  here: Postmaster,
  own: PgStatus,
): Promise<void> {
  const slots = await slotsIfFailoverCapable(server, here, own);
  const hasFailoverSlots = slots.some(({failsOver}) => failsOver);
  if (adjustSettings(server, {hasFailoverSlots})) reload(here);
  await replaceStaleFailoverSlots(server, here, slots, []);
  await limitSlots(server, here, own);
  if (server.others.every((node) => streamsTo(own, node, own.checkpoint)))
    await dropMemberSlots(server, here);
  const slotWarning = await maintainPhysicalSlots(server, here, own);
  server.memory.run.warning = (await maintainArchive(server, here, own)) ?? slotWarning;
  await dropFormerSlots(server, here, own);
}

/** Performs the maintenance on a standby, so that it has the right slots if it is promoted. */
export async function maintainStandby(
  server: Server,
  here: Postmaster,
  own: PgStatus,
  primary: PgStatus,
): Promise<void> {
  // A standby that streams shows that the backup from `fetch_command`, if one was used, works.
  if (own.receives) server.memory.isBackupUnproven = false;
  await prepareSlots(server, here, own, primary);
  await dropMemberSlots(server, here);
  await prepareArchive(server, here, own, primary);
  const slotWarning = await maintainPhysicalSlots(server, here, own);
  const wanted = (await slotsIfFailoverCapable(server, server.remotePrimary!, primary)).filter(
    (one) => one.failsOver,
  );
  const slots = await slotsOn(server, here);
  await releaseRows(server, here, slots);
  await replaceStaleFailoverSlots(server, here, slots, wanted);
  // Slot synchronization stays on while a synchronized slot remains, because only PostgreSQL itself
  // can drop the copy of a slot that is gone from the primary.
  const hasFailoverSlots = wanted.length > 0 || slots.some(({isSynced}) => isSynced);
  if (adjustSettings(server, {hasFailoverSlots})) reload(here);
  server.memory.run.warning = slotWarning ?? abandonedSlotWarning(server, own, slots);
  await dropFormerSlots(server, here, own);
}

const isOurs = ({others, resource}: Server, {name}: Slot): boolean =>
  [archiveSlot, ...others.map(slotOf), ...(resource.physicalSlots ?? [])].includes(name);

/**
 * Recreates those of ha's slots that still have an `xmin` from this server's time as the primary.
 * Advancing a slot leaves that value, and the standby would report it to the primary for ever.
 */
async function releaseRows(server: Server, here: Postmaster, slots: readonly Slot[]) {
  const names = slots
    .filter((one) => one.holdsRows && one.isPhysical && !one.isActive && isOurs(server, one))
    .map(({name}) => name);
  if (names.length === 0) return;
  await dropSlots(server, here, names);
  await server.sql(here, renew(names));
}

/**
 * Returns a warning if one of the user's idle slots on this standby holds VACUUM back, or retains
 * more than `slot_limit`. Its consumer has moved on to the new primary, so nothing will advance it.
 */
function abandonedSlotWarning(
  server: Server,
  own: PgStatus,
  slots: readonly Slot[],
): string | null {
  const slot = slots
    .filter((one) => !isOurs(server, one) && !one.isActive && !one.isSynced)
    .find(
      ({from, holdsRows}) =>
        holdsRows || own.position - (from ?? Infinity) > server.resource.slotLimit,
    );
  if (slot === undefined) return null;
  const harm = slot.holdsRows
    ? 'keeps VACUUM on the primary from removing dead rows'
    : 'retains more WAL than slot_limit';
  const drop = `select pg_drop_replication_slot('${slot.name}')`;
  return `the unused slot ${slot.name} ${harm}. To drop it, run there: ${drop}`;
}

/**
 * Records the user's `wal_sender_timeout`, which is respected when the settings are next generated.
 */
export async function noteSenderTimeout(server: Server, here: Postmaster): Promise<void> {
  const query = `select setting from pg_settings where name = 'wal_sender_timeout'`;
  server.memory.senderTimeoutMs = Number(await server.sql(here, [query]));
}
