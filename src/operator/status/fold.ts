/** Wraps lines for a screen that does not wrap by itself, such as that of `ha monitor`. */

import {textOf, type Line, type Piece} from './lines.ts';

/** Additional indent of continuation lines. */
const hang = 2;

/** Breaks lines that are wider than the screen, at a blank if possible. */
export function fold(lines: readonly Line[], columns: number): readonly Line[] {
  return lines.flatMap((line) => foldLine(line, columns));
}

function foldLine(line: Line, columns: number): readonly Line[] {
  const folded: Line[] = [];
  const begin = marginOf(textOfLine(line));
  const indent = begin + hang < columns / 2 ? begin + hang : 0;
  let rest = line;
  for (let text = textOfLine(rest); text.length > columns; text = textOfLine(rest)) {
    const blankAt = text.lastIndexOf(' ', columns);
    const at = blankAt > marginOf(text) ? blankAt : columns;
    folded.push(slice(rest, 0, at));
    const from = at + marginOf(text.slice(at));
    rest = [' '.repeat(indent), ...slice(rest, from, text.length)];
  }
  return [...folded, rest];
}

/** The text of a line without the blanks at its end, which are not printed. */
function textOfLine(line: Line): string {
  return line.map(textOf).join('').trimEnd();
}

function marginOf(text: string): number {
  return text.length - text.trimStart().length;
}

/** Returns the part of a line between two columns, keeping the colours. */
function slice(line: Line, from: number, until: number): Line {
  let column = 0;
  return line.flatMap((piece): readonly Piece[] => {
    const text = textOf(piece);
    const part = text.slice(Math.max(0, from - column), Math.max(0, until - column));
    column += text.length;
    if (part === '') return [];
    return [typeof piece === 'string' ? part : {...piece, text: part}];
  });
}
