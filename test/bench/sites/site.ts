/** A product on machines of its own, which boot again after a reset, as real ones do. */

import {existsSync, readFileSync, writeFileSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';
import {startCluster, type Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {readyMs} from '../../recipes/kit/ready.ts';
import {until, type Installed, type Product} from '../products/product.ts';
import {startsFile} from '../products/web.ts';
import type {Client, Plug} from './clients.ts';

/** From a power cut or a reset until the machine starts its programs. */
export const bootMs = 20_000;
/** The same on a timed site, where no figure includes the boot. */
const quickBootMs = 5_000;
/** The stations that store leases: our witness, and the members of Patroni's etcd. */
const witnessNodes = ['witness', 'etcd1', 'etcd2', 'etcd3'];

export interface Entrant {
  readonly product: Product;
  readonly plug: Plug;
}

export class Site {
  readonly product: Product;
  readonly cluster: Cluster;
  /** The node that transient faults strike. */
  readonly first: ClusterNode;
  /** The other node was shut down. */
  isAlone = false;
  resets = 0;
  readonly #plug: Plug;
  readonly #isTimed: boolean;
  readonly #notes: string[] = [];
  readonly #meantOff = new Set<ClusterNode>();
  readonly #end = new AbortController();
  #installed: Installed | undefined;
  #attended: Promise<unknown> = Promise.resolve();
  #connect: (() => Client) | undefined;

  private constructor(cluster: Cluster, {product, plug}: Entrant, isTimed: boolean) {
    this.cluster = cluster;
    this.product = product;
    this.first = cluster.node('node1');
    this.#plug = plug;
    this.#isTimed = isTimed;
  }

  /** A timed site keeps its state on the real disk. The others have one that can be filled. */
  static async build(entrant: Entrant, isTimed: boolean): Promise<Site> {
    const cluster = await startCluster({...entrant.product.hardware, smallState: !isTimed});
    return new Site(cluster, entrant, isTimed);
  }

  get installed(): Installed {
    if (this.#installed === undefined) throw new Error(`${this.product.name} is not installed`);
    return this.#installed;
  }

  /** Of the server, on all nodes. */
  get starts(): number {
    const file = startsFile(this.cluster);
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').length : 0;
  }

  async start(): Promise<void> {
    const {nodes} = this.cluster;
    this.#installed = await this.product.install(this.cluster);
    await Promise.all(nodes.map((node) => this.installed.start(node)));
    const attend = (node: ClusterNode): Promise<void> =>
      this.#attend(node).catch((error: unknown) => this.note(String(error)));
    this.#attended = Promise.all(nodes.map(attend));
  }

  note(text: string): void {
    this.#notes.push(`${new Date().toISOString()} ${text}`);
  }

  otherThan(node: ClusterNode): ClusterNode {
    return this.cluster.nodes.find((one) => one !== node)!;
  }

  /** One look. The last node only has to serve, and that is for the client to say. */
  active(): Promise<ClusterNode> {
    return this.isAlone ? Promise.resolve(this.first) : this.installed.active();
  }

  untilReady(): Promise<ClusterNode> {
    return until('a takeover is possible', () => this.active(), readyMs);
  }

  async untilOn(node: ClusterNode): Promise<void> {
    await until(`${node.name} has the service`, async () => (await this.active()) === node);
  }

  /** Switches the service over to that node, unless it already runs there. */
  async moveTo(node: ClusterNode): Promise<void> {
    const active = await this.untilReady();
    if (active === node) return;
    await this.installed.move(active, node);
    await this.untilOn(node);
  }

  async connect(): Promise<Client> {
    this.#connect ??= await this.#plug(this.cluster, await this.untilReady(), this.#isTimed);
    return this.#connect();
  }

  /** The cables go first: the kernel outlives the node, and would close its connections. */
  async powerOff(node: ClusterNode): Promise<void> {
    this.#meantOff.add(node);
    await node.freeze();
    await this.cluster.network.cut(node.name);
    await this.#powerOf(node).powerOff();
    await this.#silence(node);
  }

  /** It runs no process and sends no packet, but has its power and its carrier. */
  async hang(node: ClusterNode): Promise<void> {
    this.#meantOff.add(node);
    await node.freeze();
    await this.cluster.network.impair({from: node.name});
  }

  /** Lets a node that hangs continue, as a paused virtual machine does. */
  async resume(node: ClusterNode): Promise<void> {
    await this.cluster.network.unimpair();
    node.thaw();
    this.#meantOff.delete(node);
  }

  /** Separates the node from its peer and the arbiters. Clients and fencing still reach it. */
  async partition(node: ClusterNode): Promise<void> {
    const others = [this.otherThan(node).name, ...witnessNodes];
    const both = (other: string) => [
      {from: node.name, to: other},
      {from: other, to: node.name},
    ];
    await this.cluster.network.impair(...others.flatMap(both));
  }

  /** Boots a node that hangs, or that was fenced meanwhile. */
  async reset(node: ClusterNode): Promise<void> {
    await this.cluster.network.cut(node.name);
    if (node.isUp) await this.#powerOf(node).powerOff();
    await node.untilOff();
    await this.#silence(node);
    await this.cluster.network.heal();
    await this.boot(node);
  }

  async boot(node: ClusterNode): Promise<void> {
    await this.#powerOf(node).powerOn();
    this.#meantOff.delete(node);
    await this.installed.start(node);
  }

  /** Leaves what all programs have said in that file. */
  async close(log: string): Promise<void> {
    this.#end.abort();
    await this.#attended;
    const said = this.cluster.nodes.flatMap((node) =>
      node.logs().map(({name, text}) => `---- ${node.name} ${name}\n${text}`),
    );
    for (const {lengthMs} of await this.cluster.close()) this.note(`we stood for ${lengthMs} ms`);
    writeFileSync(log, [...this.#notes, ...said].join('\n'));
  }

  #powerOf(node: ClusterNode): Pick<ClusterNode, 'powerOn' | 'powerOff'> {
    return this.installed.machines?.find((one) => one.node === node) ?? node;
  }

  /** The kernel would answer for a node that is off, when its cables are plugged in again. */
  async #silence({name}: ClusterNode): Promise<void> {
    const {network} = this.cluster;
    const input = network.links.map((link) => `address flush dev eth${link}\n`).join('');
    await must(['ip', '-n', network.namespaceOf(name), '-batch', '-'], {input});
  }

  async #attend(node: ClusterNode): Promise<void> {
    const {signal} = this.#end;
    for (; !signal.aborted; await sleep(100)) {
      if (this.#meantOff.has(node) || node.isUp) continue;
      this.resets += 1;
      this.note(`${node.name} was reset`);
      await this.cluster.network.cut(node.name);
      await this.#silence(node);
      await node.untilOff();
      await sleep(this.#isTimed ? quickBootMs : bootMs, undefined, {signal});
      await this.boot(node);
    }
  }
}
