/**
 * Disks of HAST on both nodes with a pool of a real ZFS on them: an emulated hastd, hastctl where
 * the nodes find it, and a zfs-fuse with a host id of its own. Replication goes over the last link.
 */

import {mkdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {writeState} from '../../emulators/state-file.ts';
import {quickNode} from '../../quick-node.ts';
import type {Cluster} from '../harness/cluster.ts';
import type {ClusterNode, NodeProcess} from '../harness/node.ts';
import {waitFor} from '../harness/wait-for.ts';

const emulator = (name: string): string =>
  fileURLToPath(new URL(`../../emulators/hast/${name}.ts`, import.meta.url));
/** The smallest that ZFS takes. */
const diskBytes = 64 * 1_048_576;
const port = 8457;
/** How long a follower outlives a primary that is gone; 20 s in the real one. */
const lingerMs = 3_000;
/** Not in the PATH of whoever runs the tests. */
const hastctl = '/usr/local/sbin/hastctl';
export const hastName = 'disk1';
export const poolName = 'tank';
export const poolPath = '/srv/tank';

export class HastDisks {
  readonly #cluster: Cluster;
  readonly #conf: string;
  readonly #names: readonly string[];
  readonly #daemons = new Map<string, NodeProcess>();

  private constructor(cluster: Cluster, names: readonly string[]) {
    this.#cluster = cluster;
    this.#conf = join(cluster.shared, 'hast.conf');
    this.#names = names;
  }

  /** All nodes as after a boot, with an empty pool that nobody has imported. */
  static async install(cluster: Cluster, names = [hastName]): Promise<HastDisks> {
    const disks = new HastDisks(cluster, names);
    const nodes = cluster.nodes.map((node) => disks.#block(node));
    const resources = names.flatMap((name) => {
      const ends = cluster.nodes.map((node) => disks.#end(node, name));
      return [`resource ${name} {`, ...ends, '}'];
    });
    writeFileSync(disks.#conf, [...nodes, ...resources, ''].join('\n'));
    for (const node of cluster.nodes) {
      mkdirSync(disks.#folder(node));
      for (const name of names) {
        writeFileSync(join(disks.#folder(node), name), Buffer.alloc(diskBytes));
      }
      disks.setFaults(node, {});
      await disks.boot(node);
      await node.must([hastctl, 'create', ...names]);
    }
    await disks.#makePool(cluster.nodes[0]!, cluster.nodes.slice(1));
    return disks;
  }

  /** What the system of a node starts before the daemon; roles are forgotten. */
  async boot(node: ClusterNode): Promise<void> {
    const folder = this.#folder(node);
    const {name, number} = node;
    const script = `set -e
mount -t tmpfs -o mode=755 none /usr/local/sbin
printf '#!/bin/sh\\nexec ${this.#words('hastctl', node).join(' ')} "$@"\\n' >/usr/local/sbin/hastctl
chmod 755 /usr/local/sbin/hastctl
mount -t tmpfs none /srv
mkdir -p /run/lock/zfs /run/zfs /var/lib/zfs /dev/hast ${folder}/dev
mount --bind ${folder}/dev /dev/hast
mknod /dev/fuse c 10 229
printf '\\00${number}\\002\\003\\004' >/etc/hostid`;
    await node.must(['sh', '-c', script]);
    await this.startHastd(node);
    const zfs = ['zfs-fuse', '-n', '--no-kstat-mount', '-p', '/run/zfs.pid'];
    await node.start([...zfs, '--disable-block-cache'], 'zfs');
    await waitFor(`ZFS of ${name} is up`, async () => {
      await node.must(['zpool', 'list']);
      return true;
    });
  }

  async startHastd(node: ClusterNode): Promise<void> {
    const words = [...this.#words('hastd', node), this.#folder(node)];
    const hastd = await node.start(words, 'hastd');
    this.#daemons.set(node.name, hastd);
    await waitFor(`hastd of ${node.name} is up`, () => hastd.output().includes('ready'));
  }

  /** Its workers end with it, and nobody remembers their roles. */
  async endHastd({name}: ClusterNode): Promise<void> {
    const hastd = this.#daemons.get(name);
    hastd?.signal('SIGTERM');
    await hastd?.ended;
  }

  /** As `Faults` of the emulated hastd has them. */
  setFaults(node: ClusterNode, faults: Readonly<Record<string, unknown>>): void {
    writeState(join(this.#folder(node), 'faults.json'), {lingerMs, ...faults});
  }

  /** As an operator does it once, after which all nodes follow nobody. */
  async #makePool(first: ClusterNode, others: readonly ClusterNode[]): Promise<void> {
    for (const node of others) await node.must([hastctl, 'role', 'secondary', 'all']);
    await first.must([hastctl, 'role', 'primary', 'all']);
    const devices = this.#names.map((name) => `/dev/hast/${name}`);
    for (const device of devices) {
      await waitFor(`${device} is there`, async () => {
        await first.must(['test', '-e', device]);
        return true;
      });
    }
    // If the primary wrote before its peer had connected, every extent would have to be copied.
    await this.#untilComplete(first);
    const kind = devices.length > 1 ? ['raidz'] : [];
    await first.must(['zpool', 'create', '-m', poolPath, poolName, ...kind, ...devices]);
    await first.must(['zpool', 'export', poolName]);
    await this.#untilComplete(first);
    for (const node of [first, ...others]) await node.must([hastctl, 'role', 'init', 'all']);
  }

  async #untilComplete(primary: ClusterNode): Promise<void> {
    await waitFor('the secondary has all data', async () => {
      const text = await primary.must([hastctl, 'list']);
      const isComplete = (text.match(/status: complete/g) ?? []).length === this.#names.length;
      if (!isComplete || / dirty: [1-9]/.test(text)) throw new Error(text);
      return true;
    });
  }

  #words(program: string, {name}: ClusterNode): readonly string[] {
    return quickNode(emulator(program), name, this.#conf);
  }

  get conf(): string {
    return this.#conf;
  }

  #folder({name}: ClusterNode): string {
    return join(this.#cluster.shared, `hast-${name}`);
  }

  #address({number}: ClusterNode): string {
    return `tcp4://10.50.${this.#cluster.network.links.length - 1}.${number}:${port}`;
  }

  #block(node: ClusterNode): string {
    const control = `uds://${this.#folder(node)}/control`;
    return `on ${node.name} { listen ${this.#address(node)} control ${control} }`;
  }

  #end(node: ClusterNode, resource: string): string {
    const other = this.#cluster.nodes.find(({name}) => name !== node.name)!;
    const local = join(this.#folder(node), resource);
    return `  on ${node.name} { local ${local} remote ${this.#address(other)} }`;
  }
}
