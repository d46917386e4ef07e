/** A path that leads to the heartbeat disk of another cluster, as after a slip on the array. */

import {describe, expect} from 'vitest';
import {diskPath} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {makeSecret, pairTest, type Pair} from './kit/pair.ts';

const other = '/run/other';

/** One more daemon on node2, of a cluster that knows nothing of ours, with the slot of node1. */
async function startStranger(pair: Pair): Promise<void> {
  const conf = ['[cluster]', 'name = other', 'nodes = one two', 'beat = 400ms', 'dead = 2s'];
  const disk = ['[hb#1]', 'type = disk', `device = ${diskPath}`, 'io = 500ms'];
  const node = pair.node('node2');
  await node.must(['mkdir', '-p', other]);
  const files = {'cluster.conf': [...conf, ...disk].join('\n'), 'secret.key': makeSecret()};
  for (const [name, text] of Object.entries(files)) {
    await node.must(['sh', '-c', `umask 77; cat >${other}/${name}`], {input: text});
  }
  const places = ['--conf', other, '--state', `${other}/state`, '--run', `${other}/run`];
  await node.start(['ha', 'daemon', '--nodename', 'one', ...places], 'stranger');
}

describe('the heartbeat disk', () => {
  pairTest('that another cluster writes to proves nothing, and says so', {}, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await startStranger(pair);
    await waitFor('node1 says that its slot is not its own', async () => {
      const {links} = await pair.status('node1');
      return links.some(({fault}) => fault?.includes('another program wrote to the slot') === true);
    });
    await pair.powerOff('node1');
    await pair.untilRefuses('node2', 'disk-unreadable');
    const said = (await pair.ha('node2', 'status')).stdout;
    const unwrapped = said.replaceAll('\n   ', ' ');
    expect(unwrapped).toMatch(/hb#9 .* node1 .*another cluster/);
    expect(pair.starts()).toEqual(['node1']);
  });
});
