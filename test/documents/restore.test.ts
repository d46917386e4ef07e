/** The backup of docs/operations.md and both ways to restore it, typed as the page has them. */

import {expect} from 'vitest';
import {pageBlocks} from '../recipes/kit/blocks.ts';
import {joinNodes} from '../cluster/kit/dialogue.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';

const blocks = pageBlocks('docs/operations.md');
const enable = 'systemctl enable --now ha\n';

/** Types a section. The nodes have no units, so the test starts the daemons. */
async function type(pair: Pair, heading: string): Promise<void> {
  const found = blocks.filter(({section}) => section === heading);
  expect(found, heading).not.toEqual([]);
  for (const {kind, places, text} of found) {
    const names = places.includes('both') ? ['node1', 'node2'] : places;
    if (kind === 'sh') {
      const script = `cd ${pair.cluster.shared}\n${text.replace(enable, '')}`;
      await Promise.all(names.map((name) => pair.node(name).must(['sh', '-ec', script])));
      if (text.endsWith(enable)) await pair.start(...names);
    } else if (text === '$ ha join node1\n') {
      await joinNodes(pair.node('node1'), pair.node(names[0]!), {unknown: false});
    }
  }
}

/** An empty machine of the same name takes its place. */
async function lose(pair: Pair, name: string): Promise<void> {
  await pair.powerOff(name);
  await pair.node(name).powerOn();
  const empty = 'find /etc/ha /var/lib/ha -mindepth 1 -delete; echo 10.50.0.1 node1 >>/etc/hosts';
  await pair.node(name).must(['sh', '-ec', empty]);
}

pairTest('one node is restored, and then both', {io: '250ms'}, async (pair) => {
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await type(pair, 'Back up');

  await lose(pair, 'node2');
  await type(pair, 'Restore one node');
  await pair.untilRuns('node1', 'node2');
  expect(pair.starts()).toEqual(['node1']);

  await Promise.all(['node1', 'node2'].map((name) => lose(pair, name)));
  await type(pair, 'Restore all nodes');
  await pair.untilRuns('node1', 'node2');
  await pair.must('node1', 'switch', 'web');
  expect(pair.starts()).toEqual(['node1', 'node1', 'node2']);
  expect(pair.doubleOwners()).toEqual([]);
});
