/** `lease = short` with real daemons: the guard asks for a daemon, and a crashed node does not. */

import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {arbitratorSection} from './kit/etcd.ts';
import {expectTakeover, guardDeeds, killDaemon, leases, runGuarded} from './kit/guarded.ts';
import {pairTest, type Pair, type PairOptions} from './kit/pair.ts';
import {askView} from './kit/status.ts';

function withShort(options: PairOptions): PairOptions {
  return {...options, dead: '4s', settings: [...(options.settings ?? []), 'lease = short']};
}

async function untilLease(pair: Pair, wanted: 'short' | 'long'): Promise<void> {
  await waitFor(`node2 knows that node1 has the ${wanted} lease`, async () => {
    const {nodes} = await askView(pair.node('node2'));
    return nodes.find(({name}) => name === 'node1')?.lease === wanted;
  });
}

async function expectShortTakeover(pair: Pair): Promise<void> {
  await untilLease(pair, 'short');
  await pair.node('node1').powerOff();
  await expectTakeover(pair);
  const verdicts = (await pair.journal('node2')).filter(({kind}) => kind === 'verdict');
  const taken = verdicts.findLast(({data}) => data['decision'] === 'take');
  expect(taken?.data).toMatchObject({question: {peer: {short: {}}}});
}

describe('the short lease', () => {
  for (const lease of ['disk', 'etcd'] as const) {
    const options = withShort({...leases[lease], io: '2s'});
    const long = lease === 'etcd' ? {...options, sections: arbitratorSection('16s')} : options;
    pairTest(`in ${lease} outlasts a dead daemon, but not a crash`, long, async (pair) => {
      await runGuarded(pair, {lease});
      await untilLease(pair, 'short');
      await killDaemon(pair);
      await waitFor('the links of node1 are down', async () => {
        const {media} = await askView(pair.node('node2'));
        return media.every(({kind, peers}) => kind === 'disk' || peers[0]?.state === 'down');
      });
      await pair.start('node1');
      await pair.untilRuns('node1', 'node2');
      expect([pair.starts(), await guardDeeds(pair)]).toEqual([['node1'], []]);
      await expectShortTakeover(pair);
    });
  }

  pairTest('of a majority ends within the dead time', withShort(leases.majority), async (pair) => {
    await runGuarded(pair, {lease: 'majority'});
    await expectShortTakeover(pair);
  });

  pairTest('becomes long while the disk fails', withShort(leases.disk), async (pair) => {
    await runGuarded(pair);
    await untilLease(pair, 'short');
    pair.cluster.disk.fail('node1');
    await untilLease(pair, 'long');
    await expect.poll(async () => (await pair.ha('node1', 'status')).stdout).toMatch(/long.*hb#9/);
    pair.cluster.disk.heal('node1');
    await untilLease(pair, 'short');
    expect(pair.starts()).toEqual(['node1']);
  });
});
