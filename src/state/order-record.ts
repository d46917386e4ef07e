/**
 * The record of orders: what operators have ordered, on whichever node (docs/reference/rules.md).
 *
 * Each order has an id that no other one has, and a lift names the ids that it has seen. So merging
 * is a union, in any order and any number of times, and needs no clock. An order that was given
 * unseen outlives the lift, and an old copy of a lifted order stays lifted.
 */

import type {NodeName, ServiceName} from '../base/common/ids.ts';
import {liftedOrdersMax} from '../base/common/limits.ts';
import {binds, digestOfRow, mergeRow, stands} from './order-row.ts';
import type {OrderKind, OrderRow, StandingOrder} from './saved-state.ts';

/** So many earlier digests are remembered. A peer with an older one is sent the whole record. */
const historyMax = 1_024;

export interface OrderRecord {
  /** Each row, with the `mark` of its last change. */
  readonly rows: Map<string, {readonly row: OrderRow; readonly mark: number}>;
  /** The standing orders by service. Those about nodes and the cluster have the key null. */
  readonly bySubject: Map<ServiceName | null, readonly StandingOrder[]>;
  /** The sum over all rows. 0 for an empty record. */
  digest: number;
  /** The highest version of any row. */
  version: number;
  /** Counts the changes since this daemon started. */
  mark: number;
  /** The mark at which the record had a digest. */
  readonly history: Map<number, number>;
}

/** A standing order that is new, has a new exception, or (with `now` null) was lifted. */
export interface OrderChange {
  readonly before: StandingOrder | null;
  readonly now: StandingOrder | null;
}

export function createRecord(saved: readonly OrderRow[]): OrderRecord {
  const record: OrderRecord = {
    rows: new Map(),
    bySubject: new Map(),
    digest: 0,
    version: 0,
    mark: 0,
    history: new Map(),
  };
  mergeRows(record, saved);
  return record;
}

/** Merges rows as one change. */
export function mergeRows(record: OrderRecord, rows: readonly OrderRow[]): readonly OrderChange[] {
  const changes: OrderChange[] = [];
  const mark = record.mark + 1;
  for (const heard of rows) {
    const known = record.rows.get(heard.id)?.row;
    const row = known === undefined ? heard : mergeRow(known, heard);
    if (row === known) continue;
    put(record, row, mark);
    record.mark = mark;
    const before = known !== undefined && stands(known) ? known : null;
    if (before !== null || stands(row)) changes.push({before, now: stands(row) ? row : null});
  }
  if (record.mark !== mark) return changes;
  forgetOldLifts(record);
  record.history.delete(record.digest);
  record.history.set(record.digest, mark);
  if (record.history.size > historyMax) record.history.delete(record.history.keys().next().value!);
  return changes;
}

/** Notes that this node has carried the order out. The other nodes see no change. */
export function noteObeyed(record: OrderRecord, owed: StandingOrder): void {
  const {isOwed: _, ...order} = owed;
  put(record, order, record.rows.get(order.id)!.mark);
}

/** Notes the name that the service of the order has on this node. The others see no change. */
export function noteName(record: OrderRecord, order: StandingOrder): void {
  put(record, order, record.rows.get(order.id)!.mark);
}

function put(record: OrderRecord, row: OrderRow, mark: number): void {
  const known = record.rows.get(row.id)?.row;
  if (known !== undefined) drop(record, known);
  record.rows.set(row.id, {row, mark});
  record.digest = (record.digest + digestOfRow(row)) >>> 0;
  record.version = Math.max(record.version, row.version);
  if (!stands(row)) return;
  const subject = row.service ?? null;
  record.bySubject.set(subject, [...ordersAbout(record, subject), row].toSorted(byVersion));
}

function drop(record: OrderRecord, row: OrderRow): void {
  record.rows.delete(row.id);
  record.digest = (record.digest - digestOfRow(row)) >>> 0;
  if (!stands(row)) return;
  const subject = row.service ?? null;
  const left = ordersAbout(record, subject).filter(({id}) => id !== row.id);
  if (left.length === 0) record.bySubject.delete(subject);
  else record.bySubject.set(subject, left);
}

/** All nodes keep the same lifts: the latest. */
function forgetOldLifts(record: OrderRecord): void {
  if (record.rows.size <= liftedOrdersMax) return;
  const lifted = rowsSince(record, 0).filter((row) => !stands(row));
  for (const row of lifted.toSorted(byVersion).slice(0, -liftedOrdersMax)) drop(record, row);
}

function byVersion(one: OrderRow, other: OrderRow): number {
  return one.version - other.version || (one.id < other.id ? -1 : 1);
}

/** The rows that have changed after `mark`. */
export function rowsSince({rows}: OrderRecord, mark: number): readonly OrderRow[] {
  const found: OrderRow[] = [];
  for (const one of rows.values()) if (one.mark > mark) found.push(one.row);
  return found;
}

/** When the record had this digest. Undefined if it never had, or too long ago. */
export function markOfDigest({history}: OrderRecord, digest: number): number | undefined {
  return digest === 0 ? 0 : history.get(digest);
}

export function standingOrders({bySubject}: OrderRecord): readonly StandingOrder[] {
  return [...bySubject.values()].flat();
}

const none: readonly StandingOrder[] = [];

/** The standing orders about a service, or about nodes and the cluster, oldest first. */
export function ordersAbout(
  {bySubject}: OrderRecord,
  service: ServiceName | null,
): readonly StandingOrder[] {
  return bySubject.get(service) ?? none;
}

/** The orders of one kind about a node. With `node` undefined: about the cluster. */
export function nodeOrders(
  record: OrderRecord,
  kind: OrderKind,
  node: NodeName | undefined,
): readonly StandingOrder[] {
  const all = ordersAbout(record, null);
  return all === none ? none : all.filter((one) => one.kind === kind && one.node === node);
}

/** True if a freeze of this node or of the cluster stands. */
export function isNodeFrozen(record: OrderRecord, node: NodeName): boolean {
  return ordersAbout(record, null).some((one) => one.kind === 'freeze' && binds(one, node));
}

/** Of several orders, the one that lasts longest; of those the latest. */
export function longestOf(orders: readonly StandingOrder[]): StandingOrder | null {
  const endMs = ({info}: StandingOrder): number => info.untilMs ?? Infinity;
  return orders.reduce<StandingOrder | null>(
    (best, one) => (best !== null && endMs(best) > endMs(one) ? best : one),
    null,
  );
}
