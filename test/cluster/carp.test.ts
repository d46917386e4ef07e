/** CARP as ucarp speaks it, between two nodes, and what `ha carp watch` makes of it. */

import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import type {Cluster} from './harness/cluster.ts';
import {clusterTest} from './harness/cluster-test.ts';
import type {NodeProcess} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {drive, driven} from './kit/drive.ts';

const plain = {disk: 'none', links: 1} as const;
const address = '10.50.0.100';

/** A speaker that is none of ours, with a neighbour's usual settings. */
async function speak(cluster: Cluster, name: string, ...more: string[]): Promise<NodeProcess> {
  const node = cluster.node(name);
  const group = ['-i', 'eth0', '-s', `10.50.0.${node.number}`, '-v', '7', '-a', address];
  const words = ['ucarp', ...group, '-u', '/bin/true', '-d', '/bin/true', '-z', ...more];
  return node.start(words, 'ucarp');
}

async function tellsWhoAnswers(cluster: Cluster): Promise<void> {
  const watch = await cluster.node('node1').start(['ha', 'carp', 'watch', 'eth0'], 'watch');
  const untilSaid = (text: string): Promise<boolean> =>
    waitFor(`"${text}"`, () => {
      if (watch.output().includes(text)) return true;
      throw new Error(watch.output());
    });
  await untilSaid('listening');
  const first = await speak(cluster, 'node1', '-p', 'secret');
  await untilSaid('vhid 7: 10.50.0.1 (advbase 1, advskew 0) answers');
  // It does not believe the other one, and the other one does not believe it.
  const second = await speak(cluster, 'node2', '-p', 'other', '-k', '50');
  await untilSaid('TWO MASTERS: 10.50.0.1 (advbase 1, advskew 0) and 10.50.0.2');
  first.signal('SIGTERM');
  await untilSaid('vhid 7: 10.50.0.2 (advbase 1, advskew 50) answers');
  second.signal('SIGTERM');
  await untilSaid('vhid 7: no host sends advertisements any more');
  watch.signal('SIGINT');
  expect(await watch.ended).toBe(1);
}

const conf = `[ip#0]
type = carp
ipname = ${address}
ipdev = eth0
vhid = 7
password_file = /etc/ha/carp.password
`;

async function livesWithOthers(cluster: Cluster): Promise<void> {
  const node1 = cluster.node('node1');
  node1.configure({'carp.password': 'secret\n'});
  const other = await speak(cluster, 'node2', '-p', 'secret', '-k', '100');
  const untilOther = (text: string): Promise<boolean> =>
    waitFor(`the other one says "${text}"`, () => other.output().split(text).length > 1);
  await untilOther('Switching to state: MASTER');
  expect(await driven(node1, conf, 'probe ip#0', 'start ip#0', 'probe ip#0')).toEqual([
    'probe ip#0: down',
    'start ip#0: done',
    'probe ip#0: up',
  ]);
  await untilOther('Preferred master advertised: going back to BACKUP state');
  expect(await node1.must(['ip', '-o', 'addr', 'show', 'dev', 'eth0'])).toContain(`${address}/32`);

  // Killed, it leaves the address behind: neither up nor down, and a stop mends that.
  await node1.must(['sh', '-c', 'kill -9 $(pgrep ucarp)']);
  const [left, stopped, gone] = await drive(node1, conf, 'probe ip#0', 'stop ip#0', 'probe ip#0');
  expect(left?.detail).toEqual(naming(`${address} on eth0`, 'ucarp', 'killed'));
  expect([left?.state, stopped?.kind, gone?.state]).toEqual(['unknown', 'done', 'down']);
  await waitFor('the other one takes over', () => {
    const [, , again] = other.output().split('Switching to state: MASTER');
    return again !== undefined;
  });

  const story = ['start ip#0', 'seize ip#0', 'probe ip#0'];
  const [started, seized, after] = await drive(node1, conf, ...story);
  expect([started?.kind, seized?.kind, after?.state]).toEqual(['done', 'done', 'down']);
  expect(seized?.killTarget?.isWhole).toBe(true);
}

describe('CARP', () => {
  clusterTest('yields to others and they to it, as CARP does', plain, livesWithOthers);
  clusterTest('is heard, and two masters are told', plain, tellsWhoAnswers);
});
