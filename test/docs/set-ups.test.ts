/** The README lists the set-ups that `npm run play` has. */

import {expect, test} from 'vitest';
import {setUps} from '../../scripts/lib/set-ups.mjs';
import {readFiles} from '../tidy/files.ts';
import {expectTable} from './made.ts';

test('the table of the README is made from the list', () => {
  const rows = setUps.map(({name, title, page, real, emulated}) => [
    `[${title}](${page})`,
    `\`npm run play -- ${name}\``,
    real,
    emulated ?? 'the hardware',
  ]);
  expectTable('README.md', '| set-up | command | real | emulated |', rows);
});

test('the gate has each package that a set-up installs', () => {
  const {text} = readFiles('scripts/lib/packages.mjs')[0]!;
  const packages = setUps.flatMap((one) => one.packages);
  expect(packages.filter((name) => !text.includes(`\n  '${name}': `))).toEqual([]);
});
