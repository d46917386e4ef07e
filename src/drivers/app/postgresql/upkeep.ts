/** What each probe does for slots and the archive. The slots of other people stay theirs. */

import {keepArchive} from './archive.ts';
import {adjustSettings} from './files.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {dropFormerSlots, dropSlots, holdSlot, limitSlots, prepareSlots} from './replication.ts';
import {archiveSlot} from './rules/archive.ts';
import type {Look} from './rules/look.ts';
import {slotOf} from './rules/settings.ts';
import type {Server, Target} from './server.ts';

interface Slot {
  readonly name: string;
  readonly isActive: boolean;
  /** From where it keeps the WAL. */
  readonly from: number | null;
  /** True for a logical slot that asks to survive a failover. Null before version 17. */
  readonly failsOver: boolean | null;
  /** True if a standby has made it after that of its primary. */
  readonly isSynced: boolean | null;
}

const slotsQuery = `select coalesce(jsonb_agg(jsonb_build_object('name', slot_name,
  'isActive', active, 'from', restart_lsn - '0/0', 'failsOver', to_jsonb(slot) -> 'failover',
  'isSynced', to_jsonb(slot) -> 'synced')), '[]') from pg_replication_slots slot`;

const slotsOn = async (server: Server, target: Target): Promise<readonly Slot[]> =>
  JSON.parse(await server.sql(target, [slotsQuery])) as Slot[];

async function failoverSlotsOn(server: Server, target: Target, {major}: Look): Promise<string[]> {
  const slots = major < 17 ? [] : await slotsOn(server, target);
  return slots.filter(({failsOver}) => failsOver).map(({name}) => name);
}

export async function keepPrimary(server: Server, here: Postmaster, own: Look): Promise<void> {
  const hasFailoverSlots = (await failoverSlotsOn(server, here, own)).length > 0;
  if (adjustSettings(server, {hasFailoverSlots})) reload(here);
  await limitSlots(server, here, own);
  server.memory.run.warning = await keepArchive(server, here, own);
  await dropFormerSlots(server, here, own);
}

export async function keepStandby(
  server: Server,
  here: Postmaster,
  own: Look,
  primary: Look,
): Promise<void> {
  if (own.receives) server.memory.doubtsBackup = false;
  await prepareSlots(server, here, own, primary);
  await holdSlot(server, here, own, [archiveSlot, primary.slots[archiveSlot] ?? null]);
  const wanted = await failoverSlotsOn(server, server.leader!, primary);
  const slots = await slotsOn(server, here);
  // Left from its time as the primary. PostgreSQL copies no slot while one of these has its name.
  const stale = slots.filter((one) => one.failsOver && !one.isSynced && wanted.includes(one.name));
  const names = stale.map(({name}) => name);
  await dropSlots(server, here, names);
  // Only PostgreSQL can drop its copy of a slot that has gone.
  const hasFailoverSlots = wanted.length > 0 || slots.some(({isSynced}) => isSynced);
  if (adjustSettings(server, {hasFailoverSlots})) reload(here);
  server.memory.run.warning = leftBehind(server, own, slots);
  await dropFormerSlots(server, here, own);
}

/** Its consumer has gone on with the new primary, so nothing will ever move it. */
function leftBehind({others, resource}: Server, own: Look, slots: readonly Slot[]): string | null {
  const ours = new Set([archiveSlot, ...others.map(slotOf)]);
  const idle = slots.filter(
    ({name, isActive, isSynced}) => !ours.has(name) && !isActive && !isSynced,
  );
  const {name} =
    idle.find(({from}) => own.position - (from ?? Infinity) > resource.slotLimit) ?? {};
  if (name === undefined) return null;
  const drop = `select pg_drop_replication_slot('${name}')`;
  return `the unused slot ${name} keeps more WAL than slot_limit; to drop it there: ${drop}`;
}

/** Learns whether the user has chosen a `wal_sender_timeout`. The next settings heed it. */
export async function noteSenderTimeout(server: Server, here: Postmaster): Promise<void> {
  const query = `select setting from pg_settings where name = 'wal_sender_timeout'`;
  server.memory.senderTimeoutMs = Number(await server.sql(here, [query]));
}
