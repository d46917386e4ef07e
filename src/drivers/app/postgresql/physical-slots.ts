/**
 * Maintains the slots that the key `physical_slots` names, on the primary and on the standbys.
 * rules/physical-slots.ts makes the decisions. `here` is the local server, and `own` is its status.
 */

import {statfs} from 'node:fs/promises';
import {formatDuration} from '../../kit.ts';
import {dataFile, onDisk} from './files.ts';
import type {Postmaster} from './postmaster.ts';
import {dropSlots, renew, writeSlotList} from './replication.ts';
import {
  changesOnPrimary,
  changesOnStandby,
  inactiveMsMax,
  slotFaultOf,
  slotsWithGap,
  type SlotChanges,
  type SlotFault,
  type SlotState,
} from './rules/physical-slots.ts';
import type {PgStatus} from './rules/status.ts';
import {lsnOf} from './rules/wal.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {slotsOn} from './slots.ts';

/**
 * The file in the data directory that lists the slots which the key names or has named. It lets a
 * standby drop a slot that was removed from the key while its daemon was not running.
 */
const listFile = 'ha-physical-slots';

/**
 * Creates, advances and drops the slots, and returns a warning or null. A failure becomes a warning
 * too, so that it does not interrupt the rest of the upkeep.
 */
export async function maintainPhysicalSlots(
  server: Server,
  here: Postmaster,
  own: PgStatus,
): Promise<string | null> {
  const end = await maintain(server, here, own).catch(asPgFailure);
  if (!(end instanceof PgFailure)) return end;
  // Other checks report a server that does not respond. Only an SQL error is about the slots.
  if (end.code !== 'exited') throw end;
  return `the slots in physical_slots cannot be maintained: ${end.message}`;
}

async function maintain(server: Server, here: Postmaster, own: PgStatus): Promise<string | null> {
  const {run} = server.memory;
  const names = server.resource.physicalSlots ?? [];
  run.physicalSlotNames ??= (await dataFile(server, listFile))?.match(/^\w+$/gm) ?? [];
  if (names.length === 0 && run.physicalSlotNames.length === 0) return null;
  const slots = await slotsOn(server, here);
  const former = run.physicalSlotNames.filter(
    (name) => !names.includes(name) && slots.some((one) => one.name === name && one.isPhysical),
  );
  // A name is listed before its slot is created, and stays listed until the slot is gone.
  const listed = [...names, ...former];
  if (listed.join() !== run.physicalSlotNames.join()) {
    await writeSlotList(server, listFile, listed.map((name) => `${name}\n`).join(''));
    run.physicalSlotNames = listed;
  }
  const primary = own.writes ? slots : await slotsOn(server, server.remotePrimary!);
  const changes = own.writes
    ? changesOnPrimary(names, slots)
    : changesOnStandby({names, former}, {own: slots, primary}, own.applied);
  await change(server, here, changes);
  const [impersonated] = run.impersonated ?? [];
  if (impersonated !== undefined) {
    return (
      `a consumer of a slot in physical_slots connects as ${impersonated}, so that node cannot ` +
      'be a synchronous standby. Give the consumer another application_name'
    );
  }
  const wanted = slots.filter(({name}) => names.includes(name));
  const warning = await warningAbout(server, own, wanted);
  const unused = slots.find(({name, isActive}) => former.includes(name) && !isActive);
  if (warning !== null || unused === undefined || !own.writes) return warning;
  return (
    `the slot ${unused.name} was removed from physical_slots, but still retains WAL on the ` +
    `primary. If its consumer is gone, run there: ${dropCommand(unused.name)}`
  );
}

async function change(server: Server, here: Postmaster, changes: SlotChanges): Promise<void> {
  const {drop, create, advance} = changes;
  if (drop.length > 0) server.context.log(`dropping this standby's copy of ${drop.join(', ')}`);
  await dropSlots(server, here, drop);
  if (create.length > 0) await server.sql(here, renew(create));
  for (const [name, to] of advance)
    await server.sql(here, [`select pg_replication_slot_advance('${name}', '${lsnOf(to)}')`]);
}

const dropCommand = (name: string): string => `select pg_drop_replication_slot('${name}')`;

/** Returns a warning about the first of these slots that has a fault, or null. */
async function warningAbout(
  {memory: {run}, resource}: Server,
  own: PgStatus,
  slots: readonly SlotState[],
): Promise<string | null> {
  const nowMs = performance.now();
  const inactive = slots.filter(({isActive}) => own.writes && !isActive);
  run.slotsInactiveSinceMs = new Map(
    inactive.map(({name}) => [name, run.slotsInactiveSinceMs?.get(name) ?? nowMs]),
  );
  const path = `${resource.data}/pg_wal`;
  const disk = await onDisk(`room in ${path}`, () => statfs(path));
  const facts = {
    ...own,
    limitBytes: resource.slotLimit,
    freeBytes: disk === null ? Infinity : disk.bavail * disk.bsize,
    inactiveMs: new Map([...run.slotsInactiveSinceMs].map(([name, ms]) => [name, nowMs - ms])),
  };
  for (const slot of slots) {
    const fault = slotFaultOf(slot, facts);
    if (fault !== null) return `the slot ${slot.name} ${faultTexts[fault](slot.name)}`;
  }
  return null;
}

const reviveConsumer = (name: string): string =>
  `Check its consumer. To give up that WAL instead, run on the primary: ${dropCommand(name)}`;

const faultTexts: Readonly<Record<SlotFault, (name: string) => string>> = {
  'logical': () =>
    'is a logical slot, so it is not copied to the standbys. Remove it from physical_slots',
  'invalid': (name) =>
    'has been invalidated, so its consumer may have a gap in its WAL. Take a new backup after ' +
    `you have run this on the primary, where ha then creates the slot again: ${dropCommand(name)}`,
  'over-limit': (name) =>
    `retains more WAL than slot_limit, and can fill the disk. ${reviveConsumer(name)}`,
  'fills-disk': (name) =>
    `retains more WAL than the disk has space left, and can fill it. ${reviveConsumer(name)}`,
  'inactive': () =>
    `has had no consumer for over ${formatDuration(inactiveMsMax)}, and retains WAL on every ` +
    'node. Start its consumer, or remove it from physical_slots',
};

/**
 * Describes the physical slots whose consumers would get a gap if this standby were promoted, or
 * returns null.
 */
export async function interruptedConsumers(
  server: Server,
  here: Postmaster,
  {segmentBytes}: PgStatus,
): Promise<string | null> {
  const names = server.resource.physicalSlots ?? [];
  if (names.length === 0) return null;
  // The standby is queried first, because its copies could otherwise pass the primary's answer.
  const own = await slotsOn(server, here);
  const primary = await slotsOn(server, server.remotePrimary!);
  const lacking = slotsWithGap(names, {own, primary}, segmentBytes);
  if (lacking.length === 0) return null;
  const slots = `slot${lacking.length > 1 ? 's' : ''} ${lacking.join(', ')}`;
  return `the WAL for the physical ${slots}, whose consumer must first catch up to avoid a gap`;
}
