/**
 * Real daemons in a cluster of the harness, with one witnessed service. Times are short where the
 * product allows it, and never shorter than a dead time of 2 s: what is asserted is order and
 * outcome.
 */

import {randomBytes} from 'node:crypto';
import type {JournalRecord} from '../../../src/journal/types.ts';
import type {ReasonCode} from '../../../src/base/common/reasons.ts';
import type {CommandResult} from '../harness/command.ts';
import type {Cluster} from '../harness/cluster.ts';
import {clusterTest} from '../harness/cluster-test.ts';
import type {ClusterOptions} from '../harness/cluster.ts';
import {diskPath, type ClusterNode, type NodeProcess} from '../harness/node.ts';
import {waitFor} from '../harness/wait-for.ts';
import {
  doubleOwners,
  holdersOf,
  witnessedService,
  type ServiceBehaviour,
  type WitnessedService,
} from '../harness/witnessed-service.ts';
import {askStatus, type Status} from './status.ts';
import type {NodeState} from '../../../src/base/common/words.ts';

export const serviceName = 'web';

export interface PairOptions extends ClusterOptions {
  /** Default exclusive. */
  readonly serviceClass?: 'none' | 'address' | 'exclusive' | 'data';
  readonly behaviour?: ServiceBehaviour;
  /** A whole section [fence#NODE] per node; default: none. */
  readonly fence?: (node: string) => readonly string[];
  /** Further files of /etc/ha. */
  readonly extra?: Readonly<Record<string, string>>;
  /** Silence after which a node counts as gone. Default 2s. */
  readonly dead?: string;
  /** What a write to the disk may take. Its lease is 8 times that. Default 500ms. */
  readonly io?: string;
  /** Lines for `[cluster]` besides name, nodes, beat and dead. Default lease: long. */
  readonly settings?: readonly string[];
  /** Lines of further sections of cluster.conf. */
  readonly sections?: readonly string[];
  /** What a start or a stop may take. Default 10s. */
  readonly timeout?: string;
  /** On which nodes the service may run. Default: `nodes` has all of them. */
  readonly members?: readonly string[];
  /** Further lines of `[DEFAULT]` of the service. */
  readonly defaults?: readonly string[];
  /** Lines of further resources of the service. */
  readonly resources?: readonly string[];
}

/** A start that failed is not made again before a person has cleared it. */
export const untilCleared = ['failure_memory = 0'];

/** Most tests of storage have only a lease, so that the guard has to deal with their disks. */
export const acceptedRisk = ['[accept]', 'HA_CONF_CLASS_UNSAFE = The test has only a lease.'];
const isStorage = (line: string): boolean => /^\[(?:fs|disk|share|ocf)#/m.test(line);

/** A `secret.key` by chance, as `ha init` makes it: a sample is refused. */
export function makeSecret(): string {
  return `1 ${randomBytes(32).toString('hex')}\n`;
}

export class Pair {
  readonly cluster: Cluster;
  readonly service: WitnessedService;
  readonly #daemons = new Map<string, NodeProcess>();
  readonly #options: PairOptions;
  readonly #secret = makeSecret();

  constructor(cluster: Cluster, options: PairOptions) {
    this.cluster = cluster;
    this.#options = options;
    this.service = witnessedService(serviceName, cluster.shared, options.behaviour);
    for (const node of cluster.nodes) node.configure(this.files());
  }

  node(name: string): ClusterNode {
    return this.cluster.node(name);
  }

  /** What is in /etc/ha of every node. */
  files(): Readonly<Record<string, string>> {
    const names = this.cluster.nodes.map(({name}) => name).join(' ');
    const {settings = [], sections = [], serviceClass = 'exclusive'} = this.#options;
    const {timeout = '10s', resources = [], dead = '2s', defaults = []} = this.#options;
    const {io = '500ms'} = this.#options;
    const {disk, fence, extra, members = [`nodes = ${names}`]} = this.#options;
    const head = ['[cluster]', 'name = test', `nodes = ${names}`, 'beat = 400ms', `dead = ${dead}`];
    const links = this.cluster.network.links.flatMap((link) => [
      `[hb#${link + 1}]`,
      'type = multicast',
      `iface = eth${link}`,
    ]);
    const slots = [`[hb#9]`, 'type = disk', `device = ${diskPath}`, `io = ${io}`];
    const fences = this.cluster.nodes.flatMap(({name}) => fence?.(name) ?? []);
    const service = ['[DEFAULT]', ...members, `class = ${serviceClass}`, 'monitor = 1s'];
    const app = ['[app#1]', `script = ${this.service.script}`, 'start = yes', 'stop = yes'];
    return {
      'secret.key': this.#secret,
      'cluster.conf': lines([
        ...head,
        ...settings,
        ...(settings.some((line) => line.startsWith('lease')) ? [] : ['lease = long']),
        ...links,
        ...(disk === 'none' ? [] : slots),
        ...fences,
        ...sections,
      ]),
      ...extra,
      [`${serviceName}.conf`]: lines([
        ...(serviceClass !== 'data' && resources.some(isStorage) ? acceptedRisk : []),
        ...service,
        ...defaults,
        ...app,
        'check = yes',
        `timeout = ${timeout}`,
        ...resources,
      ]),
    };
  }

  /**
   * Starts the daemon of a node; with no names, of all at once. Where silence alone is enough for a
   * takeover the first one runs before the others, who would take a late start for silence.
   */
  async start(...names: readonly string[]): Promise<void> {
    const wanted = names.length > 0 ? names : this.cluster.nodes.map(({name}) => name);
    const {serviceClass = 'exclusive'} = this.#options;
    const takesOnSilence = serviceClass === 'none' || serviceClass === 'address';
    const [first = '', ...others] = wanted;
    if (takesOnSilence) await this.startAs(first, ['ha', 'daemon']);
    const late = takesOnSilence ? others : wanted;
    await Promise.all(late.map((name) => this.startAs(name, ['ha', 'daemon'])));
  }

  /** Starts the daemon by a command line of the test's own, and waits until it answers. */
  async startAs(name: string, argv: readonly string[]): Promise<void> {
    this.#daemons.set(name, await this.node(name).start(argv, 'daemon'));
    await waitFor(`the daemon of ${name} answers`, () => this.#answers(name));
  }

  async #answers(name: string): Promise<boolean> {
    if (this.daemon(name).hasEnded()) return true; // what follows will fail, with its log
    await this.status(name);
    return true;
  }

  daemon(name: string): NodeProcess {
    const found = this.#daemons.get(name);
    if (found === undefined) throw new Error(`no daemon was started on ${name}`);
    return found;
  }

  async powerOff(name: string): Promise<void> {
    await this.node(name).powerOff();
    this.service.noteOff(name);
  }

  /** `ha ARGS` on that node. */
  async ha(name: string, ...args: readonly string[]): Promise<CommandResult> {
    return this.node(name).exec(['ha', ...args], {deadlineMs: 60_000});
  }

  /** Like ha, but any exit code except 0 fails the test. */
  async must(name: string, ...args: readonly string[]): Promise<string> {
    return this.node(name).must(['ha', ...args], {deadlineMs: 60_000});
  }

  status(name: string): Promise<Status> {
    return askStatus(this.node(name));
  }

  /** Waits until `asked` shows the service on `asked` itself in that state. */
  async untilState(asked: string, state: string): Promise<void> {
    await waitFor(`${serviceName} is ${state} on ${asked}`, async () => {
      const {stateOf, reasonOf, summary} = await this.status(asked);
      const seen = stateOf(serviceName, asked);
      if (seen !== state) throw new Error(`${seen} (${reasonOf(serviceName, asked)}); ${summary}`);
      return true;
    });
  }

  /** Waits until `asked` has decided against a start of the service, for that reason. */
  async untilRefuses(asked: string, reason: ReasonCode): Promise<void> {
    await waitFor(`${asked} does not start ${serviceName} because of ${reason}`, async () => {
      const seen = (await this.status(asked)).reasonOf(serviceName, asked);
      if (seen !== reason) throw new Error(`it says ${seen}`);
      return true;
    });
  }

  /** Waits until `asked` sees the node `other` in that state. */
  async untilPeer(asked: string, other: string, state: NodeState): Promise<void> {
    await waitFor(`${asked} sees ${other} ${state}`, async () => {
      const seen = (await this.status(asked)).nodes[other]?.state;
      if (seen !== state) throw new Error(`it sees ${String(seen)}`);
      return true;
    });
  }

  /** Waits until `asked` knows that the service is in that state on another node. */
  async untilSeen(
    asked: string,
    other: string,
    state: string,
    service: string = serviceName,
  ): Promise<void> {
    await waitFor(`${asked} knows that ${service} is ${state} on ${other}`, async () => {
      const seen = (await this.status(asked)).stateOf(service, other);
      if (seen !== state) throw new Error(`for ${asked} it is ${seen} there`);
      return true;
    });
  }

  /**
   * Waits until one node runs the service, every other one that is named has it STOPPED, and all of
   * them know this of each other. Before that they may refuse an order.
   */
  async untilRuns(owner: string, ...others: readonly string[]): Promise<void> {
    await this.untilState(owner, 'STARTED');
    for (const other of others) await this.untilState(other, 'STOPPED');
    for (const other of others) {
      await this.untilSeen(owner, other, 'STOPPED');
      await this.untilSeen(other, owner, 'STARTED');
    }
    for (const name of [owner, ...others]) await this.untilKnown(name);
  }

  /**
   * Waits until `asked` could prove that a node which it hears is out. A fence device counts once
   * it has said "on", and a slot once it has changed. A service can start before both.
   */
  async untilKnown(asked: string): Promise<void> {
    await waitFor(`the fence devices and slots are known to ${asked}`, async () => {
      const {nodes, links} = await this.status(asked);
      const slots = links.flatMap(({kind, peers}) => (kind === 'disk' ? peers : []));
      for (const [name, {state, fence}] of Object.entries(nodes)) {
        if (state !== 'alive' && state !== 'degraded') continue;
        if (fence?.seenOn === false) throw new Error(`the device of ${name} did not say "on"`);
        if (slots.some(({node, ageMs}) => node === name && ageMs === null)) {
          throw new Error(`the slot of ${name} has not changed`);
        }
      }
      return true;
    });
  }

  /** Nodes on which it runs, as its own log says. */
  holders(): readonly string[] {
    return holdersOf(this.service.entries());
  }

  /** Moments at which two nodes had it. */
  doubleOwners(): readonly string[] {
    return doubleOwners(this.service.entries());
  }

  /**
   * Starts that found the lock held. Unlike `doubleOwners` it needs no line about the end of the
   * service, which one that is killed does not write.
   */
  conflicts(): readonly string[] {
    return doubleOwners(this.service.entries().filter(({what}) => what === 'conflict'));
  }

  /** Whether the process of the service exists on that node. */
  async runsOn(name: string): Promise<boolean> {
    const node = this.node(name);
    return node.isUp && (await node.exec([this.service.script, 'status'])).code === 0;
  }

  /** The records of the journal of that node, oldest first. */
  async journal(name: string): Promise<readonly JournalRecord[]> {
    const text = await this.must(name, 'events', '--json', '--limit', '10000');
    return text
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line) as JournalRecord);
  }

  /** Starts of the service so far. */
  starts(): readonly string[] {
    return this.service
      .entries()
      .filter(({what}) => what === 'start' || what === 'again')
      .map(({node, what}) => (what === 'again' ? `${node} again` : node));
  }

  /** States of the service on that node, in the order in which its journal has them. */
  async transitions(name: string): Promise<readonly string[]> {
    return transitionsOf(await this.must(name, 'events', '--json', '--service', serviceName));
  }
}

/** States in the output of `ha events --json`, in their order. */
export function transitionsOf(text: string): readonly string[] {
  return text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as {kind: string; data: {to?: unknown}})
    .filter(({kind}) => kind === 'transition')
    .map(({data}) => String(data.to));
}

/** A test on a pair of nodes with the service configured; no daemon runs yet. */
export function pairTest(
  title: string,
  options: PairOptions,
  body: (pair: Pair) => Promise<void>,
): void {
  clusterTest(title, options, (cluster) => body(new Pair(cluster, options)));
}

function lines(list: readonly string[]): string {
  return `${list.join('\n')}\n`;
}
