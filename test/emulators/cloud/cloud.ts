/**
 * A small cloud around a cluster of the harness: one address that its router sends to one machine,
 * the power of the machines, and an API for both. Its state is in the process of the test. Each
 * node reaches the API on its own loopback, so a split of the nodes does not cut them off from it.
 */

import {once} from 'node:events';
import {createServer, type IncomingMessage, type Server, type ServerResponse} from 'node:http';
import {join} from 'node:path';
import {text} from 'node:stream/consumers';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must, runCommand} from '../../cluster/harness/command.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Answer, Dialect, Refusal, Request, World} from './dialect.ts';
import {hetzner} from './hetzner.ts';

const port = 8800;
export const origin = `http://127.0.0.1:${port}`;
/** Outside of the networks of the nodes, so that only the router can deliver it. */
export const cloudAddress = '203.0.113.9';
/** The only credential that the API accepts. hcloud demands 64 characters. */
export const cloudToken = 'only0for0the0mock'.padEnd(64, '7');
const router = '10.50.0.254';

/**
 * - outage, throttle, refuse: each request gets the provider's error for that
 * - silent: no request gets an answer, or has an effect
 * - late: a change is confirmed at once, but made only by `deliver`
 */
export type Mode = 'well' | 'silent' | 'late' | Refusal;

export interface CloudOptions {
  /** Default: Hetzner. */
  readonly dialect?: Dialect;
  /** Carries out an order to the power of a machine. Default: the node is switched. */
  readonly setPower?: (node: string, isOn: boolean) => Promise<void>;
}

export class Cloud {
  /** Each request that has arrived, as `node1 GET /v1/servers`. */
  readonly requests: string[] = [];
  /** The node that has ordered each change of the route, in the order of arrival. */
  readonly claims: string[] = [];
  readonly #cluster: Cluster;
  readonly #options: CloudOptions;
  readonly #modes = new Map<string, Mode>();
  readonly #servers: Server[] = [];
  readonly #late: (() => void)[] = [];
  readonly #faults: unknown[] = [];
  #holder: number | null = null;
  #changes: Promise<unknown> = Promise.resolve();

  private constructor(cluster: Cluster, options: CloudOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /** Close it, also after a failure. */
  static async start(cluster: Cluster, options: CloudOptions = {}): Promise<Cloud> {
    const cloud = new Cloud(cluster, options);
    await must(cloud.#onRouter('ip', 'addr', 'add', `${router}/24`, 'dev', 'br0'));
    for (const {name} of cluster.nodes) {
      const server = createServer((request, response) => {
        cloud.#serve(name, request, response).catch(() => response.destroy());
      });
      cloud.#servers.push(server);
      await once(server.listen(cloud.#socketOf(name)).unref(), 'listening');
      await cloud.attach(name);
    }
    return cloud;
  }

  /** Lets a node reach the API. Call it again after each boot that the test itself orders. */
  async attach(name: string): Promise<void> {
    const node = this.#cluster.node(name);
    const listen = `TCP-LISTEN:${port},bind=127.0.0.1,fork,reuseaddr`;
    await node.start(['socat', listen, `UNIX-CONNECT:${this.#socketOf(name)}`], 'cloud');
    await waitFor(`${name} reaches the API`, async () =>
      (await node.must(['ss', '-Hltn'])).includes(`:${port} `),
    );
  }

  /** The node that the address is routed to. */
  get holder(): string | null {
    return this.#holder === null ? null : this.#nameOf(this.#holder);
  }

  /** How the API treats these nodes. Without a name: all. */
  setMode(mode: Mode, ...names: readonly string[]): void {
    for (const {name} of this.#cluster.nodes) {
      if (names.length === 0 || names.includes(name)) this.#modes.set(name, mode);
    }
  }

  /** Makes the changes that were confirmed in the mode `late`. Returns their number. */
  deliver(): number {
    return this.#late.splice(0).map((change) => change()).length;
  }

  /** As somebody does in the provider's console. */
  point(name: string | null): void {
    this.#point(name === null ? null : this.#cluster.node(name).number);
  }

  /** What a client behind the router reads from that port of the address. Empty if nothing. */
  async fetch(clientPort: number): Promise<string> {
    await this.#changes;
    const from = `TCP:${cloudAddress}:${clientPort},connect-timeout=1`;
    return (await runCommand(this.#onRouter('socat', '-T2', '-u', from, '-'))).stdout.trim();
  }

  /** Throws if a change of the route or of the power has failed. */
  async close(): Promise<void> {
    for (const server of this.#servers) server.close().closeAllConnections();
    await this.#changes;
    if (this.#faults.length > 0) throw new Error(`the cloud: ${this.#faults.join('; ')}`);
  }

  async #serve(node: string, incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const {method = '', url = '', rawHeaders} = incoming;
    const body = await text(incoming);
    const request = {method, url: new URL(url, origin), body, whole: rawHeaders.join() + body};
    this.requests.push(`${node} ${method} ${url}`);
    const mode = this.#modes.get(node) ?? 'well';
    if (mode === 'silent') return;
    const [status, content] = this.#answer(node, mode, request);
    const isText = typeof content === 'string';
    response.writeHead(status, {
      'Content-Type': isText ? 'text/xml' : 'application/json',
      // OpenStack hands out its token in this header.
      'X-Subject-Token': cloudToken,
    });
    response.end(isText ? content : JSON.stringify(content));
  }

  #answer(node: string, mode: Exclude<Mode, 'silent'>, request: Request): Answer {
    const {dialect = hetzner} = this.#options;
    if (mode === 'outage' || mode === 'throttle') return dialect.refusals[mode];
    const isKnown = mode !== 'refuse' && request.whole.includes(cloudToken);
    if (!isKnown && dialect.isOpen?.(request) !== true) return dialect.refusals.refuse;
    const make = (change: () => void): void =>
      void (mode === 'late' ? this.#late.push(change) : change());
    const world: World = {
      address: cloudAddress,
      origin,
      machines: this.#cluster.nodes.map(({number}) => number),
      holder: () => this.#holder,
      point: (to) => {
        this.claims.push(node);
        make(() => this.#point(to));
      },
      isOn: (machine) => this.#cluster.node(this.#nameOf(machine)).isOn,
      setPower: (machine, isOn) => make(() => this.#change(() => this.#setPower(machine, isOn))),
    };
    return dialect.answer(request, world) ?? [404, {error: {message: 'the mock does not know it'}}];
  }

  #point(to: number | null): void {
    this.#holder = to;
    const route =
      to === null ? ['blackhole', cloudAddress] : [cloudAddress, 'via', `10.50.0.${to}`];
    this.#change(() => must(this.#onRouter('ip', 'route', 'replace', ...route)));
  }

  async #setPower(machine: number, isOn: boolean): Promise<void> {
    const node = this.#cluster.node(this.#nameOf(machine));
    if (node.isOn === isOn) return;
    if (this.#options.setPower) await this.#options.setPower(node.name, isOn);
    else await (isOn ? node.powerOn() : node.powerOff());
    if (node.isOn) await this.attach(node.name);
  }

  #change(work: () => Promise<unknown>): void {
    this.#changes = this.#changes.then(work).catch((fault: unknown) => this.#faults.push(fault));
  }

  #nameOf(machine: number): string {
    return this.#cluster.nodes[machine - 1]!.name;
  }

  #socketOf(node: string): string {
    return join(this.#cluster.shared, `cloud-${node}`);
  }

  #onRouter(...argv: readonly string[]): readonly string[] {
    return ['ip', 'netns', 'exec', this.#cluster.network.namespaceOf('sw'), ...argv];
  }
}

/** Runs `body` with a cloud around the cluster. */
export async function withCloud(
  cluster: Cluster,
  options: CloudOptions,
  body: (cloud: Cloud) => Promise<void>,
): Promise<void> {
  const cloud = await Cloud.start(cluster, options);
  try {
    await body(cloud);
  } finally {
    await cloud.close();
  }
}
