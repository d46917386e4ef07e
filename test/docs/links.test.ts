/** Links between the pages: a page that is moved or a heading that is reworded breaks none. */

import {existsSync} from 'node:fs';
import {dirname, join, normalize, relative} from 'node:path';
import {describe, expect, test} from 'vitest';
import {lineAt, projectRoot, readFiles, type Check, type TextFile} from '../tidy/files.ts';
import {anchorsOf, pages, withoutBlocks} from './pages.ts';

/** Relative links to a file, or to a heading of a page, that is not there. */
const checkLinks: Check = (files) =>
  files.flatMap(({path, text}) =>
    [...withoutBlocks(text).matchAll(/\]\(([^)\s]+)\)/g)].flatMap((match) => {
      const fault = linkFault(files, path, match[1]!);
      return fault === null ? [] : [`${path}:${lineAt(text, match.index)}: ${match[1]}: ${fault}`];
    }),
  );

function linkFault(files: readonly TextFile[], from: string, target: string): string | null {
  if (/^[a-z]+:/.test(target)) return null;
  const [place = '', anchor] = target.split('#');
  const path = place === '' ? from : normalize(join(dirname(from), place));
  const known = files.find((file) => file.path === path);
  if (known === undefined && !existsSync(join(projectRoot, path))) return 'no such file';
  if (anchor === undefined || known === undefined) return null;
  return anchorsOf(known.text).has(anchor) ? null : 'no such heading';
}

/** Files and folders between backquotes that are not there, as after a move. */
const checkPaths: Check = (files) =>
  files.flatMap(({path, text}) =>
    [...text.matchAll(/`((?:bin|conf|model|scripts|src|test)\/[\w./-]*)`/g)]
      .filter(([, named = '']) => !/\b(?:NAME|FILE|PROGRAM)\b/.test(named))
      .filter(([, named = '']) => !existsSync(join(projectRoot, named)))
      .map((match) => `${path}:${lineAt(text, match.index)}: no such file: ${match[1]}`),
  );

/** Pages that the index of their folder lacks. The index of a folder stands in the one above. */
const checkIndex: Check = (files) =>
  files
    .filter(({path}) => path.startsWith('docs/') && path !== 'docs/index.md')
    .flatMap(({path}) => {
      const folder = dirname(path.replace(/\/index\.md$/, ''));
      const index = `${folder}/index.md`;
      const link = `](${relative(folder, path)})`;
      const listed = files.find((one) => one.path === index)?.text.includes(link) ?? false;
      return listed ? [] : [`${index}: ${relative(folder, path)} is not listed`];
    });

/** Pages and headings that messages, comments and shipped files name, and that are not there. */
const checkMentions: Check = (files) =>
  files.flatMap(({path, text}) =>
    [...text.matchAll(/(?<![\w/])docs\/[\w./-]+\.md(?:#[\w-]+)?/g)]
      .filter(([target]) => linkFault(pages, 'README.md', target) !== null)
      .map((match) => `${path}:${lineAt(text, match.index)}: ${match[0]} is not there`),
  );

test('the product names only pages that exist', () => {
  expect(checkMentions(readFiles('src', 'conf', 'model'))).toEqual([]);
  const text = 'See docs/gone.md, docs/index.md#gone and docs/index.md.';
  expect(checkMentions([{path: 'src/a.ts', text}])).toHaveLength(2);
});

describe('the pages', () => {
  test('link only to files and headings that exist', () => {
    expect(checkLinks(pages)).toEqual([]);
  });

  test('name only files that exist', () => {
    expect(checkPaths(pages)).toEqual([]);
    const moved = {path: 'docs/a.md', text: 'see `src/gone.ts` and `test/docs/`'};
    expect(checkPaths([moved])).toHaveLength(1);
  });

  test('stand all in the index', () => {
    expect(checkIndex(pages)).toEqual([]);
  });
});

describe('a broken link', () => {
  const headings = ['# B', '## What `ha` does, twice', '## Again', '## Again'];
  const target = {path: 'docs/b.md', text: headings.join('\n\n')};

  test.each([
    ['to a missing file', '[x](c.md)', 1],
    ['to a missing heading', '[x](b.md#gone)', 1],
    ['to a missing heading of its own', '[x](#gone)', 1],
    ['to a heading', '[x](b.md#what-ha-does-twice)', 0],
    ['to the second of equal headings', '[x](b.md#again-1)', 0],
    ['to a file of the project', '[x](../package.json)', 0],
    ['to another site', '[x](https://example.org/#y)', 0],
    ['in a block', '```\n[x](c.md)\n```', 0],
  ])('%s', (_title, text, count) => {
    expect(checkLinks([{path: 'docs/a.md', text}, target])).toHaveLength(count);
  });

  test('a page that is not in the index is found', () => {
    const index = {path: 'docs/index.md', text: '[a](a.md)'};
    expect(checkIndex([index, {path: 'docs/a.md', text: ''}, target])).toHaveLength(1);
    const folder = {path: 'docs/c/index.md', text: '[a](a.md)'};
    const listed = {...index, text: '[c](c/index.md)'};
    expect(checkIndex([listed, folder, {path: 'docs/c/a.md', text: ''}])).toEqual([]);
    expect(checkIndex([index, folder, {path: 'docs/c/b.md', text: ''}])).toHaveLength(2);
  });
});
