/** A service whose folder is copied with rsync over a real sshd, and moves between two daemons. */

import {existsSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {eventually} from '../eventually.ts';
import type {ClusterNode} from './harness/node.ts';
import {bmcFences} from './kit/bmc-fences.ts';
import {pairTest, type Pair} from './kit/pair.ts';
import {makeSshFiles, startSsh} from './kit/zfs-pair.ts';

const options = {
  ...bmcFences,
  timeout: '30s',
  resources: ['[sync#1]', 'src = /run/web/', 'dst = /run/web', 'target = nodes', 'schedule ='],
};

/** What a node does at its boot. The files of its disk stay when its power is cut. */
async function boot(pair: Pair, node: ClusterNode): Promise<void> {
  const disk = join(pair.cluster.shared, `disk-${node.name}`);
  await node.must(['sh', '-ec', `mkdir -p ${disk} /run/web; mount --bind ${disk} /run/web`]);
  await startSsh(pair, node);
}

const isHere = existsSync('/usr/bin/rsync') && existsSync('/usr/sbin/sshd');

describe.skipIf(!isHere)('a service on copies of folders', () => {
  pairTest('moves with its files or not at all, and loses none', options, async (pair) => {
    await makeSshFiles(pair);
    for (const node of pair.cluster.nodes) await boot(pair, node);
    const sh = (name: string, line: string) => pair.node(name).must(['sh', '-c', line]);
    const files = async (name: string) => (await sh(name, 'ls /run/web | xargs')).trim();
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await sh('node1', 'touch /run/web/a');
    await pair.must('node1', 'switch', 'web', '--to', 'node2');
    await pair.untilRuns('node2', 'node1');
    expect(await files('node2')).toBe('a');

    // The last transfer would delete a file that was put on node1, so the service stays.
    await sh('node1', 'touch /run/web/mine');
    await sh('node2', 'touch /run/web/b');
    const moved = await pair.ha('node2', 'switch', 'web', '--to', 'node1');
    expect(moved.code).toBe(exitCodes.failed);
    await pair.untilState('node2', 'STARTED');
    expect(await files('node1')).toBe('a mine');
    expect((await pair.ha('node2', 'status', '--json')).stdout).toContain('COPY_REFUSED');
    // Now that is known, so a switch is refused. At first node1 may give another reason.
    await eventually(async () => {
      const again = await pair.ha('node2', 'switch', 'web', '--to', 'node1');
      expect(again.code).not.toBe(exitCodes.done);
      expect(again.stdout + again.stderr).toContain('transfers fail');
    }, 60_000);
    await pair.must('node2', 'sync', 'resync', 'web', '--rid', 'sync#1', '--force');
    expect(await files('node1')).toBe('a b');

    // A takeover would lose the last writes, so it needs an operator. They stay where they are.
    await sh('node2', 'touch /run/web/c');
    await pair.powerOff('node2');
    await pair.untilState('node1', 'START_FAILED');
    await pair.must('node1', 'start', 'web', '--node', 'node1', '--force', '--yes');
    await pair.untilState('node1', 'STARTED');
    await pair.node('node2').powerOn();
    await boot(pair, pair.node('node2'));
    await pair.start('node2');
    await pair.untilRuns('node1', 'node2');
    const copied = await pair.ha('node1', 'sync', 'update', 'web', '--rid', 'sync#1');
    expect(copied.code).toBe(exitCodes.unsafe);
    expect([await files('node1'), await files('node2')]).toEqual(['a b', 'a b c']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});
