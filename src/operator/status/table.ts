/**
 * Formats a table. Widths are measured in terminal columns, not in characters. No table library is
 * used, because loading one would take longer than the whole status command.
 */

import {pageWidth, textOf, type Line, type Piece} from './lines.ts';
import {clipMiddle, displayWidth, padTo, printable} from './text.ts';

export interface TableOptions {
  /** Blanks before the first column. Default 0. */
  readonly indent?: number;
  /** Blanks between columns. Default 2. */
  readonly gap?: number;
  /**
   * The column whose texts are shortened if the table is too wide. Null if no column may be
   * shortened.
   */
  readonly elastic?: number | null;
  /** The page width, in columns. Default 80. */
  readonly width?: number;
}

/** Minimum width to which a column can be shortened. A narrower one would be unreadable. */
const elasticWidthMin = 8;

export function table(
  rows: readonly (readonly Piece[])[],
  options: TableOptions = {},
): readonly Line[] {
  const indent = options.indent ?? 0;
  const gap = ' '.repeat(options.gap ?? 2);
  const widths = columnWidths(rows);
  const elastic = options.elastic ?? null;
  if (elastic !== null && widths[elastic] !== undefined) {
    const others = widths.reduce((sum, width) => sum + width + gap.length, 0) - gap.length;
    const excess = indent + others - (options.width ?? pageWidth);
    if (excess > 0) widths[elastic] = Math.max(elasticWidthMin, widths[elastic] - excess);
  }
  return rows.map((row) => {
    const cells = row.map((cell, column) => {
      const width = widths[column] ?? 0;
      const text = padTo(clipMiddle(textOf(cell), width), width);
      return typeof cell === 'string' ? text : {text, tone: cell.tone};
    });
    return [' '.repeat(indent), ...cells.flatMap((cell, at) => (at === 0 ? [cell] : [gap, cell]))];
  });
}

function columnWidths(rows: readonly (readonly Piece[])[]): number[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [column, cell] of row.entries()) {
      const width = displayWidth(printable(textOf(cell)));
      widths[column] = Math.max(widths[column] ?? 0, width);
    }
  }
  return widths;
}
