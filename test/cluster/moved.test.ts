/** A person moves a service by hand, past all daemons, while the cluster is frozen. */

import {describe, expect} from 'vitest';
import {pairTest, type Pair} from './kit/pair.ts';

async function moveByHand(pair: Pair, from: string, to: string): Promise<void> {
  await pair.node(from).must([pair.service.script, 'stop']);
  await pair.node(to).must([pair.service.script, 'start']);
}

describe('a service that is moved by hand while all is frozen', () => {
  pairTest('stays where it is when all is unfrozen', {serviceClass: 'data'}, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await pair.must('node1', 'freeze', '--all', '--yes', '--why', 'test');
    await moveByHand(pair, 'node1', 'node2');
    await pair.must('node1', 'unfreeze', '--all');
    await pair.untilRuns('node2', 'node1');
    await pair.untilRefuses('node1', 'peer-runs-it');
    expect(pair.holders()).toEqual(['node2']);
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });

  pairTest('stays there when one node after the other is unfrozen', {}, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    for (const name of ['node1', 'node2']) {
      await pair.must('node1', 'freeze', '--node', name, '--why', 'test');
    }
    await moveByHand(pair, 'node1', 'node2');
    await pair.must('node1', 'unfreeze', '--node', 'node1');
    await pair.untilRuns('node2', 'node1');
    await pair.untilRefuses('node1', 'peer-runs-it');
    await pair.must('node1', 'unfreeze', '--node', 'node2');
    await pair.untilRuns('node2', 'node1');
    await pair.untilRefuses('node1', 'peer-runs-it');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});
