/** Launchers that are added to the folder of a running service. */

import {afterEach, beforeEach, expect, it} from 'vitest';
import {hasNewLaunchers} from '../../src/cli/verbs/new-launchers.ts';
import {createAppDriver} from '../../src/drivers/app/forking/driver.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {appResource, contextFor, makeFolder, type Folder} from './scripts.ts';

let folder: Folder;

beforeEach(async () => {
  folder = await makeFolder();
});

afterEach(() => folder.remove());

it('are called once and alone, also by the next daemon, and forgotten with the stop', async () => {
  const {path} = folder;
  const resource = appResource({start: null, stop: null, check: null, launchers: path});
  const context = contextFor(resource);
  const daemon = () => createAppDriver({node: nodeName('node1'), environment: {HA_STATE: path}});
  const add = (name: string) => folder.script(name, `echo ${name} >>${path}/diary`);
  const seen = async () => [
    (await daemon().probe(resource, context)).unfinished,
    await hasNewLaunchers(path, context.service.name, resource.rid),
  ];
  await add('S20old');
  await daemon().start(resource, context);
  expect(await seen()).toEqual([undefined, false]);
  await add('S10new');
  expect(await seen()).toEqual([true, true]);
  await daemon().start(resource, {...context, onlyNew: true});
  expect(await seen()).toEqual([undefined, false]);
  expect(await folder.read('diary')).toBe('S20old\nS10new\n');
  await daemon().stop(resource, context);
  expect(await seen()).toEqual([undefined, null]);
});
