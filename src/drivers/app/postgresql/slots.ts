/** The logical slots of the user: which of them a move would lose, and how they come back. */

import {createHash} from 'node:crypto';
import {printable} from '../../../base/host/output.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {dropSlots} from './replication.ts';
import type {Look} from './rules/look.ts';
import {asTrouble, type Server, type Target} from './server.ts';

export interface Slot {
  readonly name: string;
  readonly isActive: boolean;
  /** From where it keeps the WAL. */
  readonly from: number | null;
  /** How far the consumer of a logical slot has come. */
  readonly confirmed: number | null;
  /** True for a logical slot that is valid, and outlasts its session. */
  readonly isLasting: boolean;
  /** True for a logical slot that asks to survive a failover. Null before version 17. */
  readonly failsOver: boolean | null;
  /** True if a standby has made it after that of its primary. */
  readonly isSynced: boolean | null;
}

const slotsQuery = `select coalesce(jsonb_agg(jsonb_build_object('name', slot_name,
  'isActive', active, 'from', restart_lsn - '0/0', 'confirmed', confirmed_flush_lsn - '0/0',
  'isLasting', slot_type = 'logical' and not temporary and wal_status is distinct from 'lost'
    and to_jsonb(slot) ->> 'invalidation_reason' is null,
  'failsOver', to_jsonb(slot) -> 'failover', 'isSynced', to_jsonb(slot) -> 'synced')
  order by slot_name), '[]') from pg_replication_slots slot`;

export const slotsOn = async (server: Server, target: Target): Promise<readonly Slot[]> =>
  JSON.parse(await server.sql(target, [slotsQuery])) as Slot[];

/** A check before a move waits so long for the copies of the slots. */
const copiesMs = 1_000;
const namesMax = 5;

/** No node gets such a name from `slotOf`. */
const keeperPrefix = 'ha__kept_';
const isKeeper = ({name}: Slot): boolean => name.startsWith(keeperPrefix);
const keeperOf = ({name}: Slot): string =>
  keeperPrefix + createHash('sha256').update(name).digest('hex').slice(0, 16);

const copyOf = ({name}: Slot, own: readonly Slot[]): Slot | undefined =>
  own.find((one) => one.name === name && one.isSynced && one.isLasting);

/**
 * A former primary still has its slots, and PostgreSQL copies none whose name is taken. A new copy
 * counts only when the consumer has passed the oldest WAL and catalog that the standby keeps. That
 * consumer may pause. So each old slot goes on under another name, until its copy is there.
 */
export async function makeWayForCopies(
  server: Server,
  here: Postmaster,
  own: readonly Slot[],
  wanted: readonly Slot[],
): Promise<void> {
  const awaited = wanted.filter((one) => one.isLasting && !copyOf(one, own)).map(keeperOf);
  const isWanted = ({name}: Slot): boolean => wanted.some((one) => one.name === name);
  const stale = own.filter((one) => one.failsOver && !one.isSynced && isWanted(one));
  for (const one of stale.filter(({isLasting}) => isLasting)) {
    const keep = `select pg_copy_logical_replication_slot('${one.name}', '${keeperOf(one)}')`;
    // Without it the copy only comes later, and a move says so until then.
    await server.sql(here, [keep]).catch(asTrouble);
  }
  const done = own.filter((one) => isKeeper(one) && !awaited.includes(one.name));
  const names = [...stale, ...done].map(({name}) => name);
  await dropSlots(server, here, names);
}

/** The slots of the primary that this standby would lack after its promotion. Null for none. */
export async function lostSlots(
  server: Server,
  here: Postmaster,
  {major}: Look,
): Promise<string | null> {
  const all = await slotsOn(server, server.leader!);
  const wanted = all.filter((one) => one.isLasting && !isKeeper(one));
  const copied = wanted.filter(({failsOver}) => failsOver);
  let own: readonly Slot[] = [];
  const isLevel = async (): Promise<boolean> => {
    own = await slotsOn(server, here);
    return copied.every((one) => (copyOf(one, own)?.confirmed ?? -1) >= (one.confirmed ?? 0));
  };
  if (copied.length > 0 && !(await isLevel()) && server.context.isForMove === true) {
    // The process that copies them sleeps for up to 30 s.
    reload(here);
    await server.until(copiesMs, isLevel);
  }
  const lost = wanted.filter((one) => !copied.includes(one) || !copyOf(one, own));
  if (lost.length === 0) return null;
  const names = lost.slice(0, namesMax).map(({name}) => printable(name, 63));
  const more = lost.length > namesMax ? ` and ${lost.length - namesMax} more` : '';
  const why =
    major < 17
      ? 'PostgreSQL copies slots only from version 17 on'
      : lost.every(({failsOver}) => failsOver)
        ? 'a copy counts once the consumer has read on'
        : 'only a slot with "failover" is copied';
  const what = `the logical slot${lost.length > 1 ? 's' : ''} ${names.join(', ')}${more}`;
  return `${what}, whose consumers must begin anew (${why})`;
}
