/** The map of the source is complete. links.test.ts checks the places that it names. */

import {expect, test} from 'vitest';
import {readFiles} from '../tidy/files.ts';
import {page} from './pages.ts';

test('the map leads to every module', () => {
  const map = page('docs/internals/where-to-change.md').text;
  const folder = /^src\/(?:base\/|operator\/)?[^/]+\//;
  const modules = new Set(readFiles('src').flatMap(({path}) => folder.exec(path)?.[0] ?? []));
  expect(modules).toContain('src/operator/status/');
  expect([...modules].filter((path) => !map.includes(`\`${path}`))).toEqual([]);
});
