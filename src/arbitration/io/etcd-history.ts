/**
 * Keeps this node's writes from filling etcd. etcd keeps every old value of a key until its history
 * is compacted, and by default nothing compacts it.
 *
 * After every 1,440 writes of its slot, which take an hour with the default `ttl`, the node
 * compacts the history up to its previous checkpoint, and then sets a new one. The checkpoint is
 * the entry `NODE.history`, so it survives a restart of the daemon. If etcd denies the compaction,
 * the node checks whether someone else has done it. If nobody has, the node warns, and at a limit
 * it stops writing.
 */

import {unlistedRequest} from '../etcd-answer.ts';
import {entryName} from './etcd-objects.ts';
import type {Etcd} from './etcd.ts';

export interface HistoryLimits {
  readonly writesPerCheckpoint: number;
  /** The most history that this node may leave in etcd. It warns at half of this size. */
  readonly bytesMax: number;
}

/** A cluster may use a quarter of etcd's default quota of 2 GB. */
export function historyLimits(nodeCount: number): HistoryLimits {
  return {writesPerCheckpoint: 1_440, bytesMax: 500_000_000 / nodeCount};
}

/** A compaction that has failed is tried again after this many rounds. */
const roundsPerRetry = 24;

const remedy =
  'etcd does not compact its history, and does not permit this node to compact it. Start ' +
  'etcd with --auto-compaction-retention=1h';

export class EtcdHistory {
  readonly #etcd: Etcd;
  readonly #limits: HistoryLimits;
  readonly #slotName: string;
  readonly #checkpointName: string;
  #roundsToSkip = 0;
  #isCompacting = false;

  constructor(etcd: Etcd, node: string, limits: HistoryLimits) {
    this.#etcd = etcd;
    this.#limits = limits;
    this.#slotName = entryName(`${node}.slot`);
    this.#checkpointName = entryName(`${node}.history`);
  }

  /** The warning that this node will have to stop writing, or null. */
  get warning(): string | null {
    return this.#bytes > this.#limits.bytesMax / 2 ? remedy : null;
  }

  /** Why this node must not write, or null if it may. */
  get fault(): string | null {
    return this.#bytes > this.#limits.bytesMax ? `further writes could fill etcd. ${remedy}` : null;
  }

  /** Compacts the history if that is due. Call this after each round. It never throws. */
  async compactIfDue(): Promise<void> {
    const slot = this.#etcd.entries.get(this.#slotName);
    const isDue = this.#writeCount >= this.#limits.writesPerCheckpoint || this.warning !== null;
    this.#roundsToSkip -= 1;
    if (slot === undefined || !isDue || this.#isCompacting || this.#roundsToSkip > 0) return;
    this.#isCompacting = true;
    const checkpoint = this.#etcd.entries.get(this.#checkpointName);
    if (await this.#isCompacted(String(checkpoint?.revision ?? slot.createdRevision))) {
      const write = {[this.#checkpointName]: String(slot.writeCount)};
      // If the checkpoint cannot be written, the next attempt finds the history compacted.
      await this.#etcd.change({unchanged: {}, write}).catch(() => null);
    }
    this.#roundsToSkip = Math.min(roundsPerRetry, this.#limits.writesPerCheckpoint);
    this.#isCompacting = false;
  }

  /** Returns true if the history before `revision` is gone, or is the task of a witness's port. */
  async #isCompacted(revision: string): Promise<boolean> {
    const request = {path: '/v3/kv/compaction', body: {revision}, mayBeDenied: true} as const;
    const compacted = await this.#etcd.ask(request);
    if (compacted.ok || isGone(compacted.detail) || compacted.detail.includes(unlistedRequest))
      return true;
    const key = this.#etcd.keyOf(this.#slotName);
    const read = await this.#etcd.ask({path: '/v3/kv/range', body: {key, revision}});
    return !read.ok && isGone(read.detail);
  }

  /** The number of writes since the checkpoint. The count of a slot that was deleted restarts. */
  get #writeCount(): number {
    const {entries} = this.#etcd;
    const total = entries.get(this.#slotName)?.writeCount ?? 0;
    const before = Number(entries.get(this.#checkpointName)?.text ?? 0);
    return before <= total ? total - before : total;
  }

  get #bytes(): number {
    return this.#writeCount * (this.#etcd.entries.get(this.#slotName)?.text.length ?? 0);
  }
}

const isGone = (detail: string): boolean => detail.includes('has been compacted');
