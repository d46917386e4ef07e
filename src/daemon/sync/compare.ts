/**
 * Detects differences between this node's configuration files and those of its peers, for the
 * status.
 *
 * The peers are asked for checksums once a minute, and after each change. If the checksums differ,
 * the keys that differ are looked up too.
 */

import {changedMsOf, isBackup} from '../../config/edit/bundle.ts';
import {differenceLines, differingParts, type FileTable} from '../../config/edit/differences.ts';
import {clusterPart, partDigests} from '../../config/digest.ts';
import {readBundle, sumOf} from '../../config/io/service-bundle.ts';
import {mapBounded} from '../../base/host/bounded.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {settled} from '../../base/host/faults.ts';
import {digestText} from '../../base/common/hash.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Tree} from '../files/tree.ts';
import {bundleEntries, clusterEntries} from './entries.ts';
import {membersOf, type SyncPorts} from './ports.ts';
import {anyText, entries, number, object, readOrNull} from '../../base/common/fields.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {askPeer, dataOf} from '../peers/ask-peer.ts';
import {Poller} from '../peers/poller.ts';

/** Checksums of the configuration and the files of one node. */
export interface NodeSums {
  /** A checksum of everything that must be the same on all nodes. */
  readonly digest: string;
  readonly parts: Readonly<Record<string, string>>;
  /** Maps each service to the checksum of its files. */
  readonly files: Readonly<Record<string, {readonly sum: string; readonly changedMs: number}>>;
}

interface Known {
  readonly sums: NodeSums | null;
  /** Why the last request to that node failed. Empty if it succeeded. */
  readonly fault: string;
  readonly differences: readonly string[];
}

/** A file that could not be read is tried again after this many ms. */
const everyMs = 60_000;
/** Backups are copied, but the listing leaves them out. Their checksum lasts this many ms. */
const unlistedMs = 5_000;
const askMs = 5_000;
/** Maximum number of services whose files are read at the same time. */
const readsParallel = 4;
/** Maximum number of services whose files are compared key by key. */
const partsMax = 8;

const nodeSums = object({
  digest: anyText,
  parts: entries(anyText),
  files: entries(object({sum: anyText, changedMs: number})),
});
const fileTable = entries(entries(anyText));

export interface ComparePorts extends SyncPorts {
  readonly hide: (value: string) => string;
  /** Returns the nodes whose heartbeats show that their configuration differs from ours. */
  readonly skewed: () => readonly NodeName[];
  readonly changed: () => void;
  /** The listing of the directory. It is another object once a file has changed. */
  readonly tree: () => Tree;
}

export class Compare {
  readonly #ports: ComparePorts;
  readonly #poller = new Poller(
    'comparing this node with the others',
    () => this.#lookAtAll(),
    // The checksums of this node may be stale, so the status must show them as unknown.
    () => void (this.#own = null),
  );
  readonly #known = new Map<NodeName, Known>();
  #own: NodeSums | null = null;
  #read: {
    readonly services: readonly ServiceConfig[];
    readonly files: NodeSums['files'];
    readonly tree: Tree;
    readonly untilMs: number;
  } | null = null;
  /**
   * A counter that is incremented whenever the files may have changed. If that happens while the
   * files are being read, their checksums are not cached.
   */
  #changes = 0;

  /** Does not compare anything yet. Call `look` for the first comparison. */
  constructor(ports: ComparePorts) {
    this.#ports = ports;
  }

  /** Returns the checksums of this node, possibly from the cache. */
  async own(): Promise<NodeSums> {
    const config = this.#ports.config();
    const files = await this.#filesOf(config.services);
    this.#own = {digest: config.digest, parts: partDigests(config), files};
    return this.#own;
  }

  async #filesOf(services: readonly ServiceConfig[]): Promise<NodeSums['files']> {
    const tree = this.#ports.tree();
    const known = this.#read;
    const changes = this.#changes;
    const isSame = known?.services === services && known.tree === tree;
    if (isSame && performance.now() < known.untilMs) return known.files;
    let untilMs = Infinity;
    const files: Record<string, {sum: string; changedMs: number}> = {};
    const copied = services.filter(({filesCopy}) => filesCopy !== null);
    await mapBounded(copied, readsParallel, async ({name}) => {
      const read = await readBundle(this.#ports.directory, name);
      // The file system may only have been slow.
      if (!read.ok) untilMs = Math.min(untilMs, performance.now() + everyMs);
      if (!read.ok || read.value === null) return;
      if (read.value.entries.some(({path}) => path.split('/').some(isBackup)))
        untilMs = Math.min(untilMs, performance.now() + unlistedMs);
      files[name] = {sum: sumOf(read.value), changedMs: changedMsOf(read.value)};
    });
    // If a file changed while it was read, it is unknown which version was read. So the result is
    // not cached.
    if (changes === this.#changes) this.#read = {services, files, tree, untilMs};
    return files;
  }

  /**
   * Answers a peer's request for this node's checksums. The request includes `seen`, a digest of
   * the peer's current checksums. If `seen` does not match what this node last fetched
   * from the peer, something has changed on the peer, so a new comparison is scheduled.
   */
  async answer(peer: NodeName, seen: string): Promise<NodeSums> {
    const known = this.#known.get(peer)?.sums ?? null;
    if (known === null || digestOf(known) !== seen) this.#poller.soon();
    return this.own();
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
    this.#read = null;
    this.#changes += 1;
    this.#poller.soon();
  }

  /**
   * Call this after any change that the engine reports. It schedules a new comparison if a peer's
   * heartbeats have begun or ceased to show a configuration mismatch.
   */
  heard(): void {
    const skewed = new Set(this.#ports.skewed());
    const {digest} = this.#ports.config();
    const isNews = [...this.#known].some(([node, {sums}]) => {
      if (sums === null) return skewed.has(node);
      return skewed.has(node) === (sums.digest === digest);
    });
    if (isNews) this.#poller.soon();
  }

  /**
   * Call this when another node can be reached again. If the last request for that node's checksums
   * failed, or none was made yet, this schedules a new comparison.
   */
  reached(node: NodeName): void {
    if (this.sumsOf(node).fault !== '') this.#poller.soon();
  }

  sumsOf(node: NodeName): {readonly sums: NodeSums | null; readonly fault: string} {
    return this.#known.get(node) ?? {sums: null, fault: 'not asked yet'};
  }

  get ownSums(): NodeSums | null {
    return this.#own;
  }

  differences(): Readonly<Record<string, readonly string[]>> {
    const found = [...this.#known].filter(([, {differences}]) => differences.length > 0);
    return Object.fromEntries(found.map(([node, {differences}]) => [node, differences]));
  }

  close(): Promise<void> {
    return this.#poller.close();
  }

  async #lookAtAll(): Promise<void> {
    const own = await this.own();
    const {node, config} = this.#ports;
    const others = config().nodes.filter((name) => name !== node);
    for (const name of this.#known.keys()) if (!others.includes(name)) this.#known.delete(name);
    const looks = others.map((name) =>
      settled(
        `comparing this node with ${name}`,
        () => this.#lookAt(name, own),
        (why) => this.#noteFault(name, why),
      ),
    );
    await Promise.all(looks);
    this.#ports.changed();
  }

  async #lookAt(node: NodeName, own: NodeSums): Promise<void> {
    const question = {op: 'config-sums', seen: digestOf(own)} as const;
    const answer = await askPeer(this.#ports, node, question, {deadline: Deadline.in(askMs)});
    const sums = readOrNull(nodeSums, dataOf(answer));
    if (sums === null) {
      this.#noteFault(
        node,
        answer.exit === exitCodes.done ? 'the node sent a malformed response' : answer.text,
      );
      return;
    }
    const differences = sums.digest === own.digest ? [] : await this.#differ(node, own, sums);
    this.#known.set(node, {sums, fault: '', differences});
  }

  /** Records why a node did not answer. The checksums of its last answer are kept. */
  #noteFault(node: NodeName, fault: string): void {
    const sums = this.#known.get(node)?.sums ?? null;
    this.#known.set(node, {sums, fault, differences: []});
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

/** A node sends this with each request, so that the peer learns when its files have changed. */
export function digestOf(sums: NodeSums): string {
  const files = Object.entries(sums.files).map(([name, {sum}]) => `${name} ${sum}`);
  return digestText([sums.digest, ...files.sort()].join('\n'));
}

/** Returns the other nodes that get the files of this service. */
export function othersOf(service: ServiceConfig, own: NodeName): readonly NodeName[] {
  return membersOf(service).filter((name) => name !== own);
}
