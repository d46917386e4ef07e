/**
 * A simulated shared disk: a block device (block-device.ts) or a bucket (bucket.ts). Each node has
 * a separate path to it, which can be slow, hang or fail. A hanging write completes when the path
 * recovers, even if the writing process exited long ago. All nodes see the same data, unless the
 * medium has one of the faults in store-faults.ts.
 */

import type {DiskConfig} from '../../config/types.ts';
import type {Chance} from '../../base/common/chance.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import type {Timers, Work} from '../../base/common/work.ts';
import type {SlotStore} from '../../heartbeat/store/round.ts';
import {StoreFaults, type StoreMode} from './store-faults.ts';

export const pathModes = ['ok', 'slow', 'hang', 'eio'] as const;
export type PathMode = (typeof pathModes)[number];

/** The number of disk snapshots that are kept for `rollBack`. */
const imagesMax = 32;

/** One version of a slot or an object. */
export interface Item<Data> {
  /** Null if nothing was written yet. */
  readonly data: Data | null;
  readonly owner: NodeName;
  /**
   * When the heartbeat in it was written. Null if that heartbeat is no sign of life, because it was
   * only partly written or because the disk was rolled back to an older image.
   */
  readonly writtenMs: number | null;
  /** The version that this one has replaced, and when. It is kept only during a fault. */
  readonly replaced?: {readonly item: Item<Data>; readonly atMs: number};
}

/** The content of one volume. Nodes that believe they share a disk may use different volumes. */
type Volume<Data> = Map<string, Item<Data>>;

interface Path<Data> {
  volume: Volume<Data>;
  number: number;
  isCopy: boolean;
  mode: PathMode;
  readonly held: (() => void)[];
}

/** A process that accesses the disk. */
export interface DiskUser {
  readonly node: NodeName;
  readonly process: Timers & {readonly isAlive: boolean; readonly isPowered: boolean};
  /** `request` is the guard's process that only writes the request for the long lease. */
  readonly role: 'daemon' | 'watcher' | 'request';
}

/** The disk as one process has opened it. */
export interface OpenDisk {
  readonly medium: SlotStore;
  /** What the process does before its first round, if anything. */
  readonly prepare?: () => Work<void>;
  /** For each peer, the `writtenMs` of the slot that this process has last read. */
  readonly writtenMs: ReadonlyMap<string, number | null>;
}

export abstract class SharedDisk<Data = unknown> {
  readonly config: DiskConfig;
  readonly faults: StoreFaults;
  /** The nodes that had read nothing which the last rollback has undone. */
  unaware: readonly NodeName[] = [];
  #isRestored = false;
  /** True if a late or repeated write can replace a newer one. */
  abstract readonly acceptsLateWrites: boolean;
  protected readonly clock: VirtualClock;
  /** Random numbers for the disk itself, and for the nodes that use it. */
  protected readonly chance: Chance;
  protected readonly userChance: Chance;
  /** How often the device was replaced by one with another identifier. */
  protected replacements = 0;
  /** The volumes that the files have named, by `Files.disks`. */
  readonly #volumes = new Map<number, Volume<Data>>();
  readonly #paths = new Map<NodeName, Path<Data>>();
  /** For each reader: when each slot that it has last read was written. */
  readonly #readMs = new Map<NodeName, Map<string, number>>();
  readonly #images: {readonly atMs: number; readonly items: Volume<Data>}[] = [];

  constructor(config: DiskConfig, clock: VirtualClock, chance: Chance) {
    this.config = config;
    this.clock = clock;
    this.chance = chance;
    this.userChance = chance.fork();
    this.faults = new StoreFaults(clock);
    for (const node of config.device.keys())
      this.#paths.set(node, {
        volume: this.#volume(0),
        number: 0,
        isCopy: false,
        mode: 'ok',
        held: [],
      });
  }

  abstract open(user: DiskUser): OpenDisk;

  /** The identifier that the medium reports to `node`. */
  abstract identity(node: NodeName): string;

  /** Returns the disk that a cloned machine of `node` uses in place of this one. */
  abstract forClone(node: NodeName, chance: Chance): SharedDisk;

  /** From now on the node uses the volume with this number. */
  attach(node: NodeName, number: number): void {
    Object.assign(this.#path(node), {volume: this.#volume(number), number, isCopy: false});
  }

  /** From now on the node uses a copy of what it sees on `source`. No other node sees the copy. */
  attachCopy(node: NodeName, source: SharedDisk<Data> = this): void {
    Object.assign(this.#path(node), {volume: new Map(source.#path(node).volume), isCopy: true});
    source.faults.isDamaged = true;
  }

  /** True if the node uses a copy, and not the volume that its files name. */
  isCopy(node: NodeName): boolean {
    return this.#path(node).isCopy;
  }

  mode(node: NodeName): PathMode {
    return this.#path(node).mode;
  }

  setMode(node: NodeName, mode: PathMode): void {
    const path = this.#path(node);
    path.mode = mode;
    if (mode === 'hang') return;
    for (const run of path.held.splice(0)) run();
  }

  setFault(node: NodeName, mode: StoreMode, ms: number): void {
    if (this.faults.modeOf(node) === 'redirect') this.attach(node, this.volumeNumber(node));
    if (mode === 'redirect') this.#path(node).volume = new Map();
    this.faults.set(node, mode, ms);
  }

  /** True if the node's path works, and the medium has given no reason to distrust it. */
  serves(node: NodeName): boolean {
    return this.mode(node) === 'ok' && this.faults.past.size === 0;
  }

  /** Rolls the whole disk back by `ageMs`, or to the oldest snapshot if none is that old. */
  rollBack(ageMs: number): void {
    const dueMs = this.clock.nowMs() - ageMs;
    const image = this.#images.findLast((one) => one.atMs <= dueMs) ?? this.#images[0];
    if (image === undefined) return;
    const volume = this.#volume(0);
    const isKept = (key: string, readMs: number): boolean =>
      (image.items.get(key)?.writtenMs ?? -1) >= readMs;
    this.unaware = [...this.#readMs]
      .filter(([, read]) => [...read].every(([key, readMs]) => isKept(key, readMs)))
      .map(([reader]) => reader);
    this.#isRestored = true;
    volume.clear();
    for (const [key, {data, owner}] of image.items) volume.set(key, {data, owner, writtenMs: null});
    this.faults.isDamaged = true;
  }

  /** Replaces the device by one with the content of `ageMs` ago, or by an empty one. */
  replace(isOther: boolean, ageMs: number | null): void {
    if (ageMs === null) this.#volume(0).clear();
    else this.rollBack(ageMs);
    if (isOther) this.replacements += 1;
    if (isOther || ageMs === null) this.unaware = [];
    this.#isRestored = true;
    this.faults.past.add('replace');
  }

  /** True if the node reaches the disk, and can tell that it was restored or replaced. */
  showsRestore(node: NodeName): boolean {
    return this.#isRestored && this.mode(node) === 'ok' && !this.unaware.includes(node);
  }

  /** The version of a slot or object that `reader` gets. Undefined if it was never written. */
  read(key: string, reader: NodeName): Item<Data> | undefined {
    let item = this.newest(key, reader);
    while (item?.replaced && !this.faults.shows(reader, item.owner, item.replaced.atMs))
      item = item.replaced.item;
    if (item !== undefined && item.writtenMs !== null && item.owner !== reader) {
      const read = this.#readMs.get(reader) ?? new Map<string, number>();
      this.#readMs.set(reader, read.set(key, item.writtenMs));
    }
    return item;
  }

  /** The version that a write of `node` replaces. */
  newest(key: string, node: NodeName): Item<Data> | undefined {
    return this.#path(node).volume.get(key);
  }

  /** Stores a new version on the volume that its owner uses. */
  store(key: string, item: Item<Data>): void {
    const {owner} = item;
    const {volume} = this.#path(owner);
    if (!this.faults.needsHistory) return void volume.set(key, item);
    const before = volume.get(key) ?? {data: null, owner, writtenMs: null};
    volume.set(key, {...item, replaced: {item: before, atMs: this.clock.nowMs()}});
  }

  /** Takes a snapshot for `rollBack`, unless the last one is recent. Call it before a write. */
  keepImage(): void {
    const atMs = this.clock.nowMs();
    const last = this.#images.at(-1);
    if (last !== undefined && atMs - last.atMs < this.config.renewMs) return;
    this.#images.push({atMs, items: new Map(this.#volume(0))});
    if (this.#images.length > imagesMax) this.#images.shift();
  }

  /** Sends one request over the path of `node`. `done` is called when it arrives, or has failed. */
  access(node: NodeName, done: (hasFailed: boolean) => void): void {
    const path = this.#path(node);
    if (path.mode === 'hang') {
      path.held.push(() => this.access(node, done));
      return;
    }
    const {ioMs} = this.config;
    const takesMs =
      path.mode === 'slow'
        ? this.chance.between(Math.round(ioMs / 2), Math.round(ioMs * 1.5))
        : this.chance.between(1, 4);
    this.clock.at(this.clock.nowMs() + takesMs, () => {
      if (path.mode === 'hang') path.held.push(() => this.access(node, done));
      else done(path.mode === 'eio');
    });
  }

  /** The number of the volume that the node's files name. A copy keeps that of its original. */
  volumeNumber(node: NodeName): number {
    return this.#path(node).number;
  }

  #volume(number: number): Volume<Data> {
    const volume = this.#volumes.get(number) ?? new Map<string, Item<Data>>();
    this.#volumes.set(number, volume);
    return volume;
  }

  #path(node: NodeName): Path<Data> {
    return this.#paths.get(node)!;
  }
}
