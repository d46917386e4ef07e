/**
 * Detects differences between this node's configuration files and those of its peers, for the
 * status.
 *
 * The peers are asked for checksums once a minute, and after each change. If the checksums differ,
 * the keys that differ are looked up too.
 *
 * The responses also carry each peer's alarms, its host id, and where services ran last. The host
 * ids are checked before a ZFS pool is imported, and the last runs before a start on a copy.
 */

import {changedMsOf} from '../../config/edit/bundle.ts';
import {differenceLines, differingParts, type FileTable} from '../../config/edit/differences.ts';
import {clusterPart, partDigests} from '../../config/digest.ts';
import {readBundle, sumOf} from '../../config/io/service-bundle.ts';
import {mapBounded} from '../../config/io/bounded.ts';
import {poolsOn} from '../../drivers/disk/zpool/config/pools.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {settled} from '../../base/host/faults.ts';
import type {AlarmView} from '../../state/view.ts';
import {hostIdHere} from '../../base/host/host-id.ts';
import {digestText} from '../../base/common/hash.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {readHostId, type HostId} from '../../base/common/host-id.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Tree} from '../files/tree.ts';
import {bundleEntries, clusterEntries} from './entries.ts';
import type {KnownHostIds} from '../peers/host-ids.ts';
import type {LastRuns, ToldRuns} from './last-runs.ts';
import {askPeer, membersOf, type SyncPorts} from './ports.ts';
import {alarmsToTell, readAlarms, shownAlarms, sumOfAlarms, type ToldAlarm} from '../peers/news.ts';

/** Checksums of the configuration and the files of one node. */
export interface NodeSums {
  /** A checksum of everything that must be the same on all nodes. */
  readonly digest: string;
  readonly parts: Readonly<Record<string, string>>;
  /** Maps each service to the checksum of its files. */
  readonly files: Readonly<Record<string, {readonly sum: string; readonly changedMs: number}>>;
  /** The host id of that node. Absent if the node has no ZFS pool, or runs an older version. */
  readonly hostId?: HostId;
  /**
   * Alarms about the services of that node. Absent if there are none, or if that node runs an older
   * version.
   */
  readonly alarms?: readonly ToldAlarm[];
  /** Where the services with copied data ran last. Only in an answer. */
  readonly runs?: ToldRuns;
}

interface Known {
  readonly sums: NodeSums | null;
  /** Why the last request to that node failed. Empty if it succeeded. */
  readonly fault: string;
  readonly differences: readonly string[];
}

/** The pause between two comparisons with all other nodes, ms. */
const everyMs = 60_000;
/** Changes that occur within this many ms are handled together. */
const gatherMs = 200;
const askMs = 5_000;
/** Maximum number of services whose files are read at the same time. */
const readsParallel = 4;
/** Maximum number of services whose files are compared key by key. */
const partsMax = 8;

export interface ComparePorts extends SyncPorts {
  readonly hide: (value: string) => string;
  /** Returns the nodes whose heartbeats show that their configuration differs from ours. */
  readonly skewed: () => readonly NodeName[];
  readonly changed: () => void;
  /** The listing of the directory. It is another object once a file has changed. */
  readonly tree: () => Tree;
  /** Returns the alarms of this node. */
  readonly alarms: () => readonly AlarmView[];
  readonly runs?: Pick<LastRuns, 'told' | 'take'>;
}

export class Compare {
  readonly #ports: ComparePorts;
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
  #timer: NodeJS.Timeout | null = null;
  #looking: Promise<void> = Promise.resolve();
  #closed = false;

  /** Does not compare anything yet. Call `look` for the first comparison. */
  constructor(ports: ComparePorts) {
    this.#ports = ports;
  }

  /** Returns the checksums of this node, possibly from the cache. */
  async own(): Promise<NodeSums> {
    const config = this.#ports.config();
    const files = await this.#filesOf(config.services);
    const hasPool = poolsOn(config, this.#ports.node).length > 0;
    const hostId = hasPool ? {hostId: await hostIdHere()} : {};
    const told = alarmsToTell(this.#ports.alarms(), this.#ports.wallMs());
    const alarms = told.length === 0 ? {} : {alarms: told};
    this.#own = {digest: config.digest, parts: partDigests(config), files, ...hostId, ...alarms};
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
      if (!read.ok) untilMs = performance.now() + everyMs;
      if (!read.ok || read.value === null) return;
      files[name] = {sum: sumOf(read.value), changedMs: changedMsOf(read.value)};
    });
    // If a file changed while it was read, it is unknown which version was read. So the result is
    // not cached.
    if (changes === this.#changes) this.#read = {services, files, tree, untilMs};
    return files;
  }

  /**
   * Answers a peer's request for this node's checksums. The request includes `seen`, a digest of
   * the peer's current checksums and alarms. If `seen` does not match what this node last fetched
   * from the peer, something has changed on the peer, so a new comparison is scheduled.
   */
  async answer(peer: NodeName, seen: string): Promise<NodeSums> {
    const known = this.#known.get(peer)?.sums ?? null;
    if (known === null || digestOf(known) !== seen) this.#later(gatherMs);
    const runs = this.#ports.runs?.told() ?? {};
    return {...(await this.own()), ...(Object.keys(runs).length > 0 && {runs})};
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
    this.#later(gatherMs);
  }

  /**
   * Call this after any change that the engine reports. It schedules a new comparison if:
   * - a peer's heartbeats have begun or ceased to show a configuration mismatch, or
   * - an alarm was raised or cleared on this node.
   */
  heard(): void {
    const told = sumOfAlarms(this.#own?.alarms ?? []);
    const now = sumOfAlarms(alarmsToTell(this.#ports.alarms(), 0));
    if (this.#own !== null && told.join() !== now.join()) this.#later(gatherMs);
    const skewed = new Set(this.#ports.skewed());
    const {digest} = this.#ports.config();
    const isNews = [...this.#known].some(([node, {sums}]) => {
      if (sums === null) return skewed.has(node);
      return skewed.has(node) === (sums.digest === digest);
    });
    if (isNews) this.#later(gatherMs);
  }

  /**
   * Call this when another node can be reached again. If the last request for that node's checksums
   * failed, or none was made yet, this schedules a new comparison.
   */
  reached(node: NodeName): void {
    if (this.sumsOf(node).fault !== '') this.#later(gatherMs);
  }

  sumsOf(node: NodeName): {readonly sums: NodeSums | null; readonly fault: string} {
    return this.#known.get(node) ?? {sums: null, fault: 'not asked yet'};
  }

  get ownSums(): NodeSums | null {
    return this.#own;
  }

  /** Returns the last known host ids, including those of silent nodes. */
  hostIds(): KnownHostIds {
    const heard = [...this.#known].flatMap(([node, {sums}]) =>
      sums?.hostId === undefined ? [] : [[node, sums.hostId] as const],
    );
    return {own: this.#own?.hostId, others: new Map(heard)};
  }

  /**
   * Returns the alarms of the other nodes. A node that does not answer is left out, because its
   * current alarms are unknown.
   */
  alarmsOfOthers(): readonly AlarmView[] {
    const wallMs = this.#ports.wallMs();
    return [...this.#known].flatMap(([node, {sums, fault}]) =>
      fault === '' ? shownAlarms(sums?.alarms ?? [], wallMs).map((one) => ({...one, node})) : [],
    );
  }

  differences(): Readonly<Record<string, readonly string[]>> {
    const found = [...this.#known].filter(([, {differences}]) => differences.length > 0);
    return Object.fromEntries(found.map(([node, {differences}]) => [node, differences]));
  }

  async close(): Promise<void> {
    this.#closed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.#looking;
  }

  #later(afterMs: number): void {
    if (this.#closed) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#later(everyMs);
      this.#looking = this.#looking.then(() =>
        settled(
          'comparing this node with the others',
          () => this.#lookAtAll(),
          // The comparison failed. Forget this node's checksums, which may be stale, so that the
          // status shows them as unknown.
          () => void (this.#own = null),
        ),
      );
    }, afterMs);
    this.#timer.unref();
  }

  async #lookAtAll(): Promise<void> {
    if (this.#closed) return;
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
    const answer = await askPeer(this.#ports, node, question, askMs);
    const sums = answer.exit === exitCodes.done ? readSums(answer.data) : null;
    if (sums === null) {
      this.#noteFault(
        node,
        answer.exit === exitCodes.done ? 'the node sent a malformed response' : answer.text,
      );
      return;
    }
    this.#ports.runs?.take((answer.data as NodeSums).runs);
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
    const answer = await askPeer(this.#ports, node, question, askMs);
    const name = service === null ? 'the cluster files' : `service ${service}`;
    const theirs = answer.exit === exitCodes.done ? readTable(answer.data) : null;
    if (theirs === null)
      return [`${name}: could not get the settings from ${node}: ${answer.text}`];
    const lines = differenceLines(await this.entries(where), theirs, {ours: 'here', theirs: node});
    if (lines.length > 0) return lines;
    return [
      `${name}: the files are the same on both nodes, but one of the daemons has not ` +
        'reloaded them yet. On each node, type: ha daemon reload',
    ];
  }
}

/**
 * Combines a node's checksums and alarms into one digest. A node includes its own digest whenever
 * it asks a peer for checksums. From a changed digest, the peer learns that the asking node's files
 * or alarms have changed.
 */
export function digestOf(sums: NodeSums): string {
  const files = Object.entries(sums.files).map(([name, {sum}]) => `${name} ${sum}`);
  const alarms = sumOfAlarms(sums.alarms ?? []);
  return digestText([sums.digest, ...files.sort(), ...alarms].join('\n'));
}

/** Returns the other nodes that get the files of this service. */
export function othersOf(service: ServiceConfig, own: NodeName): readonly NodeName[] {
  return membersOf(service).filter((name) => name !== own);
}

function readSums(value: unknown): NodeSums | null {
  if (!isObject(value) || typeof value['digest'] !== 'string') return null;
  const {digest, parts, files} = value;
  if (!isObject(parts) || !isObject(files)) return null;
  if (!Object.values(parts).every((one) => typeof one === 'string')) return null;
  const whole = Object.values(files).every(
    (one) => isObject(one) && typeof one['sum'] === 'string' && Number.isFinite(one['changedMs']),
  );
  const hostId = readHostId(value['hostId']);
  const known = hostId === undefined ? {} : {hostId};
  const alarms = readAlarms(value['alarms']);
  return whole ? ({digest, parts, files, ...known, alarms} as NodeSums) : null;
}

function readTable(value: unknown): FileTable | null {
  if (!isObject(value)) return null;
  const whole = Object.values(value).every(
    (one) => isObject(one) && Object.values(one).every((text) => typeof text === 'string'),
  );
  return whole ? (value as FileTable) : null;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
