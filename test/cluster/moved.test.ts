/** A person starts or moves a service by hand, past all daemons. */

import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName, type Pair} from './kit/pair.ts';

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

describe('a service that was started by hand, and has lost a part', () => {
  const script = '/etc/ha/part';
  const part = `#!/bin/sh
case "$1" in
start) touch /run/part ;;
stop) rm -f /run/part ;;
status) [ -e /run/part ] || exit 3 ;;
esac
`;
  const options = {
    serviceClass: 'data',
    dead: '15s', // a killed daemon must be back before its node counts as silent
    extra: {part},
    resources: ['[app#2]', `script = ${script}`, 'start = yes', 'stop = yes', 'check = yes'],
  } as const;
  const hasPart = async (pair: Pair, name: string): Promise<boolean> =>
    (await pair.node(name).exec([script, 'status'])).code === 0;

  pairTest('returns to its owner if the part died in a freeze', options, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await pair.must('node1', 'stop', serviceName);
    await pair.untilState('node1', 'FROZEN_STOP');
    for (const one of [pair.service.script, script]) await pair.node('node2').must([one, 'start']);
    await pair.untilState('node2', 'FROZEN_START');
    await pair.node('node2').must([script, 'stop']);
    await pair.must('node1', 'unfreeze', serviceName);
    await pair.untilRuns('node1', 'node2');
    expect(await hasPart(pair, 'node1')).toBe(true);
    expect(pair.starts()).toEqual(['node1', 'node2', 'node1']);
    expect(pair.doubleOwners()).toEqual([]);
  });

  pairTest('is repaired if the part died while its daemon was away', options, async (pair) => {
    for (const one of [pair.service.script, script]) await pair.node('node1').must([one, 'start']);
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    pair.daemon('node1').signal('SIGKILL');
    await pair.daemon('node1').ended;
    await pair.node('node1').must([script, 'stop']);
    await pair.start('node1');
    await pair.untilRuns('node1', 'node2');
    await waitFor('the part runs again on node1', () => hasPart(pair, 'node1'));
    expect(pair.doubleOwners()).toEqual([]);
  });
});
