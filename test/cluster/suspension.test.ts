/** Network and disk are away for both nodes, and come back. Nobody has taken over. */

import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {addressResource, guardDeeds, guardsOf, hasAddress, holdOf} from './kit/guarded.ts';
import {killDaemon, leases, runGuarded} from './kit/guarded.ts';
import {pairTest, type Pair} from './kit/pair.ts';

const options = {...leases.disk, resources: addressResource};
const happenings = (pair: Pair) => pair.service.entries().map(({node, what}) => `${node} ${what}`);

async function cutBoth(pair: Pair): Promise<void> {
  pair.cluster.disk.fail('node2');
  await pair.cluster.network.isolate('node1');
  pair.cluster.disk.fail('node1');
  await waitFor('node1 has no address', async () => !(await hasAddress(pair, 'node1')));
}

async function heal(pair: Pair): Promise<void> {
  await pair.cluster.network.heal();
  for (const {name} of pair.cluster.nodes) pair.cluster.disk.heal(name);
  await pair.untilRuns('node1', 'node2');
  await waitFor('node1 has its address', () => hasAddress(pair, 'node1'));
}

describe('when the fault is gone', () => {
  pairTest('the same processes go on, also under a new daemon and guard', options, async (pair) => {
    await runGuarded(pair);
    await expect.poll(async () => (await holdOf(pair))?.suspendMs).toBeGreaterThan(0);
    await cutBoth(pair);
    await expect.poll(async () => (await pair.ha('node1', 'status')).stdout).toContain('SUSPENDED');
    // The disk is back before the carrier.
    await pair.cluster.network.cut('node1');
    for (const {name} of pair.cluster.nodes) pair.cluster.disk.heal(name);
    await waitFor('node1 has its address', () => hasAddress(pair, 'node1'));
    await heal(pair);

    await cutBoth(pair);
    await waitFor('node1 has recorded both', async () => (await guardDeeds(pair)).length === 2);
    const guards = guardsOf(pair);
    await killDaemon(pair);
    for (const pid of guards) process.kill(pid, 'SIGKILL');
    await pair.start('node1');
    await expect.poll(async () => (await holdOf(pair))?.suspended).toBe(true);
    await heal(pair);
    expect(happenings(pair)).toEqual(['node1 start', 'node1 started']);
    // A process that was still frozen would not obey its stop.
    await pair.must('node1', 'switch', 'web');
    expect(pair.doubleOwners()).toEqual([]);
  });

  const bare = {...options, cgroups: 'none', defaults: ['orchestrate = no']} as const;
  pairTest('what was stopped for lack of a freezer is started again', bare, async (pair) => {
    await pair.start();
    await pair.untilState('node1', 'STOPPED');
    await pair.untilPeer('node1', 'node2', 'alive');
    await pair.must('node1', 'start', 'web');
    await cutBoth(pair);
    await pair.untilState('node1', 'STOPPED');
    await heal(pair);
    expect(pair.starts()).toEqual(['node1', 'node1']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});
