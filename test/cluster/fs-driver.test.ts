/** Real file systems on loop devices in the mount namespace of a node. */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import type {Cluster} from './harness/cluster.ts';
import {clusterTest} from './harness/cluster-test.ts';
import {diskPath, type ClusterNode} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {drive, driven} from './kit/drive.ts';

const plain = {disk: 'none', links: 1, nodes: ['node1']} as const;

/** Block devices of the host are not in a node: here are those that a loop may need. */
async function withLoops(node: ClusterNode): Promise<void> {
  const script =
    'mknod /dev/loop-control c 10 237; for n in $(seq 0 63); do mknod /dev/loop$n b 7 $n; done';
  await node.must(['sh', '-c', script]);
}

/** An image in the directory of the run, whose loop devices are swept with it. */
async function image({node, shared}: Place, type: string, megabytes: number): Promise<string> {
  const path = join(shared, `${type}.img`);
  await node.must(['truncate', '-s', `${megabytes}M`, path]);
  const force = type === 'ext4' ? '-qF' : type === 'btrfs' ? '-qf' : '-qf';
  await node.must([`mkfs.${type}`, force, path], {deadlineMs: 60_000});
  return path;
}

const fs = (number: number, type: string, device: string, more = ''): string =>
  `[fs#${number}]\ntype = ${type}\ndev = ${device}\nmnt = /srv/${type}${number}\n${more}`;
const loop = (file: string): string => `[disk#1]\ntype = loop\nfile = ${file}\n`;

interface Place {
  readonly node: ClusterNode;
  readonly shared: string;
}

async function prepared(cluster: Cluster): Promise<Place> {
  const node = cluster.node('node1');
  await withLoops(node);
  // What is mounted below is gone with the node, and no folder of the host is made.
  await node.must(['mount', '-t', 'tmpfs', 'none', '/srv']);
  return {node, shared: cluster.shared};
}

async function mountsEachType(place: Place): Promise<void> {
  const {node} = place;
  for (const [type, megabytes] of [
    ['ext4', 16],
    ['xfs', 320],
    ['btrfs', 128],
  ] as const) {
    const file = await image(place, type, megabytes);
    const conf = loop(file) + fs(1, type, file);
    const steps = ['start disk#1', 'probe fs#1', 'start fs#1', 'probe fs#1', 'start fs#1'];
    expect(await driven(node, conf, ...steps, 'stop fs#1', 'stop disk#1')).toEqual([
      'start disk#1: done',
      'probe fs#1: down',
      'start fs#1: done',
      'probe fs#1: up',
      'start fs#1: done',
      'stop fs#1: done',
      'stop disk#1: done',
    ]);
    // Without a loop device of its own, mount makes one that goes with it.
    expect(await driven(node, conf, 'start fs#1', 'probe fs#1', 'stop fs#1')).toEqual([
      'start fs#1: done',
      'probe fs#1: up',
      'stop fs#1: done',
    ]);
    expect(await driven(node, conf, 'probe fs#1', 'probe disk#1')).toEqual([
      'probe fs#1: down',
      'probe disk#1: down',
    ]);
  }
  const memory = fs(2, 'tmpfs', 'scratch', 'mnt_opt = size=1m\n');
  const bound = fs(3, 'bind', '/srv/tmpfs2');
  expect(
    await driven(node, memory + bound, 'start fs#2', 'start fs#3', 'probe fs#2', 'probe fs#3'),
  ).toEqual(['start fs#2: done', 'start fs#3: done', 'probe fs#2: up', 'probe fs#3: up']);
  expect(await driven(node, memory + bound, 'stop fs#3', 'stop fs#2', 'probe fs#2')).toEqual([
    'stop fs#3: done',
    'stop fs#2: done',
    'probe fs#2: down',
  ]);
}

async function endsHolders(place: Place): Promise<void> {
  const {node} = place;
  const conf = fs(1, 'ext4', await image(place, 'ext4', 16));
  await driven(node, conf, 'start fs#1');
  // One that ends when asked, one that does not, and something mounted below.
  const held = 'cd /srv/ext41 && exec sleep 600';
  const polite = await node.start(['sh', '-c', held], 'polite');
  const stubborn = await node.start(['sh', '-c', `trap '' TERM; ${held}`], 'stubborn');
  for (const holder of [polite, stubborn]) await holder.becomes('sleep');
  await node.must(['mkdir', '/srv/ext41/below']);
  await node.must(['mount', '-t', 'tmpfs', 'none', '/srv/ext41/below']);
  const [stopped] = await drive(node, conf, 'stop fs#1');
  expect(stopped).toMatchObject({kind: 'done'});
  const signals = stopped?.lines.filter((line) => line.startsWith('sending SIG')) ?? [];
  expect(signals).toHaveLength(2);
  expect(signals[0]).toMatch(
    /^sending SIGTERM .* \S+: \d+ \(sleep: folder\), \d+ \(sleep: folder\)$/,
  );
  expect(signals[1]).toMatch(/^sending SIGKILL .* \/srv\/ext41: \d+ \(sleep: folder\)$/);
  expect(await driven(node, conf, 'probe fs#1')).toEqual(['probe fs#1: down']);
}

/** A backup that starts one short command after the other: it gives up when two were ended. */
async function outlastsNewHolders(place: Place): Promise<void> {
  const {node} = place;
  const conf = fs(1, 'ext4', await image(place, 'ext4', 16));
  await driven(node, conf, 'start fs#1');
  const command = '(cd /srv/ext41 && exec sleep 0.2) || ended=$((ended + 1))';
  // The first command lasts until it is ended. Else the stop could unmount between two commands.
  const first = '(cd /srv/ext41 && : >/run/holds && exec sleep 600); ended=1';
  const backup = `${first}; until [ $ended = 2 ] || [ -e /run/over ]; do ${command}; done`;
  const running = await node.start(['sh', '-c', backup], 'backup');
  await waitFor('the backup uses the file system', async () => {
    await node.must(['test', '-e', '/run/holds']);
    return true;
  });
  const [stopped] = await drive(node, conf, 'stop fs#1');
  expect(stopped).toMatchObject({kind: 'done'});
  const signals = stopped?.lines.filter((line) => line.startsWith('sending SIG')) ?? [];
  expect(signals[0]).toMatch(/^sending SIGTERM .* \/srv\/ext41: .*(?:sleep|sh): folder/);
  await node.must(['touch', '/run/over']);
  await running.ended;
}

async function saysWhyNot(place: Place): Promise<void> {
  const {node} = place;
  const file = await image(place, 'ext4', 16);
  const detail = async (conf: string, step: string): Promise<string> => {
    const [answer] = await drive(node, conf, step);
    const kind = answer?.untouched === true ? `${answer.kind}, untouched` : answer?.kind;
    return `${answer?.state ?? kind}: ${answer?.detail}`;
  };
  const untouched = /^failed, untouched: /;
  expect(await detail(fs(1, 'ext4', '/dev/none'), 'start fs#1')).toEqual(
    naming(untouched, '/dev/none', 'no such'),
  );
  expect(await detail(fs(1, 'ext4', '/dev/null'), 'start fs#1')).toEqual(
    naming(untouched, '/dev/null', 'block device'),
  );
  await node.must(['mkdir', '-p', '/srv/ext41', '/srv/other']);
  await node.must(['ln', '-s', '/srv/other', '/srv/link']);
  const below = `[fs#1]\ntype = ext4\ndev = ${file}\nmnt = /srv/link/new/data\n`;
  expect(await detail(below, 'start fs#1')).toEqual(
    naming(untouched, '/srv/link/new/data', / \/srv\/link .* \/srv\/other$/),
  );
  await node.must(['mount', '-t', 'tmpfs', 'other', '/srv/ext41']);
  expect(await detail(fs(1, 'ext4', file), 'start fs#1')).toEqual(
    naming(/^failed, untouched: other /, '/srv/ext41', file),
  );
  expect(await detail(fs(1, 'ext4', file), 'probe fs#1')).toBe(
    `down: other, not ${file}, is mounted on /srv/ext41`,
  );
  await node.must(['umount', '/srv/ext41']);
  await node.must(['mount', '-o', 'loop', file, '/srv/other']);
  expect(await detail(fs(1, 'ext4', file), 'start fs#1')).toEqual(
    naming(untouched, file, / \/srv\/other$/),
  );
  expect(await detail(fs(1, 'ext4', file), 'probe fs#1')).toBe(
    `unknown: ${file} is mounted on /srv/other, not on /srv/ext41`,
  );
  await node.must(['umount', '/srv/other']);
  await node.must(['dd', 'if=/dev/zero', `of=${file}`, 'bs=1M', 'count=16', 'conv=notrunc']);
  expect(await detail(fs(1, 'ext4', file), 'start fs#1')).toMatch(/^failed: e2fsck -p .*code 8/);
  await node.must(['mount', '-t', 'tmpfs', '-o', 'ro', 'scratch', '/srv/other']);
  const readOnly = '[fs#2]\ntype = tmpfs\ndev = scratch\nmnt = /srv/other\n';
  expect(await detail(readOnly, 'probe fs#2')).toContain(
    'unknown: scratch on /srv/other is read-only',
  );
}

async function looksIntoNamespaces(place: Place): Promise<void> {
  const {node} = place;
  const conf = fs(1, 'ext4', await image(place, 'ext4', 16));
  await driven(node, conf, 'start fs#1');
  const kept = await node.start(['unshare', '--mount', 'sleep', '600'], 'container');
  await kept.becomes('sleep');
  const [stopped] = await drive(node, conf, 'stop fs#1');
  expect(stopped?.kind).toBe('failed');
  expect(stopped?.detail).toMatch(/mount namespace .* \d+ \(sleep\)$/);
  kept.signal('SIGKILL');
}

/** What waits for a disk that hangs can not be ended: it holds the file system until it is back. */
async function hangs(cluster: Cluster): Promise<void> {
  const {node} = await prepared(cluster);
  const data = '/srv/ext41/data';
  const conf = fs(1, 'ext4', diskPath, 'stat_timeout = 1s\n') + fs(2, 'tmpfs', 'scratch');
  await node.must(['mkfs.ext4', '-qF', diskPath]);
  await driven(node, conf, 'start fs#1', 'start fs#2');
  await node.must(['dd', 'if=/dev/zero', `of=${data}`, 'bs=4096', 'count=1', 'conv=fsync']);
  expect(await driven(node, conf, 'probe fs#1')).toEqual(['probe fs#1: up']);
  cluster.disk.hang('node1');
  const argv = ['dd', `if=${data}`, 'of=/dev/null', 'bs=4096', 'iflag=direct'];
  const reader = await node.start(argv, 'reader');
  await waitFor('the reader waits for the disk', () =>
    readFileSync(`/proc/${reader.pid}/stat`, 'utf8').includes(') D '),
  );
  const steps = ['probe fs#1', 'probe fs#2', 'stop fs#2', 'stop fs#1'];
  const [seen, beside, stopped, held] = await drive(node, conf, ...steps);
  cluster.disk.heal('node1');
  const text = `${diskPath} on /srv/ext41 is mounted, but its disk has not answered for 1s`;
  expect(seen).toMatchObject({state: 'unknown', detail: text});
  expect([beside?.state, stopped?.kind]).toEqual(['up', 'done']);
  expect(held?.kind).toBe('failed');
  expect(held?.detail).toMatch(/^failed to umount \/srv\/ext41: .*; held by \d+ \(dd: file\)$/);
  await reader.ended;
  expect(await driven(node, conf, 'stop fs#1')).toEqual(['stop fs#1: done']);
}

describe('a file system', () => {
  clusterTest('of each type is mounted, seen and unmounted', plain, async (cluster) => {
    await mountsEachType(await prepared(cluster));
  });

  clusterTest('is in use, elsewhere, broken or kept, and says so', plain, async (cluster) => {
    const place = await prepared(cluster);
    await endsHolders(place);
    await outlastsNewHolders(place);
    await saysWhyNot(place);
    await looksIntoNamespaces(place);
  });

  clusterTest(
    'on a disk that hangs is unknown in time, and its stop names who waits for it',
    {...plain, disk: 'faulty'},
    hangs,
  );
});
