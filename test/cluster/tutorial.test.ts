/**
 * docs/install.md, played from its own blocks by a person at two terminals: from two machines
 * without a configuration to a cluster that takes over.
 */

import {describe, expect} from 'vitest';
import {blocksOf, page} from '../docs/pages.ts';
import {clusterTest} from './harness/cluster-test.ts';
import type {Cluster} from './harness/cluster.ts';
import {diskPath, type ClusterNode} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {joinNodes} from './kit/dialogue.ts';
import {Terminal} from './kit/terminal.ts';

const blocks = blocksOf(page('docs/install.md').text);
/** The lease of the default profile is long, and the machine may be slow. */
const takeoverMs = 150_000;

function block(words: string): string {
  const found = blocks.find((text) => text.includes(words));
  if (found === undefined) throw new Error(`expected a block with "${words}" in the tutorial`);
  return found;
}

/** The command of a block, typed at a terminal, and the answers that stand below it. */
async function play(node: ClusterNode, words: string): Promise<Terminal> {
  const [line = '', ...dialogue] = block(words).trimEnd().split('\n');
  const terminal = await Terminal.type(node, line.replace(/^\$ /, ''));
  for (const one of dialogue) {
    const [, question = '', answer = ''] = /^(.*?\]:) ?(.*)$/.exec(one) ?? [];
    await terminal.answers(question, answer);
  }
  return terminal;
}

/** What the tutorial expects of the machines: they share a disk, and know each other's names. */
async function prepare({nodes}: Cluster): Promise<void> {
  const hosts = nodes.map(({name, number}) => `10.50.0.${number} ${name}`).join('\n');
  const names = '/dev/disk/by-id';
  const disk = `mkdir -p ${names} && ln -s ${diskPath} ${names}/wwn-0x5000c500a1b2c3d4`;
  for (const node of nodes) {
    await node.must(['sh', '-c', `cat >>/etc/hosts && ${disk}`], {input: `${hosts}\n`});
  }
}

async function status(node: ClusterNode): Promise<string> {
  return (await node.exec(['ha', 'status'])).stdout;
}

function untilStatus(node: ClusterNode, pattern: RegExp, deadlineMs?: number): Promise<boolean> {
  const look = async (): Promise<boolean> => {
    const text = await status(node);
    if (!pattern.test(text)) throw new Error(text);
    return true;
  };
  return waitFor(`${node.name} shows ${String(pattern)}`, look, deadlineMs);
}

async function story(cluster: Cluster): Promise<void> {
  await prepare(cluster);
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  expect((await node1.exec(['ha', 'status'])).stderr).toContain('-> ha init\n');

  const init = await (await play(node1, 'ha init')).ends();
  expect(init.code, init.screen).toBe(0);
  expect([block('ha invite'), block('ha join')]).toEqual(['$ ha invite\n', '$ ha join node1\n']);
  await joinNodes(node1, node2, {unknown: true});

  expect(block('systemctl')).toBe('systemctl enable --now ha\n');
  for (const node of [node1, node2]) await node.start(['ha', 'daemon'], 'daemon');
  await untilStatus(node1, /^cluster ha: .*2\/2 nodes, 3\/3 links/);

  await node1.must(['sh', '-ec', block('launcher <<')]);
  await node1.must(['sh', '-ec', block('ha apply')], {deadlineMs: 60_000});
  await untilStatus(node2, /^cluster ha: OK .*takeover possible/);
  await waitFor('the service runs on node1', () => node1.must(['cat', '/run/web.pid']));
  await node1.powerOff();
  const pid = await waitFor(
    'the service runs on node2',
    async () => (await node2.exec(['cat', '/run/web.pid'])).stdout.trim() || null,
    takeoverMs,
  );
  // The shell has made the process, which then becomes another program.
  await waitFor('it is a sleep', async () => {
    return (await node2.must(['cat', `/proc/${pid}/comm`])) === 'sleep\n';
  });
}

describe('the tutorial', () => {
  clusterTest('leads from two fresh machines to a takeover', {}, story);
});
