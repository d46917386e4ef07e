/** An unchanged file of OpenSVC with a standby file system, on own disks and on a shared one. */

import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';

const file = `[DEFAULT]
nodes = node1 node2
orchestrate = no

[fs#1]
type = ext4
dev = /dev/own
mnt = /srv/own
standby = true
shared = false

[fs#2]
type = flag
`;

/** Gives each node the image with that name as /dev/own. */
async function prepare(pair: Pair, imageOf: (node: string) => string): Promise<void> {
  const {nodes, shared} = pair.cluster;
  for (const name of new Set(nodes.map((node) => imageOf(node.name)))) {
    await must(['mkfs.ext4', '-qF', join(shared, name), '8M']);
  }
  for (const node of nodes) {
    const image = join(shared, imageOf(node.name));
    const loop = await must(['losetup', '--find', '--show', '--direct-io=on', image]);
    await node.must(['mknod', '/dev/own', 'b', '7', loop.trim().replace('/dev/loop', '')]);
    await node.must(['mount', '-t', 'tmpfs', 'none', '/srv']);
    node.configure({'web.conf': file});
  }
  await pair.start();
}

const isMounted = async (pair: Pair, node: string): Promise<boolean> =>
  (await pair.node(node).exec(['mountpoint', '-q', '/srv/own'])).code === 0;

describe('a standby file system', () => {
  pairTest('is mounted on both nodes, and again without the other', {links: 1}, async (pair) => {
    await prepare(pair, (node) => `${node}.img`);
    for (const node of ['node1', 'node2']) {
      await waitFor(`${node} has mounted it`, () => isMounted(pair, node));
    }
    await pair.powerOff('node2');
    const restart = ['ha', 'restart', 'web', '--rid', 'fs#1', '--node', 'node1', '--force'];
    await waitFor('node1 mounts it anew', () => pair.node('node1').must(restart));
    expect(await isMounted(pair, 'node1')).toBe(true);
  });

  pairTest('is mounted nowhere if the disk is shared after all', {links: 1}, async (pair) => {
    await prepare(pair, () => 'one.img');
    for (const node of ['node1', 'node2']) {
      await waitFor(`${node} refuses it`, async () =>
        (await pair.node(node).must(['ha', 'events', '--service', 'web'])).includes(
          'same storage (',
        ),
      );
      expect(await isMounted(pair, node)).toBe(false);
    }
  });
});
