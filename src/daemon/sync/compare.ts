/**
 * Finds the settings in which this node's configuration differs from that of a peer, for the
 * status.
 *
 * The peers are asked for checksums once a minute, and after each change. If the checksums differ,
 * the keys that differ are looked up too.
 */

import {differenceLines, differingParts, type FileTable} from '../../config/edit/differences.ts';
import {clusterPart, partDigests} from '../../config/digest.ts';
import {readBundle} from '../../config/io/service-bundle.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {settled} from '../../base/host/faults.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {bundleEntries, clusterEntries} from './entries.ts';
import type {SyncPorts} from './ports.ts';
import {anyText, entries, object, readOrNull} from '../../base/common/fields.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {askPeer, dataOf} from '../peers/ask-peer.ts';
import {Poller} from '../peers/poller.ts';

/** Checksums of the configuration of one node. */
interface NodeSums {
  /** A checksum of everything that must be the same on all nodes. */
  readonly digest: string;
  readonly parts: Readonly<Record<string, string>>;
}

interface Known {
  /** Null if the node has never answered. */
  readonly digest: string | null;
  /** True if the last request to that node has failed. */
  readonly hasFailed: boolean;
  readonly differences: readonly string[];
}

const askMs = 5_000;
/** Maximum number of services whose files are compared key by key. */
const partsMax = 8;

const nodeSums = object({
  digest: anyText,
  parts: entries(anyText),
});
const fileTable = entries(entries(anyText));

export interface ComparePorts extends SyncPorts {
  readonly hide: (value: string) => string;
  /** Returns the nodes whose heartbeats show that their configuration differs from ours. */
  readonly skewed: () => readonly NodeName[];
  readonly changed: () => void;
}

export class Compare {
  readonly #ports: ComparePorts;
  readonly #poller = new Poller('comparing this node with the others', () => this.#lookAtAll());
  readonly #known = new Map<NodeName, Known>();
  /** What each peer has last sent as `seen`. */
  readonly #seen = new Map<NodeName, string>();

  /** Does not compare anything yet. Call `look` for the first comparison. */
  constructor(ports: ComparePorts) {
    this.#ports = ports;
  }

  /**
   * Answers a peer's request for this node's checksums. `seen` changes with the peer's own
   * configuration, in which case a new comparison is scheduled.
   */
  answer(peer: NodeName, seen: string): NodeSums {
    if (this.#seen.get(peer) !== seen) this.#poller.soon();
    this.#seen.set(peer, seen);
    return this.#own();
  }

  /**
   * Returns the keys and values of one service, or of the cluster's own files if `service` is null.
   */
  async entries(service: string | null): Promise<FileTable> {
    const {directory} = this.#ports;
    const hide = (value: string): string => this.#ports.hide(value);
    if (service === null) return clusterEntries(directory, hide);
    const read = await readBundle(directory, service);
    return read.ok && read.value !== null ? bundleEntries(read.value, hide) : {};
  }

  /** Call this when files may have changed, here or on another node. */
  look(): void {
    this.#poller.soon();
  }

  /**
   * Call this after any change that the engine reports. It schedules a new comparison if a peer's
   * heartbeats have begun or ceased to show a configuration mismatch.
   */
  heard(): void {
    const skewed = new Set(this.#ports.skewed());
    const {digest} = this.#ports.config();
    const isNews = [...this.#known].some(([node, known]) => {
      if (known.digest === null) return skewed.has(node);
      return skewed.has(node) === (known.digest === digest);
    });
    if (isNews) this.#poller.soon();
  }

  /**
   * Call this when another node can be reached again. If the last request for that node's checksums
   * failed, or none was made yet, this schedules a new comparison.
   */
  reached(node: NodeName): void {
    if (this.#known.get(node)?.hasFailed !== false) this.#poller.soon();
  }

  differences(): Readonly<Record<string, readonly string[]>> {
    const found = [...this.#known].filter(([, {differences}]) => differences.length > 0);
    return Object.fromEntries(found.map(([node, {differences}]) => [node, differences]));
  }

  close(): Promise<void> {
    return this.#poller.close();
  }

  #own(): NodeSums {
    const config = this.#ports.config();
    return {digest: config.digest, parts: partDigests(config)};
  }

  async #lookAtAll(): Promise<void> {
    const own = this.#own();
    const {node, config} = this.#ports;
    const others = config().nodes.filter((name) => name !== node);
    for (const name of this.#known.keys()) if (!others.includes(name)) this.#known.delete(name);
    const looks = others.map((name) =>
      settled(
        `comparing this node with ${name}`,
        () => this.#lookAt(name, own),
        () => this.#noteFailure(name),
      ),
    );
    await Promise.all(looks);
    this.#ports.changed();
  }

  async #lookAt(node: NodeName, own: NodeSums): Promise<void> {
    const question = {op: 'config-sums', seen: own.digest} as const;
    const answer = await askPeer(this.#ports, node, question, {deadline: Deadline.in(askMs)});
    const sums = readOrNull(nodeSums, dataOf(answer));
    if (sums === null) return this.#noteFailure(node);
    const differences = sums.digest === own.digest ? [] : await this.#differ(node, own, sums);
    this.#known.set(node, {digest: sums.digest, hasFailed: false, differences});
  }

  /** Records that a node did not answer. The checksum of its last answer is kept. */
  #noteFailure(node: NodeName): void {
    const digest = this.#known.get(node)?.digest ?? null;
    this.#known.set(node, {digest, hasFailed: true, differences: []});
  }

  /** Lists the differences by file and key, as far as they are known. */
  async #differ(node: NodeName, own: NodeSums, theirs: NodeSums): Promise<readonly string[]> {
    const parts = differingParts(own.parts, theirs.parts);
    const lines: string[] = [];
    for (const part of parts.slice(0, partsMax)) {
      const service = part === clusterPart ? null : part.slice('service '.length);
      lines.push(...(await this.#differIn(node, service)));
    }
    const rest = parts.length - partsMax;
    if (rest > 0) lines.push(`and ${rest} more services`);
    if (parts.length === 0)
      lines.push(
        'the nodes interpret the same files differently, because their versions of ha differ',
      );
    return lines;
  }

  async #differIn(node: NodeName, service: string | null): Promise<readonly string[]> {
    const config = this.#ports.config().services.find(({name}) => name === service);
    // An OpenHA service has no file of its own, so compare the cluster's files, which define it.
    const where = config !== undefined && config.origin === 'openha' ? null : service;
    const question = {
      op: 'config-entries',
      service: where as ServiceConfig['name'] | null,
    } as const;
    const answer = await askPeer(this.#ports, node, question, {deadline: Deadline.in(askMs)});
    const name = service === null ? 'the cluster files' : `service ${service}`;
    const theirs = readOrNull(fileTable, dataOf(answer));
    if (theirs === null)
      return [`${name}: could not get the settings from ${node}: ${answer.text}`];
    const lines = differenceLines(await this.entries(where), theirs, {ours: 'here', theirs: node});
    if (lines.length > 0) return lines;
    return [
      `${name}: the files are the same on both nodes, but one of the daemons has not ` +
        'reloaded them yet. On each node, run: ha daemon reload',
    ];
  }
}
