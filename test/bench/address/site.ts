/** Two nodes with one product, its address, and a client: what the comparison does to them. */

import {isIPv6} from 'node:net';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {startCluster, type Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {clusterObstacle} from '../../cluster/harness/obstacle.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {keepalivedForAddress} from '../products/keepalived.ts';
import {until, type Installed, type Product} from '../products/product.ts';
import {understudyForAddress} from '../products/understudy.ts';
import {Client, nowMs, port, type Silence} from './client.ts';

export const addresses = {IPv4: '10.50.0.100', IPv6: 'fd00:50::100'} as const;
const names = ['node1', 'node2'];
const clientNumber = 77;

export class Site {
  readonly product: Product;
  readonly address: string;
  /** That of the client. */
  readonly namespace: string;
  readonly #cluster: Cluster;
  readonly #installed: Installed;
  readonly #client: Client;
  #owner = '';

  constructor(cluster: Cluster, product: Product, installed: Installed, address: string) {
    this.#installed = installed;
    this.#cluster = cluster;
    this.product = product;
    this.address = address;
    this.namespace = cluster.network.namespaceOf('client');
    this.#client = new Client(this.namespace, address);
  }

  get nodes(): readonly ClusterNode[] {
    return this.#cluster.nodes;
  }

  get active(): ClusterNode {
    return this.#cluster.node(this.#owner);
  }

  /** Both nodes boot. From the start of their daemons to the first answer, ms. */
  async coldStart(): Promise<number> {
    const {nodes, network} = this.#cluster;
    // The cables first: otherwise one node could still act on the silence of the other.
    await Promise.all(nodes.map(({name}) => network.cut(name)));
    await Promise.all(nodes.map((node) => node.powerOff()));
    // A node that is off keeps its addresses until it boots, so the polls begin after that.
    await Promise.all(nodes.map((node) => this.#boot(node)));
    await this.#client.poll();
    const beganMs = nowMs();
    await Promise.all(nodes.map((node) => this.#installed.start(node)));
    const {node, firstMs} = await this.#client.silenceUntil(names);
    this.#owner = node;
    return firstMs - beganMs;
  }

  /** The active node loses its power, at a random moment between two of its heartbeats. */
  crash(): Promise<Silence> {
    return this.#move(async (node) => {
      await delay(Math.random() * this.product.beatMs);
      // The cables first: the kernel of a killed process would still close its connections.
      await this.#cluster.network.cut(node.name);
      await node.powerOff();
    });
  }

  switchOver(): Promise<Silence> {
    const to = this.nodes.find((node) => node !== this.active)!;
    return this.#move((from) => this.#installed.move(from, to));
  }

  /** Boots the node that is off, and waits until a takeover is possible. */
  async recover(): Promise<void> {
    const {nodes} = this.#cluster;
    for (const node of nodes.filter(({isOn}) => !isOn)) {
      await this.#boot(node);
      await this.#installed.start(node);
    }
    await until('a takeover is possible', this.#installed.active);
    // keepalived does not say when it has heard the master. Until then its own start counts.
    await delay(this.product.beatMs);
  }

  /** Adds a host beside the client, and returns its namespace. */
  async plug(name: string, number: number): Promise<string> {
    await this.#cluster.network.plug(name, number);
    return this.#cluster.network.namespaceOf(name);
  }

  /** What the daemons have printed. */
  logs(): string {
    return this.nodes.flatMap((node) => node.logs().map(({text}) => text)).join('\n');
  }

  close(): void {
    this.#client.close();
  }

  async #move(cause: (active: ClusterNode) => Promise<unknown>): Promise<Silence> {
    await this.#client.poll();
    await this.#client.answerOf([this.#owner]);
    const others = names.filter((name) => name !== this.#owner);
    const [silence] = await Promise.all([this.#client.silenceUntil(others), cause(this.active)]);
    this.#owner = silence.node;
    return silence;
  }

  async #boot(node: ClusterNode): Promise<void> {
    const namespace = this.#cluster.network.namespaceOf(node.name);
    // Or it would answer for the address that it had, between its carrier and its boot.
    await must(['ip', '-n', namespace, 'address', 'flush', 'dev', 'eth0']);
    await node.powerOn();
    if (isIPv6(this.address)) await addIPv6(namespace, node.number);
    const program = join(import.meta.dirname, 'server-process.ts');
    const server = await node.start(['node', program, String(port)], 'server');
    await waitFor(`the server on ${node.name}`, () => server.output().includes('listens'));
  }
}

async function addIPv6(namespace: string, number: number): Promise<void> {
  const add = (network: string): string => `address add ${network}::${number}/64 dev eth0 nodad\n`;
  await must(['ip', '-n', namespace, '-batch', '-'], {input: add('fe80') + add('fd00:50')});
}

/** Says so if the comparison can not run here. */
export function canCompare(): boolean {
  const obstacle = clusterObstacle();
  if (obstacle !== null) process.stderr.write(`bench: nothing was compared: ${obstacle}\n`);
  return obstacle === null;
}

export const recoverAll = (sites: readonly Site[]): Promise<unknown> =>
  Promise.all(sites.map((site) => site.recover()));

/** A site of each product, on a switch of its own, and ready. They are gone when this ends. */
export async function withSites<Value>(
  address: string,
  work: (sites: readonly Site[]) => Promise<Value>,
): Promise<Value> {
  const clusters: Cluster[] = [];
  const sites: Site[] = [];
  try {
    for (const product of [understudyForAddress(address), keepalivedForAddress(address)]) {
      const cluster = await startCluster(product.hardware);
      clusters.push(cluster);
      await cluster.network.plug('client', clientNumber);
      if (isIPv6(address)) await addIPv6(cluster.network.namespaceOf('client'), clientNumber);
      sites.push(new Site(cluster, product, await product.install(cluster), address));
    }
    for (const site of sites) await site.coldStart();
    await recoverAll(sites);
    return await work(sites);
  } catch (error) {
    for (const site of sites) process.stderr.write(`${site.logs().slice(-4_000)}\n`);
    throw error;
  } finally {
    for (const site of sites) site.close();
    for (const cluster of clusters) {
      for (const {lengthMs} of await cluster.close()) {
        process.stderr.write(`bench: the machine stood still for ${lengthMs} ms meanwhile\n`);
      }
    }
  }
}
