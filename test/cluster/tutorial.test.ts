/**
 * docs/install.md, played from its own blocks by a person at two terminals: from two machines
 * without a configuration to the failover of a web server, and to the removal from both.
 */

import {cpSync} from 'node:fs';
import {describe, expect} from 'vitest';
import {blocksOf, page} from '../docs/pages.ts';
import {clusterTest} from './harness/cluster-test.ts';
import type {Cluster} from './harness/cluster.ts';
import {diskPath, projectRoot, type ClusterNode} from './harness/node.ts';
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

/** What the tutorial expects of a machine: the shared disk, the names of all nodes, and nginx. */
async function prepare(node: ClusterNode, {nodes}: Cluster): Promise<void> {
  const hosts = nodes.map(({name, number}) => `10.50.0.${number} ${name}`).join('\n');
  const script = `cat >>/etc/hosts
mkdir -p /dev/disk/by-id /var/lib/nginx
ln -s ${diskPath} /dev/disk/by-id/wwn-0x5000c500a1b2c3d4
mount -t tmpfs none /var/log/nginx
mount -t tmpfs none /var/www/html
touch /var/www/html/index.html`;
  await node.must(['sh', '-ec', script], {input: `${hosts}\n`});
  cpSync('/etc/nginx', node.path('/etc/nginx'), {recursive: true, verbatimSymlinks: true});
}

function untilAnswer(client: ClusterNode, name: string, deadlineMs?: number): Promise<boolean> {
  const ask = ['sh', '-c', `${block('curl http').trim()} --max-time 1`];
  const look = async (): Promise<boolean> => (await client.exec(ask)).stdout === `${name}\n`;
  return waitFor(`the web server of ${name} answers`, look, deadlineMs);
}

/** Types a block of "Remove". In place of apt: the package's own check, and the daemon's end. */
async function remove(node: ClusterNode, words: string): Promise<void> {
  const source = `. ${projectRoot}/conf/packages/upgrade.sh; program=${projectRoot}`;
  const obstacles = (): Promise<string> => node.must(['sh', '-ec', `${source}; services_here`]);
  expect(await obstacles()).toBe('web\n');
  const commands = block(words).replace(/^apt remove understudy\n/m, '');
  await node.must(['sh', '-ec', commands], {deadlineMs: 60_000});
  expect(await obstacles()).toBe('');
  await node.must(['ha', 'daemon', 'stop', '--yes'], {deadlineMs: 60_000});
  expect(node.pidsOf('nginx')).toEqual([]);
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
  for (const node of cluster.nodes) await prepare(node, cluster);
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  expect((await node1.exec(['ha', 'status'])).stderr).toContain('-> ha init\n');

  const init = await (await play(node1, 'ha init')).ends();
  expect(init.code, init.screen).toBe(0);
  expect([block('ha invite'), block('ha join')]).toEqual(['$ ha invite\n', '$ ha join node1\n']);
  await joinNodes(node1, node2, {unknown: true});

  expect(block('systemctl')).toBe('systemctl enable --now ha\n');
  for (const node of [node1, node2]) await node.start(['ha', 'daemon'], 'daemon');
  await untilStatus(node1, /^cluster ha: .*2\/2 nodes, 3\/3 links/);

  for (const node of [node1, node2]) await node.must(['sh', '-ec', block('index.html')]);
  await node1.must(['sh', '-ec', block('web.conf <<')]);
  await node1.must(['sh', '-ec', block('ha apply')], {deadlineMs: 60_000});
  await untilStatus(node2, /^cluster ha: OK .*takeover possible/);
  await untilAnswer(node2, 'node1');
  await node1.powerOff();
  await untilAnswer(node2, 'node2', takeoverMs);

  await node1.powerOn();
  await prepare(node1, cluster);
  await node1.start(['ha', 'daemon'], 'daemon');
  await untilStatus(node2, /^cluster ha: OK .*takeover possible/, takeoverMs);
  await remove(node2, 'ha drain');
  await remove(node1, 'ha stop');
}

describe('the tutorial', () => {
  clusterTest(
    'leads from two fresh machines to a takeover, and to the removal from both',
    {},
    story,
  );
});
