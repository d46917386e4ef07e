/** Addresses that are given by name: what the name servers say, and what is done without them. */

import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {NameServer} from './kit/name-server.ts';
import {pairTest, serviceName, type Pair} from './kit/pair.ts';

const address = '10.50.0.100';
const resources = ['[ip#0]', 'ipname = www.test', 'ipdev = eth0', 'netmask = 24'];

async function hasAddress(pair: Pair, name: string): Promise<boolean> {
  const shown = await pair.node(name).must(['ip', '-o', 'addr', 'show', 'dev', 'eth0']);
  return shown.includes(`${address}/24`);
}

describe('an address by name', () => {
  pairTest(
    'with IPv4 alone starts, and moves without the name server',
    {resources},
    async (pair) => {
      const server = await NameServer.start(pair.cluster, [`www.test,${address}`]);
      await pair.start();
      await pair.untilRuns('node1', 'node2');
      expect([await hasAddress(pair, 'node1'), await hasAddress(pair, 'node2')]).toEqual([
        true,
        false,
      ]);

      await server.end();
      await pair.must('node1', 'switch', serviceName, '--wait');
      await pair.untilRuns('node2', 'node1');
      expect([await hasAddress(pair, 'node1'), await hasAddress(pair, 'node2')]).toEqual([
        false,
        true,
      ]);
      for (const name of ['node1', 'node2']) expect(pair.daemon(name).hasEnded()).toBe(false);
      expect(pair.doubleOwners()).toEqual([]);
    },
  );

  pairTest(
    'that stands for another one by now is taken from where it is',
    // The killed daemon must be back before the other node may take over.
    {resources, dead: '15s'},
    async (pair) => {
      const server = await NameServer.start(pair.cluster, [`www.test,${address}`]);
      await pair.start();
      await pair.untilRuns('node1', 'node2');
      await server.end();
      server.serve(['www.test,10.50.0.101']);
      // A daemon that was killed has nothing but its files.
      pair.daemon('node1').signal('SIGKILL');
      await pair.daemon('node1').ended;
      await pair.start('node1');
      await pair.untilRuns('node1', 'node2');
      expect(await hasAddress(pair, 'node1')).toBe(true);
      await pair.must('node1', 'stop', serviceName);
      expect(await hasAddress(pair, 'node1')).toBe(false);
    },
  );

  pairTest('that nobody can resolve leaves both daemons alive', {resources}, async (pair) => {
    const server = await NameServer.start(pair.cluster, []);
    await pair.start();
    await waitFor('the start has failed on node1', async () => {
      const said = await pair.must('node1', 'explain', serviceName);
      if (!/could\s+not\s+resolve\s+www\.test/.test(said)) throw new Error(said);
      return true;
    });
    for (const name of ['node1', 'node2']) expect(pair.daemon(name).hasEnded()).toBe(false);
    await server.end();
  });
});
