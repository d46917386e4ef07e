/**
 * Only the drivers, and the places that docs/internals/development.md lists, know types by their
 * names.
 */

import {expect, test} from 'vitest';
import {kindList} from '../../src/drivers/types.ts';
import {isTypeScript, readFiles} from '../tidy/files.ts';

const types = kindList.map(({type}) => type);
const dotted = types
  .filter((type) => type.includes('.'))
  .join('|')
  .replaceAll('.', '\\.');
/** These are also ordinary words, so they count only where a `type` is compared with them. */
const plain = types.filter((type) => !type.includes('.')).join('|');
const families = [...new Set(types.map((type) => type.split('.')[0]))].join('|');
const naming = new RegExp(
  [
    `['"](?:${dotted})['"]`,
    `\\btype [!=]== '(?:${plain})'`,
    `\\b(?:${families})\\\\\\.[(a-z]`,
  ].join('|'),
);

const sources = readFiles('src').filter(isTypeScript);
const page = readFiles('docs').find(({path}) => path === 'docs/internals/development.md')!.text;
const table = page.slice(page.indexOf('| why it names types |')).split('\n\n')[0]!;
const excepted = table.match(/(?<=`)src\/[^`]+/g) ?? [];
const homes = sources.flatMap(
  ({path}) => /^src\/drivers\/\w+\/(?=(?:\w+\/)?type\.ts$)/.exec(path) ?? [],
);
const found = sources.filter(({text}) => naming.test(text)).map(({path}) => path);

test('no other module names a type of resource', () => {
  const allowed = [...homes, ...excepted];
  expect(found.filter((path) => !allowed.some((place) => path.startsWith(place)))).toEqual([]);
});

test.each([
  ["case 'disk.lv':", true],
  ["one.type !== 'fs'", true],
  [String.raw`/^disk\.(?:drbd|hast)$/`, true],
  ["run(['ip', 'address'])", false],
])('whether %s names a type: %s', (text, isNaming) => {
  expect(naming.test(text)).toBe(isNaming);
});
