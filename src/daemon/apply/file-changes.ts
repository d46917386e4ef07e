/** Shows how two sets of files differ. Nothing that may be a secret is shown. */

import type {FileChange} from '../../operator/control/apply-types.ts';
import {withoutSecrets} from '../../operator/status/without-secrets.ts';
import {
  changesBetween,
  isFolder,
  partsOf,
  type Contents,
  type Mark,
  type Marks,
} from '../files/marks.ts';
import {isConfigFile} from '../../config/service/service-names.ts';

/** The most lines that are shown for one file, and for all files together. */
const fileLinesMax = 200;
const linesMax = 2_000;
/** If more pairs of lines than this would have to be compared, all of them count as changed. */
const pairsMax = 250_000;

export function fileChanges(from: Marks, to: Marks, contents: Contents): readonly FileChange[] {
  const changes = changesBetween(from, to);
  const gone = new Map<Mark, string[]>();
  for (const [path, mark] of changes) {
    const old = from.get(path)!;
    if (mark === null && !isFolder(old)) gone.set(old, [...(gone.get(old) ?? []), path]);
  }
  const origins = new Map<string, string>();
  for (const [path, mark] of changes) {
    const origin = mark === null || from.has(path) ? undefined : gone.get(mark)?.shift();
    if (origin !== undefined) origins.set(path, origin);
  }
  const moved = new Set(origins.values());
  let room = linesMax;
  return changes.flatMap(([path, mark]): FileChange[] => {
    const old = from.get(path) ?? null;
    const origin = origins.get(path);
    if (origin !== undefined) return [{path, change: 'renamed', from: origin, lines: []}];
    if (moved.has(path) || (isFolder(old ?? mark) && (old === null || mark === null))) return [];
    const [before, after] = [old, mark].map((one) => (one === null ? null : partsOf(one)));
    const change = before === null ? 'added' : after === null ? 'removed' : 'changed';
    const modes = [before?.mode.toString(8) ?? '', after?.mode.toString(8) ?? ''] as const;
    const isSame = before?.sum === after?.sum || room <= 0;
    const lines = isSame ? [] : linesOf(path, [old, mark], contents);
    room -= lines?.length ?? 0;
    return [
      {path, change, ...(change === 'changed' && modes[0] !== modes[1] ? {modes} : {}), lines},
    ];
  });
}

function linesOf(
  path: string,
  marks: readonly (Mark | null)[],
  contents: Contents,
): readonly string[] | null {
  const [before = null, after = null] = marks.map((mark) => textOf(path, mark, contents));
  if (before === null || after === null) return null;
  const split = (text: string): readonly string[] =>
    text === '' ? [] : text.trimEnd().split(/\r?\n/);
  const shown = {'-': split(withoutSecrets(before)), '+': split(withoutSecrets(after))};
  const lines = endingLines(before, after);
  let heading = '';
  for (const [sign, index] of editsOf(split(before), split(after))) {
    const side = shown[sign];
    const section = side.slice(0, index + 1).findLast((line) => line.startsWith('['));
    const isNew = isConfigFile(path) && section !== undefined && section !== heading;
    if (isNew && section !== side[index]) lines.push(`  ${section}`);
    heading = section ?? heading;
    if (lines.length >= fileLinesMax) return [...lines, '  ...'];
    lines.push(`${sign} ${side[index] ?? ''}`.trimEnd());
  }
  return lines;
}

/** Reports a change of the line endings once, because the lines are compared without them. */
function endingLines(before: string, after: string): string[] {
  const [from, to] = [before, after].map(endingOf);
  if (from === null || to === null) return [];
  return from === to ? [] : [`  (the line endings change from ${from} to ${to})`];
}

function endingOf(text: string): string | null {
  const [hasCrLf, hasLf] = [text.includes('\r\n'), /(?<!\r)\n/.test(text)];
  if (hasCrLf) return hasLf ? 'mixed' : 'CRLF';
  return hasLf ? 'LF' : null;
}

/** Only configuration files, links, and scripts that every user may read are shown. */
function textOf(path: string, mark: Mark | null, contents: Contents): string | null {
  if (mark === null || isFolder(mark)) return '';
  const {kind, mode, sum} = partsOf(mark);
  const bytes = contents.get(sum);
  if (bytes === undefined || bytes.includes(0)) return null;
  const text = bytes.toString();
  if (kind === 'link') return `link to ${text}`;
  const isOpenScript =
    text.startsWith('#!') && (mode & 0o004) !== 0 && !path.startsWith('secrets/');
  return isConfigFile(path) || isOpenScript ? text : null;
}

type Edit = readonly [sign: '-' | '+', index: number];

/** Returns the lines that are not in the longest common subsequence. */
function editsOf(before: readonly string[], after: readonly string[]): readonly Edit[] {
  let [start, endBefore, endAfter] = [0, before.length, after.length];
  while (start < endBefore && start < endAfter && before[start] === after[start]) start += 1;
  while (endBefore > start && endAfter > start && before[endBefore - 1] === after[endAfter - 1]) {
    [endBefore, endAfter] = [endBefore - 1, endAfter - 1];
  }
  const [rows, columns] = [endBefore - start, endAfter - start];
  const isSmall = rows * columns <= pairsMax;
  const table = new Uint16Array(isSmall ? (rows + 1) * (columns + 1) : 0);
  const common = (row: number, column: number): number => table[row * (columns + 1) + column] ?? 0;
  const isSame = (row: number, column: number): boolean =>
    isSmall && row < rows && column < columns && before[start + row] === after[start + column];
  for (let row = isSmall ? rows - 1 : -1; row >= 0; row -= 1) {
    for (let column = columns - 1; column >= 0; column -= 1) {
      table[row * (columns + 1) + column] = isSame(row, column)
        ? common(row + 1, column + 1) + 1
        : Math.max(common(row + 1, column), common(row, column + 1));
    }
  }
  const edits: Edit[] = [];
  for (let [row, column] = [0, 0]; row < rows || column < columns;) {
    if (isSame(row, column)) [row, column] = [row + 1, column + 1];
    else if (
      row < rows &&
      (column === columns || common(row + 1, column) >= common(row, column + 1))
    ) {
      edits.push(['-', start + row]);
      row += 1;
    } else {
      edits.push(['+', start + column]);
      column += 1;
    }
  }
  return edits;
}
