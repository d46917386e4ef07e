/** An address that was left on a node where its service does not run: two nodes answer for it. */

import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName, type Pair} from './kit/pair.ts';

const address = '10.50.0.100';
const resources = ['[ip#0]', `ipname = ${address}`, 'ipdev = eth0'];
const removal = `ip addr del ${address}/24 dev eth0`;

/** The first line of the status, on both nodes. */
async function untilBothSay(pair: Pair, part: string | null): Promise<void> {
  for (const name of ['node1', 'node2']) {
    await waitFor(`the first line of ${name} has ${part ?? 'no alarm'}`, async () => {
      const {level, summary} = await pair.status(name);
      const isSo = part === null ? level === 'OK' : level === 'ALARM' && summary.includes(part);
      if (!isSo) throw new Error(`${level}: ${summary}`);
      return true;
    });
  }
}

describe('a stray address', () => {
  pairTest('stands in the first line of both nodes, with its end', {resources}, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await untilBothSay(pair, null);

    await pair.node('node2').must(['ip', 'addr', 'add', `${address}/24`, 'dev', 'eth0']);
    await untilBothSay(
      pair,
      `on node2: ip#0: ${address} on eth0; to remove it, run on that node: ${removal}`,
    );
    expect((await pair.ha('node1', 'status', '--check', serviceName)).code).toBe(2);
    const page = await pair.must('node1', 'status');
    expect(page).toContain(`ha stop ${serviceName} --rid ip#0 --node node2`);
    expect(page).not.toContain('ha restart');

    await pair.node('node2').must(removal.split(' '));
    await untilBothSay(pair, null);

    // The other way out works from any node, and touches nothing where the service runs.
    await pair.node('node2').must(['ip', 'addr', 'add', `${address}/24`, 'dev', 'eth0']);
    await untilBothSay(pair, removal);
    await pair.must('node1', 'stop', serviceName, '--rid', 'ip#0', '--node', 'node2');
    await untilBothSay(pair, null);
    expect(await pair.node('node1').must(['ip', '-o', 'addr'])).toContain(address);
    expect(pair.starts()).toEqual(['node1']);

    // Where the service runs, each removal is undone, also if the interface is down for a moment.
    const node1 = pair.node('node1');
    const restart = `ip link set eth0 down; ${removal}; sleep 0.5; ip link set eth0 up`;
    for (const line of [removal, restart, removal]) {
      await node1.must(['sh', '-c', line]);
      await waitFor('the address is back', async () =>
        (await node1.must(['ip', '-o', 'addr'])).includes(address),
      );
    }
    await untilBothSay(pair, null);
    expect(pair.starts()).toEqual(['node1']);
    expect(await pair.must('node1', 'events')).toContain('address-removed');
  });
});
