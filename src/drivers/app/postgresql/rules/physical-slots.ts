/**
 * Decides what to do with the slots that the key `physical_slots` names. A consumer such as Barman
 * or pg_receivewal streams from the primary's slot. Each standby has a slot of the same name (a
 * *copy*) that follows the primary's slot, so the consumer can continue there after a promotion.
 */

import type {PgStatus} from './status.ts';

/** The part of a row of `pg_replication_slots` that these rules need. */
export interface SlotState {
  readonly name: string;
  readonly isActive: boolean;
  readonly isPhysical: boolean;
  /** True if PostgreSQL has invalidated the slot, for example for `max_slot_wal_keep_size`. */
  readonly isInvalid: boolean;
  /** The position from which the slot retains WAL (`restart_lsn`). */
  readonly from: number | null;
}

/** The changes to one server's slots. They are made in the order of these fields. */
export interface SlotChanges {
  readonly drop: readonly string[];
  readonly create: readonly string[];
  readonly advance: readonly (readonly [name: string, to: number])[];
}

/** A slot without a consumer is reported after this time. */
export const inactiveMsMax = 600_000;

const named = (slots: readonly SlotState[], name: string): SlotState | undefined =>
  slots.find((one) => one.name === name);

/** Returns the position from which a valid physical slot retains WAL, or null. */
const retainedFrom = (slot: SlotState | undefined): number | null =>
  slot?.isPhysical === true && !slot.isInvalid ? slot.from : null;

/**
 * Returns the changes on the primary, which only creates the missing slots. An invalidated slot is
 * not replaced, because that would hide the gap in its consumer's WAL.
 */
export function changesOnPrimary(names: readonly string[], own: readonly SlotState[]): SlotChanges {
  return {drop: [], create: names.filter((name) => !named(own, name)), advance: []};
}

/**
 * Returns the changes that make a standby's copies follow the primary's slots. `former` lists the
 * names that were removed from the key, and `replayed` is the standby's replay position, beyond
 * which no slot can be advanced.
 */
export function changesOnStandby(
  {names, former}: Readonly<Record<'names' | 'former', readonly string[]>>,
  {own, primary}: Readonly<Record<'own' | 'primary', readonly SlotState[]>>,
  replayed: number,
): SlotChanges {
  const [drop, create, advance]: [string[], string[], [string, number][]] = [[], [], []];
  for (const name of [...names, ...former]) {
    const copy = named(own, name);
    if (copy !== undefined && (copy.isActive || !copy.isPhysical)) continue;
    const to = names.includes(name) ? retainedFrom(named(primary, name)) : null;
    const from = retainedFrom(copy);
    // A copy of a slot that retains nothing on the primary would never be advanced again.
    if (copy !== undefined && (to === null || from === null)) drop.push(name);
    if (to === null) continue;
    if (from === null) create.push(name);
    else if (from < Math.min(to, replayed)) advance.push([name, to]);
  }
  return {drop, create, advance};
}

/**
 * Returns the nodes whose name a consumer of these slots uses as its `application_name`. PostgreSQL
 * identifies a synchronous standby only by that name, in any letter case, so it would accept the
 * consumer's acknowledgements in place of the standby's.
 */
export function impersonatedNodes(
  {standbys}: Pick<PgStatus, 'standbys'>,
  nodes: readonly string[],
  names: readonly string[],
): readonly string[] {
  const consumers = standbys.filter(({slot}) => names.includes(slot ?? ''));
  return nodes.filter((node) =>
    consumers.some((one) => one.node.toLowerCase() === node.toLowerCase()),
  );
}

/** What is known about the server on which the slots are judged. */
export interface SlotFacts extends Pick<
  PgStatus,
  'writes' | 'position' | 'checkpoint' | 'segmentBytes'
> {
  /** The value of `slot_limit`. */
  readonly limitBytes: number;
  /** The free space on the disk of `pg_wal`. */
  readonly freeBytes: number;
  /** For how long each slot on the primary has had no consumer. */
  readonly inactiveMs: ReadonlyMap<string, number>;
}

export type SlotFault = 'logical' | 'invalid' | 'over-limit' | 'fills-disk' | 'inactive';

/** Returns what is wrong with a slot that `physical_slots` names, or null. */
export function slotFaultOf(slot: SlotState, facts: SlotFacts): SlotFault | null {
  if (!slot.isPhysical) return 'logical';
  // A standby replaces an invalidated copy by itself.
  if (slot.isInvalid) return facts.writes ? 'invalid' : null;
  const from = (slot.from ?? Infinity) + facts.segmentBytes;
  // The WAL since the last checkpoint is kept anyway.
  const retainedBytes = from < facts.checkpoint ? facts.position - from : 0;
  if (retainedBytes > facts.limitBytes) return 'over-limit';
  if (retainedBytes > facts.freeBytes) return 'fills-disk';
  return (facts.inactiveMs.get(slot.name) ?? 0) >= inactiveMsMax ? 'inactive' : null;
}

/**
 * Returns the slots whose consumers could not continue on a standby after its promotion, because
 * the standby does not retain all WAL that they have yet to confirm. A new copy begins at the
 * standby's last checkpoint, so that happens if a consumer is behind during a clone or a rewind.
 * Segments before the copy do not count even if they still exist, because a promotion removes them.
 */
export function slotsWithGap(
  names: readonly string[],
  {own, primary}: Readonly<Record<'own' | 'primary', readonly SlotState[]>>,
  segmentBytes: number,
): readonly string[] {
  return names.filter((name) => {
    const [needed, kept] = [retainedFrom(named(primary, name)), retainedFrom(named(own, name))];
    return needed !== null && (kept === null || needed < kept - (kept % segmentBytes));
  });
}
