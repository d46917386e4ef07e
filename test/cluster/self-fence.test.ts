/** A node that cannot keep its promise is reset by its watchdog before another one acts. */

import {describe, expect} from 'vitest';
import {watchdogPath, WatchdogStandIn} from './harness/reset-line.ts';
import {pairTest, serviceName, type Pair, type PairOptions} from './kit/pair.ts';

/** A contender that did not wait for it would start before the node is reset. */
const timeoutMs = 4_000;
const options: PairOptions = {
  disk: 'faulty',
  serviceClass: 'data',
  // Otherwise the daemon would end the process that a failed stop has left, or the guard the node.
  settings: ['guard_reset = no'],
  resources: ['leftovers = keep'],
  sections: [
    '[watchdog]',
    `device = ${watchdogPath}`,
    'mode = required',
    `timeout = ${timeoutMs}ms`,
    'assume = external-watchdog',
  ],
};

const watchdogs: WatchdogStandIn[] = [];

/** A watchdog in that node, whose bite is a loss of power. */
async function guard(pair: Pair, name: string): Promise<WatchdogStandIn> {
  const reset = (): Promise<void> => pair.powerOff(name);
  const watchdog = await WatchdogStandIn.into(pair.node(name), timeoutMs, reset);
  watchdogs.push(watchdog);
  return watchdog;
}

/** `node what` in the order of the service's own log. */
const story = (pair: Pair): readonly string[] =>
  pair.service.entries().map(({node, what}) => `${node} ${what}`);

const verdicts = async (pair: Pair, name: string): Promise<string> =>
  pair.must(name, 'events', '--json', '--service', serviceName);

async function resetBoth(pair: Pair): Promise<void> {
  const first = await guard(pair, 'node1');
  const second = await guard(pair, 'node2');
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  expect([first.isArmed, second.isArmed]).toEqual([true, false]);

  // Cut off from all, it must stop, and its script does not.
  pair.service.spoil('node1', 'stop', 'refuse');
  await pair.cluster.network.isolate('node1');
  pair.cluster.disk.fail('node1');
  await first.bitten;
  expect(story(pair).at(-1)).toBe('node1 off');
  expect(story(pair)).toContain('node1 refuse');
  await pair.untilState('node2', 'STARTED');
  expect(pair.starts()).toEqual(['node1', 'node2']);
  expect(pair.doubleOwners()).toEqual([]);
  expect(await verdicts(pair, 'node2')).toMatch(/"kind":"verdict".*"proof":"P3"/);
  const said = pair.node('node1').logs();
  expect(said.map(({text}) => text).join('\n')).toContain('self-fence by watchdog');

  pair.cluster.disk.heal('node1');
  await pair.cluster.network.heal();
  await pair.node('node1').powerOn();
  await guard(pair, 'node1');
  await pair.start('node1');
  await pair.untilRuns('node2', 'node1');

  // A machine that stands still is reset by what does not.
  await pair.node('node2').freeze();
  await second.bitten;
  await pair.untilState('node1', 'STARTED');
  expect(pair.starts()).toEqual(['node1', 'node2', 'node1']);
  expect(pair.doubleOwners()).toEqual([]);
}

describe('a watchdog', () => {
  pairTest('resets who cannot stop, and who stands still', options, async (pair) => {
    try {
      await resetBoth(pair);
    } finally {
      // From now on nobody feeds them.
      for (const watchdog of watchdogs.splice(0)) watchdog.close();
    }
  });
});
