/**
 * node1 is a node of the cluster harness, and runs this tree. node2 is a virtual machine that
 * installs a package. They share a switch and a disk, and reach nothing else.
 */

import {dirname, join} from 'node:path';
import {startCluster, type Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import {diskPath, type ClusterNode} from '../../cluster/harness/node.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {makeSecret} from '../../cluster/kit/pair.ts';
import {askStatus, readStatus, type Status} from '../../cluster/kit/status.ts';
import {sharedDisk, type Name} from './between.ts';
import {prepareSystem, SystemMachine, type System} from './system.ts';

const patienceMs = 600_000;
const address = '10.50.0.100';
const program = 'sleep 99999';

/**
 * An emulated machine is slow, and its host may be busy. So the times are long, and a guard that
 * misses its 400 ms may not reset the node.
 */
const clusterConf = `[cluster]
name = test
nodes = node1 node2
beat = 3s
dead = 30s
guard_reset = no
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = disk
device = ${diskPath}
device@node2 = /dev/vdc
io = 5s
`;

const serviceConf = (first: Name): string => `[DEFAULT]
nodes = ${first === 'node1' ? 'node1 node2' : 'node2 node1'}
class = exclusive
suspend_timeout = 1h
[ip#1]
ipname = ${address}
ipdev = eth0
[app#1]
type = simple
start = ${program}
`;

/** Lines of sh that write a file. */
export const writing = (path: string, text: string): string =>
  `cat >${path} <<'END'\n${text.trimEnd()}\nEND`;

export class MixedPair {
  readonly cluster: Cluster;
  readonly node1: ClusterNode;
  readonly node2: SystemMachine;

  private constructor(cluster: Cluster, node2: SystemMachine) {
    this.cluster = cluster;
    this.node1 = cluster.node('node1');
    this.node2 = node2;
  }

  /** node2 gets the files of the folder `packages` in /root. */
  static async boot(system: System, packages: string): Promise<MixedPair> {
    const image = await prepareSystem(system);
    const cluster = await startCluster({nodes: ['node1'], links: 1});
    try {
      const folder = dirname(cluster.shared);
      const archive = join(folder, 'packages.tar');
      await must(['tar', '-cf', archive, '-C', packages, '.'], {deadlineMs: patienceMs});
      await cluster.network.plugMachine('node2');
      const devices = [
        '-drive',
        `file=${archive},format=raw,if=none,id=packages,readonly=on`,
        '-device',
        'virtio-blk-pci,drive=packages',
        ...sharedDisk(join(folder, 'disk.img')),
        '-netdev',
        'tap,id=net,ifname=node2.0,script=no,downscript=no',
        '-device',
        'virtio-net-pci,netdev=net,mac=52:54:00:00:00:02,romfile=',
      ];
      const net = `--net=/run/netns/${cluster.network.namespaceOf('sw')}`;
      const enter = ['setsid', 'setpriv', '--pdeathsig', 'KILL', 'nsenter', net];
      const node2 = await SystemMachine.boot(system, {image, folder, devices, enter});
      await node2.sh(`ip address add 10.50.0.2/24 dev eth0
ip link set eth0 up
tar -xf /dev/vdb -C /root --no-overwrite-dir`);
      return new MixedPair(cluster, node2);
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  /** Gives both the service `web`, and waits until `first` runs it and could be replaced. */
  async start(first: Name): Promise<void> {
    const files = {
      'secret.key': makeSecret(),
      'cluster.conf': clusterConf,
      'web.conf': serviceConf(first),
    };
    this.node1.configure(files);
    const lines = Object.entries(files).map(([name, text]) => writing(`/etc/ha/${name}`, text));
    await this.node2.sh(`umask 077\n${lines.join('\n')}\nsystemctl start ha`);
    await this.node1.start(['ha', 'daemon'], 'daemon');
    await this.untilState(first, 'STARTED');
    for (const name of ['node1', 'node2'] as const) {
      await this.until(name, 'it has seen the slot of the other change', ({links}) => {
        const slots = links.flatMap(({kind, peers}) => (kind === 'disk' ? peers : []));
        return slots.length > 0 && slots.every(({ageMs}) => ageMs !== null);
      });
    }
  }

  /** Waits until the status of that node is so. */
  async until(name: Name, what: string, holds: (status: Status) => boolean): Promise<void> {
    const look = async (): Promise<boolean> => {
      const status = await (name === 'node1' ? askStatus(this.node1) : readStatus(this.node2));
      if (holds(status)) return true;
      throw new Error(JSON.stringify(status));
    };
    await waitFor(`${name}: ${what}`, look, patienceMs);
  }

  untilState(name: Name, state: string): Promise<void> {
    return this.until(name, state, (status) => status.stateOf('web', name) === state);
  }

  /** What the kernel of node2 has of the service. */
  async serviceOnNode2(): Promise<{hasAddress: boolean; program: string}> {
    const state = await this.node2.sh(`pid=$(pgrep -xf '(.*/)?${program}') || { echo none; exit; }
group=/sys/fs/cgroup$(cut -d: -f3 /proc/$pid/cgroup)
grep -qx 'frozen 1' "$group/cgroup.events" && echo frozen || echo running`);
    const addresses = await this.node2.sh('ip -o address');
    return {hasAddress: addresses.includes(` ${address}/`), program: state};
  }

  /** node2 keeps its daemon, and loses every way to renew its lease. */
  async cutOffNode2(): Promise<void> {
    await this.cluster.network.isolate('node2');
    await this.node2.sh('echo 1 >"$(readlink -f /sys/block/vdc/device/..)/remove"');
  }

  /** The guard kills what has not frozen within 300 ms. That is up to the speed of the host. */
  async untilGuardHasActedOnNode2(): Promise<void> {
    const look = async (): Promise<boolean> => {
      const seen = await this.serviceOnNode2();
      if (seen.program === 'running' || seen.hasAddress) throw new Error(JSON.stringify(seen));
      await this.node2.sh('journalctl -u ha | grep -q guard-suspended');
      return true;
    };
    await waitFor('the guard has suspended or ended the service on node2', look, patienceMs);
  }

  /** The codes of what `ha check` finds wrong with the guard of node2, after its trial. */
  async guardWarningsOnNode2(): Promise<readonly string[]> {
    const {stdout, stderr} = await this.node2.exec(['ha check --json']);
    return [...new Set(`${stdout}${stderr}`.match(/HA_CONF_GUARD_\w+/g))];
  }

  /** The end of the journal of node2, for a test that has failed. */
  async journal(): Promise<string> {
    return this.node2.sh('journalctl --no-pager --lines=80').catch(String);
  }

  async close(): Promise<void> {
    await this.node2.kill();
    await this.cluster.close();
  }
}
