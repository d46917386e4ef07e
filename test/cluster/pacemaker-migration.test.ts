/**
 * The move from Pacemaker, as docs/migration.md#pacemaker describes it, from a real pair: a client
 * uses the service all the time, while the daemons take it over.
 */

import {describe, expect, vi} from 'vitest';
import {partBlocks, type PageBlock} from '../recipes/kit/blocks.ts';
import {Client} from '../recipes/kit/client.ts';
import {Machine} from '../recipes/kit/machine.ts';
import {programs} from '../recipes/kit/programs.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';
import {bmcPassword, bmcUser} from './harness/bmc.ts';
import {clusterTest} from './harness/cluster-test.ts';
import type {Cluster} from './harness/cluster.ts';
import {waitFor} from './harness/wait-for.ts';
import {askStatus} from './kit/status.ts';

vi.setConfig({testTimeout: 600_000});

/** The old daemons elect one of them, and look at each resource on each node. */
const oldMs = 180_000;
const address = '10.50.0.100';

const corosyncConf = `totem {
  version: 2
  cluster_name: depot
  crypto_cipher: none
  crypto_hash: none
}
nodelist {
  node {
    name: node1
    nodeid: 1
    ring0_addr: 10.50.0.1
    ring1_addr: 10.50.1.1
  }
  node {
    name: node2
    nodeid: 2
    ring0_addr: 10.50.0.2
    ring1_addr: 10.50.1.2
  }
}
quorum {
  provider: corosync_votequorum
  two_node: 1
  wait_for_all: 0
}
system {
  sched_rr: no
}
logging {
  to_stderr: yes
  to_syslog: no
}
`;

const fenceOf = (number: number): string =>
  `primitive ipmi${number} stonith:fence_ipmilan \\
  params ip=10.50.0.20${number} username=${bmcUser} password=${bmcPassword} lanplus=1 \\
  pcmk_host_list=node${number} op monitor interval=60s timeout=60s`;

const resources = `property stonith-enabled=true no-quorum-policy=ignore
${fenceOf(1)}
${fenceOf(2)}
primitive vip IPaddr2 params ip=${address} cidr_netmask=24 nic=eth0 \\
  op monitor interval=5s timeout=60s
primitive web nginx op monitor interval=5s timeout=60s
primitive job ocf:pacemaker:Dummy op monitor interval=10s timeout=60s
group site vip web
colocation job-near inf: job site
order job-later Mandatory: site job
location home site 100: node1
commit
`;

/** Starts and ends the old daemons as their units do. The other verbs are for our own unit. */
const systemctl = `#!/bin/sh
case "$*" in
"enable --now corosync pacemaker")
  setsid corosync -f >>/var/log/corosync.log 2>&1 </dev/null &
  timeout 60 sh -c 'until corosync-quorumtool -s >/dev/null 2>&1; do sleep 0.2; done'
  setsid pacemakerd >>/var/log/pacemakerd.log 2>&1 </dev/null &
  ;;
"disable --now pacemaker corosync")
  kill $(pidof pacemakerd)
  timeout 120 sh -c 'while pidof pacemakerd; do sleep 0.2; done' >/dev/null
  corosync-cfgtool -H --force
  timeout 60 sh -c 'while pidof corosync; do sleep 0.2; done' >/dev/null
  ;;
"disable ha") rm /etc/systemd/system/multi-user.target.wants/ha.service ;;
*) exec ${programs.path}/systemctl-ha "$@" ;;
esac
`;

const boot = [
  'mkdir -p -m 1755 /run/resource-agents',
  `mv ${programs.path}/systemctl ${programs.path}/systemctl-ha`,
  `cat >${programs.path}/systemctl <<'END_OF_PROGRAM'\n${systemctl}END_OF_PROGRAM`,
  `chmod 755 ${programs.path}/systemctl`,
];

const page = partBlocks('docs/migration.md#pacemaker');
const blocksOf = (title: string): readonly PageBlock[] =>
  page.filter(({section}) => section === title);

/** Waits until crm_mon shows all of this. */
function untilShown(machine: Machine, ...expected: readonly RegExp[]): Promise<boolean> {
  return waitFor(
    `crm_mon of ${machine.name} shows ${expected.join(', ')}`,
    async () => {
      const said = await machine.type('crm_mon -1 || true');
      if (expected.every((one) => one.test(said))) return true;
      throw new Error(said);
    },
    oldMs,
  );
}

const resourcesOn = (node: string, rest = '$'): readonly RegExp[] =>
  ['vip', 'web', 'job'].map((one) => new RegExp(`\\b${one}\\b.*Started ${node}${rest}`, 'm'));

/** A pair whose service runs on node1. */
async function startPacemaker(machines: readonly Machine[]): Promise<void> {
  for (const machine of machines) {
    await machine.type(`cat >/etc/corosync/corosync.conf <<'END'
${corosyncConf}END
systemctl enable --now corosync pacemaker`);
  }
  const [node1] = machines as [Machine];
  await untilShown(node1, /Online: \[ node1 node2 \]/);
  await node1.type(`crm -F configure <<'END'\n${resources}END`);
  await untilShown(node1, ...resourcesOn('node1'));
}

/** As `scp -rp /etc/ha node2:/etc/` does. */
async function copyFiles(from: Machine, to: Machine): Promise<void> {
  const packed = await from.type('tar -C /etc -c ha | base64');
  await to.type(`base64 -d <<'END' | tar -C /etc -x\n${packed}END`);
}

const untilRuns = (machines: readonly Machine[], active: Machine): Promise<boolean> =>
  waitFor(`the daemons have the service on ${active.name}`, async () => {
    for (const {node} of machines) {
      const status = await askStatus(node);
      const states = machines.map(({name}) => status.stateOf('site', name));
      const expected = machines.map((one) => (one === active ? 'STARTED' : 'STOPPED'));
      if (states.join() !== expected.join()) throw new Error(JSON.stringify(status));
    }
    return true;
  });

/**
 * Records how the node loses the address from now on. The function that it returns lists these
 * lines. A client does not notice a short loss, because TCP repeats its packets.
 */
async function watchAddress({node}: Machine): Promise<() => Promise<readonly string[]>> {
  const monitor = await node.start(['ip', '-o', 'monitor', 'address'], 'addresses');
  // The monitor prints changes in their order, so a change of our own shows how far it is.
  const mark = ['127.0.0.2/32', 'dev', 'lo'];
  await waitFor('ip monitor prints a new address', async () => {
    await node.must(['ip', 'address', 'replace', ...mark]);
    return monitor.output().includes(mark[0]!);
  });
  const lost = (text: string): readonly string[] =>
    monitor
      .output()
      .split('\n')
      .filter((line) => line.startsWith('Deleted') && line.includes(` ${text}/`));
  return async () => {
    await node.must(['ip', 'address', 'delete', ...mark]);
    await waitFor('ip monitor prints a lost address', () => lost('127.0.0.2').length > 0);
    return lost(address);
  };
}

async function migration(cluster: Cluster): Promise<void> {
  const machines = await Machine.install(cluster, {}, {setup: boot});
  const [node1, node2] = machines as [Machine, Machine];
  await startPacemaker(machines);
  const url = `http://${address}/`;
  const client = await Client.plug(cluster, {write: () => ['curl', '--silent', '--fail', url]});
  await client.start();
  await client.served();

  const [convert, ...more] = blocksOf('Without stopping a service');
  const nginx = await node1.type('cat /run/nginx.pid');
  const lostByNode1 = await watchAddress(node1);
  await typeBlocks(machines, [convert!]);
  await copyFiles(node1, node2);
  await typeBlocks(machines, more.slice(0, -1));
  await untilRuns(machines, node1);
  await client.served();
  expect(await lostByNode1()).toEqual([]);
  expect(client.failedSince(0)).toEqual([]);
  expect(await node1.type('cat /run/nginx.pid')).toBe(nginx);
  await typeBlocks(machines, more.slice(-1));

  await node1.powerOff();
  await untilRuns([node2], node2);
  await client.served();
  // The import has turned failback on. This keeps the service here, however long the rest takes.
  await node2.type('ha switch site --to node2');
  await node1.powerOn();
  await untilRuns(machines, node2);

  const before = client.last;
  const started = await node2.type('cat /run/nginx.pid');
  const lostByNode2 = await watchAddress(node2);
  const [freeze, change, unfreeze] = blocksOf('Back to Pacemaker');
  await typeBlocks(machines, [freeze!, change!]);
  await untilShown(node2, ...resourcesOn('node2', String.raw` \(unmanaged\)`));
  await typeBlocks(machines, [unfreeze!]);
  // Without the stickiness that the page sets, Pacemaker moves the service to node1 now.
  await node1.type('crm_resource --wait --timeout=150s');
  await untilShown(node2, ...resourcesOn('node2'));
  await client.served();
  expect(await lostByNode2()).toEqual([]);
  expect(client.failedSince(before)).toEqual([]);
  expect(await node2.type('cat /run/nginx.pid')).toBe(started);
}

describe('the migration from Pacemaker', () => {
  const options = {links: 2, disk: 'none', bmcs: true} as const;
  clusterTest('keeps the service running', options, migration);
});
