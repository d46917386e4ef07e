/** The file of a service is edited while it runs: docs/operations.md. */

import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import {waitFor} from './harness/wait-for.ts';
import {killDaemon} from './kit/guarded.ts';
import {pairTest, type Pair} from './kit/pair.ts';

const address = (last: number): string => `[ip#1]\nipname = 10.50.0.${last}\nipdev = eth0\n`;

async function addressesOn(pair: Pair, node: string): Promise<readonly string[]> {
  const text = await pair.node(node).must(['ip', '-o', '-4', 'address', 'show', 'eth0']);
  return text.match(/(?<=inet 10\.50\.0\.)1\d\d/g)?.toSorted() ?? [];
}

describe('a service that is edited while it runs', () => {
  const options = {resources: [address(100)]};

  pairTest('is stopped as it was started, even if the state is lost', options, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    const first = pair.files()['web.conf']!;
    const edited = first.replace('.100', '.101').replace('[app#1]\n', '$&disable = yes\n');
    pair.node('node1').configure({'web.conf': edited});
    const said = await pair.must('node1', 'apply');
    expect(said).toEqual(naming('ip#1', 'app#1: disabled', 'ha restart web'));

    await pair.must('node1', 'daemon', 'stop', '--keep', '--yes');
    await pair.daemon('node1').ended;
    await pair.node('node1').must(['sh', '-c', 'rm /var/lib/ha/facts*']);
    await pair.start('node1');
    await pair.untilSeen('node2', 'node1', 'FROZEN_START');
    await pair.must('node1', 'unfreeze', 'web');
    await pair.untilRuns('node1', 'node2');
    const {stdout: tree} = await pair.ha('node1', 'status', 'web');
    expect(tree).toEqual(naming('10.50.0.100', 'old settings', 'was disabled'));
    expect([await addressesOn(pair, 'node1'), await pair.runsOn('node1')]).toEqual([['100'], true]);

    await pair.must('node1', 'switch', 'web');
    expect([await addressesOn(pair, 'node1'), await pair.runsOn('node1')]).toEqual([[], false]);
    expect(await addressesOn(pair, 'node2')).toEqual(['101']);
  });

  pairTest('loses its old address to the guard when the daemon dies', options, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    pair.node('node1').configure({'web.conf': pair.files()['web.conf']!.replace('.100', '.101')});
    await pair.must('node1', 'apply');
    await killDaemon(pair);
    await pair.untilState('node2', 'STARTED');
    expect(await addressesOn(pair, 'node1')).toEqual([]);
    expect(await addressesOn(pair, 'node2')).toEqual(['101']);
  });

  const batch = `[DEFAULT]\nnodes = node2 node1\nmonitor = 1s\n${address(102)}`;
  const both = {...options, extra: {'batch.conf': batch}};

  pairTest('hands a section to a service on the other node', both, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await pair.untilSeen('node1', 'node2', 'STARTED', 'batch');
    const first = pair.files()['web.conf']!;
    const [app] = /\[app#1\][^[]*/.exec(first)!;
    pair.node('node1').configure({'web.conf': first.replace(app, ''), 'batch.conf': batch + app});
    expect(await pair.must('node1', 'apply')).toEqual(naming('app#1', 'batch', 'stopped'));
    await waitFor('the program runs on node2', () => pair.runsOn('node2'));
    await waitFor('all is well', async () => (await pair.status('node1')).level === 'OK');
    expect([pair.starts(), pair.doubleOwners()]).toEqual([['node1', 'node2'], []]);
    expect(await addressesOn(pair, 'node1')).toEqual(['100']);
  });
});
