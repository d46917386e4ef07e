/** A clone with two instances on three real nodes: its commands, and the loss of a node. */

import {readFileSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {naming} from '../naming.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, type Pair} from './kit/pair.ts';

const nodes = ['node1', 'node2', 'node3'];

function configure({cluster}: Pair): void {
  const script = join(cluster.shared, 'instance');
  const text = `#!/bin/sh
cd ${cluster.shared}
case $1 in
  start) echo "start $2" >>actions; [ ! -e broken-$2 ] && touch up-$2 ;;
  stop) if [ -e up-$2 ]; then echo "stop $2" >>actions; rm up-$2; fi ;;
  check) [ -e up-$2 ] ;;
esac
`;
  writeFileSync(script, text, {mode: 0o755});
  const commands = ['start', 'stop', 'check'].map(
    (verb) => `${verb} = ${script} ${verb} {nodename}`,
  );
  const head = ['[DEFAULT]', 'nodes = *', 'topology = flex', 'flex_min = 2', 'failure_memory = 0'];
  const file = [...head, '[app#1]', ...commands, ''].join('\n');
  for (const node of cluster.nodes) node.configure({'web.conf': file});
}

/** Waits until all nodes agree on two instances. Returns their nodes, and then the third. */
function settled(pair: Pair, third = 'STOPPED'): Promise<readonly [string, string, string]> {
  return waitFor(`two instances run, and the third is ${third}`, async () => {
    const views = await Promise.all(nodes.map((node) => pair.status(node)));
    const nodesIn = (state: string) =>
      nodes.filter((node) => views.every((view) => view.stateOf('web', node) === state));
    const [[first, second], [spare]] = [nodesIn('STARTED'), nodesIn(third)];
    const isHeard = views.every((view) =>
      nodes.every((node) => view.nodes[node]?.state === 'alive'),
    );
    if (!isHeard || first === undefined || second === undefined || spare === undefined) return null;
    return [first, second, spare] as const;
  });
}

const options = {nodes, links: 1, disk: 'none', dead: '4s'} as const;

pairTest('a clone is restarted in turn, moved, and kept at its number', options, async (pair) => {
  const path = (name: string): string => join(pair.cluster.shared, name);
  const actionsOf = async (work: () => Promise<unknown>): Promise<readonly string[]> => {
    writeFileSync(path('actions'), '');
    await work();
    return readFileSync(path('actions'), 'utf8').trim().split('\n');
  };
  configure(pair);
  await pair.start();
  const [a, b, c] = await settled(pair);
  const restart = await actionsOf(() => pair.must(c, 'restart', 'web'));
  expect(restart).toEqual([`stop ${a}`, `start ${a}`, `stop ${b}`, `start ${b}`]);

  await settled(pair);
  writeFileSync(path(`broken-${a}`), '');
  const failure = await actionsOf(async () => {
    expect(await pair.ha(b, 'restart', 'web')).toMatchObject({
      code: 1,
      stderr: naming('START_FAILED'),
    });
    await settled(pair, 'START_FAILED');
  });
  expect(failure).toEqual([`stop ${a}`, `start ${a}`, `start ${c}`]);
  rmSync(path(`broken-${a}`));
  await pair.must(b, 'clear', 'web');

  await settled(pair);
  expect((await pair.ha(b, 'switch', 'web')).code).toBe(2);
  const move = await actionsOf(() => pair.must(b, 'switch', 'web', '--node', c));
  expect(move).toEqual([`start ${a}`, `stop ${c}`]);

  const stop = await actionsOf(() => pair.must(c, 'stop', 'web'));
  expect(stop.toSorted()).toEqual([`stop ${a}`, `stop ${b}`]);
  await pair.must(c, 'start', 'web');

  const [lost, , spare] = await settled(pair);
  await pair.powerOff(lost);
  await pair.untilState(spare, 'STARTED');
});
