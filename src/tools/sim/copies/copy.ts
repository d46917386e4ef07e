/** The data of a service on one machine, and the settings that its driver has made for it. */

import type {DataPosition} from '../../../replica/position.ts';
import {implies, isSameSyncSet, type SyncSet} from '../../../replica/record.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Resource} from '../resource.ts';
import {origin, type Point} from './history.ts';
import type {CopyKind} from './kinds.ts';

/** How the replication to and from a node works, apart from the links. */
export const supplies = ['ok', 'slow', 'cut'] as const;
type Supply = (typeof supplies)[number];

/** `weaker`, `stronger`: the writer asks less or more of the other copies than before. */
export const moments = ['promoted', 'weaker', 'stronger', 'demoted'] as const;
export type Moment = (typeof moments)[number];

export type CopyAction =
  | {readonly verb: 'copy'; readonly node: string; readonly mode: Supply}
  /** A node without power gets the data that it had `ageMs` ago. Its state directory stays. */
  | {readonly verb: 'data-back'; readonly node: string; readonly ageMs: number}
  /** Cuts the power of the node so long after the next such moment. `*` is the writer. */
  | {
      readonly verb: 'crash-after';
      readonly node: string;
      readonly moment: Moment;
      readonly ms: number;
    };

/** Commits would stall if they waited for a copy that lacks more writes. */
const lagMax = 10;

/** This many backups are kept, one for each second in which the data has changed. */
const backupsMax = 300;
const backupEveryMs = 1_000;

interface CopyPorts {
  readonly kind: CopyKind;
  readonly node: NodeName;
  /** Up where the data is written. */
  readonly writer: Resource;
  /** Up where a copy receives. Null if it does so whenever the machine has power. */
  readonly instance: Resource | null;
  /** False while the machine has no power, or is paused as a whole. */
  readonly isRunning: () => boolean;
  /** The copies of the other nodes that answer this one now. */
  readonly reached: () => readonly Copy[];
  readonly onAwait: (before: SyncSet) => void;
}

export class Copy {
  readonly kind: CopyKind;
  readonly node: NodeName;
  readonly reached: CopyPorts['reached'];
  head: Point = origin;
  /** A marker in the data: it may have confirmed writes that no other replica has received. */
  isAlone = false;
  /** For the checks: a restore has removed writes, and the copy has not caught up since. */
  isRestored = false;
  /** The old data that was set aside instead of being overwritten. */
  readonly kept: Point[] = [];
  /** `Roles.held` as the driver was last told. */
  held: DataPosition | undefined;
  supply: Supply = 'ok';
  /** The writer that an instance asks for data. */
  follows: NodeName | null = null;
  /** True from the order of a promotion with `--force` until the next order of a promotion. */
  isForced = false;
  /** On the writer: how many of its writes each copy has acknowledged since the promotion. */
  readonly acked = new Map<NodeName, number>();
  /** On the writer: how many writes it has confirmed, or found at its promotion. */
  confirmed = 0;
  /** On the writer: the copies that receive now. */
  readonly streams = new Set<NodeName>();
  readonly #ports: CopyPorts;
  readonly #backups: {readonly atMs: number; readonly head: Point; readonly isAlone: boolean}[] =
    [];
  #awaited: SyncSet = {copies: [], acks: 0};

  constructor(ports: CopyPorts) {
    this.#ports = ports;
    this.kind = ports.kind;
    this.node = ports.node;
    this.reached = ports.reached;
  }

  get awaited(): SyncSet {
    return this.#awaited;
  }

  /** The setting works at once, and outlasts the daemon. */
  await(awaited: SyncSet): void {
    const before = this.#awaited;
    this.#awaited = awaited;
    if (!isSameSyncSet(before, awaited)) this.#ports.onAwait(before);
  }

  backUp(atMs: number): void {
    const last = this.#backups.at(-1);
    if (last !== undefined && (last.head === this.head || atMs - last.atMs < backupEveryMs)) return;
    this.#backups.push({atMs, head: this.head, isAlone: this.isAlone});
    if (this.#backups.length > backupsMax) this.#backups.shift();
  }

  /** Replaces the data with the last backup from before `atMs`, or with the oldest one. */
  restore(atMs: number): void {
    const backup = this.#backups.findLast((one) => one.atMs <= atMs) ?? this.#backups[0]!;
    this.head = backup.head;
    this.isAlone = backup.isAlone;
  }

  get isPromoted(): boolean {
    return this.#ports.writer.up;
  }

  /** False while its machine is off or paused, and while its processes are gone or suspended. */
  get answers(): boolean {
    const {writer, instance, isRunning} = this.#ports;
    if (writer.isFrozen || !isRunning()) return false;
    return instance === null || (instance.up && !instance.isFrozen);
  }

  /** On the writer: true if the copy of the node receives, and lacks little. */
  isNear(node: NodeName): boolean {
    return this.streams.has(node) && this.head.at - (this.acked.get(node) ?? 0) <= lagMax;
  }

  /** How many writes the awaited copies let the writer confirm. */
  get confirmable(): number {
    return this.#heldBy(this.#awaited);
  }

  /** True if the quorum has each write that may have been confirmed, and will get each next one. */
  keeps(syncSet: SyncSet): boolean {
    return implies(this.#awaited, syncSet) && this.#heldBy(syncSet) >= this.confirmed;
  }

  #heldBy({copies, acks}: SyncSet): number {
    if (acks === 0) return this.head.at;
    const acked = copies.map((node) => this.acked.get(node) ?? 0).toSorted((a, b) => b - a);
    return acked[acks - 1] ?? 0;
  }
}
