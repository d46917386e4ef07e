/**
 * A pair with the short lease is upgraded node by node, with each medium that can hold a lease.
 * While the versions differ, each of them must be able to take over from the other.
 *
 * With `RECORD=0.7`, this file instead records what the last release stores, under that name.
 */

import {join} from 'node:path';
import {beforeAll, expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {plugBucket, withBucket} from '../cluster/kit/bucket.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {askView} from '../cluster/kit/status.ts';
import {Witness, witnessAddress} from '../cluster/kit/witness.ts';
import {replace, start, untilWell, versions} from './mixed-pair.ts';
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

function upgradeWithEachMedium(): void {
  pairTest('a pair with a disk is upgraded node by node', {...short, io: '1s'}, upgrade);

  const sections = [...withBucket.sections.slice(0, 4), 'io = 1s'];
  const bucket = {...withBucket, ...short, sections};
  pairTest('a pair with a bucket is upgraded node by node', bucket, async (pair) => {
    await plugBucket(pair.cluster, null);
    await upgrade(pair);
  });

  const diskless = {...short, disk: 'none'} as const;
  pairTest('a pair with a witness is upgraded node by node', diskless, async (pair) => {
    const witness = await Witness.plug(pair.cluster, versions.old);
    await witness.setUp('create', witnessAddress);
    await witness.admit(pair.cluster.nodes);
    await upgrade(pair);
  });
}

const {RECORD: recorded} = process.env;
if (recorded === undefined) upgradeWithEachMedium();
else {
  // In this order, because the first recording empties the directory of the release.
  recordStored(neighbourCommit, recorded);
  recordMedia(neighbourCommit, recorded);
}
