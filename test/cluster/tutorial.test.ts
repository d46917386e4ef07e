/**
 * docs/install.md, played from its own blocks by a person at two terminals: from two machines
 * without a configuration to the failover of a web server, and to the removal from both.
 */

import {cpSync} from 'node:fs';
import {describe, expect} from 'vitest';
import {clusterTest} from './harness/cluster-test.ts';
import type {Cluster} from './harness/cluster.ts';
import {diskPath, projectRoot, type ClusterNode} from './harness/node.ts';
import {joinNodes} from './kit/dialogue.ts';
import {block, play, takeoverMs, untilAnswer, untilStatus} from './kit/tutorial.ts';

/** These nodes have no systemd. test/packages/debian13-tutorial.test.ts has the real unit. */
const systemctl = `#!/bin/sh
case "$*" in
*" start -- nginx.service") exec nginx ;;
*" stop -- nginx.service") exec start-stop-daemon --stop -o --retry QUIT/30 -p /run/nginx.pid ;;
show*nginx.service)
  printf '%s\\n' LoadState=loaded UnitFileState=disabled Type=forking Result=success
  [ -s /run/nginx.pid ] || exec printf '%s\\n' ActiveState=inactive SubState=dead
  printf '%s\\n' ActiveState=active SubState=running MainPID=$(cat /run/nginx.pid) ;;
*) exit 1 ;;
esac`;

/** What the tutorial expects of a machine: the shared disk, the names of all nodes, and nginx. */
async function prepare(node: ClusterNode, {nodes}: Cluster): Promise<void> {
  const hosts = nodes.map(({name, number}) => `10.50.0.${number} ${name}`).join('\n');
  const script = `cat >>/etc/hosts
mkdir -p /dev/disk/by-id /var/lib/nginx
ln -s ${diskPath} /dev/disk/by-id/wwn-0x5000c500a1b2c3d4
mount -t tmpfs none /var/log/nginx
mount -t tmpfs none /var/www/html
touch /var/www/html/index.html
cat >/run/systemctl <<'END'\n${systemctl}\nEND
chmod 755 /run/systemctl
mount --bind /run/systemctl /usr/bin/systemctl`;
  await node.must(['sh', '-ec', script], {input: `${hosts}\n`});
  cpSync('/etc/nginx', node.path('/etc/nginx'), {recursive: true, verbatimSymlinks: true});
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
