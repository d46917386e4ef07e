/** Resources that a tag takes out of what happens to the others, within a real start and stop. */

import {afterEach, beforeEach, expect, test} from 'vitest';
import {createRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {makeRig, statefulScript, type Rig} from '../failover/io/rig.ts';
import {makeFolder, scriptResource, serviceOf, type Folder} from './scripts.ts';
import {heedTags} from '../../src/config/declare/read-base.ts';

let folder: Folder;
let rig: Rig;

beforeEach(async () => {
  folder = await makeFolder();
  rig = makeRig({driverFor: createRegistry({node: nodeName('node1')}).driverFor});
});
afterEach(async () => {
  await rig.runner.close();
  await folder.remove();
});

const diary = async (): Promise<string[]> =>
  (await folder.read('diary')).split('\n').filter((line) => line !== '');

test('noaction: looked at, and neither started nor stopped', async () => {
  const script = await folder.script('r1', statefulScript);
  const resource = heedTags(scriptResource(script, {probe: 'status', tags: ['noaction']}));
  const web = serviceOf([resource]);
  expect(await rig.run(web)).toMatchObject({kind: 'done'});
  expect(await rig.run(web, 'stop')).toMatchObject({kind: 'done', clean: true});
  expect(new Set(await diary())).toEqual(new Set(['r1 status']));
});

test('nostatus: started and stopped, and never asked', async () => {
  const script = await folder.script('r1', statefulScript);
  const resource = heedTags(scriptResource(script, {probe: 'status', tags: ['nostatus']}));
  const web = serviceOf([resource]);
  expect(await rig.run(web)).toMatchObject({kind: 'done'});
  expect(await rig.run(web, 'stop')).toMatchObject({kind: 'done', clean: true});
  expect(await diary()).toEqual(['r1 start', 'r1 stop']);
});
