/** Two nodes that both have the service when they meet, and helpers of a daemon that die. */

import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName, type Pair} from './kit/pair.ts';

/** A person has started it on both, before any daemon ran. */
async function startByHand(pair: Pair): Promise<void> {
  for (const node of pair.cluster.nodes) await node.must([pair.service.script, 'start']);
}

const steps = (pair: Pair, wanted: RegExp): readonly string[] =>
  pair.service
    .entries()
    .map(({node, what}) => `${node} ${what}`)
    .filter((step) => wanted.test(step));

describe('a service that two nodes have', () => {
  pairTest('is frozen on both where its class is data', {serviceClass: 'data'}, async (pair) => {
    await startByHand(pair);
    await pair.start();
    for (const {name} of pair.cluster.nodes) {
      await waitFor(`${name} says DUAL_ACTIVE`, async () =>
        (await pair.status(name)).codes.includes('DUAL_ACTIVE'),
      );
      await pair.untilState(name, 'FROZEN_START');
    }
    expect(steps(pair, /stop/)).toEqual([]);

    await pair.must('node2', 'freeze-stop', serviceName, '--node', 'node2');
    await pair.must('node1', 'unfreeze', serviceName, '--node', 'node1');
    await pair.untilState('node1', 'STARTED');
    expect(pair.holders()).toEqual(['node1']);
  });

  const alone = {disk: 'none', serviceClass: 'none'} as const;
  pairTest('as the network was split stays on the first when it heals', alone, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await pair.cluster.network.isolate('node2');
    await pair.untilState('node2', 'STARTED');
    expect(pair.holders()).toEqual(['node1', 'node2']);
    await pair.cluster.network.heal();
    await pair.untilRuns('node1', 'node2');
    expect(pair.holders()).toEqual(['node1']);
    expect(pair.starts()).toEqual(['node1', 'node2']);
  });
});

describe('the process that reads and writes the shared disk', () => {
  pairTest('is replaced when it is killed, and nothing else happens', {}, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    const helpers = async (): Promise<string> =>
      (await pair.node('node1').must(['pgrep', '-x', 'ha-disk'])).trim();
    const first = await helpers();
    await pair.node('node1').must(['kill', '-9', ...first.split('\n')]);
    await waitFor('another one serves the disk', async () => (await helpers()) !== first);
    await waitFor('the disk is in order again', async () => {
      const {links} = await pair.status('node1');
      return links.every(({fault, peers}) => fault === null && peers.every(({rx}) => rx === 'up'));
    });
    expect(pair.starts()).toEqual(['node1']);
    expect(pair.holders()).toEqual(['node1']);
  });
});
