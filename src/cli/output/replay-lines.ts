/**
 * The output of `ha replay`: whether the current code confirms the recorded decisions, then one
 * line per decision.
 */

import type {Decided, Replayed} from '../../operator/forecast/replay.ts';
import type {JournalRecord} from '../../journal/types.ts';
import {formatAge} from '../../base/common/duration.ts';
import {plural} from '../../base/common/plural.ts';
import {servicesText} from '../../operator/status/events.ts';
import type {Line, Piece} from '../../operator/status/lines.ts';
import {bad, blank, dim, good, paragraph, strong, warn} from '../../operator/status/lines.ts';
import {table} from '../../operator/status/table.ts';

/** A recorded decision, and what the current code decides. */
export interface ReplayRow {
  readonly record: JournalRecord;
  readonly replayed: Replayed;
}

interface Replay {
  readonly path: string;
  readonly rows: readonly ReplayRow[];
  /** The number of lines in the journal that are not valid records. */
  readonly corruptCount: number;
  /**
   * An error message for each break in the hash chain, where records were changed or are missing.
   */
  readonly faults: readonly string[];
  /** True to show the evidence for each decision as well. */
  readonly all: boolean;
}

export function replayLines(replay: Replay): readonly Line[] {
  const {path, rows, corruptCount, faults, all} = replay;
  const broken = faults.map((text): Line => [bad('hash chain broken'), ` ${text}`]);
  const lines: Line[] = [...broken, [strong(headline(rows)), ` (${path})`]];
  if (corruptCount > 0) {
    const what = plural(corruptCount, 'line is damaged', 'lines are damaged');
    lines.push([warn(`${what} and cannot be replayed`)]);
  }
  if (rows.length === 0) {
    lines.push(...paragraph('Takeover decisions are recorded only while a node is unreachable.'));
    return lines;
  }
  lines.push(blank);
  if (all) return [...lines, ...rows.flatMap(fullLines)];
  const header = ['at', 'node', 'service', 'over', 'recorded', ''].map(dim);
  lines.push(...table([header, ...rows.map(cells)], {elastic: 4, width: 110}));
  const odd = rows.filter(isOdd).flatMap(oddLines);
  return [...lines, ...(odd.length === 0 ? [] : [blank, ...odd])];
}

/** Says how many recorded decisions the current code confirms or contradicts. */
function headline(rows: readonly ReplayRow[]): string {
  const count = (outcome: string): number =>
    rows.filter(({replayed}) => replayed.outcome === outcome).length;
  const [otherwise, left] = [count('otherwise'), count('not-replayed')];
  if (rows.length === 0) return 'no takeover decision is recorded';
  const verdict =
    otherwise > 0
      ? `this version of ha would decide differently in ${otherwise} of ${rows.length} cases`
      : `this version confirms the recorded decision in ${count('same')} of ${rows.length} cases`;
  return left === 0 ? verdict : `${verdict}; ${left} cannot be replayed`;
}

function isOdd({replayed}: ReplayRow): boolean {
  return replayed.outcome !== 'same';
}

function cells(row: ReplayRow): readonly Piece[] {
  const {record, replayed} = row;
  const over = record.data['over'];
  return [
    record.at,
    record.node,
    servicesText(record),
    typeof over === 'string' ? over : '',
    decidedText(replayed.recorded),
    outcomePiece(row),
  ];
}

function outcomePiece({replayed}: ReplayRow): Piece {
  switch (replayed.outcome) {
    case 'same':
      return good('same');
    case 'otherwise':
      return bad('OTHERWISE');
    case 'not-replayed':
      return warn('not replayed');
  }
}

function decidedText({decision, proof, reason, clauses}: Decided): string {
  return `${decision} ${proof} ${reason} (${clauses.join(', ')})`;
}

/**
 * Explains a decision that was not confirmed: what the current code decides instead, or why the
 * decision can not be repeated.
 */
function oddLines({record, replayed}: ReplayRow): readonly Line[] {
  const head = `${record.at} ${servicesText(record)}`;
  if (replayed.outcome === 'not-replayed') {
    return paragraph(`${head}: cannot be replayed: ${replayed.why}`);
  }
  return replayed.outcome === 'same'
    ? []
    : paragraph(`${head}: this version decides ${decidedText(replayed.today)}`, 0, 'bad');
}

/** The recorded decision with its evidence. */
function fullLines(row: ReplayRow): readonly Line[] {
  const {record, replayed} = row;
  const head = cells(row);
  const line: Line = head.flatMap((cell, at) => (at === 0 ? [cell] : ['  ', cell]));
  const known =
    replayed.outcome === 'not-replayed'
      ? []
      : [
          ...replayed.question.peer.links.map(({medium, ageMs}) => knownCells(medium, ageMs)),
          ...replayed.question.peer.disks.map(({medium, changeAgeMs}) =>
            knownCells(medium, changeAgeMs),
          ),
        ];
  const why = paragraph(record.cause.detail, 2);
  const odd = isOdd(row) ? oddLines(row) : [];
  return [line, ...why, ...(known.length === 0 ? [] : table(known, {indent: 2})), ...odd, blank];
}

function knownCells(medium: string, ageMs: number | null): readonly Piece[] {
  return [
    medium,
    ageMs === null
      ? 'no heartbeat since the daemon started'
      : `last heartbeat ${formatAge(ageMs)} before the decision`,
  ];
}
