/**
 * A real daemon of the newest release that is too old is refused, whichever way this release learns
 * of it, and its failure never causes a takeover.
 */

import {join} from 'node:path';
import {beforeAll, expect} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {plugBucket, withBucket} from '../cluster/kit/bucket.ts';
import {arbitratorSection, EtcdMembers} from '../cluster/kit/etcd.ts';
import {pairTest, serviceName, type Pair, type PairOptions} from '../cluster/kit/pair.ts';
import {naming} from '../naming.ts';
import {order, replace, start, untilWell, versions} from './mixed-pair.ts';
import {builtVersion, neighbourCommit, tooOldCommit} from './version.ts';

const upgradeStep = /Upgrade\s+node1\s+to\s+0\.6\s+first/;

beforeAll(async () => {
  versions.old = join(await builtVersion(neighbourCommit), 'bin/ha');
  versions.tooOld = join(await builtVersion(tooOldCommit), 'bin/ha');
}, 600_000);

async function startTooOld(pair: Pair): Promise<void> {
  await Promise.all([start(pair, 'node1', 'tooOld'), start(pair, 'node2', 'tooOld')]);
  await pair.untilRuns('node1', 'node2');
  await untilWell(pair);
}

async function stopDaemon(pair: Pair, node: string, ...options: readonly string[]): Promise<void> {
  await order(pair, node, 'tooOld', 'daemon', 'stop', '--yes', ...options);
  await pair.daemon(node).ended;
}

async function untilRefused(pair: Pair): Promise<void> {
  await waitFor('the status of node2 names the upgrade step', async () => {
    expect((await pair.ha('node2', 'status')).stdout).toMatch(upgradeStep);
    return true;
  });
}

pairTest('on the network it is refused, and is accepted after its upgrade', {}, async (pair) => {
  await startTooOld(pair);
  await stopDaemon(pair, 'node2', '--keep');
  await start(pair, 'node2', 'new');
  await pair.untilPeer('node2', 'node1', 'alive');
  await untilRefused(pair);
  const stop = await pair.ha('node2', 'stop', serviceName);
  expect(stop).toMatchObject({code: exitCodes.unsafe, stderr: naming(upgradeStep)});

  await replace(pair, 'node1', 'tooOld', 'old');
  expect(pair.starts()).toEqual(['node1']);
  await order(pair, 'node2', 'new', 'switch', serviceName, '--to', 'node2');
  expect(pair.starts()).toEqual(['node1', 'node2']);
  expect(pair.doubleOwners()).toEqual([]);
});

const inEtcd = {disk: 'none', sections: arbitratorSection('5s')} as const;
const media: readonly (readonly [string, PairOptions, (pair: Pair) => Promise<unknown>])[] = [
  ['a disk', {}, () => Promise.resolve()],
  ['a bucket', withBucket, (pair) => plugBucket(pair.cluster, null)],
  ['etcd', inEtcd, (pair) => EtcdMembers.start(pair.cluster)],
];

for (const [medium, options, plug] of media) {
  pairTest(`through ${medium} alone it is refused, and not taken over`, options, async (pair) => {
    const store = await plug(pair);
    await startTooOld(pair);
    await stopDaemon(pair, 'node2', '--keep');
    await pair.cluster.network.impair({from: 'node1', to: 'node2'}, {from: 'node2', to: 'node1'});
    await start(pair, 'node2', 'new');
    await untilRefused(pair);

    await pair.powerOff('node1');
    await pair.untilPeer('node2', 'node1', 'silent');
    if (store instanceof EtcdMembers) {
      await waitFor("node1's lease has expired", async () => !(await store.hasOldLease('node1')));
    }
    await pair.untilRefuses('node2', 'config-skew');
    await untilRefused(pair);
    expect(pair.starts()).toEqual(['node1']);
    await waitFor('node2 accepts that node1 is off', () =>
      pair.must('node2', 'confirm-dead', 'node1', '--i-have-checked'),
    );
    await pair.untilState('node2', 'STARTED');
  });
}

const withBoth = {sections: inEtcd.sections};
pairTest('a pair that is stopped as a whole may skip a release', withBoth, async (pair) => {
  await EtcdMembers.start(pair.cluster);
  await startTooOld(pair);
  for (const node of ['node2', 'node1']) await stopDaemon(pair, node);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await untilWell(pair);
  expect(pair.starts()).toEqual(['node1', 'node1']);
});
