/**
 * Two sites with an array each, which replicate one volume: node1 sees that of the first, node2
 * that of the second. What has gone over is in the other image, and nothing else.
 */

import {chmodSync, copyFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {Bench, type Door} from '../../emulators/threepar/bench.ts';
import {Proxy, type Rule} from '../../emulators/threepar/proxy.ts';
import {setLinks} from '../../emulators/threepar/state.ts';
import type {CommandResult} from '../harness/command.ts';
import {must} from '../harness/command.ts';
import {freezer} from '../harness/freezer.ts';
import {projectRoot} from '../harness/node.ts';
import {waitFor} from '../harness/wait-for.ts';
import {Lvm} from './lvm.ts';
import type {Pair} from './pair.ts';

export const service = 'svc1.opensvc.com';
export const arrays = ['hp3par1.opensvc.com', 'hp3par2.opensvc.com'] as const;
const addresses = ['10.50.0.31', '10.50.0.32'] as const;
const mountPoint = `/srv/${service}`;

const serviceFile = `[DEFAULT]
nodes = node1 node2
monitor = 2s
[vg#1]
vgname = vg_svc1
[fs#1]
type = ext4
dev = /dev/mapper/vg_svc1-rootdisk
mnt = ${mountPoint}
[app#1]
script = svc1
start = yes
stop = yes
check = yes
timeout = 10s
[sync#1]
type = hp3par
mode = async
array@node1 = ${arrays[0]}
array@node2 = ${arrays[1]}
rcg@node1 = MYRCG
rcg@node2 = MYRCG.r12345
sync_max_delay = 5
`;

/** Says in the file system where it was started, so that a copy tells how old it is. */
const launcher = `#!/bin/sh
case $1 in
start) hostname >>${mountPoint}/log && sync -f ${mountPoint}/log && touch /run/svc1 ;;
stop) rm /run/svc1 ;;
status) [ -e /run/svc1 ] || exit 3 ;;
esac
`;

export const uuidOf = (node: string): string => `3b2c325d-4321-${node}`;

export class Sites {
  readonly pair: Pair;
  readonly bench: Bench;
  readonly #lvm: Lvm;
  readonly #devices = new Map<string, string>();
  readonly #doors: Door[] = [];

  private constructor(pair: Pair, bench: Bench, lvm: Lvm) {
    this.pair = pair;
    this.bench = bench;
    this.#lvm = lvm;
  }

  /** A namespace in the network of both nodes, for what is none. */
  get middle(): string {
    return this.pair.cluster.network.namespaceOf('sw');
  }

  /** `members`: the line of [DEFAULT] that says on which site the service may run. */
  static async build(pair: Pair, members = 'nodes = node1 node2'): Promise<Sites> {
    const text = serviceFile.replace('nodes = node1 node2', members);
    const {shared, nodes} = pair.cluster;
    const images = [join(shared, 'site1.img'), join(shared, 'site2.img')] as const;
    await must(['truncate', '-s', '16M', images[0]]);
    await must(['mkfs.ext4', '-qF', images[0]]);
    copyFileSync(...images);
    for (const image of images) chmodSync(image, 0o666);
    const bench = new Bench({names: arrays, images}, shared);
    const sites = new Sites(pair, bench, await Lvm.install(pair.cluster, 'vg_svc1'));
    sites.#lvm.set({tags: [], volumes: ['rootdisk']});
    for (const [at, node] of nodes.entries()) {
      const attach = ['losetup', '--find', '--show', '--direct-io=on', images[at]!];
      sites.#devices.set(node.name, (await must(attach)).trim());
      node.configure({[`${service}.conf`]: text, [`${service}.d/svc1`]: launcher});
      await sites.plug(node.name);
    }
    return sites;
  }

  /** After each power-on. */
  async plug(name: string): Promise<void> {
    const minor = this.#devices.get(name)!.replace('/dev/loop', '');
    const lines = [
      'set -e',
      `mknod /dev/mapper/vg_svc1-rootdisk b 7 ${minor}`,
      'mount -t tmpfs none /srv',
      'mkdir /run/bin',
      `ln -s ${join(projectRoot, 'bin/ha')} /run/bin/${service}`,
    ];
    await this.pair.node(name).must(['sh', '-c', lines.join('\n')]);
  }

  /** An sshd before each array, whose host key both nodes have pinned. */
  async openBySsh(): Promise<void> {
    const sections: string[] = [];
    for (const at of [0, 1] as const) {
      const {hostKey} = await this.openDoor(at);
      const way = `manager = ${addresses[at]}\nusername = root\nkey = ${this.bench.keyFile}\n`;
      sections.push(`[array#${arrays[at]}]\ntype = hp3par\n${way}hostkey = ${hostKey}\n`);
    }
    this.configure(sections.join(''));
  }

  async openDoor(at: 0 | 1): Promise<Door> {
    const address = addresses[at];
    await this.addAddress(address);
    const door = await this.bench.open(arrays[at], {at: {address, namespace: this.middle}});
    this.#adopt(door.pid);
    this.#doors[at] = door;
    return door;
  }

  /**
   * The sweep of the run ends the process, and what it starts from now on. Otherwise an array could
   * still write its state while the folder of the run is removed.
   */
  #adopt(pid: number): void {
    writeFileSync(freezer(this.middle).procsFile, String(pid));
  }

  addAddress(address: string): Promise<string> {
    return must(['ip', '-n', this.middle, 'addr', 'replace', `${address}/24`, 'dev', 'br0']);
  }

  /** `ha proxy` where both nodes reach it, and no other way to the arrays. */
  async openByProxy(rules: readonly Rule[]): Promise<Proxy> {
    const address = '10.50.0.40';
    await this.addAddress(address);
    const proxy = await Proxy.start(this.bench, {rules, at: {address, namespace: this.middle}});
    this.#adopt(proxy.pid);
    const way = `method = proxy\nmanager = ${address}\nca_file = ${proxy.folder}/server.crt\n`;
    const uuids = this.pair.cluster.nodes.map(({name}) => `uuid@${name} = ${uuidOf(name)}\n`);
    const sections = arrays.map(
      (name) => `[array#${name}]\ntype = hp3par\n${way}${uuids.join('')}`,
    );
    this.configure(sections.join(''));
    return proxy;
  }

  /** Sections for cluster.conf on both nodes. */
  configure(sections: string): void {
    const text = `${this.pair.files()['cluster.conf']}${sections}`;
    for (const node of this.pair.cluster.nodes) node.configure({'cluster.conf': text});
  }

  /** The first site is no more: its node, its array, and the links between the arrays. */
  async loseFirst(): Promise<void> {
    await this.pair.powerOff('node1');
    await this.#doors[0]!.close();
    this.bench.change((state) => setLinks(state, 'down'));
  }

  async bringFirstBack(): Promise<void> {
    await this.openDoor(0);
    this.bench.change((state) => setLinks(state, 'up'));
    await this.pair.node('node1').powerOn();
    await this.#lvm.plug(this.pair.node('node1'));
    await this.plug('node1');
  }

  /** `svc1.opensvc.com WORDS` on that node. */
  run(name: string, ...words: readonly string[]): Promise<CommandResult> {
    return this.pair.node(name).exec([`/run/bin/${service}`, ...words], {deadlineMs: 60_000});
  }

  async untilState(name: string, state: string): Promise<void> {
    await waitFor(`${service} is ${state} on ${name}`, async () => {
      const seen = (await this.pair.status(name)).stateOf(service, name);
      if (seen !== state) throw new Error(`it is ${seen}`);
      return true;
    });
  }

  /** Where it was started so far, as the copy that is mounted there has it. */
  async started(name: string): Promise<string> {
    const text = await this.pair.node(name).must(['cat', `${mountPoint}/log`]);
    return text.trim().replaceAll('\n', ' ');
  }
}
