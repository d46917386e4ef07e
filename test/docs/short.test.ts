/** Pages that are read whole stay short. links.test.ts checks the places that they name. */

import {expect, test} from 'vitest';
import {readFiles} from '../tidy/files.ts';
import {specialWords} from '../tidy/special-words.ts';
import {page, pages} from './pages.ts';

const map = page('docs/internals/where-to-change.md').text;
const wordsOf = (text: string): number => text.trim().split(/\s+/).length;

test('a page of the guide has at most 2,500 words; details go to docs/reference', () => {
  const guide = pages.filter(({path}) => /^docs\/(?:recipes\/)?[^/]+$/.test(path));
  expect(guide).toContain(page('docs/recipes/index.md'));
  const long = guide.filter(({text}) => wordsOf(text) > 2_500);
  expect(long.map(({path, text}) => `${path}: ${wordsOf(text)} words`)).toEqual([]);
});

test('the map fits on one page', () => {
  expect(map.split('\n').length).toBeLessThanOrEqual(60);
  expect(map.length).toBeLessThanOrEqual(5_000);
});

test('the map leads to every module', () => {
  const folder = /^src\/(?:base\/|operator\/)?[^/]+\//;
  const modules = new Set(readFiles('src').flatMap(({path}) => folder.exec(path)?.[0] ?? []));
  expect(modules).toContain('src/operator/status/');
  expect([...modules].filter((path) => !map.includes(`\`${path}`))).toEqual([]);
});

const recipes = pages.map(({path}) => path).filter((path) => path.startsWith('docs/recipes/'));

test.each(['README.md', 'docs/concepts.md', 'docs/install.md', ...recipes])(
  '%s needs no word beyond the five ideas',
  (path) => {
    expect(specialWords(page(path).text)).toEqual([]);
  },
);

test('such words are found, but not as part of another', () => {
  const text = 'P2, D23 and I7. Grade C, two epochs, a verdict. An upgrade of IPv6.';
  expect(specialWords(text)).toEqual(['P2', 'D23', 'I7', 'Grade', 'epochs', 'verdict']);
});
