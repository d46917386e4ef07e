/**
 * The record of orders in the saved state. A snapshot has all rows, and a line of the change log
 * only those that have changed, because there may be thousands.
 */

import {readRow} from '../../state/order-row.ts';
import type {OrderRow} from '../../state/saved-state.ts';

interface Clocks {
  readonly nowMs: number;
  readonly wallMs: number;
}

export interface OrdersChange {
  readonly put: readonly OrderRow[];
  /** The ids of the rows that are gone. */
  readonly drop: readonly string[];
}

/** An order ends at the later of two dates: by the clock of its author, and by ours. */
export function readOrders(list: unknown, {nowMs, wallMs}: Clocks): readonly OrderRow[] {
  return (Array.isArray(list) ? list : []).flatMap(
    (value) =>
      readRow(value, ({endsAt}, {until}) => {
        const dates = [endsAt, until].filter((date) => typeof date === 'string');
        const endMs = Math.max(...dates.map((date) => Date.parse(date)));
        return Number.isFinite(endMs) ? nowMs + Math.max(0, endMs - wallMs) : null;
      }) ?? [],
  );
}

/** Null if nothing has changed. A row that changes is a new object. */
export function changeOfOrders(
  before: readonly OrderRow[] = [],
  now: readonly OrderRow[] = [],
): OrdersChange | null {
  if (before === now) return null;
  const left = new Map(before.map((row) => [row.id, row]));
  const put = now.filter((row) => left.get(row.id) !== row);
  for (const {id} of now) left.delete(id);
  return put.length + left.size === 0 ? null : {put, drop: [...left.keys()]};
}

export function applyOrdersChange(
  rows: Map<string, OrderRow>,
  {put, drop}: Readonly<Record<string, unknown>>,
  clocks: Clocks,
): void {
  for (const row of readOrders(put, clocks)) rows.set(row.id, row);
  for (const id of Array.isArray(drop) ? drop : []) rows.delete(String(id));
}
