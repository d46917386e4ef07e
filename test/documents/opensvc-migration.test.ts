/**
 * The move from OpenSVC, as docs/migration-opensvc.md describes it: its agent is gone, the service
 * runs on, and the daemons take it over without a stop.
 */

import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {witnessedService} from '../cluster/harness/witnessed-service.ts';

const clusterFile = `[cluster]
name = blue
nodes = node1 node2
secret = 0123456789abcdef0123456789abcdef

[hb#1]
type = multicast
intf = eth0

[listener]
port = 1214
`;

const serviceFile = (script: string): string => `[DEFAULT]
id = 4fd1c9a0-7d4e-4f2b-9f63-2f1f8a0f3c11
nodes = node1 node2

[app#1]
type = forking
script = ${script}
start = true
stop = true
check = true
`;

async function migration(cluster: Cluster): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  const web = witnessedService('web', cluster.shared);
  const old = '/etc/opensvc';
  const files = {'cluster.conf': clusterFile, 'web.conf': serviceFile(web.script)};
  await node1.must(['mkdir', old]);
  for (const [name, text] of Object.entries(files)) {
    await node1.must(['sh', '-c', `cat >${old}/${name} <<'END'\n${text}END`]);
  }
  // The agent has started it, and is gone.
  await node1.must([web.script, 'start']);

  const said = await node1.must(['ha', 'import', 'opensvc']);
  expect(said).toContain('/etc/ha/web.conf: written');
  expect(said).toEqual(naming('web: orchestrate = no'));
  await node1.must(['ha', 'init']);
  for (const name of ['cluster.conf', 'web.conf', 'secret.key']) {
    node2.configure({[name]: await node1.must(['cat', `/etc/ha/${name}`])});
  }
  for (const node of [node1, node2]) await node.start(['ha', 'daemon'], 'daemon');
  await waitFor('the daemons have found the service where it runs', async () => {
    const {stdout} = await node2.exec(['ha', 'status', '--json']);
    const {instances} = JSON.parse(stdout).services.web;
    return instances.node1.state === 'STARTED' && instances.node2.state === 'STOPPED';
  });
  const happened = (): readonly string[] => web.entries().map(({node, what}) => `${node} ${what}`);
  expect(happened()).toEqual(['node1 start', 'node1 started']);

  await node1.must(['ha', 'switch', 'web', '--to', 'node2']);
  await node1.must(['ha', 'switch', 'web', '--to', 'node1']);
  const there = ['node1 stop', 'node1 stopped', 'node2 start', 'node2 started'];
  const back = ['node2 stop', 'node2 stopped', 'node1 start', 'node1 started'];
  expect(happened().slice(2)).toEqual([...there, ...back]);
}

describe('the migration from OpenSVC', () => {
  clusterTest('keeps the service running', {links: 1}, migration);
});
