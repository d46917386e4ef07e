/**
 * A machine of a recipe: a node of the harness with a disk of its own, on which its files survive a
 * power cut, and with the disks that all machines see. When its power goes, nothing that was still
 * in a cache reaches a disk.
 */

import {mkdirSync, truncateSync, writeFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must, type CommandResult} from '../../cluster/harness/command.ts';
import {openPath, type OwnPath} from '../../cluster/harness/disk.ts';
import {projectRoot, type ClusterNode} from '../../cluster/harness/node.ts';
import {hiding, lackedPrograms} from './bare.ts';
import {programs} from './programs.ts';

/** Opens a disk of that node at each boot. `name` is unique in the run. */
type OpenDisk = (node: ClusterNode, name: string) => Promise<OwnPath>;
/** Name below /dev -> size in MiB of a disk that all machines see, or a disk of each machine. */
export type Disks = Readonly<Record<string, number | OpenDisk>>;

/** Adds hardware to a machine that has just got its power. The result removes it again. */
export type Equip = (machine: Machine) => Promise<() => void>;

interface Equipment {
  /** Name below /dev -> file of the host with its contents, or how to open it. */
  readonly images: Readonly<Record<string, string | OpenDisk>>;
  readonly setup: readonly string[];
  /** The programs of the host that it lacks. */
  readonly lacked: readonly string[];
  readonly equip: Equip | undefined;
}

interface Software {
  /** Lines of sh at each boot, before the units start. */
  readonly setup?: readonly string[] | undefined;
  /** What is installed on that machine. With `BARE=1` it has no other programs, if there is any. */
  readonly packages?: (name: string) => readonly string[];
  readonly equip?: Equip | undefined;
}

const mebibyte = 1_024 * 1_024;
const ownDisk = '/dev/vda';
const ownDiskMebibytes = 2_048;
/** Folders that a machine keeps. At first they are those of the host, where the programs are. */
const kept = ['etc', 'root', 'srv', 'usr/local', 'var/lib', 'var/log'];
/** A package that has to make a database takes its time. */
const typedMs = 180_000;
const typed = {deadlineMs: typedMs, isTyped: true};

/** Without `--norc`, a bash whose input is a socket reads the .bashrc of whoever runs the tests. */
const inShell = (commands: string): readonly string[] => [
  'bash',
  '--norc',
  '-ec',
  `PATH=${programs.path}:$PATH\n${commands}`,
];

export class Machine {
  readonly node: ClusterNode;
  readonly #images: Equipment['images'];
  readonly #directory: string;
  readonly #hosts: string;
  readonly #setup: readonly string[];
  readonly #lacked: readonly string[];
  readonly #equip: Equip | undefined;
  #unequip: (() => void) | undefined;
  #paths: OwnPath[] = [];
  #boots = 0;

  private constructor(cluster: Cluster, node: ClusterNode, equipment: Equipment) {
    const {images, setup, lacked, equip} = equipment;
    this.#equip = equip;
    this.node = node;
    this.#images = images;
    this.#setup = setup;
    this.#lacked = lacked;
    this.#directory = dirname(cluster.shared);
    this.#hosts = cluster.nodes.map(({name, number}) => `10.50.0.${number} ${name}\n`).join('');
  }

  /** All nodes as machines on which nothing of ours was typed yet. */
  static async install(
    cluster: Cluster,
    disks: Disks,
    {setup = [], packages, equip}: Software = {},
  ): Promise<readonly Machine[]> {
    const folder = join(cluster.shared, 'disks');
    mkdirSync(folder);
    const imageOf = (name: string, mebibytes: number): string => {
      const path = join(folder, name.replaceAll('/', '_'));
      writeFileSync(path, '');
      truncateSync(path, mebibytes * mebibyte);
      return path;
    };
    const shared = Object.entries(disks).map(([name, disk]) => [
      name,
      typeof disk === 'number' ? imageOf(name, disk) : disk,
    ]);
    const machines: Machine[] = [];
    for (const node of cluster.nodes) {
      const own = imageOf(node.name, ownDiskMebibytes);
      await must(['mkfs.ext4', '-qF', own]);
      const images = {[ownDisk]: own, ...Object.fromEntries(shared)};
      const names = process.env['BARE'] === '1' ? (packages?.(node.name) ?? []) : [];
      const lacked = names.length === 0 ? [] : await lackedPrograms(names);
      const machine = new Machine(cluster, node, {images, setup, lacked, equip});
      await machine.#boot();
      machines.push(machine);
    }
    return machines;
  }

  get name(): string {
    return this.node.name;
  }

  /** Types commands into a shell of root. The first that fails is a failure of the test. */
  async type(commands: string): Promise<string> {
    const output = await this.node.must(inShell(commands), typed);
    // What an operator typed was on the disk long before the power goes.
    await this.node.must(['sync', '-f', '/run/vda']);
    return output;
  }

  /** Runs a command that may fail. */
  attempt(command: string): Promise<CommandResult> {
    return this.node.exec(inShell(command), typed);
  }

  /** Leaves no room on its own disk, until the result is called. */
  async fillDisk(): Promise<() => Promise<unknown>> {
    const fill = `free=$(df -B1 --output=avail /run/vda | tail -1)
      fallocate -l $((free - 1000000)) /run/vda/filler
      ! cat /dev/zero >>/run/vda/filler`;
    await this.node.must(['sh', '-ec', fill], {deadlineMs: typedMs});
    return () => this.type('rm /run/vda/filler');
  }

  /** Pulls the plug. */
  async powerOff(): Promise<void> {
    await this.node.freeze();
    for (const path of this.#paths) path.fail();
    await this.node.powerOff();
  }

  /** It boots, and starts what is enabled. */
  async powerOn(): Promise<void> {
    this.#unequip?.();
    for (const path of this.#paths) await path.close();
    this.#paths = [];
    await this.node.powerOn();
    await this.#boot();
  }

  async #boot(): Promise<void> {
    this.#boots += 1;
    this.#unequip = await this.#equip?.(this);
    const makeDisks: string[] = [];
    for (const [index, [name, image]] of Object.entries(this.#images).entries()) {
      const unique = `${this.name}-${this.#boots}-${index}`;
      const path =
        typeof image === 'string'
          ? await openPath(this.#directory, unique, image)
          : await image(this.node, unique);
      this.#paths.push(path);
      const minor = path.device.replace('/dev/loop', '');
      makeDisks.push(`mkdir -p ${dirname(name)}; mknod ${name} b 7 ${minor}`);
    }
    const script = [
      ...makeDisks,
      `umount /etc/ha /etc /var/lib/ha /var/lib`,
      `mkdir /run/vda; mount ${ownDisk} /run/vda`,
      `for folder in ${kept.join(' ')}; do`,
      '  own=/run/vda/$folder',
      '  mkdir -p $own/files $own/work',
      '  layers=lowerdir=/$folder,upperdir=$own/files,workdir=$own/work',
      '  mount -t overlay -o $layers none /$folder',
      'done',
      ...(this.#boots === 1 ? ['rm -rf /etc/ha /var/lib/ha', 'mkdir /etc/ha'] : []),
      'mount -t tmpfs none /dev/shm',
      'cat >/etc/hosts',
      // For the scripts of a service, which have the PATH of the daemon.
      `ln -sf ${projectRoot}/bin/ha /usr/local/bin/ha`,
      ...(this.#lacked.length === 0 ? [] : hiding(this.#lacked)),
      `ln -s ${join(this.node.directory, 'logs')} /run/logs`,
      ...programs.install(join(this.node.directory, 'logs')),
      ...this.#setup,
      `${programs.path}/systemctl boot`,
    ].join('\n');
    const input = `127.0.0.1 localhost\n${this.#hosts}`;
    await this.node.must(['sh', '-ec', script], {input, deadlineMs: typedMs});
  }
}
