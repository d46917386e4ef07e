/**
 * The record of directives in the saved state. A snapshot has all rows, and a line of the change
 * log only those that have changed, because there may be thousands.
 */

import {readRow} from '../../state/directive-row.ts';
import type {DirectiveRow} from '../../state/saved-state.ts';

interface Clocks {
  readonly nowMs: number;
  readonly wallMs: number;
}

export interface DirectivesChange {
  readonly put: readonly DirectiveRow[];
  /** The ids of the rows that are gone. */
  readonly drop: readonly string[];
}

/** A directive ends at the later of two dates: by the clock of its author, and by ours. */
export function readDirectives(list: unknown, {nowMs, wallMs}: Clocks): readonly DirectiveRow[] {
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
export function changeOfDirectives(
  before: readonly DirectiveRow[] = [],
  now: readonly DirectiveRow[] = [],
): DirectivesChange | null {
  if (before === now) return null;
  const left = new Map(before.map((row) => [row.id, row]));
  const put = now.filter((row) => left.get(row.id) !== row);
  for (const {id} of now) left.delete(id);
  return put.length + left.size === 0 ? null : {put, drop: [...left.keys()]};
}

export function applyDirectivesChange(
  rows: Map<string, DirectiveRow>,
  {put, drop}: Readonly<Record<string, unknown>>,
  clocks: Clocks,
): void {
  for (const row of readDirectives(put, clocks)) rows.set(row.id, row);
  for (const id of Array.isArray(drop) ? drop : []) rows.delete(String(id));
}
