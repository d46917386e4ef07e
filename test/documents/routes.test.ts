/** Routes and rules of addresses under real daemons: docs/reference/types/ip.md. */

import {expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {naming} from '../naming.ts';

const service = (last: number, more = ''): string => `[DEFAULT]
nodes = node1 node2
class = address
monitor = 1s
[ip#1]
ipname = 198.51.100.${last}
ipdev = eth1
netmask = 24
routes = ${last === 11 ? 'default via' : '0.0.0.0/0 gw'} 198.51.100.1 dev eth1${more}
rules = from 198.51.100.${last} table 100 priority 5${last}
`;
const usual = 'default via 198.51.100.1 dev eth1';
const rule = (last: number): string => `5${last}: from 198.51.100.${last} lookup 100 proto 104`;
/** Far less than the minute after which all are asserted anyway. */
const backMs = 20_000;

async function oursOn(pair: Pair, node: string): Promise<readonly string[]> {
  const lists = "ip -4 route show table all proto 104; ip rule | grep 'proto 104'; true";
  const text = await pair.node(node).must(['sh', '-c', lists]);
  return (text.match(/.+/g) ?? []).map((line) => line.trim().replaceAll(/\s+/g, ' '));
}

async function until(pair: Pair, node: string, lines: readonly string[]): Promise<void> {
  const look = async (): Promise<boolean> => {
    expect(await oursOn(pair, node)).toEqual(lines);
    return true;
  };
  await waitFor(`${node} has these routes and rules`, look, backMs);
}

const extra = {'pub1.conf': service(11), 'pub2.conf': service(12)};
const options = {disk: 'none', serviceClass: 'address', extra} as const;

pairTest('two services share a route, over edits and a new daemon', options, async (pair) => {
  const node = pair.node('node1');
  const restart = async (meanwhile: () => unknown): Promise<void> => {
    await pair.must('node1', 'daemon', 'stop', '--keep', '--yes');
    await pair.daemon('node1').ended;
    await meanwhile();
    await pair.start('node1');
  };
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await until(pair, 'node1', [usual, rule(11), rule(12)]);
  await node.must(['sh', '-ec', 'ip route del default; ip rule del priority 512']);
  await until(pair, 'node1', [usual, rule(11), rule(12)]);

  node.configure({'pub1.conf': service(11, ', blackhole 10.7.0.0/16, 10.8.0.0/16 via 10.9.9.9')});
  await pair.must('node1', 'apply');
  await until(pair, 'node1', [usual, 'blackhole 10.7.0.0/16', rule(11), rule(12)]);
  await waitFor('a route that can not be set is an alarm', async () => {
    const {alarms} = await pair.status('node1');
    expect(alarms.find(({code}) => code === 'IMPAIRED')?.text).toEqual(naming('10.9.9.9'));
    return true;
  });

  await restart(() => {
    for (const one of pair.cluster.nodes) one.configure({'pub1.conf': service(11)});
  });
  await pair.must('node2', 'daemon', 'reload');
  await until(pair, 'node1', [usual, rule(11), rule(12)]);
  for (const name of ['pub1', 'pub2']) await pair.must('node1', 'unfreeze', name);
  await waitFor('both run', async () => {
    const {stateOf} = await pair.status('node1');
    return ['pub1', 'pub2'].every((name) => stateOf(name, 'node1') === 'STARTED');
  });

  const watch = await node.start(['ip', 'monitor', 'route', 'rule'], 'monitor');
  await pair.must('node1', 'switch', 'pub2', '--to', 'node2');
  expect(await oursOn(pair, 'node1')).toEqual([usual, rule(11)]);
  expect(await oursOn(pair, 'node2')).toEqual([usual, rule(12)]);
  expect(watch.output().match(/(?<=^Deleted )(?:default|512)/gm)).toEqual(['512']);
  await pair.must('node1', 'switch', 'pub1', '--to', 'node2');
  expect(await oursOn(pair, 'node1')).toEqual([]);
  expect(await oursOn(pair, 'node2')).toEqual([usual, rule(11), rule(12)]);
});
