/** While the other node is off, a service outlives its daemon, and still never runs twice. */

import {setTimeout as delay} from 'node:timers/promises';
import {describe, expect} from 'vitest';
import {at} from '../../src/heartbeat/layout.ts';
import {decodeObject} from '../../src/heartbeat/store/slot-object.ts';
import {waitFor} from './harness/wait-for.ts';
import {arbitratorSection, EtcdMembers} from './kit/etcd.ts';
import {pulsing} from './kit/guarded.ts';
import {pairTest, type Pair, type PairOptions} from './kit/pair.ts';
import {untilWitnessReady} from './kit/witness-ready.ts';

/** More than two leases. A stop that must not happen can only be waited for. */
const leasesMs = 11_000;
const media: Readonly<Record<string, PairOptions>> = {
  'a shared disk': {},
  'etcd': {disk: 'none', sections: arbitratorSection('5s')},
};

async function alone(pair: Pair, {disk}: PairOptions): Promise<void> {
  if (disk === 'none') await EtcdMembers.start(pair.cluster);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  if (disk === 'none') await untilWitnessReady(pair);
  // After a clean shutdown the long lease would keep the service, and not the lease watcher.
  pair.daemon('node2').signal('SIGKILL');
  await pair.daemon('node2').ended;
  await waitFor('node1 has a lease watcher', async () => {
    const {stdout} = await pair.node('node1').exec(['sh', '-c', 'cat /proc/[0-9]*/comm']);
    return stdout.includes('ha-lease-watch');
  });
}

function story(pair: Pair): readonly string[] {
  const entries = pair.service.entries().filter(({what}) => what !== 'start' && what !== 'stop');
  return entries.map(({node, what}) => `${node} ${what}`);
}

async function expectKept(pair: Pair): Promise<void> {
  await delay(leasesMs);
  expect(story(pair)).toEqual(['node1 started']);
  await pair.node('node1').must([pair.service.script, 'status']);
}

describe.each(Object.entries(media))('a node that is alone with %s', (_, options) => {
  const pulsed = {...options, ...pulsing};

  pairTest('keeps the service without a daemon, until the other is back', pulsed, async (pair) => {
    await alone(pair, options);
    pair.daemon('node1').signal('SIGKILL');
    await expectKept(pair);
    await pair.start('node2');
    await pair.untilState('node2', 'STARTED');
    // The guard of node1 has suspended it by then.
    expect(story(pair)).toEqual(['node1 started', 'node2 started']);
    expect(pair.conflicts()).toEqual([]);
  });

  pairTest('keeps it through a hang, a stall and a new daemon', options, async (pair) => {
    await alone(pair, options);
    pair.daemon('node1').signal('SIGSTOP');
    await expectKept(pair);
    pair.daemon('node1').signal('SIGCONT');
    await pair.untilState('node1', 'STARTED');
    await pair.node('node1').freeze();
    await delay(leasesMs);
    pair.node('node1').thaw();
    await pair.untilState('node1', 'STARTED');
    await delay(leasesMs / 2);
    pair.daemon('node1').signal('SIGKILL');
    await expectKept(pair);
    await pair.start('node1');
    await pair.untilState('node1', 'STARTED');
    await expectKept(pair);
  });
});

pairTest('the last node rides out an outage of etcd', media['etcd']!, async (pair) => {
  const members = await EtcdMembers.start(pair.cluster);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await untilWitnessReady(pair);
  await pair.must('node2', 'daemon', 'stop', '--yes');
  await waitFor("node1's slot announces a lease that outlasts the outage", async () => {
    const {bytes} = decodeObject(await members.entry('slot/node1.slot'))!;
    return Buffer.from(bytes).readUInt32BE(at.lease) > leasesMs;
  });
  await members.killAll();
  await expectKept(pair);
});
