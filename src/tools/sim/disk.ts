/**
 * A simulated shared disk with one slot per node. All nodes see the same data, but each node has a
 * separate path to the disk. A path can be slow, hang, fail, or cause partial writes. A hanging
 * write completes when the path recovers, even if the writing process exited long ago.
 */

import type {DiskConfig} from '../../config/types.ts';
import type {Chance} from '../../base/common/chance.ts';
import {mayHoldRequest, requestBytes, requestRecord} from '../../base/common/lease-request.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';

export const pathModes = ['ok', 'slow', 'hang', 'eio'] as const;
export type PathMode = (typeof pathModes)[number];

const recordBytes = 512;
/** The number of disk snapshots that are kept for `rollBack`. */
const imagesMax = 32;

/**
 * The content of one node's slot on the disk. `writtenMs` is the time at which the heartbeat in the
 * slot was written. It is null if that heartbeat is no sign of life, because it was only partly
 * written or because the disk was rolled back to an older image.
 */
export interface SlotImage {
  readonly bytes: Uint8Array;
  readonly writtenMs: number | null;
}

/** The slots on one volume. Nodes that believe they share a disk may use different volumes. */
type Volume = Map<NodeName, SlotImage>;

interface Path {
  volume: Volume;
  isCopy: boolean;
  mode: PathMode;
  /** True if the next write will be incomplete. */
  tearsNext: boolean;
  readonly held: (() => void)[];
}

export class SharedDisk {
  readonly config: DiskConfig;
  /** Random numbers for the nodes that use this disk. */
  readonly chance: Chance;
  readonly #clock: VirtualClock;
  readonly #chance: Chance;
  /** The volumes that the files have named, by `Files.disks`. */
  readonly #volumes = new Map<number, Volume>();
  readonly #paths = new Map<NodeName, Path>();
  /** For each reader: when each slot that it has last read was written. */
  readonly #readMs = new Map<NodeName, Map<NodeName, number>>();
  /** The nodes that had read nothing which the last rollback has undone. */
  unaware: readonly NodeName[] = [];
  readonly #images: {readonly atMs: number; readonly slots: Volume}[] = [];

  constructor(config: DiskConfig, clock: VirtualClock, chance: Chance) {
    this.config = config;
    this.#clock = clock;
    this.#chance = chance;
    this.chance = chance.fork();
    for (const node of config.device.keys()) {
      const volume = this.#volume(0);
      this.#paths.set(node, {volume, isCopy: false, mode: 'ok', tearsNext: false, held: []});
    }
  }

  /** From now on the node uses the volume with this number. */
  attach(node: NodeName, number: number): void {
    Object.assign(this.#path(node), {volume: this.#volume(number), isCopy: false});
  }

  /** From now on the node uses a copy of what it sees on `source`. No other node sees the copy. */
  attachCopy(node: NodeName, source: SharedDisk = this): void {
    Object.assign(this.#path(node), {volume: new Map(source.#path(node).volume), isCopy: true});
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

  tearNextWrite(node: NodeName): void {
    this.#path(node).tearsNext = true;
  }

  /** Rolls the whole disk back by `ageMs`, or to the oldest snapshot if none is that old. */
  rollBack(ageMs: number): void {
    const dueMs = this.#clock.nowMs() - ageMs;
    const image = this.#images.findLast((one) => one.atMs <= dueMs) ?? this.#images[0];
    if (image === undefined) return;
    this.unaware = [...this.#readMs]
      .filter(([reader, read]) =>
        [...image.slots].every(
          ([node, {writtenMs}]) => node === reader || (writtenMs ?? -1) >= (read.get(node) ?? -1),
        ),
      )
      .map(([reader]) => reader);
    for (const [node, {bytes}] of image.slots) this.#volume(0).set(node, {bytes, writtenMs: null});
  }

  slot(node: NodeName, reader: NodeName): SlotImage {
    const slot = this.#path(reader).volume.get(node)!;
    const read = this.#readMs.get(reader) ?? new Map<NodeName, number>();
    if (slot.writtenMs !== null) this.#readMs.set(reader, read.set(node, slot.writtenMs));
    return slot;
  }

  /**
   * Simulates one disk access by `node`. `work` performs the read or write, and returns an error
   * message or null. `done` is then called with that result.
   */
  access(node: NodeName, work: () => string | null, done: (error: string | null) => void): void {
    const path = this.#path(node);
    if (path.mode === 'hang') {
      path.held.push(() => this.access(node, work, done));
      return;
    }
    const {ioMs} = this.config;
    const takesMs =
      path.mode === 'slow'
        ? this.#chance.between(Math.round(ioMs / 2), Math.round(ioMs * 1.5))
        : this.#chance.between(1, 4);
    this.#clock.at(this.#clock.nowMs() + takesMs, () => {
      const {mode} = path;
      if (mode === 'hang') {
        path.held.push(() => this.access(node, work, done));
      } else if (mode === 'eio') done('input/output error');
      else done(work());
    });
  }

  /**
   * Writes `bytes` into the slot of `node`. If a torn write was ordered for this node
   * (`tearsNext`), only the beginning of `bytes` is written.
   */
  land(node: NodeName, bytes: Uint8Array): void {
    const path = this.#path(node);
    this.#keepImage();
    if (!path.tearsNext) {
      const before = path.volume.get(node)!.bytes;
      const whole = bytes.length < before.length ? over(before, bytes, 0) : bytes;
      path.volume.set(node, {bytes: whole, writtenMs: this.#clock.nowMs()});
      return;
    }
    path.tearsNext = false;
    const torn = Uint8Array.from(this.slot(node, node).bytes);
    torn.set(bytes.subarray(0, this.#chance.between(1, bytes.length - 1)));
    // A slot holds two records, and the heartbeat is the first. So a partial write still shows that
    // the node is alive, provided that the first record was written completely.
    const isAlive = torn.subarray(0, recordBytes).every((byte, at) => byte === bytes[at]);
    path.volume.set(node, {bytes: torn, writtenMs: isAlive ? this.#clock.nowMs() : null});
  }

  /** Writes the guard's request into the slot of `node`. */
  landRequest(node: NodeName): null {
    const {volume} = this.#path(node);
    const slot = volume.get(node)!;
    const bytes = over(slot.bytes, requestRecord(), slot.bytes.length - requestBytes);
    volume.set(node, {...slot, bytes});
    return null;
  }

  isAsked(node: NodeName): boolean {
    return mayHoldRequest(this.#path(node).volume.get(node)!.bytes);
  }

  #keepImage(): void {
    const atMs = this.#clock.nowMs();
    const last = this.#images.at(-1);
    if (last !== undefined && atMs - last.atMs < this.config.renewMs) return;
    this.#images.push({atMs, slots: new Map(this.#volume(0))});
    if (this.#images.length > imagesMax) this.#images.shift();
  }

  #volume(number: number): Volume {
    const known = this.#volumes.get(number);
    if (known !== undefined) return known;
    const {device, slotBlocks} = this.config;
    const empty = {bytes: new Uint8Array(slotBlocks * recordBytes), writtenMs: null};
    const volume = new Map<NodeName, SlotImage>([...device.keys()].map((node) => [node, empty]));
    this.#volumes.set(number, volume);
    return volume;
  }

  #path(node: NodeName): Path {
    return this.#paths.get(node)!;
  }
}

function over(before: Uint8Array, bytes: Uint8Array, at: number): Uint8Array {
  const after = before.slice();
  after.set(bytes, at);
  return after;
}
