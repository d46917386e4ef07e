/** A default on which all nodes must agree changes only when the last node has been upgraded. */

import {join} from 'node:path';
import {beforeAll, expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {askView} from '../cluster/kit/status.ts';
import {order, start, versions} from './mixed-pair.ts';
import {builtVersion, neighbourCommit} from './version.ts';

const nodes = ['node1', 'node2', 'node3'];
const three = {nodes, disk: 'none'} as const;

beforeAll(async () => {
  versions.old = join(await builtVersion(neighbourCommit), 'bin/ha');
}, 600_000);

async function runOld(pair: Pair): Promise<void> {
  await Promise.all(nodes.map((node) => start(pair, node, 'old')));
  await pair.untilRuns('node1', 'node2', 'node3');
}

async function upgrade(pair: Pair, node: string): Promise<void> {
  await order(pair, node, 'old', 'daemon', 'stop', '--keep', '--yes');
  await pair.daemon(node).ended;
  await start(pair, node, 'new');
}

const untilPending = (pair: Pair, node: string) =>
  waitFor(`the change is pending on ${node}`, async () => {
    const {codes} = await pair.status(node);
    return codes.includes('CONFIG_PENDING') && !codes.includes('CONFIG_SKEW');
  });

const canFailOver = async (pair: Pair, node: string): Promise<boolean> =>
  (await askView(pair.node(node))).takeover.possible;

/** Waits until all nodes have a heartbeat that `sender` has sent with its present configuration. */
async function untilHeardAgain(pair: Pair, sender: string): Promise<void> {
  for (const verb of ['freeze', 'unfreeze']) {
    await pair.must(sender, verb, '--node', sender);
    for (const node of nodes) {
      await waitFor(`${node} has heard of the ${verb}`, async () => {
        const seen = (await askView(pair.node(node))).nodes.find(({name}) => name === sender);
        return seen?.frozen === (verb === 'freeze');
      });
    }
  }
}

pairTest('three nodes begin to use quorum together', three, async (pair) => {
  await runOld(pair);
  expect(await pair.must('node1', 'check', '--upgrade')).toMatch(/no_quorum\s+=\s+ignore/);
  for (const node of ['node2', 'node1']) {
    await upgrade(pair, node);
    await untilPending(pair, node);
    await pair.untilRuns('node1', 'node2', 'node3');
    expect(await canFailOver(pair, node)).toBe(false);
  }
  // The former default survives a further restart of the daemon, and does not block a switchover.
  await pair.must('node1', 'daemon', 'stop', '--keep', '--yes');
  await pair.daemon('node1').ended;
  await start(pair, 'node1', 'new');
  await pair.untilRuns('node1', 'node2', 'node3');
  await pair.must('node1', 'switch', 'web', '--to', 'node3');

  await upgrade(pair, 'node3');
  for (const node of nodes) await waitFor(`${node} uses quorum`, () => canFailOver(pair, node));
  expect(pair.starts()).toEqual(['node1', 'node3']);
  await untilHeardAgain(pair, 'node3');
  await pair.powerOff('node3');
  await pair.untilState('node1', 'STARTED');
  expect(pair.doubleOwners()).toEqual([]);
});

pairTest('the last of three nodes keeps its service when it is upgraded', three, async (pair) => {
  await runOld(pair);
  for (const node of ['node2', 'node3']) await order(pair, node, 'old', 'daemon', 'stop', '--yes');
  await upgrade(pair, 'node1');
  await untilPending(pair, 'node1');
  await pair.untilState('node1', 'STARTED');
  await start(pair, 'node2', 'new');
  await start(pair, 'node3', 'new');
  await waitFor('the nodes use quorum', () => canFailOver(pair, 'node1'));
  expect(pair.starts()).toEqual(['node1']);
});
