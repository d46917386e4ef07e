/**
 * The text of the cluster.conf that `ha init` writes. It can be used without changes, and explains
 * its options in comments.
 */

import {ipv6GroupOf} from '../read/address-values.ts';

export interface InitialChoice {
  /** The names of the nodes, in order of preference. `isName` must accept them. */
  readonly nodes: readonly string[];
  /**
   * The interfaces to use, one heartbeat on each. If there are none, a single heartbeat uses the
   * interface that the routing table selects.
   */
  readonly interfaces?: readonly string[];
  /** Those of them that have no IPv4 address. */
  readonly ipv6?: readonly string[];
  /** Path of a disk that all nodes share. */
  readonly disk?: string | null;
  /** One for each node. The heartbeat is then unicast. */
  readonly addresses?: readonly string[];
  /** A bucket in place of that disk, and the file with its credentials. */
  readonly bucket?: {readonly url: string; readonly file: string};
  /** True if this machine is known to be no virtual one. */
  readonly isPhysical?: boolean;
  /**
   * The OpenHA files that exist in the directory. They already define the nodes or the heartbeats.
   */
  readonly openha?: readonly ('nodes' | 'monitor')[];
}

/** Returns the text. conf/cluster.conf.example is this text for node1 and node2. */
export function initialClusterConf(choice: InitialChoice): string {
  const {nodes} = choice;
  return `# Configuration of the cluster; the same file on every node.
# After an edit, run "ha check", then "ha apply". All keys: man ha.conf

[cluster]
name = ha
${nodeLines(choice)}
# proven: another node takes a service over when it is sure that the failed node has stopped it.
# manual: only after you have run "ha confirm-dead NODE".
takeover = proven
${timeLines(choice)}
# A node that loses its lease (see below) and cannot stop a service resets itself. With no it never
# does, and such a service does not fail over on a lease.
# guard_reset = yes
# text for people, or json for a log collector.
# log_format = text

${heartbeats(choice)}
# Without a shared disk, a third machine can grant the lease. It is called a witness: run
# "ha witness add NAME" there. Or use your etcd:
# [arbitrator#1]
# type = etcd
# endpoints = https://192.0.2.1:2379 https://192.0.2.2:2379 https://192.0.2.3:2379

# A watchdog resets a node that hangs. Without one, a lease is not enough for a service with
# disks or replication (class data).
# [watchdog]
# mode = required

# Fencing: how the other nodes power off a node. It is enough for any service, without a lease.
${nodes.map(fenceOf).join('\n')}
# Addresses outside of the cluster: a node that reaches none of them is cut off itself.
# [ping]
# targets = 192.0.2.254
`;
}

function nodeLines({nodes, openha = []}: InitialChoice): string {
  if (openha.includes('nodes')) return `# The nodes are read from OpenHA's file "nodes".`;
  const order = 'A service prefers the first listed node that can run it.';
  return `# Names as "uname -n" prints them. ${order}\nnodes = ${nodes.join(' ')}`;
}

/** A snapshot or a migration pauses a virtual machine for seconds. */
export function initialDead({isPhysical = false}: Pick<InitialChoice, 'isPhysical'>): string {
  return isPhysical ? '2750ms' : '5s';
}

/** OpenHA's heartbeats have their own dead times. */
function timeLines(choice: InitialChoice): string {
  const off = choice.openha?.includes('monitor') === true ? '# ' : '';
  return `\
# A crash causes about this much downtime, and a longer pause causes a failover.
# 2750ms suits physical machines, and 5s virtual ones.
${off}dead = ${initialDead(choice)}
# short: a lease (see below) adds nothing to that time. long: it adds 4s to 12s.
# lease = short`;
}

const proofs = `\
# An unreachable node may still run its services, so most services need a lease or fencing to fail
# over. Set up one of them below. Three or more nodes can use quorum as their lease, and do so by
# default. "ha check" shows what happens if a node fails.

# A lease is the permission to run services for a few seconds, renewed on a small shared disk.
# A node that can no longer renew it stops its services, and then the other node starts them.
`;

/** Returns the heartbeat sections: first the network heartbeats, then the disk heartbeat. */
function heartbeats(choice: InitialChoice): string {
  const {nodes, interfaces = [], disk = null, openha = [], addresses, bucket} = choice;
  const links = openha.includes('monitor')
    ? [`# The heartbeats are read from OpenHA's file "monitor". You can add more here.\n`]
    : [
        '# Heartbeats. Use at least two. They must not share a cable, switch or power supply.\n',
        ...(addresses ? [unicast(nodes, addresses)] : networks(interfaces, choice.ipv6 ?? [])),
      ];
  const second = `# A second network. Use unicast if the switches drop multicast.
# [hb#2]
# type = unicast
${nodes.map((node, rank) => `# address@${node} = 192.168.100.${rank + 1}`).join('\n')}

`;
  const number = Math.max(3, interfaces.length + 1);
  const device = `[hb#${number}]\ntype = disk\ndevice = ${disk ?? '/dev/disk/by-id/SHARED-DISK'}\n`;
  const slots = nodes.map((node, rank) => `slot@${node} = ${rank * 64}\n`).join('');
  const lease = disk === null ? `${device}${slots}`.replaceAll(/^(?=.)/gm, '# ') : device;
  const stored =
    bucket &&
    `[hb#${number}]\ntype = bucket\nurl = ${bucket.url}\ncredentials_file = ${bucket.file}\n`;
  return `${links.join('')}
${interfaces.length > 1 ? '' : second}${proofs}${stored ?? lease}`;
}

function unicast(nodes: readonly string[], addresses: readonly string[]): string {
  const lines = nodes.map((node, rank) => `address@${node} = ${addresses[rank]}\n`);
  return `[hb#1]\ntype = unicast\n${lines.join('')}`;
}

function networks(interfaces: readonly string[], ipv6: readonly string[]): readonly string[] {
  const [first, ...others] = interfaces;
  const iface = first === undefined ? '# iface = eth0' : `iface = ${first}`;
  return [
    `[hb#1]
type = multicast
group = ${ipv6.includes(first ?? '') ? ipv6GroupOf(1) : '239.192.71.1'}
port = 10000
# Without iface, the routing table decides. If the name differs on a node: iface@node1 = bond0
${iface}
`,
    ...others.map((name, index) => {
      const group = ipv6.includes(name) ? `group = ${ipv6GroupOf(index + 2)}\n` : '';
      return `\n[hb#${index + 2}]\ntype = multicast\n${group}iface = ${name}\n`;
    }),
  ];
}

function fenceOf(node: string, rank: number): string {
  return `# [fence#${node}]
# agent = fence_ipmilan
# ip = 192.168.101.${rank + 1}
# username = ha
# password_file = /etc/ha/bmc.password
# lanplus = 1
`;
}
