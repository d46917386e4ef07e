/** An etcd of three members as the witness: what it proves, and what its loss must not do. */

import {setTimeout as delay} from 'node:timers/promises';
import {describe, expect} from 'vitest';
import {arbitratorSection, EtcdMembers} from './kit/etcd.ts';
import {neverSuspended} from './kit/guarded.ts';
import {pairTest, serviceName, type Pair, type PairOptions} from './kit/pair.ts';
import {waitFor} from './harness/wait-for.ts';
import {untilWitnessReady, witnessLease} from './kit/witness-ready.ts';

/** This exceeds the dead time and the lease together, so whatever could happen has happened. */
const quietMs = 15_000;
const withTtl = (ttl: string): PairOptions => ({disk: 'none', sections: arbitratorSection(ttl)});
const options = withTtl('5s');

async function running(pair: Pair): Promise<EtcdMembers> {
  const members = await EtcdMembers.start(pair.cluster);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await untilWitnessReady(pair);
  return members;
}

/** What the journal of that node says of its verdicts. */
const verdicts = async (pair: Pair, name: string): Promise<string> =>
  pair.must(name, 'events', '--json', '--service', serviceName);

describe('an etcd of three members', () => {
  pairTest('proves that a dead owner has to have stopped', options, async (pair) => {
    await running(pair);
    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
    expect(await verdicts(pair, 'node2')).toContain('arbiter-granted');
  });

  pairTest('goes on doing so when its leader dies meanwhile', options, async (pair) => {
    const members = await running(pair);
    const leader = await members.leader();
    await pair.powerOff('node1');
    await members.kill(leader);
    await pair.untilState('node2', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
    expect(await verdicts(pair, 'node2')).toContain('arbiter-granted');
  });

  const stopped = {...options, ...neverSuspended};
  pairTest('makes an owner that is cut off from all stop first', stopped, async (pair) => {
    await running(pair);
    await pair.cluster.network.isolate('node1');
    await pair.untilState('node2', 'STARTED');
    expect(pair.doubleOwners()).toEqual([]);
    const order = pair.service.entries().map(({node, what}) => `${node} ${what}`);
    expect(order.indexOf('node1 stopped')).toBeGreaterThan(0);
    expect(order.indexOf('node1 stopped')).toBeLessThan(order.indexOf('node2 start'));
    await pair.cluster.network.heal();
    await pair.untilRuns('node2', 'node1');
    expect(pair.starts()).toEqual(['node1', 'node2']);
  });

  pairTest('that is gone stops nothing, and proves nothing', options, async (pair) => {
    const members = await running(pair);
    await members.killAll();
    await waitFor('node1 has lost its lease', async () => {
      const {codes} = await pair.status('node1');
      if (!codes.includes('ARBITER_FAILED')) throw new Error(codes.join(', '));
      return true;
    });
    await delay(quietMs); // a stop that must not happen can only be waited for
    await pair.untilRuns('node1', 'node2');
    expect(pair.service.entries().map(({what}) => what)).not.toContain('stop');
    await pair.powerOff('node1');
    await pair.untilRefuses('node2', 'arbiter-unreachable');
    await delay(quietMs); // a takeover that must not happen can only be waited for
    expect(pair.starts()).toEqual(['node1']);
  });

  pairTest('gets its lease back from a node that leaves', withTtl('5m'), async (pair) => {
    await running(pair);
    await pair.must('node1', 'daemon', 'stop', '--yes');
    await expect.poll(() => witnessLease(pair, 'node2', 'node1')).toBe('none');
    expect(await witnessLease(pair, 'node2', 'node2')).toBe('held');
    await pair.untilState('node2', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});
