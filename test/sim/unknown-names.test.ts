/** `ha simulate FILE` refuses a fault that names something which the cluster does not have. */

import {readdirSync, readFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {parseScenario, unknownNamesIn} from '../../src/tools/sim/scenario.ts';
import {naming} from '../naming.ts';

function unknownIn(text: string): readonly string[] {
  const scenario = parseScenario(text);
  if (!scenario.ok) throw new Error(scenario.error);
  return unknownNamesIn(scenario.value);
}

test.each([
  ['crash node3', 'node3'],
  ['cut hb#3 node1>node2', 'hb#3'],
  ['cut * node1>nod2', 'nod2'],
  ['disk node1 hb#1 eio', 'hb#1'],
  ['die node1 db', 'db'],
])('%s is refused with its line', (line, name) => {
  const text = `cluster links=2 disks=1\nservice web\n${line}`;
  expect(unknownIn(text)).toEqual([naming('line 3', `"${name}"`)]);
});

test('a name that an edit introduces is known', () => {
  expect(unknownIn('service web\nedit node1 rename web www\ndie node1 www')).toEqual([]);
});

test('the recorded scenarios name only what exists', () => {
  const directory = new URL('../scenarios/', import.meta.url);
  const found = readdirSync(directory)
    .filter((name) => name.endsWith('.txt'))
    .flatMap((name) => {
      const [source = ''] = readFileSync(new URL(name, directory), 'utf8').split('----\n');
      return unknownIn(source).map((text) => `${name}: ${text}`);
    });
  expect(found).toEqual([]);
});
