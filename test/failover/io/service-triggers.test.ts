/** Commands of `[DEFAULT]` around the start and the stop of a whole service, as real programs. */

import {afterEach, beforeEach, expect, test} from 'vitest';
import type {Trigger} from '../../../src/config/declare/base.ts';
import type {ServiceConfig} from '../../../src/config/types.ts';
import {createRegistry} from '../../drivers/all-drivers.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {parse, twoLinks} from '../../config/support.ts';
import {makeFolder, scriptResource, serviceOf, type Folder} from '../../drivers/scripts.ts';
import {makeRig, statefulScript, type Rig} from './rig.ts';

let folder: Folder;
let rig: Rig;
let fails = '';

beforeEach(async () => {
  folder = await makeFolder();
  const registry = createRegistry({node: nodeName('node1')});
  rig = makeRig({driverFor: registry.driverFor, runTriggers: registry.runTriggers});
  fails = '';
});
afterEach(async () => {
  await rig.runner.close();
  await folder.remove();
});

async function service(): Promise<ServiceConfig> {
  const own = await folder.script('r1', statefulScript);
  const triggers: Trigger[] = [];
  for (const action of ['start', 'stop'] as const) {
    for (const moment of ['post', 'blocking_post', 'pre', 'blocking_pre'] as const) {
      const name = `${moment}_${action}`;
      const ends = fails === name ? 'exit 1' : '';
      const line = `echo "${name} $OPENSVC_SVCNAME $HA_ACTION" >>"${folder.path}/diary"\n${ends}`;
      triggers.push({action, moment, command: [await folder.script(name, line)]});
    }
  }
  return serviceOf([scriptResource(own, {probe: 'status'})], {triggers});
}

const diary = async (): Promise<string[]> =>
  (await folder.read('diary'))
    .split('\n')
    .filter((line) => line !== '' && !line.endsWith(' status'));

test('run around the whole action, in their order, and find its names', async () => {
  const web = await service();
  expect(await rig.run(web)).toMatchObject({kind: 'done'});
  expect(await rig.run(web, 'stop')).toMatchObject({kind: 'done', clean: true});
  expect(await diary()).toEqual([
    'pre_start web start',
    'blocking_pre_start web start',
    'r1 start',
    'post_start web start',
    'blocking_post_start web start',
    'pre_stop web stop',
    'blocking_pre_stop web stop',
    'r1 stop',
    'post_stop web stop',
    'blocking_post_stop web stop',
  ]);
});

test.each([
  ['blocking_pre_start', ['pre_start web start', 'blocking_pre_start web start']],
  [
    'blocking_post_start',
    [
      'pre_start web start',
      'blocking_pre_start web start',
      'r1 start',
      'post_start web start',
      'blocking_post_start web start',
      'r1 stop',
    ],
  ],
])('%s that fails takes the start back', async (name, expected) => {
  fails = name;
  const outcome = await rig.run(await service());
  expect(outcome).toMatchObject({kind: 'failed', clean: true});
  expect(outcome.detail).toContain(`${name} failed: `);
  expect(await diary()).toEqual(expected);
});

test.each(['pre_start', 'post_start', 'pre_stop', 'blocking_pre_stop', 'blocking_post_stop'])(
  '%s that fails changes nothing',
  async (name) => {
    fails = name;
    const web = await service();
    expect(await rig.run(web)).toMatchObject({kind: 'done'});
    expect(await rig.run(web, 'stop')).toMatchObject({kind: 'done', clean: true});
    const said = rig.lines.map(({line}) => line);
    expect(said.some((line) => line.startsWith(`${name} failed, which is ignored`))).toBe(true);
  },
);

test('are read from [DEFAULT], for the node that reads', () => {
  const text =
    '[DEFAULT]\nnodes = node1 node2\npre_start@node1 = /bin/true a\npost_stop = /bin/false\n' +
    '[app#1]\nstart = /bin/true\n';
  const {config} = parse({'cluster.conf': twoLinks, 'web.conf': text});
  expect(config!.services[0]).toMatchObject({
    triggers: [
      {action: 'start', moment: 'pre', command: ['/bin/true', 'a']},
      {action: 'stop', moment: 'post', command: ['/bin/false']},
    ],
  });
});
