/**
 * A pair with the short lease is upgraded node by node, with each medium that can hold a lease.
 * While the versions differ, each of them must be able to take over from the other.
 */

import {join} from 'node:path';
import {beforeAll, expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {plugBucket, withBucket} from '../cluster/kit/bucket.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {askView} from '../cluster/kit/status.ts';
import {Witness, witnessAddress} from '../cluster/kit/witness.ts';
import {replace, start, untilWell, versions, type Version} from './mixed-pair.ts';
import {builtVersion, neighbourCommit} from './version.ts';

const short = {dead: '4s', settings: ['lease = short', 'damping = 0']};

beforeAll(async () => {
  versions.old = join(await builtVersion(neighbourCommit), 'bin/ha');
});

/** Cuts the owner's power once its peer knows of the short lease, and boots it as `version`. */
async function crash(pair: Pair, owner: string, version: Version): Promise<void> {
  const other = owner === 'node1' ? 'node2' : 'node1';
  await pair.untilRuns(owner, other);
  await untilWell(pair);
  await waitFor(`${other} can take over by the short lease of ${owner}`, async () => {
    const {nodes, takeover} = await askView(pair.node(other));
    return takeover.possible && nodes.find(({name}) => name === owner)?.lease === 'short';
  });
  await pair.powerOff(owner);
  await pair.untilState(other, 'STARTED');
  await pair.node(owner).powerOn();
  await start(pair, owner, version);
  await pair.untilRuns(other, owner);
}

async function upgrade(pair: Pair): Promise<void> {
  await Promise.all([start(pair, 'node1', 'old'), start(pair, 'node2', 'old')]);
  await pair.untilRuns('node1', 'node2');
  await untilWell(pair);
  await replace(pair, 'node2', 'old', 'new');
  await crash(pair, 'node1', 'old');
  await crash(pair, 'node2', 'new');
  await replace(pair, 'node1', 'old', 'new');
  await crash(pair, 'node1', 'new');
  // The old version must still be able to use the medium that two new daemons have written.
  await replace(pair, 'node1', 'new', 'old');
  await replace(pair, 'node2', 'new', 'old');
  await crash(pair, 'node2', 'old');
  expect(pair.starts()).toEqual(['node1', 'node2', 'node1', 'node2', 'node1']);
  expect(pair.doubleOwners()).toEqual([]);
}

pairTest('a pair with a disk is upgraded node by node', {...short, io: '1s'}, upgrade);

const bucket = {...withBucket, ...short, sections: [...withBucket.sections.slice(0, 4), 'io = 1s']};
pairTest('a pair with a bucket is upgraded node by node', bucket, async (pair) => {
  await plugBucket(pair.cluster, null);
  await upgrade(pair);
});

pairTest(
  'a pair with a witness is upgraded node by node',
  {...short, disk: 'none'},
  async (pair) => {
    const witness = await Witness.plug(pair.cluster, versions.old);
    await witness.setUp('create', witnessAddress);
    await witness.admit(pair.cluster.nodes);
    await upgrade(pair);
  },
);
