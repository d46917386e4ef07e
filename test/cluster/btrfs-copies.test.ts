/**
 * A service whose two nodes share no disk: each has a btrfs of its own and a real sshd, and the
 * daemons move the data with the service.
 */

import {existsSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import type {ClusterNode} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {bmcFences} from './kit/bmc-fences.ts';
import {pairTest, type Pair} from './kit/pair.ts';
import {makeSshFiles, startSsh} from './kit/zfs-pair.ts';

const options = {
  ...bmcFences,
  timeout: '30s',
  resources: [
    '[sync#1]',
    'type = btrfs',
    'src = data:web',
    'target = nodes',
    'schedule =',
    '[fs#1]',
    'type = bind',
    'dev = /run/data/web',
    'mnt = /run/web',
  ],
};

/** What a node does at its boot. The files of its disk stay when its power is cut. */
async function boot(pair: Pair, node: ClusterNode): Promise<void> {
  const image = join(pair.cluster.shared, `btrfs-${node.name}`);
  const script = `
    mknod /dev/loop-control c 10 237 || true
    for n in $(seq 0 63); do [ -e /dev/loop$n ] || mknod /dev/loop$n b 7 $n; done
    mkdir -p /run/data /run/web
    [ -e ${image} ] || { truncate -s 200M ${image}; mkfs.btrfs -q -L data ${image}; }
    mount -o loop ${image} /run/data
  `;
  await node.must(['sh', '-ec', script], {deadlineMs: 60_000});
  await startSsh(pair, node);
}

const isHere = existsSync('/sys/fs/btrfs/features') && existsSync('/usr/sbin/sshd');

describe.skipIf(!isHere)('a service on copies of btrfs', () => {
  pairTest('moves with its data, also after a power cut and back', options, async (pair) => {
    await makeSshFiles(pair);
    for (const node of pair.cluster.nodes) await boot(pair, node);
    await pair.node('node1').must(['btrfs', 'subvolume', 'create', '/run/data/web']);
    const write = (name: string, text: string): Promise<string> =>
      pair.node(name).must(['sh', '-c', `echo ${text} >>/run/web/file`]);
    const read = (name: string): Promise<string> => pair.node(name).must(['cat', '/run/web/file']);
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await write('node1', 'one');
    expect(await pair.must('node1', 'sync', 'update', 'web', '--rid', 'sync#1')).toMatch(
      /^sync#1: node2: copied \(data:web \D+\d{4}-\d\d-\d\dT/,
    );
    await write('node1', 'two');
    await pair.must('node1', 'switch', 'web', '--to', 'node2');
    await pair.untilRuns('node2', 'node1');
    expect(await read('node2')).toBe('one\ntwo\n');

    // node1 has no copy of this, so it does not start by itself.
    await write('node2', 'three');
    await pair.powerOff('node2');
    await waitFor('node2 is known to be off', async () => {
      const state = (await pair.status('node1')).nodes['node2']?.state;
      if (state !== 'dead') throw new Error(`it is ${state}`);
      return true;
    });
    await pair.untilState('node1', 'START_FAILED');
    expect(await pair.must('node1', 'explain', 'web')).toMatch(/data:web\s\D+\d{4}-\d\d-\d\dT/);
    await pair.must('node1', 'start', 'web', '--node', 'node1', '--force', '--yes');
    await pair.untilState('node1', 'STARTED');
    expect(await read('node1')).toBe('one\ntwo\n');

    await pair.node('node2').powerOn();
    await boot(pair, pair.node('node2'));
    await pair.start('node2');
    await pair.untilRuns('node1', 'node2');
    await write('node1', 'four');
    await pair.must('node1', 'switch', 'web', '--to', 'node2');
    await pair.untilRuns('node2', 'node1');
    expect(await read('node2')).toBe('one\ntwo\nfour\n');
    // What only node2 had is kept beside it.
    const former = '/run/data/.ha/web.sync.1/former/file';
    expect(await pair.node('node2').must(['cat', former])).toBe('one\ntwo\nthree\n');
    await waitFor('node1 shows what node2 keeps', async () => {
      const {stdout} = await pair.ha('node1', 'status', '--json');
      return stdout.includes('KEPT_DATA') && stdout.includes('web.sync.1/former');
    });
    expect(pair.doubleOwners()).toEqual([]);
  });
});
