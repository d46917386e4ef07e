/** `ha patch` and a change of the topology, with a clone on every node and a service beside it. */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {pairTest} from '../cluster/kit/pair.ts';
import {naming} from '../naming.ts';

const nodes = ['node1', 'node2', 'node3'];
const options = {
  nodes,
  links: 1,
  disk: 'none',
  dead: '4s',
  defaults: ['hard_affinity = proxy'],
} as const;

pairTest('a patch takes one instance of a clone away at a time', options, async (pair) => {
  const {shared} = pair.cluster;
  const app = ['start = /usr/bin/touch', 'stop = /bin/rm -f', 'check = /usr/bin/test -e']
    .map((line) => `${line} ${shared}/up-{nodename}\n`)
    .join('');
  const fileOf = (keys: string): string => `[DEFAULT]\nnodes = *\n${keys}\n[app#1]\n${app}`;
  const clone = fileOf('topology = flex\nflex_min = 2\nflex_target = {#nodes}');
  for (const node of pair.cluster.nodes) node.configure({'proxy.conf': clone});
  await pair.start();
  const everywhere = async (): Promise<void> => {
    for (const asked of nodes) {
      for (const node of nodes) await pair.untilSeen(asked, node, 'STARTED', 'proxy');
    }
  };
  await everywhere();
  await pair.must('node1', 'patch', '--run', `cd ${shared}; echo up-* >seen-$HA_NODE`);
  for (const patched of nodes) {
    const others = nodes.filter((node) => node !== patched).map((node) => `up-${node}`);
    expect(readFileSync(join(shared, `seen-${patched}`), 'utf8').trim()).toBe(others.join(' '));
  }
  expect(pair.holders()).toHaveLength(1);
  expect(pair.doubleOwners()).toEqual([]);

  await everywhere();
  const plan = await pair.must('node1', 'restart', 'proxy', '--dry-run', '--json');
  expect(JSON.parse(plan)).toMatchObject({steps: nodes.map((node) => ({node}))});
  pair.node('node1').configure({'proxy.conf': fileOf('')});
  expect((await pair.ha('node1', 'daemon', 'reload')).stderr).toEqual(naming('ha stop proxy'));
});
