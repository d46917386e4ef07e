/** The page of evidence has a row for each failure on real nodes, and its tests exist. */

import {describe, expect, test} from 'vitest';
import {readFiles} from '../tidy/files.ts';
import {failureTests} from './failure-tests.ts';
import {page} from './pages.ts';

const range = (first: number, last: number): readonly number[] =>
  Array.from({length: last - first + 1}, (_, index) => first + index);
/** Numbers of the failures that are to be played on real parts. */
const wanted = [...range(1, 4), 6, ...range(8, 17), ...range(19, 24), 29, 30, ...range(37, 39)].map(
  (number) => `F${String(number).padStart(2, '0')}`,
);

const tests = readFiles('test/cluster', 'test/vm');

/** A title ends with its quote; before it there may be an insertion. */
function isThere([path, title]: readonly [string, string]): boolean {
  const file = tests.find((one) => one.path === path);
  return ["'", '`'].some((quote) => file?.text.includes(`${title}${quote}`));
}

describe('the failures on real nodes', () => {
  test('have each a test that exists', () => {
    expect(Object.keys(failureTests)).toEqual(wanted);
    expect(
      Object.values(failureTests)
        .flat()
        .filter((one) => !isThere(one)),
    ).toEqual([]);
  });

  test('have each a row that links to the files of its tests', () => {
    const {text} = page('docs/internals/safety-evidence.md');
    const rows = [...text.matchAll(/^\| (F\d\d) \| [^|]+ \| [^|]+ \| (.+) \|$/gm)];
    const links = rows.map(([, code = '', cell = '']) => [
      code,
      [...cell.matchAll(/\]\(\.\.\/\.\.\/([^)]+)\)/g)].map((match) => match[1]),
    ]);
    const files = Object.entries(failureTests).map(([code, named]) => [
      code,
      [...new Set(named.map(([path]) => path))],
    ]);
    expect(links).toEqual(files);
  });

  test.each([
    ['a title that was reworded', 'test/cluster/partition.test.ts', 'heard'],
    ['a file that was moved', 'test/cluster/arbiter.test.ts', 'that is gone stops nothing'],
  ])('%s is noticed', (_title, path, title) => {
    expect(isThere([path, title])).toBe(false);
  });
});
