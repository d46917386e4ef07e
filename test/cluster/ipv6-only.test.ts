/** A cluster on machines that have no IPv4 address at all, from `ha init` to a takeover. */

import {expect} from 'vitest';
import {clusterTest} from './harness/cluster-test.ts';
import type {ClusterNode} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {askStatus} from './kit/status.ts';

const service = 'fd50::100';

/** eth0 has a global address too. eth1 has only a link-local one. */
async function withoutIpv4(node: ClusterNode): Promise<void> {
  const script = `for link in lo eth0 eth1; do ip -4 addr flush dev $link; done
    for link in eth0 eth1; do
      ip -6 addr flush dev $link
      ip addr add fe80::${node.number}/64 dev $link nodad
    done
    ip addr add fd50::${node.number}/64 dev eth0 nodad
    ip -4 -o addr show`;
  expect(await node.must(['sh', '-ec', script])).toBe('');
}

async function initAndJoin(node1: ClusterNode, node2: ClusterNode): Promise<void> {
  await node1.must(['ha', 'init', '--yes', '--nodes', 'node1,node2']);
  const more = `sed -i 's/^profile.*/beat = 400ms\\ndead = 2s/' /etc/ha/cluster.conf
    printf '%s\\n' '[hb#2]' 'type = unicast' 'address@node1 = fe80::1%eth1' \\
      'address@node2 = fe80::2%eth1' \\
      '[ping]' 'targets = fd50::3 fe80::3%eth1' >>/etc/ha/cluster.conf`;
  await node1.must(['sh', '-ec', more]);
  const address = `[ip#1]\nipname = ${service}\nipdev = eth0\n`;
  node1.configure({'web.conf': `[DEFAULT]\nnodes = node1 node2\nclass = address\n${address}`});
  const invitation = await node1.start(['ha', 'invite', '--yes'], 'invite');
  const code = await waitFor('the code', () => /^Code: (\S+)\n/m.exec(invitation.output())?.[1]);
  await node2.must(['ha', 'join', 'fe80::1%eth1', code], {deadlineMs: 60_000});
}

const hardwareOf = async (node: ClusterNode): Promise<string> =>
  /ether (\S+)/.exec(await node.must(['ip', 'link', 'show', 'eth0']))![1]!;

/** The client sends nothing, so only an announcement can change its entry. */
async function untilLearned(client: ClusterNode, node: ClusterNode): Promise<void> {
  const hardware = await hardwareOf(node);
  await waitFor(`the client knows ${hardware} of ${node.name}`, async () =>
    (await client.must(['ip', 'neigh', 'show', service])).includes(hardware),
  );
}

clusterTest(
  'is set up, hears its links and targets, and tells a client where the address is',
  {nodes: ['node1', 'node2', 'client'], disk: 'none'},
  async (cluster) => {
    const [node1, node2, client] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    await Promise.all(cluster.nodes.map(withoutIpv4));
    const stale = ['lladdr', '02:00:00:00:00:99', 'dev', 'eth0', 'nud', 'stale'];
    await client.must(['ip', 'neigh', 'add', service, ...stale]);
    await initAndJoin(node1, node2);
    await node1.start(['ha', 'daemon'], 'daemon');
    await waitFor('the daemon answers', () => askStatus(node1));
    await node2.start(['ha', 'daemon'], 'daemon');
    await untilLearned(client, node1);
    await waitFor('both links and both targets work', async () => {
      const links = await node2.must(['ha', 'hb']);
      const {nodes} = await askStatus(node2);
      if (links.match(/ answers/g)?.length !== 2) throw new Error(links);
      return nodes['node1']?.state === 'alive';
    });
    // This asks the other daemon over TCP.
    await waitFor('node1 answers node2', () => node2.must(['ha', 'events', '--node', 'node1']));

    await node1.powerOff();
    await untilLearned(client, node2);
  },
);
