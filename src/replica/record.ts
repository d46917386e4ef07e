/**
 * The record of a service that keeps a copy of its data on each node: who wrote last, and which
 * copies have what it has confirmed. Each node saves the newest record that it knows, and tells it
 * to the others. Only the writer makes a new one.
 *
 * The engine and the driver of the writer keep it true in this way:
 *
 * 1. A start gets the first record of its epoch (`Grounds.record`), and confirms by that. After
 *    a promotion, it may request a record without the former primary (`requestRecord`).
 * 2. Each probe reports a quorum (`ProbeOutcome.quorum`) that IS TRUE ALREADY, and by which the
 *    driver wants to go on. To add a copy or raise `acks`, it makes its commits wait for that, then
 *    sees the copies catch up, and only then reports it. To drop a copy or lower `acks`, it
 *    reports that and changes nothing yet. The engine makes the report the next record.
 * 3. A probe gets `Grounds.record` only if that record is the newest, and no node can act on an
 *    older one any more. Then, and only in that probe, the driver may relax to anything that
 *    `implies` both that record and what the probe goes on to report. Without it the driver may
 *    only tighten. Probes do not overlap, and one follows at once when a record has come to count.
 *
 * If `acks` is less than the number of copies, a takeover compares positions. Each instance reports
 * its own as the `score` of its readiness while there is no primary: a whole number that grows with
 * the writes that are on its disk. It reports none if its data does not stem from `writer`, or
 * while it can still receive from that node: a writer that is only unheard goes on confirming.
 */

import type {NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';

/** Every confirmed write is on at least `acks` of the nodes in `copies`. */
export interface SyncSet {
  /** Never the writer. Their order means nothing. */
  readonly copies: readonly NodeName[];
  /** From 1 to the number of copies, or 0 if there is none. */
  readonly acks: number;
}

export interface ReplicationRecord extends SyncSet {
  /** The epoch in which `writer` has started. */
  readonly epoch: number;
  /** One more than that of the record before. It is 0 if the writer has not made the record. */
  readonly version: number;
  /** It has every confirmed write. */
  readonly writer: NodeName;
  /** Set if the first start has failed, and nothing was written yet. It names all nodes. */
  readonly isBlank?: true;
}

/** The report of a scheduled transfer: it has brought the copy on `to` up to date. */
export interface Copied {
  readonly service: ServiceName;
  readonly rid: ResourceId;
  readonly to: NodeName;
}

/** Each of these copies has every confirmed write. */
export function allOf(copies: readonly NodeName[]): SyncSet {
  return {copies, acks: copies.length};
}

export function isNewer(one: ReplicationRecord, other: ReplicationRecord | null): boolean {
  return other === null || (one.epoch - other.epoch || one.version - other.version) > 0;
}

export function isSameRecord(one: ReplicationRecord, other?: ReplicationRecord | null): boolean {
  return one.epoch === other?.epoch && one.version === other.version;
}

/** True if a write that is confirmed by `one` is also confirmed by `other`. */
export function implies(one: SyncSet, other: SyncSet): boolean {
  const outside = one.copies.filter((node) => !other.copies.includes(node));
  return Math.max(0, one.acks - outside.length) >= other.acks;
}

export function isSameSyncSet(one: SyncSet, other: SyncSet): boolean {
  const isSameSize = one.acks === other.acks && one.copies.length === other.copies.length;
  return isSameSize && one.copies.every((node) => other.copies.includes(node));
}

/** True if one of `nodes`, the furthest, has every confirmed write. */
export function isCoveredBy({copies, acks}: SyncSet, nodes: readonly NodeName[]): boolean {
  return copies.filter((node) => nodes.includes(node)).length > copies.length - acks;
}

/** True if `node` has every confirmed write, by the record and the known `positions`. */
export function isComplete(
  record: ReplicationRecord,
  node: NodeName,
  positions: ReadonlyMap<NodeName, number> = new Map(),
): boolean {
  if (node === record.writer) return true;
  const own = positions.get(node) ?? -1;
  const passed = [...positions].filter(([, other]) => other <= own).map(([name]) => name);
  return passed.includes(record.writer) || isCoveredBy(record, [node, ...passed]);
}

/** True if two nodes have written in one epoch, so that neither record is the newer one. */
export function isRival(one: ReplicationRecord, other: ReplicationRecord | null): boolean {
  if (other === null || one.version === 0 || other.version === 0) return false;
  return one.epoch === other.epoch && one.writer !== other.writer;
}

/** Returns true if the record names the node as the primary or as a replica. */
export function namesNode(record: ReplicationRecord | null, node: NodeName): boolean {
  return record !== null && (record.writer === node || record.copies.includes(node));
}
