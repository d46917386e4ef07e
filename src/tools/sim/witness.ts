/**
 * The witness of a simulated cluster. It is a store of objects that obeys preconditions, like a
 * good bucket. In addition, it has an identifier of its own, its members can lose their majority,
 * and a node's connection can lose requests and responses.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {SimBucket} from './bucket.ts';
import type {PathMode} from './disk.ts';

/** `lossy`: half of the requests and half of the answers are lost. */
export const witnessModes = ['ok', 'slow', 'lossy', 'hang'] as const;
export type WitnessMode = (typeof witnessModes)[number];

/** How long etcd answers nothing while it elects a new leader. */
const electionMs = 1_000;

export class SimEtcd extends SimBucket {
  protected override readonly matching = 'bare';
  readonly #modes = new Map<NodeName, WitnessMode>();
  #hasMajority = true;
  #electedMs = -Infinity;

  setConnection(node: NodeName, mode: WitnessMode): void {
    this.#modes.set(node, mode);
  }

  setMajority(hasMajority: boolean): void {
    this.#hasMajority = hasMajority;
  }

  changeLeader(): void {
    this.#electedMs = this.clock.nowMs() + electionMs;
  }

  /** A lossy connection counts as slow, because some of its requests get through. */
  override mode(node: NodeName): PathMode {
    const mode = this.#hasMajority ? (this.#modes.get(node) ?? 'ok') : 'hang';
    return mode === 'lossy' ? 'slow' : mode;
  }

  override identity(): string {
    return `etcd-${this.replacements}`;
  }

  override replace(isOther: boolean, ageMs: number | null): void {
    super.replace(isOther, ageMs);
    if (!isOther) return;
    this.replacements += 1;
    this.unaware = [];
  }

  /** A request that finds no connection or no majority is lost, and is not delivered later. */
  override access(node: NodeName, done: (hasFailed: boolean) => void): void {
    const mode = this.#modes.get(node) ?? 'ok';
    if (mode === 'hang' || this.isLost(node)) return;
    const takesMs = this.chance.between(1, mode === 'slow' ? 2 * this.config.ioMs : 4);
    this.clock.at(Math.max(this.clock.nowMs(), this.#electedMs) + takesMs, () => {
      if (this.#hasMajority) done(false);
    });
  }

  protected override isLost(node: NodeName): boolean {
    return this.#modes.get(node) === 'lossy' && this.chance.percent(50);
  }

  protected override deadlineMs(): number {
    return this.config.ioMs;
  }
}
