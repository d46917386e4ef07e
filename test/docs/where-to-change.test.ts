/**
 * docs/where-to-change.md: what a row names is where the row says, and little enough to be read
 * before a small change.
 */

import {posix} from 'node:path';
import {describe, expect, test} from 'vitest';
import {readFiles} from '../tidy/files.ts';
import {page} from './pages.ts';

/** Lines that one row may ask for. Of 400 in all, 150 are left for searches and the test. */
const linesMax = 250;
/** Of a longer file, a row must name the parts that matter. */
const wholeFileLinesMax = 110;

interface Reading {
  /** From the root of the project. */
  readonly path: string;
  /** Functions, types, tables or entries of tables. Empty: the whole file. */
  readonly names: readonly string[];
}

/** `[engine/step.ts](../src/engine/step.ts) `handle`, `act`` in one cell of a table. */
function readingsIn(cell: string): readonly Reading[] {
  return [...cell.matchAll(/\]\(([^)#]+)\)((?:,? `[^`]+`)*)/g)].map(
    ([, target = '', names = '']) => ({
      path: posix.join('docs', target),
      names: [...names.matchAll(/`([^`]+)`/g)].map((match) => match[1]!),
    }),
  );
}

const indentOf = (line: string): number => line.search(/\S|$/);
const isComment = (line: string | undefined): boolean => /^ *(?:\/\*\*|\*|\/\/)/.test(line ?? '');

/** The lines of a declaration or of an entry of a table, with its comment; null: there is none. */
function partOf(lines: readonly string[], name: string): readonly string[] | null {
  const words = '(?:(?:export|async|static|readonly|function\\*?|const|class|interface|type) )*';
  const declared = new RegExp(`^ *${words}\\*?['#]?${name}'?(?:[<(:;? ]|$)`);
  const isCall = (line: string): boolean => line.endsWith(');') && !line.includes('const ');
  // The outermost one: the function `start`, not the field `start` of an object above it.
  const [outermost] = lines
    .filter((line) => declared.test(line) && !isCall(line))
    .sort((left, right) => indentOf(left) - indentOf(right));
  const declaredAt = outermost === undefined ? -1 : lines.indexOf(outermost);
  // In a list or a union, an entry begins one line above its name.
  const namings = [`name: '${name}',`, `readonly op: '${name}';`];
  const namedAt = lines.findIndex((line) => namings.includes(line.trim()));
  const at = declaredAt === -1 ? namedAt - 1 : declaredAt;
  if (at < 0) return null;
  const indent = indentOf(lines[at]!);
  const isInside = (line: string): boolean =>
    line === '' ||
    indentOf(line) > indent ||
    (indentOf(line) === indent && /^[)\]}>]/.test(line.trim()));
  const length = lines.slice(at + 1).findIndex((line) => !isInside(line));
  let from = at;
  while (isComment(lines[from - 1])) from -= 1;
  return lines.slice(from, length === -1 ? lines.length : at + 1 + length);
}

function linesOf({path, names}: Reading): number {
  const [file] = readFiles(path);
  const lines = file!.text.trimEnd().split('\n');
  if (names.length === 0) return lines.length;
  return names.reduce((sum, name) => sum + (partOf(lines, name)?.length ?? 0), 0);
}

const rows = page('docs/where-to-change.md')
  .text.split('\n')
  .filter((line) => line.startsWith('| ') && !line.startsWith('| I want'))
  .map((line) => line.slice(2, -1).split('|'))
  .map(([change = '', read = '', ...rest]) => ({
    change: change.trim(),
    read: readingsIn(read),
    all: readingsIn([read, ...rest].join('|')),
  }));

describe('docs/where-to-change.md', () => {
  test('names functions and tables of the files beside them', () => {
    const missing = rows.flatMap(({all}) =>
      all.flatMap(({path, names}) => {
        const lines = names.length === 0 ? [] : readFiles(path)[0]!.text.split('\n');
        return names
          .filter((name) => partOf(lines, name) === null)
          .map((name) => `${path}: ${name}`);
      }),
    );
    expect(rows.length).toBeGreaterThan(60);
    expect(missing).toEqual([]);
  });

  test(`asks nobody to read more than ${linesMax} lines; name the function that matters`, () => {
    const long = rows
      .map(({change, read}) => ({change, lines: read.reduce((sum, one) => sum + linesOf(one), 0)}))
      .filter(({lines}) => lines > linesMax);
    expect(long).toEqual([]);
  });

  test(`names the parts that matter of each file over ${wholeFileLinesMax} lines`, () => {
    const whole = rows
      .flatMap(({read}) => read)
      .filter((one) => one.names.length === 0 && linesOf(one) > wholeFileLinesMax);
    expect(whole.map(({path}) => path)).toEqual([]);
  });
});

describe('the lines of', () => {
  const source = `/** It acts. */
export function handle(
): void {
  act();
}

class Unit {
  #move(): void {

    handle();
  }
}
const table = [
  {
    name: 'ha_up',
    value: 1,
  },
];
const rules = {
  'last-owner':
    'it ran here last',
};
type Kind =
  | 'one';
type Request =
  | (Base & {
      readonly op: 'view';
    });
const driver = {
  start: () => start(),
};
function start(): Omit<
  Outcome,
  'detail'
> {
  act();
}
const cause = (reason) => ({reason});
`;

  test.each([
    ['a function', 'handle', 5],
    ['a method', 'move', 3],
    ['an entry of a list', 'ha_up', 4],
    ['an entry of a table', 'last-owner', 2],
    ['a type', 'Kind', 2],
    ['a member of a union', 'view', 3],
    ['a function below a field of its name', 'start', 6],
    ['a function in one line', 'cause', 1],
    ['a call, which declares nothing,', 'act', null],
  ])('%s are counted', (_title, name, count) => {
    const part = partOf(source.split('\n'), name);
    expect(part?.filter((line) => line !== '').length ?? null).toBe(count);
  });
});
