/** Three nodes without disk or witness: the majority is the proof, and who loses it gives way. */

import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import {neverSuspended} from './kit/guarded.ts';
import {pairTest, serviceName, type Pair, type PairOptions} from './kit/pair.ts';

const three = (policy: string, ...sections: readonly string[]): PairOptions => ({
  nodes: ['node1', 'node2', 'node3'],
  links: 1,
  disk: 'none',
  settings: [`no_quorum = ${policy}`],
  sections,
});

async function running(pair: Pair): Promise<void> {
  await pair.start();
  await pair.untilRuns('node1', 'node2', 'node3');
}

/** The other two took it over, on the word of their majority. */
async function expectMajority(pair: Pair): Promise<void> {
  await pair.untilRuns('node2', 'node3');
  expect(pair.starts()).toEqual(['node1', 'node2']);
  expect(pair.doubleOwners()).toEqual([]);
  const events = await pair.must('node2', 'events', '--json', '--service', serviceName);
  expect(events).toMatch(/"kind":"verdict".*"reason":"quorum-granted".*"proof":"P2"/);
}

const indexOf = (pair: Pair, text: string): number =>
  pair.service
    .entries()
    .map(({node, what}) => `${node} ${what}`)
    .indexOf(text);

describe('the majority of three nodes', () => {
  const stopped = {...three('stop'), ...neverSuspended};
  pairTest('takes over from one that is cut off, and has stopped', stopped, async (pair) => {
    await running(pair);
    await pair.cluster.network.isolate('node1');
    await expectMajority(pair);
    expect(indexOf(pair, 'node1 stopped')).toBeGreaterThan(0);
    expect(indexOf(pair, 'node1 stopped')).toBeLessThan(indexOf(pair, 'node2 start'));
    expect(await pair.must('node1', 'explain', serviceName)).toContain('no-quorum');
    await pair.cluster.network.heal();
    await pair.untilRuns('node2', 'node1', 'node3');
    expect(pair.starts()).toEqual(['node1', 'node2']);
  });

  const resets = three('self-fence', '[watchdog]', 'mode = automatic', 'self_fence = reboot');
  pairTest('takes over from one that is cut off, and has ended itself', resets, async (pair) => {
    await running(pair);
    await pair.cluster.network.isolate('node1');
    await pair.node('node1').untilOff();
    pair.service.noteOff('node1');
    await expectMajority(pair);
    expect(indexOf(pair, 'node1 off')).toBeLessThan(indexOf(pair, 'node2 start'));
    expect(pair.cluster.nodes.map(({isOn}) => isOn)).toEqual([false, true, true]);
    // A person's word counts everywhere, so that the service can move on.
    await pair.must('node3', 'confirm-dead', 'node1', '--i-have-checked');
    expect((await pair.status('node2')).nodes['node1']?.state).toBe('dead');
    expect(await pair.must('node2', 'switch', serviceName)).toContain('STARTED on node3');
    expect(await pair.must('node3', 'drain')).toEqual(
      naming(/^node3 /, /\nweb .* node2\n/, 'ha undrain node3'),
    );
  });
});
