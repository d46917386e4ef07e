/** The three steps of docs/operations.md, "Change the cluster key", on two daemons that run. */

import {afterAll, beforeAll, expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {eventually} from '../eventually.ts';
import {patient, secret, Site, type TestDaemon} from './harness.ts';

const next = '2 93ab41cc0d52e87f6619f0a2b83d7e5c14ff20865ad9c37be1426f80d5b79c3e\n';

let site: Site;
let node1: TestDaemon;
let node2: TestDaemon;

beforeAll(async () => {
  site = await Site.create(patient);
  [node1, node2] = await Promise.all([site.daemon('node1').up(), site.daemon('node2').up()]);
  await node1.sees('node2', 'alive');
  await node2.sees('node1', 'alive');
  // The journal has it a moment later.
  for (const node of [node1, node2]) {
    await eventually(async () => {
      const told = (await node.records()).map(({cause}) => cause.detail);
      expect(told.join()).toContain('-> alive');
    });
  }
}, 60_000);
afterAll(() => site.remove());

/** What became of the other node, and what was not believed, since the daemon began. */
async function story(daemon: TestDaemon): Promise<unknown> {
  const about = (await daemon.records()).filter(({kind}) => kind === 'peer');
  const {drops} = await daemon.view();
  return {about, unknownKey: drops['unknown-key'], badTag: drops['bad-tag']};
}

const reload = async (daemon: TestDaemon): Promise<void> => {
  expect((await daemon.ask({op: 'reload', node: null, actor: 'test'})).exit).toBe(0);
};

test('the key is changed in three steps, and each node hears the other all the time', async () => {
  const before = [await story(node1), await story(node2)];
  for (const keys of [secret + next, next + secret, next]) {
    site.writeConf('secret.key', keys);
    for (const daemon of [node1, node2]) {
      await reload(daemon);
      await node1.hearsAfresh();
      await node2.hearsAfresh();
      // The channel between them has the key as well.
      const there = await node1.ask({op: 'hello', node: nodeName('node2'), actor: 'test'});
      expect(there.exit).toBe(0);
    }
  }
  expect([await story(node1), await story(node2)]).toEqual(before);
}, 90_000);

test('a key that was forgotten on one node is counted there, and believed by nobody', async () => {
  site.writeConf('secret.key', secret);
  await reload(node1);
  await node2.sees('node1', 'silent');
  expect((await node2.view()).drops['unknown-key']).toBeGreaterThan(0);
}, 90_000);
