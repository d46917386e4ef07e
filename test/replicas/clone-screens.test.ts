/** What an operator and a load balancer see of a real clone, and a drill with it. */

import {expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {pairTest, serviceName} from '../cluster/kit/pair.ts';

const script = `#!/bin/sh
case "$1" in
start) touch /run/cache.up ;;
stop) rm -f /run/cache.up ;;
status) [ -e /run/cache.up ] || exit 3 ;;
esac
`;
const clone = `[DEFAULT]
nodes = node1 node2 node3
topology = flex
flex_target = 2
[app#1]
script = /etc/ha/cache.sh
start = yes
stop = yes
check = yes
`;
const nodes = ['node1', 'node2', 'node3'];
const options = {
  nodes,
  sections: ['[web]', 'listen = 127.0.0.1:7780'],
  extra: {'cache.sh': script, 'cache.conf': clone},
  defaults: ['parents = cache', 'parents_down = stop'],
};

pairTest('a clone that loses a node goes on as its drill forecasts', options, async (pair) => {
  const untilServing = (living: readonly string[]) =>
    waitFor('two nodes pass the health check', async () => {
      const ask = ['curl', '-sf', '--noproxy', '*', 'http://127.0.0.1:7780/service/cache'];
      const ends = await Promise.all(living.map((one) => pair.node(one).exec(ask)));
      const serving = living.filter((_, at) => ends[at]!.code === 0);
      if (serving.length !== 2) throw new Error(`these do: ${serving.join()}`);
      return serving;
    });
  await pair.start();
  // The level is already OK while nodes are joining, but a drill is refused until they have joined.
  await waitFor('all is well', async () => {
    const status = await pair.status('node3');
    const isJoined = Object.values(status.nodes).every(({state}) => state === 'alive');
    const isRunning = nodes.some((one) => status.stateOf(serviceName, one) === 'STARTED');
    return status.level === 'OK' && isJoined && isRunning;
  });
  const lost = (await untilServing(nodes))[0]!;

  const argv = ['ha', 'drill', '--power-off', lost, '--yes', '--save', '/run/drill.json'];
  const drill = await pair.node('node3').start(argv, 'drill');
  await waitFor('the drill asks or ends', () => drill.hasEnded() || /by hand/.test(drill.output()));
  expect(drill.output()).toContain('by hand');
  await pair.powerOff(lost);
  expect(await drill.ended, drill.output()).toBe(0);
  expect(drill.output()).toMatch(/as forecast {2}cache: .* 2 of 2 /);
  await untilServing(nodes.filter((one) => one !== lost));
});
