/** Two nodes with one product, its address, and a client: what the comparison does to them. */

import {readFileSync} from 'node:fs';
import {isIPv6} from 'node:net';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {startCluster, type Cluster} from '../../cluster/harness/cluster.ts';
import {must, runCommand} from '../../cluster/harness/command.ts';
import type {ClusterNode, NodeProcess} from '../../cluster/harness/node.ts';
import {clusterObstacle} from '../../cluster/harness/obstacle.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {childrenOf} from '../daemon-bench.ts';
import {Client, nowMs, port, type Silence} from './client.ts';
import {keepalived, understudy, type Product} from './products.ts';

export const addresses = {IPv4: '10.50.0.100', IPv6: 'fd00:50::100'} as const;
const names = ['node1', 'node2'];
const clientNumber = 77;

export class Site {
  readonly product: Product;
  readonly address: string;
  /** That of the client. */
  readonly namespace: string;
  readonly #cluster: Cluster;
  readonly #daemons = new Map<string, NodeProcess>();
  /** By node, the processes that it had before the product started. */
  readonly #others = new Map<string, readonly number[]>();
  readonly #client: Client;
  #owner = '';

  constructor(cluster: Cluster, product: Product, address: string) {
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
    await Promise.all(nodes.map((node) => this.#start(node)));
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

  async switchOver(): Promise<Silence> {
    const from = this.active;
    const silence = await this.#move(this.product.leave);
    this.product.admit(from);
    return silence;
  }

  /** Boots the node that is off, and waits until a takeover is possible. */
  async recover(): Promise<void> {
    const {nodes} = this.#cluster;
    for (const node of nodes.filter(({isOn}) => !isOn)) {
      await this.#boot(node);
      await this.#start(node);
    }
    await Promise.all(
      nodes.map((node) => this.product.untilReady(node, this.#daemons.get(node.name)!)),
    );
  }

  /** All processes of the product on the active node. */
  pids(): readonly number[] {
    const {active} = this;
    const others = [...this.#others.get(active.name)!, ...active.pidsOf('nsenter')];
    const own = new Set(pidsOn(active).filter((pid) => !others.includes(pid)));
    for (const pid of own) for (const child of childrenOf(pid)) own.add(child);
    return [...own];
  }

  /** Adds a host beside the client, and returns its namespace. */
  async plug(name: string, number: number): Promise<string> {
    await this.#cluster.network.plug(name, number);
    return this.#cluster.network.namespaceOf(name);
  }

  /** What the daemons have printed. */
  logs(): string {
    return [...this.#daemons].map(([name, one]) => `${name}:\n${one.output()}`).join('\n');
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
    this.product.configure(node, this.address);
    this.#others.set(node.name, pidsOn(node));
  }

  async #start(node: ClusterNode): Promise<void> {
    this.#daemons.set(node.name, await node.start(this.product.command, 'daemon'));
  }
}

function pidsOn(node: ClusterNode): readonly number[] {
  return readFileSync(node.processesFile, 'utf8').split('\n').map(Number).filter(Boolean);
}

async function addIPv6(namespace: string, number: number): Promise<void> {
  const add = (network: string): string => `address add ${network}::${number}/64 dev eth0 nodad\n`;
  await must(['ip', '-n', namespace, '-batch', '-'], {input: add('fe80') + add('fd00:50')});
}

/** As `2.2.7`. */
export async function keepalivedVersion(): Promise<string> {
  const {stderr} = await runCommand(['keepalived', '--version']);
  return /v([\d.]+)/.exec(stderr)?.[1] ?? 'of an unknown version';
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
    for (const product of [understudy, keepalived]) {
      const cluster = await startCluster({disk: 'none'});
      clusters.push(cluster);
      await cluster.network.plug('client', clientNumber);
      if (isIPv6(address)) await addIPv6(cluster.network.namespaceOf('client'), clientNumber);
      sites.push(new Site(cluster, product, address));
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
