/** The migration converts each older form of the saved state, and changes no damaged file. */

import {existsSync, mkdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {beforeEach, describe, expect, test} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {folderOf} from '../../import/kit.ts';
import {naming} from '../../naming.ts';
import {copyState, migrate, start, writeSnapshot} from './old-states.ts';

let state = '';
beforeEach(() => {
  state = folderOf();
});

const textOf = (name: string): string => readFileSync(join(state, name), 'utf8');
const write = (name: string, text: string): void => writeFileSync(join(state, name), text);
const filesNow = async () => (await start(state)).facts.services.get(serviceName('files'));

test.each(['0.1', '0.2', '0.3', '0.4', '0.5', '0.6'])(
  'a second start finds what the first one has made of the state of %s',
  async (release) => {
    copyState(release, state, 'node2');
    const {facts} = await start(state, 'node2');
    expect(await start(state, 'node2')).toEqual({facts, warned: []});
  },
);

describe('the warning about the default of parents_down', () => {
  test.each([
    ['0.1', [], []],
    ['0.2', [], []],
    ['0.3', [], ['web']],
    ['0.3', ['generations.json'], ['web']],
    ['0.3', ['last-view.json'], ['web']],
    ['0.6', [], []],
  ])('for the state of %s without %j names %j', async (release, lost, names) => {
    copyState(release, state);
    for (const name of lost) rmSync(join(state, name));
    expect((await start(state)).warned).toEqual(names);
  });

  test('names a marked child without the key, once', async () => {
    const marked = {of03: true};
    writeSnapshot(state, {db: marked, web: marked, job: marked});
    expect([(await start(state)).warned, (await start(state)).warned]).toEqual([['web'], []]);
  });
});

test('a drain that release 0.2 has saved gets its order', async () => {
  copyState('0.2', state, 'node2');
  expect((await start(state, 'node2')).facts.nodeFacts.orders).toMatchObject([
    {kind: 'drain', node: 'node2', info: {why: 'kernel update'}},
  ]);
});

describe('the last primary', () => {
  const record = {epoch: 5, version: 2, writer: 'node1', copies: ['node2'], acks: 1};
  const behind = {version: 0, writer: 'node2', copies: [], acks: 0};

  test('in the field ahead becomes a record without an up-to-date replica', async () => {
    writeSnapshot(state, {files: {epoch: 4, ahead: 'node2'}});
    expect((await filesNow())?.copies).toEqual({record: {...behind, epoch: 4}});
  });

  test('in that field does not replace a record', async () => {
    writeSnapshot(state, {files: {epoch: 5, ahead: 'node2', copies: {record}}});
    expect((await filesNow())?.copies).toEqual({record});
  });

  test.each([
    ['no record', undefined, {...behind, epoch: 3}],
    ['an older record', {record: {...record, epoch: 2}}, {...behind, epoch: 3}],
    ['a blank record', {record: {...record, isBlank: true}}, {...behind, epoch: 5}],
    ['a newer record', {record}, record],
  ])('in writers.json is merged with %s', async (_, copies, expected) => {
    writeSnapshot(state, {files: {epoch: 5, copies}});
    write('writers.json', '{"files":{"node":"node2","epoch":3}}');
    expect((await filesNow())?.copies?.record).toEqual(expected);
    expect(existsSync(join(state, 'writers.json'))).toBe(false);
  });

  test.each(['', '{"files":{"no', '[]', '{"files":{"node":"node2"}}'])(
    'is not taken for unknown if writers.json is %j',
    async (text) => {
      writeSnapshot(state, {files: {epoch: 5}});
      write('writers.json', text);
      expect(await migrate(state)).toMatchObject({
        error: {code: 'HA_STATE_CORRUPT', message: naming('writers.json', 'files')},
      });
      expect(textOf('writers.json')).toBe(text);
    },
  );

  test('is not taken for unknown if writers.json cannot be read', async () => {
    writeSnapshot(state, {files: {epoch: 5}});
    mkdirSync(join(state, 'writers.json'));
    expect(await migrate(state)).toMatchObject({error: {code: 'HA_STATE_CORRUPT'}});
  });

  test('needs no intact writers.json once the service has a record', async () => {
    writeSnapshot(state, {files: {epoch: 5, copies: {record}}, db: {epoch: 2}});
    write('writers.json', 'damaged');
    expect((await filesNow())?.copies).toEqual({record});
    expect(textOf('writers.json')).toBe('damaged');
  });
});

test('the settings of a removed service get the keys that replace failure_memory', async () => {
  const kept = {name: 'files', startMs: {$number: 'Infinity'}};
  writeSnapshot(state, {files: {removed: JSON.stringify({...kept, failureMemoryMs: 30_000})}});
  expect(JSON.parse((await filesNow())!.removed!)).toMatchObject({
    ...kept,
    retry: {startRetries: 0, retryDelayMs: 30_000, retryDelayMaxMs: 30_000},
  });
});

describe('version 1 of facts.json', () => {
  beforeEach(() => writeSnapshot(state, {files: {epoch: 3, underWay: undefined}}, 1));

  test('is converted', async () => {
    expect(await filesNow()).toMatchObject({epoch: 3, underWay: null});
  });

  test('stays as it is if it is damaged, and counts as lost', async () => {
    const text = textOf('facts.json').replace('"epoch":3', '"epoch":2');
    write('facts.json', text);
    expect(await migrate(state)).toMatchObject({value: {reading: {kind: 'corrupt'}}});
    expect(textOf('facts.json')).toBe(text);
  });

  test('is refused if it belongs to another node', async () => {
    const reading = {kind: 'refused', error: {code: 'HA_STATE_FOREIGN'}};
    expect(await migrate(state, 'node2')).toMatchObject({value: {reading}});
  });
});

test('a damaged alerts.json stays as it is', async () => {
  copyState('0.2', state);
  const text = textOf('alerts.json').slice(0, -9);
  write('alerts.json', text);
  await start(state);
  expect(textOf('alerts.json')).toBe(text);
});
