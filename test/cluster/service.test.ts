/** A service that fails, by itself or by its scripts, while nodes and links are in order. */

import {describe, expect} from 'vitest';
import {pairTest, serviceName, untilCleared, type Pair} from './kit/pair.ts';
import {waitFor} from './harness/wait-for.ts';

async function running(pair: Pair): Promise<void> {
  await pair.start();
  await pair.untilRuns('node1', 'node2');
}

async function killProcess(pair: Pair, name: string): Promise<void> {
  pair.service.noteOff(name);
  await pair.node(name).must(['sh', '-c', `kill -9 $(cat /run/${serviceName}.pid)`]);
}

describe('a process that dies', () => {
  pairTest('is started again in its place, then given to the other node', {}, async (pair) => {
    await running(pair);
    await killProcess(pair, 'node1');
    await waitFor('a second start on node1 has ended', () => {
      return pair.service.entries().filter(({what}) => what === 'started').length === 2;
    });
    await pair.untilState('node1', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node1']);

    pair.service.spoil('node1', 'start', 'refuse');
    await killProcess(pair, 'node1');
    await pair.untilState('node2', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});

describe('a start that fails', () => {
  const latched = {defaults: untilCleared};
  const title = 'lets the other node start it, and is remembered until cleared if that is written';
  pairTest(title, latched, async (pair) => {
    pair.service.spoil('node1', 'start', 'refuse');
    await pair.start();
    await pair.untilState('node2', 'STARTED');
    await pair.untilState('node1', 'START_FAILED');
    expect(pair.starts()).toEqual(['node2']);

    pair.service.mend('node1', 'start');
    const refused = await pair.ha('node2', 'switch', serviceName, '--to', 'node1');
    expect(refused.code).not.toBe(0);
    await pair.must('node1', 'clear', serviceName);
    await pair.untilState('node1', 'STOPPED');
    await pair.must('node2', 'switch', serviceName, '--to', 'node1');
    await pair.untilRuns('node1', 'node2');
    expect(pair.doubleOwners()).toEqual([]);
  });
});

describe('a stop that fails', () => {
  pairTest('is completed by ending the processes, and the service moves', {}, async (pair) => {
    await running(pair);
    pair.service.spoil('node1', 'stop', 'refuse');
    await pair.must('node1', 'switch', serviceName, '--to', 'node2');
    expect([await pair.runsOn('node1'), await pair.runsOn('node2')]).toEqual([false, true]);
    const story = pair.service.entries().map(({node, what}) => `${node} ${what}`);
    expect(story.slice(2)).toEqual([
      'node1 refuse',
      'node1 refuse',
      'node2 start',
      'node2 started',
    ]);
  });

  const kept = {resources: ['leftovers = keep']};
  pairTest('is never followed by a start elsewhere while they run', kept, async (pair) => {
    await running(pair);
    pair.service.spoil('node1', 'stop', 'refuse');
    const failed = await pair.ha('node1', 'switch', serviceName, '--to', 'node2');
    expect(failed.code).toBe(1);
    await pair.untilState('node1', 'STOP_FAILED');
    await pair.untilRefuses('node2', 'peer-stop-failed');
    expect(pair.starts()).toEqual(['node1']);
    await waitFor('node1 raises its alarm', async () =>
      (await pair.status('node1')).codes.includes('STOP_FAILED'),
    );
    const takeover = await pair.ha('node2', 'takeover', serviceName, '--yes');
    expect(takeover.code).toBe(106);
    expect(pair.starts()).toEqual(['node1']);
  });
});
