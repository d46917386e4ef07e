/** The README lists the set-ups that `npm run play` has. */

import {expect, test} from 'vitest';
import {setUps} from '../../scripts/lib/set-ups.mjs';
import {readFiles} from '../tidy/files.ts';
import {expectTable} from './made.ts';

test('the table of the README is made from the list', () => {
  const command = (name: string): string => `\`npm run play -- ${name}\``;
  const rows = setUps.flatMap(({name, title, page, real, emulated}) => {
    if (emulated === undefined) return [];
    const vm = setUps.find((one) => one.name === `${name}-vm`);
    const variant = vm === undefined ? '-' : `${command(vm.name)}, with [${vm.real}](${vm.page})`;
    return [[`[${title}](${page})`, command(name), real, emulated, variant]];
  });
  const head = '| set-up | command | real parts | emulated parts | variant in virtual machines |';
  expectTable('README.md', head, rows);
  expect(setUps.filter(({name}) => !rows.flat().join().includes(command(name)))).toEqual([]);
});

test('the gate has each package that a set-up installs', () => {
  const {text} = readFiles('scripts/lib/packages.mjs')[0]!;
  const packages = setUps.flatMap((one) => one.packages);
  expect(packages.filter((name) => !text.includes(`\n  '${name}': `))).toEqual([]);
});
