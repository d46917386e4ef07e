/**
 * A pair with the short lease is upgraded node by node, with each medium that can hold a lease.
 * While the versions differ, each of them must be able to take over from the other. A witness is
 * the exception, because release 0.6 has no slot there.
 *
 * With `RECORD=0.7`, this file instead records what the last release stores, under that name.
 */

import {join} from 'node:path';
import {beforeAll, expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {plugBucket, withBucket} from '../cluster/kit/bucket.ts';
import {pairTest, serviceName, type Pair} from '../cluster/kit/pair.ts';
import {askView} from '../cluster/kit/status.ts';
import {witnessLease} from '../cluster/kit/witness-ready.ts';
import {Witness, witnessAddress} from '../cluster/kit/witness.ts';
import {order, replace, start, untilWell, versions, type Version} from './mixed-pair.ts';
import {recordMedia} from './record-media.ts';
import {recordStored} from './record-stored.ts';
import {builtVersion, neighbourCommit} from './version.ts';

const short = {dead: '4s', settings: ['lease = short', 'damping = 0']};

beforeAll(async () => {
  versions.old = join(await builtVersion(neighbourCommit), 'bin/ha');
}, 600_000);

/** Cuts the owner's power once its peer knows of the short lease. */
async function crash(pair: Pair, owner: string): Promise<void> {
  const other = owner === 'node1' ? 'node2' : 'node1';
  await pair.untilRuns(owner, other);
  await untilWell(pair);
  await waitFor(`${other} can take over by the short lease of ${owner}`, async () => {
    const {nodes, takeover} = await askView(pair.node(other));
    return takeover.possible && nodes.find(({name}) => name === owner)?.lease === 'short';
  });
  await pair.powerOff(owner);
  await pair.untilState(other, 'STARTED');
}

async function upgrade(pair: Pair): Promise<void> {
  await Promise.all([start(pair, 'node1', 'old'), start(pair, 'node2', 'old')]);
  await pair.untilRuns('node1', 'node2');
  await untilWell(pair);
  await replace(pair, 'node2', 'old', 'new');
  await replace(pair, 'node1', 'old', 'new');
  expect(pair.starts()).toEqual(['node1']);

  // The old version must still be able to use the medium that two new daemons have written.
  await replace(pair, 'node2', 'new', 'old');
  await crash(pair, 'node1');
  await pair.node('node1').powerOn();
  await start(pair, 'node1', 'new');
  await crash(pair, 'node2');
  expect(pair.starts()).toEqual(['node1', 'node2', 'node1']);
  expect(pair.doubleOwners()).toEqual([]);
}

/** The survivor refuses to take over on the failed node's lease, until an operator confirms it. */
async function confirmDead(pair: Pair, survivor: string, version: Version, failed: string) {
  const before = pair.starts();
  expect(pair.holders()).toEqual([]);
  await waitFor(`${survivor} accepts that ${failed} is off`, () =>
    order(pair, survivor, version, 'confirm-dead', failed, '--i-have-checked'),
  );
  await pair.untilState(survivor, 'STARTED');
  expect(pair.starts()).toEqual([...before, survivor]);
  await pair.node(failed).powerOn();
  await start(pair, failed, version === 'old' ? 'new' : 'old');
  await pair.untilRuns(survivor, failed);
}

/** The witness keeps running release 0.6. In postgresql.test.ts it has been upgraded first. */
async function upgradeWithWitness(pair: Pair): Promise<void> {
  const witness = await Witness.plug(pair.cluster, versions.old);
  await witness.setUp('create', witnessAddress);
  await witness.admit(pair.cluster.nodes);
  await Promise.all([start(pair, 'node1', 'old'), start(pair, 'node2', 'old')]);
  await pair.untilRuns('node1', 'node2');
  await witness.untilLeases('node1', 'node2');
  await replace(pair, 'node2', 'old', 'new');

  await pair.powerOff('node1');
  await waitFor("node1's lease has expired", async () => {
    return (await witnessLease(pair, 'node2', 'node1')) === 'none';
  });
  await pair.untilRefuses('node2', 'arbiter-no-member');
  expect((await pair.ha('node2', 'status')).stdout).toMatch(/node1\s+runs\s+release\s+0\.6/);
  await confirmDead(pair, 'node2', 'new', 'node1');

  await pair.powerOff('node2');
  await pair.untilRefuses('node1', 'peer-maintenance');
  await confirmDead(pair, 'node1', 'old', 'node2');

  await order(pair, 'node2', 'new', 'switch', serviceName, '--to', 'node2');
  await pair.untilRuns('node2', 'node1');
  await order(pair, 'node1', 'old', 'switch', serviceName, '--to', 'node1');
  await replace(pair, 'node1', 'old', 'new');
  await crash(pair, 'node1');
  expect(pair.starts()).toEqual(['node1', 'node2', 'node1', 'node2', 'node1', 'node2']);
  expect(pair.doubleOwners()).toEqual([]);
}

function upgradeWithEachMedium(): void {
  pairTest('a pair with a disk is upgraded node by node', {...short, io: '1s'}, upgrade);

  const sections = [...withBucket.sections.slice(0, 4), 'io = 1s'];
  const bucket = {...withBucket, ...short, sections};
  pairTest('a pair with a bucket is upgraded node by node', bucket, async (pair) => {
    await plugBucket(pair.cluster, null);
    await upgrade(pair);
  });

  const diskless = {...short, disk: 'none'} as const;
  pairTest('a pair with a witness is upgraded node by node', diskless, upgradeWithWitness);
}

const {RECORD: recorded} = process.env;
if (recorded === undefined) upgradeWithEachMedium();
else {
  // In this order, because the first recording empties the directory of the release.
  recordStored(neighbourCommit, recorded);
  recordMedia(neighbourCommit, recorded);
}
