/** A change of the links and the times, reloaded node by node while the service runs. */

import {expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, type Pair} from './kit/pair.ts';

async function digests(pair: Pair, node: string): Promise<{digest: string; codes: string[]}> {
  const {stdout} = await pair.ha(node, 'status', '--json');
  const {daemon, alarms} = JSON.parse(stdout) as {
    daemon: {configDigest: string};
    alarms: readonly {code: string}[];
  };
  // The files do differ between two reloads. Whether that is shown depends on how long it lasts.
  const codes = alarms.map(({code}) => code).filter((code) => code !== 'FILES_DIFFER');
  return {digest: daemon.configDigest, codes};
}

function withPorts(pair: Pair, first: number): Readonly<Record<string, string>> {
  const {'cluster.conf': before = ''} = pair.files();
  const addPort = (line: string, link: string): string => `${line}\nport = ${first + Number(link)}`;
  const text = before.replaceAll(/^iface = eth(\d)$/gm, addPort);
  return {'cluster.conf': text};
}

pairTest('new ports go in force with the last reload, and not before', {}, async (pair) => {
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  const {digest: old} = await digests(pair, 'node1');
  const change = async (node: string, port: number): Promise<string> => {
    pair.node(node).configure(withPorts(pair, port));
    return pair.must(node, 'daemon', 'reload');
  };

  expect(await change('node1', 12_000)).toContain('node2');
  expect(await digests(pair, 'node1')).toEqual({digest: old, codes: ['CONFIG_PENDING']});
  // A daemon that starts in between keeps the old ports too.
  await pair.must('node1', 'daemon', 'stop', '--keep', '--yes');
  await pair.daemon('node1').ended;
  await pair.start('node1');
  await pair.untilRuns('node1', 'node2');
  expect((await digests(pair, 'node1')).digest).toBe(old);

  await change('node2', 12_000);
  const {digest: next} = await digests(pair, 'node2');
  expect(next).not.toBe(old);
  await waitFor('node1 has followed', async () => (await digests(pair, 'node1')).digest === next);
  await pair.untilPeer('node2', 'node1', 'alive');

  // Ports that a firewall blocks never go in force.
  const rule = 'add rule inet f c udp dport 13000-13009 drop';
  const chain = 'add chain inet f c { type filter hook input priority 0; }';
  await pair.node('node2').must(['nft', `add table inet f; ${chain}; ${rule}`]);
  await change('node1', 13_000);
  await change('node2', 13_000);
  expect(await digests(pair, 'node2')).toEqual({digest: next, codes: ['CONFIG_PENDING']});
  expect(pair.service.entries().map(({what}) => what)).toEqual(['start', 'started']);

  await pair.powerOff('node1');
  await pair.untilState('node2', 'STARTED');
  expect(pair.doubleOwners()).toEqual([]);
});
