/** Prose of the pages wraps at 100 columns. Tables, blocks and pictures have lines of their own. */

import {expect, test} from 'vitest';
import type {Check} from '../tidy/files.ts';
import {pages, withoutBlocks} from './pages.ts';

const columnsMax = 100;

const checkWidth: Check = (files) =>
  files.flatMap(({path, text}) =>
    withoutBlocks(text)
      .split('\n')
      .map((line, index) => ({line, place: `${path}:${index + 1}`}))
      .filter(({line}) => !/^ *(?:\||!\[| {4})/.test(line) && line.length > columnsMax)
      .map(({line, place}) => `${place}: ${line.length} columns, at most ${columnsMax}`),
  );

test('the pages wrap at 100 columns', () => {
  expect(checkWidth(pages)).toEqual([]);
});

test.each([
  ['a long sentence', 'word '.repeat(30), 1],
  ['a row of a table', `| ${'word '.repeat(30)}|`, 0],
  ['a block', `\`\`\`\n${'word '.repeat(30)}\n\`\`\``, 0],
])('%s', (_title, text, count) => {
  expect(checkWidth([{path: 'docs/a.md', text}])).toHaveLength(count);
});
