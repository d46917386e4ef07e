import {mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {SavedMap, type MapFormat} from '../../src/base/host/saved-map.ts';
import {inFolder} from '../limits/edge.ts';

const texts: MapFormat<string> = {most: 2, read: (one) => (typeof one === 'string' ? one : null)};

test('the entries that changed last are saved, and found again', () =>
  inFolder(async (folder) => {
    const path = `${folder}/map.json`;
    const map = new SavedMap(path, texts);
    for (const pair of ['a1', 'b1', 'a2', 'c1']) void map.keep(pair[0]!, pair[1]!);
    await map.close();
    expect(readFileSync(path, 'utf8')).toBe('{\n "a": "2",\n "c": "1"\n}\n');
    const later = new SavedMap(path, texts);
    later.put('c', '2');
    await later.load();
    expect(Object.fromEntries(later)).toEqual({a: '2', c: '2'});
  }));

test.each([
  ['', {}],
  ['null', {}],
  ['"ab"', {}],
  ['{"a": "1", "b":', {}],
  ['{"a": "1", "b": 7}', {a: '1'}],
])('of the damaged file %j only what is whole is taken', (text, taken) =>
  inFolder(async (folder) => {
    writeFileSync(`${folder}/map.json`, text);
    const map = new SavedMap(`${folder}/map.json`, texts);
    await map.load();
    expect(Object.fromEntries(map)).toEqual(taken);
  }),
);

test('only a durable map tells of a failed write, and the next one has both changes', () =>
  inFolder(async (folder) => {
    const path = `${folder}/state/map.json`;
    await expect(new SavedMap(path, texts).keep('a', '1')).resolves.toBeUndefined();
    const map = new SavedMap(path, {...texts, isDurable: true});
    await expect(map.keep('a', '1')).rejects.toThrow('ENOENT');
    mkdirSync(`${folder}/state`);
    await map.keep('b', '1');
    expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({a: '1', b: '1'});
  }));
