import {access, mkdir, readdir, rm, writeFile} from 'node:fs/promises';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {FlagResource} from '../../../src/drivers/fs/flag/type.ts';
import {createFlagDriver} from '../../../src/drivers/fs/flag/driver.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {contextFor, makeFolder, type Folder} from '../scripts.ts';

let folder: Folder;
beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(() => folder.remove());

/** As each new daemon has one. */
function daemon() {
  const environment = {HA_RUN: `${folder.path}/run`, HA_STATE: `${folder.path}/state`};
  const driver = createFlagDriver({node: nodeName('node1'), environment});
  return {
    start: (name: string) => driver.start(flag(name), contextFor(flag(name))),
    stop: (name: string) => driver.stop(flag(name), contextFor(flag(name))),
    state: async (name: string) => (await driver.probe(flag(name), contextFor(flag(name)))).state,
  };
}

function flag(name: string): FlagResource {
  const times = {startMs: 5_000, stopMs: 5_000, probeMs: 5_000};
  const place = {file: 'web.conf', line: 1};
  return {...baseDefaults, ...times, type: 'fs.flag', rid: resourceId('fs#1'), name, place};
}

const path = (name: string): string => `${folder.path}/run/flags/${name}`;

test('a flag is put back where the run directory was emptied while its service ran', async () => {
  const first = daemon();
  expect(await first.start('web')).toMatchObject({kind: 'done', detail: path('web')});
  expect(await first.start('old')).toMatchObject({kind: 'done'});
  expect(await first.stop('old')).toMatchObject({kind: 'done'});
  await rm(`${folder.path}/run`, {recursive: true});

  const next = daemon();
  expect(await next.state('web')).toBe('up');
  await access(path('web'));
  expect(await next.state('old')).toBe('down');
  expect(await next.stop('web')).toMatchObject({kind: 'done'});
  await rm(`${folder.path}/run`, {recursive: true});
  expect(await daemon().state('web')).toBe('down');
});

test('a flag that a person removed is down, and stays so', async () => {
  await daemon().start('web');
  await rm(path('web'));
  expect(await daemon().state('web')).toBe('down');
  await rm(`${folder.path}/run`, {recursive: true});
  expect(await daemon().state('web')).toBe('down');
});

test('a flag of version 0.1.0, which kept no second one, is up from then on', async () => {
  await mkdir(`${folder.path}/run/flags`, {recursive: true});
  await writeFile(path('web'), '');
  expect(await daemon().state('web')).toBe('up');
  await rm(`${folder.path}/run`, {recursive: true});
  expect(await daemon().state('web')).toBe('up');
});

test('what another boot kept counts for nothing, and is removed', async () => {
  await mkdir(`${folder.path}/state/flags/another-boot`, {recursive: true});
  await writeFile(`${folder.path}/state/flags/another-boot/web`, '');
  expect(await daemon().state('web')).toBe('down');
  expect(await readdir(`${folder.path}/state/flags`)).not.toContain('another-boot');
});

test('nobody can tell where the state directory can not be read', async () => {
  await writeFile(`${folder.path}/state`, '');
  const one = daemon();
  expect(await one.state('web')).toBe('unknown');
  expect(await one.start('web')).toMatchObject({kind: 'failed'});
  await rm(`${folder.path}/state`);
  expect(await one.state('web')).toBe('down');
});
