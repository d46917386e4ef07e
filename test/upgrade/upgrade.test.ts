/**
 * The last release runs one cluster with this version, and one that is too old is refused.
 * Nothing may run twice, and nothing may stop that nobody stopped. The upgrade itself is in the
 * gate: test/cluster/upgrade.test.ts.
 */

import {join} from 'node:path';
import {beforeAll, describe, expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {arbitratorSection, EtcdMembers} from '../cluster/kit/etcd.ts';
import {cutOff, leases, neverSuspended, pulsing} from '../cluster/kit/guarded.ts';
import {pairTest, serviceName, type Pair} from '../cluster/kit/pair.ts';
import {order, start, untilWell, versions, type Version} from './mixed-pair.ts';
import {recordMedia} from './record-media.ts';
import {recordStored} from './record-stored.ts';
import {betweenCommit, builtVersion, neighbourCommit, tooOldCommit} from './version.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {naming} from '../naming.ts';

const {RECORD: recorded} = process.env;

function pairOf(first: Version, second: Version): void {
  const of = {node1: first, node2: second} as const;

  pairTest('freezes from either side, and switches there and back', {}, async (pair) => {
    await Promise.all([start(pair, 'node1', first), start(pair, 'node2', second)]);
    await pair.untilRuns('node1', 'node2');
    await untilWell(pair);
    for (const node of ['node1', 'node2'] as const) {
      await order(pair, node, of[node], 'freeze', serviceName, '--why', 'test');
      await pair.untilState('node1', 'FROZEN_START');
      await pair.untilState('node2', 'FROZEN_STOP');
      await order(pair, node, of[node], 'unfreeze', serviceName);
      await pair.untilRuns('node1', 'node2');
    }
    await order(pair, 'node1', first, 'switch', serviceName, '--to', 'node2');
    await pair.untilRuns('node2', 'node1');
    await order(pair, 'node1', first, 'switch', serviceName, '--to', 'node1');
    await pair.untilRuns('node1', 'node2');
    expect(pair.starts()).toEqual(['node1', 'node2', 'node1']);
    expect(pair.doubleOwners()).toEqual([]);
  });

  /** `untilProvable` waits until the loss of either node can be proved. */
  async function crashes(pair: Pair, untilProvable: () => Promise<void>): Promise<void> {
    await Promise.all([start(pair, 'node1', first), start(pair, 'node2', second)]);
    await pair.untilRuns('node1', 'node2');
    await untilProvable();
    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    await pair.node('node1').powerOn();
    await start(pair, 'node1', first);
    await untilProvable();
    await pair.untilRuns('node2', 'node1');
    await pair.powerOff('node2');
    await pair.untilState('node1', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node2', 'node1']);
    expect(pair.doubleOwners()).toEqual([]);
  }

  pairTest('takes over after a crash of either node', {}, (pair) =>
    crashes(pair, () => untilWell(pair)),
  );

  const arbitrated = {disk: 'none', sections: arbitratorSection('5s')} as const;
  pairTest('does so by the leases in etcd', arbitrated, async (pair) => {
    const members = await EtcdMembers.start(pair.cluster);
    await crashes(pair, async () => {
      await untilWell(pair);
      for (const name of ['node1', 'node2']) {
        await waitFor(`${name} has its lease`, () => members.hasLease(name));
      }
    });
  });
}

/** This version suspends what an old one stops. Neither may run it again after a takeover. */
function cutOffOwner(first: Version, second: Version): void {
  const options = {...leases.disk, ...pulsing};
  pairTest(`stays out after a takeover, if it is the ${first} one`, options, async (pair) => {
    await Promise.all([start(pair, 'node1', first), start(pair, 'node2', second)]);
    await pair.untilRuns('node1', 'node2');
    await untilWell(pair);
    await cutOff(pair);
    await pair.untilState('node2', 'STARTED');
    pair.cluster.disk.heal('node1');
    await pair.cluster.network.heal();
    await pair.untilRuns('node2', 'node1');
    expect(await pair.runsOn('node1')).toBe(false);
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.conflicts()).toEqual([]);
  });
}

function besideNeighbour(): void {
  beforeAll(async () => {
    versions.old = join(await builtVersion(neighbourCommit), 'bin/ha');
  });

  describe('a pair of the old version and this one', () => pairOf('old', 'new'));
  describe('a pair of this version and the old one', () => pairOf('new', 'old'));

  describe('a node that is too old', besideTooOld);

  pairTest('what the old one has started ends, although its section is gone', {}, async (pair) => {
    await Promise.all([start(pair, 'node1', 'old'), start(pair, 'node2', 'new')]);
    await pair.untilRuns('node1', 'node2');
    await order(pair, 'node1', 'old', 'daemon', 'stop', '--keep', '--yes');
    await pair.daemon('node1').ended;
    const file = `${serviceName}.conf`;
    const edited = pair.files()[file]!.replace(/\[app#1\][^]*/, '[fs#1]\ntype = flag\n');
    for (const node of ['node1', 'node2']) pair.node(node).configure({[file]: edited});
    await start(pair, 'node1', 'new');
    await order(pair, 'node2', 'new', 'daemon', 'reload');
    await waitFor('the new files are in force', async () =>
      (await pair.status('node1')).codes.includes('RESTART_PENDING'),
    );
    expect(await pair.runsOn('node1')).toBe(true);
    await order(pair, 'node1', 'new', 'restart', serviceName);
    expect(await pair.runsOn('node1')).toBe(false);
  });

  describe('an owner that has lost network and disk', () => {
    cutOffOwner('new', 'old');
    cutOffOwner('old', 'new');
  });
}

function besideTooOld(): void {
  let [tooOld, between] = ['', ''];
  beforeAll(async () => {
    tooOld = join(await builtVersion(tooOldCommit), 'bin/ha');
    between = join(await builtVersion(betweenCommit), 'bin/ha');
  });

  const title = 'is refused, loses no service, and is welcome one release later';
  pairTest(title, neverSuspended, async (pair) => {
    await pair.startAs('node1', [tooOld, 'daemon']);
    await pair.startAs('node2', [between, 'daemon']);
    await pair.untilRuns('node1', 'node2');
    await pair.node('node2').must([between, 'daemon', 'stop', '--keep', '--yes']);
    await pair.daemon('node2').ended;
    await start(pair, 'node2', 'new');
    await waitFor('node2 hears node1, and refuses it', async () => {
      const {nodes, codes} = await pair.status('node2');
      return nodes['node1']?.state === 'alive' && codes.includes('CONFIG_SKEW');
    });
    const stop = await pair.node('node2').exec([versions.new, 'stop', serviceName]);
    expect(stop).toMatchObject({code: exitCodes.unsafe, stderr: naming('node1', '0.5')});

    // Its guard ends the service, but neither its silence nor its lease proves anything.
    pair.daemon('node1').signal('SIGKILL');
    await pair.untilPeer('node2', 'node1', 'silent');
    await waitFor('the service has ended on node1', async () => !(await pair.runsOn('node1')));
    await pair.untilRefuses('node2', 'config-skew');
    expect(pair.starts()).toEqual(['node1']);

    await pair.startAs('node1', [between, 'daemon']);
    await pair.untilRuns('node1', 'node2');
    await untilWell(pair);
    await order(pair, 'node2', 'new', 'switch', serviceName, '--to', 'node2');
    expect(pair.starts()).toEqual(['node1', 'node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });
}

if (recorded === undefined) describe(`beside ${neighbourCommit}`, besideNeighbour);
else {
  // In this order, because the first recording empties the directory of the release.
  recordStored(neighbourCommit, recorded);
  recordMedia(neighbourCommit, recorded);
}
