/**
 * A disk of DRBD on both nodes: the real drbdadm over emulated kernels, where the daemons find it.
 * The kernels call drbdadm inside of their node, as the module does, and that calls us.
 */

import {chmodSync, mkdirSync, writeFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {
  drbdClient,
  drbdConf,
  DrbdHosts,
  drbdNodes,
  type DrbdNode,
} from '../../emulators/drbd/host.ts';
import type {Kernels, Resource} from '../../emulators/drbd/kernel.ts';
import {Volume} from '../../emulators/drbd/volume.ts';
import type {Cluster} from '../harness/cluster.ts';
import {openPath, type OwnPath} from '../harness/disk.ts';
import type {ClusterNode} from '../harness/node.ts';

/** drbdadm ends its handlers after that. */
const handlerMsMax = 600_000;
/** As docs/reference/hooks.md has it, without the PATH of a real host. */
const handlers = 'fence-peer "ha hook drbd fence-peer";';
const net = 'fencing resource-and-stonith;';

export class DrbdDisks {
  readonly #cluster: Cluster;
  readonly #hosts: DrbdHosts;
  #volume: Volume | null = null;

  private constructor(cluster: Cluster, hosts: DrbdHosts) {
    this.#cluster = cluster;
    this.#hosts = hosts;
    hosts.kernels.helper = (name) => this.#fencePeer(cluster.node(name));
  }

  /** Nothing is set up yet, and no node has the module. */
  static async start(cluster: Cluster): Promise<DrbdDisks> {
    const {shared} = cluster;
    const hosts = await DrbdHosts.start(join(shared, 'drbd.sock'));
    const disks = new DrbdDisks(cluster, hosts);
    mkdirSync(join(shared, 'module', 'drbd'), {recursive: true});
    writeFileSync(join(shared, 'module', 'drbd', 'version'), '9.2.8\n');
    writeFileSync(join(shared, 'drbd.conf'), drbdConf({net, handlers}));
    writeFileSync(join(shared, 'drbd.pl'), drbdClient);
    chmodSync(join(shared, 'drbd.pl'), 0o755);
    return disks;
  }

  /** Without data. */
  static async install(cluster: Cluster): Promise<DrbdDisks> {
    const disks = await DrbdDisks.start(cluster);
    for (const node of cluster.nodes) await disks.boot(node);
    return disks;
  }

  get kernels(): Kernels {
    return this.#hosts.kernels;
  }

  /** As DRBD has it on that node now. */
  resourceOn(name: DrbdNode): Resource {
    const resource = this.kernels.resources.get(name);
    if (resource === undefined) throw new Error(`r0 is not set up on ${name}`);
    return resource;
  }

  /** The module is there, and nothing is set up. */
  async boot(node: ClusterNode): Promise<void> {
    const {shared} = this.#cluster;
    this.kernels.resources.delete(node.name);
    this.kernels.off.delete(node.name);
    const kernel = `exec ${shared}/drbd.pl ${shared}/drbd.sock ${node.name}`;
    const script = `set -e
mount --bind ${shared}/module /sys/module
cp ${shared}/drbd.conf /etc/drbd.conf
mkdir /run/drbd-module
printf '#!/bin/sh\\n${kernel} "$@"\\n' >/run/drbd-module/drbdsetup
printf '#!/bin/sh\\n${kernel} drbdmeta "$@"\\n' >/run/drbd-module/drbdmeta
chmod 755 /run/drbd-module/*
for program in drbdsetup drbdmeta; do
  mount --bind /run/drbd-module/$program /usr/sbin/$program
done`;
    await node.must(['sh', '-c', script]);
  }

  /** Gives each node a copy with data. */
  async fill(mebibytes: number): Promise<void> {
    const {shared} = this.#cluster;
    this.#volume = new Volume(this.kernels, mebibytes * 1_024 * 1_024);
    for (const name of drbdNodes) {
      await this.#volume.serve(name, `${shared}/drbd-${name}.img`, `${shared}/drbd-${name}.sock`);
    }
  }

  /** The device with the data, which a node has from its boot until its power goes. */
  async open(node: ClusterNode, name: string): Promise<OwnPath> {
    const {shared} = this.#cluster;
    await this.boot(node);
    const served = ['nbd', `socket=${shared}/drbd-${node.name}.sock`];
    const path = await openPath(dirname(shared), name, `${shared}/drbd-${node.name}.img`, served);
    const fail = (): void => {
      this.kernels.off.add(node.name);
      path.fail();
    };
    return {...path, fail};
  }

  async powerOff(node: ClusterNode): Promise<void> {
    this.kernels.off.add(node.name);
    await node.powerOff();
  }

  async end(): Promise<void> {
    this.#volume?.end();
    await this.#hosts.end();
  }

  async #fencePeer(node: ClusterNode): Promise<number> {
    const other = 1 - drbdNodes.indexOf(node.name as DrbdNode);
    const env = {DRBD_PEER_NODE_ID: String(other)};
    if (!node.isOn) return 1;
    const argv = ['drbdadm', 'fence-peer', 'r0'];
    const {code} = await node.exec(argv, {env, deadlineMs: handlerMsMax});
    return code ?? 1;
  }
}
