/**
 * The two sites of OpenSVC's guide to 3PAR, before ha is there. Real are sshd, the DSA key, LXC,
 * ext4, and a SCSI target for the reservations. The arrays, LVM, kpartx and blockdev are emulated.
 */

import {copyFileSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {onTestFinished} from 'vitest';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import {freezer} from '../../cluster/harness/freezer.ts';
import {projectRoot, type ClusterNode} from '../../cluster/harness/node.ts';
import {Lvm} from '../../cluster/kit/lvm.ts';
import {makeLxcContainer} from '../../drivers/lxc-container.ts';
import {ScsiTarget} from '../../emulators/scsi.ts';
import {Bench, type Door} from '../../emulators/threepar/bench.ts';
import {setLinks} from '../../emulators/threepar/state.ts';
import {groupSection} from './printed.ts';
import {done, write} from '../../cluster/kit/screen.ts';

export const service = 'svc1.opensvc.com';
export const arrays = ['hp3par1.opensvc.com', 'hp3par2.opensvc.com'] as const;
export const mountPoint = `/opt/${service}`;
const managers = ['10.50.0.31', '192.168.100.199'] as const;
const disks = ['sdgq', 'sdfi'] as const;
const volume = '/dev/mapper/vg_svc1-rootdisk';

/** The guide prints only the last section. The others follow its status and its log. */
const serviceFile = `[DEFAULT]
nodes = node1 node2
monitor = 5s

[container#0]
type = lxc
name = ${service}

[ip#1]
tags = encap
ipname = ${service}
ipdev = eth0
netmask = 255.255.255.0

[vg#1]
vgname = vg_svc1
scsireserv = true

[fs#1]
type = ext4
dev = ${volume}
mnt = ${mountPoint}
mnt_opt = defaults,discard

${groupSection}`;

interface Site {
  /** The minor numbers of a writable and of a read-only loop device over the array's volume. */
  readonly minors: readonly string[];
  readonly target: ScsiTarget;
  readonly session: string;
}

export class Geocluster {
  readonly bench: Bench;
  readonly #cluster: Cluster;
  readonly #lvm: Lvm;
  readonly #sites: Site[] = [];
  readonly #doors: Door[] = [];

  private constructor(cluster: Cluster, bench: Bench, lvm: Lvm) {
    this.#cluster = cluster;
    this.bench = bench;
    this.#lvm = lvm;
  }

  /** `files` are in /etc/opensvc of each node, beside the service file. */
  static async build(
    cluster: Cluster,
    files: Readonly<Record<string, string>>,
  ): Promise<Geocluster> {
    const {shared, nodes} = cluster;
    const images = [join(shared, 'site1.img'), join(shared, 'site2.img')] as const;
    const net = ['type = macvlan', 'macvlan.mode = bridge', 'link = eth0', 'name = eth0'];
    const lines = [...net, 'flags = up'].map((line) => `lxc.net.1.${line}`);
    await makeLxcContainer(shared, service, {lines});
    await must(['truncate', '-s', '16M', images[0]]);
    await must(['mkfs.ext4', '-qF', '-d', join(shared, service), images[0]]);
    copyFileSync(...images);
    const bench = new Bench({names: arrays, images}, shared);
    await must(['ssh-keygen', '-q', '-b', '1024', '-t', 'dsa', '-N', '', '-f', bench.keyFile]);
    bench.change((state) => {
      for (const {users} of Object.values(state.arrays)) Object.assign(users, {opensvc: 'super'});
    });
    const own = new Geocluster(cluster, bench, await Lvm.install(cluster, 'vg_svc1'));
    const diskOn = {node1: `/dev/${disks[0]}`, node2: `/dev/${disks[1]}`};
    own.#lvm.set({tags: [], volumes: ['rootdisk'], diskOn});
    for (const [at, node] of nodes.entries()) {
      await own.#addSite(node, images[at]!);
      await own.#openDoor(at);
      await own.#plug(node);
      for (const [name, text] of Object.entries({...files, [`${service}.env`]: serviceFile})) {
        await write(node, `/etc/opensvc/${name}`, text);
      }
    }
    await own.protect(nodes[1]!);
    return own;
  }

  async #addSite(node: ClusterNode, image: string): Promise<void> {
    const minors: string[] = [];
    for (const how of [[], ['--read-only']]) {
      const device = await must(['losetup', '--find', '--show', '--direct-io=on', ...how, image]);
      minors.push(device.trim().replace('/dev/loop', ''));
    }
    const target = await ScsiTarget.start(`${image}.scsi`, 1);
    onTestFinished(() => target.close());
    this.#sites.push({minors, target, session: await target.connect(node.name, 1)});
  }

  async #openDoor(at: number): Promise<void> {
    const namespace = this.#cluster.network.namespaceOf('sw');
    const address = managers[at]!;
    await must(['ip', '-n', namespace, 'addr', 'replace', `${address}/24`, 'dev', 'br0']);
    const facts = {user: 'opensvc', isAccount: true, at: {address, namespace}};
    const door = await this.bench.open(arrays[at]!, facts);
    // So that the sweep of the run ends what it starts.
    writeFileSync(freezer(namespace).procsFile, String(door.pid));
    this.#doors[at] = door;
  }

  /** After each power-on. */
  async #plug(node: ClusterNode): Promise<void> {
    const at = node.number - 1;
    const {minors, target, session} = this.#sites[at]!;
    const disk = disks[at]!;
    const lines = [
      'set -e',
      'for path in /opt /home; do mount -t tmpfs -o mode=755 none $path; done',
      `printf '${managers[0]} ${arrays[0]}\\n10.50.0.100 ${service}\\n' >>/etc/hosts`,
      `ip route replace ${managers[1]} dev eth0`,
      'echo opensvc:x:1500:1500::/home/opensvc:/bin/sh >>/etc/passwd',
      `install -D -m 600 ${this.bench.keyFile} /home/opensvc/.ssh/id_dsa`,
      'chown -R 1500 /home/opensvc',
      `mknod /dev/${disk} b 7 ${minors[0]} && mknod ${volume} b 7 ${minors[0]}`,
      `mkdir /run/bin /sys/block/${disk} && echo 0 >/sys/block/${disk}/ro`,
      `for name in om ${service}; do ln -s ${join(projectRoot, 'bin/ha')} /run/bin/$name; done`,
    ];
    await done(node, lines.join('\n'));
    const config = readFileSync(join(this.#cluster.shared, service, 'config'), 'utf8');
    await write(
      node,
      `/var/lib/lxc/${service}/config`,
      config.replace(this.#cluster.shared, '/opt'),
    );
    const programs = {
      sg_persist: `for word; do shift; [ "$word" = /dev/${disk} ] && word=${session}
set -- "$@" "$word"; done; exec ${target.sgPersist} "$@"`,
      sg_turs: '[ -b "$1" ]',
      multipath: 'exit 0',
      kpartx: '[ "$*" = "-d /dev/vg_svc1/rootdisk" ] && rm -r /sys/block/dm-0',
      blockdev: `[ "$*" = "--setrw /dev/${disk}" ] && echo 0 >/sys/block/${disk}/ro &&
rm ${volume} && mknod ${volume} b 7 ${minors[0]}`,
    };
    for (const [name, text] of Object.entries(programs)) {
      await write(node, `/usr/local/sbin/${name}`, `#!/bin/sh\n${text}\n`);
    }
  }

  /** The kernel has seen the volume of a secondary: it refuses each write until it is told. */
  async protect(node: ClusterNode): Promise<void> {
    const at = node.number - 1;
    const swap = `rm ${volume} && mknod ${volume} b 7 ${this.#sites[at]!.minors[1]}`;
    await done(node, `echo 1 >/sys/block/${disks[at]}/ro && ${swap}`);
  }

  /** As `kpartx -a` does for the active volume. */
  async mapPartition(node: ClusterNode): Promise<void> {
    await write(node, '/sys/block/dm-0/dm/uuid', 'part1-LVM-vg_svc1rootdisk\n');
    await write(node, '/sys/block/dm-0/dm/name', 'vg_svc1-rootdiskp1\n');
  }

  /** Commands that changed something at an array since the last call, in order. */
  sent(): readonly string[] {
    let log: readonly string[] = [];
    this.bench.change((state) => void (log = state.log.splice(0)));
    return log.filter((line) => !line.includes(': show'));
  }

  /** The first site is no more: its node, its array, and the links between the arrays. */
  async loseFirst(): Promise<void> {
    await this.#cluster.node('node1').powerOff();
    await this.#doors[0]!.close();
    this.bench.change((state) => setLinks(state, 'down'));
  }

  async bringFirstBack(): Promise<void> {
    const node = this.#cluster.node('node1');
    await this.#openDoor(0);
    this.bench.change((state) => setLinks(state, 'up'));
    await node.powerOn();
    await this.#lvm.plug(node);
    await this.#plug(node);
    await this.protect(node);
  }
}
