/**
 * The move from keepalived, as docs/migration.md#keepalived describes it: the address stays where
 * it is while the daemons take it over from the real keepalived.
 */

import {describe, expect} from 'vitest';
import {clusterTest} from './harness/cluster-test.ts';
import type {Cluster} from './harness/cluster.ts';
import type {ClusterNode, NodeProcess} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';

const address = '10.50.0.40';

const fileFor = (role: string, priority: number): string => `
vrrp_script good {
  script "/usr/bin/test -e /run/good"
  interval 1
  fall 2
}
vrrp_instance web {
  state ${role}
  interface eth0
  virtual_router_id 51
  priority ${priority}
  advert_int 0.2
  version 3
  virtual_ipaddress {
    ${address}/24
  }
  notify_fault "/usr/bin/touch /run/faulted"
  track_script {
    good
  }
}
`;

async function startKeepalived(node: ClusterNode, text: string): Promise<NodeProcess> {
  const file = '/etc/keepalived/keepalived.conf';
  await node.must(['mkdir', '/etc/keepalived']);
  await node.must(['sh', '-c', `touch /run/good; cat >${file} <<'END'${text}END`]);
  return node.start(['keepalived', '--dont-fork', '--log-console'], 'keepalived');
}

async function hasAddress(node: ClusterNode): Promise<boolean> {
  return (await node.must(['ip', '-o', 'address', 'show', 'to', address])).includes(address);
}

async function state(asked: ClusterNode, of: ClusterNode): Promise<string> {
  const {stdout} = await asked.exec(['ha', 'status', '--json']);
  return stdout === '' ? '' : JSON.parse(stdout).services.web.instances[of.name].state;
}

async function migration(cluster: Cluster): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  await startKeepalived(node1, fileFor('MASTER', 150));
  const backup = await startKeepalived(node2, fileFor('BACKUP', 100));
  await waitFor('keepalived has added the address', () => hasAddress(node1));
  const changes = await node1.start(['ip', 'monitor', 'address'], 'addresses');

  const said = await node1.must(['ha', 'import', 'keepalived', '--nodes', 'node1,node2']);
  expect(said).toContain('/etc/ha/web.conf: written');
  await node1.must(['ha', 'init']);
  for (const name of ['cluster.conf', 'web.conf', 'secret.key']) {
    node2.configure({[name]: await node1.must(['cat', `/etc/ha/${name}`])});
  }
  backup.signal('SIGTERM');
  await backup.ended;
  await node1.must(['rm', '-f', '/run/faulted']);
  await node1.start(['ha', 'daemon'], 'daemon');
  await waitFor(
    'the daemon has found the address',
    async () => (await state(node1, node1)) === 'STARTED',
  );
  // A stopped process can not remove the address when it is told that the others are gone.
  const kill = 'kill -STOP $(pidof keepalived); kill -KILL $(pidof keepalived)';
  await node1.must(['sh', '-c', kill]);
  await node2.start(['ha', 'daemon'], 'daemon');
  await waitFor('the other daemon has joined', async () => {
    const states = [await state(node1, node1), await state(node1, node2)];
    return states.join(' ') === 'STARTED STOPPED';
  });
  expect(await hasAddress(node1)).toBe(true);
  expect(changes.output()).toBe('');

  // The check that keepalived made still moves the address.
  await node1.must(['rm', '/run/good']);
  await waitFor('the service has left the node whose check fails', () => hasAddress(node2));
  expect(await hasAddress(node1)).toBe(false);
  await waitFor('the change is seen', () => changes.output().includes(`Deleted`));
  await waitFor('notify_fault has run', async () => {
    return (await node1.must(['ls', '/run'])).includes('faulted');
  });
  await node1.must(['touch', '/run/good']);
  await waitFor('the service has returned to the higher priority', () => hasAddress(node1));
  expect(await hasAddress(node2)).toBe(false);
}

describe('the migration from keepalived', () => {
  clusterTest('keeps the address', {links: 1}, migration);
});
