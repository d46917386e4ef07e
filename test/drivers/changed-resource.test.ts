/** The file of a service says another thing than what was started by it. */

import {access} from 'node:fs/promises';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {baseDefaults} from '../../src/config/declare/base.ts';
import type {FlagResource} from '../../src/drivers/fs/flag/type.ts';
import type {ServiceConfig} from '../../src/config/types.ts';
import {createRegistry} from './all-drivers.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {makeRig, type Rig} from '../failover/io/rig.ts';
import {naming} from '../naming.ts';
import {makeFolder, serviceOf, type Folder} from './scripts.ts';

let folder: Folder;
let rig: Rig;

beforeEach(async () => {
  folder = await makeFolder();
  const host = {
    node: nodeName('node1'),
    environment: {HA_RUN: folder.path, HA_STATE: `${folder.path}/state`},
  };
  rig = makeRig({driverFor: createRegistry(host).driverFor});
});
afterEach(async () => {
  await rig.runner.close();
  await folder.remove();
});

/** `fs#1` and so on, each a file of that name. */
function flags(...names: readonly string[]): ServiceConfig {
  const times = {startMs: 5_000, stopMs: 5_000, probeMs: 5_000};
  return serviceOf(
    names.map((name, index): FlagResource => {
      const place = {file: 'web.conf', line: index};
      const rid = resourceId(`fs#${index + 1}`);
      return {...baseDefaults, ...times, type: 'fs.flag', rid, name, place};
    }),
  );
}

const isThere = (name: string): Promise<boolean> =>
  access(`${folder.path}/flags/${name}`).then(
    () => true,
    () => false,
  );

test('what was started is not down, nor started beside, and is stopped as it was', async () => {
  await rig.run(flags('old'));
  const seen = await rig.runner.probe(flags('new'));
  expect(seen).toMatchObject({state: 'unknown', partial: false});
  expect(seen.resources[0]).toMatchObject({
    code: 'mismatch',
    detail: naming('old', 'up', 'ha restart web'),
  });
  expect(await rig.run(flags('new'), 'stop')).toMatchObject({kind: 'done', clean: true});
  expect(await isThere('old')).toBe(false);
  expect(await rig.run(flags('new'))).toMatchObject({kind: 'done'});
  expect(await rig.runner.probe(flags('new'))).toMatchObject({state: 'up'});
});

test('a start over what was started takes both down', async () => {
  await rig.run(flags('old'));
  expect(await rig.run(flags('new'))).toMatchObject({kind: 'failed', clean: true});
  expect([await isThere('old'), await isThere('new')]).toEqual([false, false]);
});

test('sections that changed their numbers are the same', async () => {
  await rig.run(flags('one', 'two'));
  expect(await rig.runner.probe(flags('two', 'one'))).toMatchObject({state: 'up'});
});
