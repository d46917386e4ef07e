/** The lease of this node in the arbiter, and the nodes that it has marked as dead under it. */

import {assert} from '../base/common/assert.ts';
import type {NodeName} from '../base/common/ids.ts';

export interface Mark {
  /**
   * The etcd revision at which the node was marked as dead. A service that is taken over from that
   * node gets an epoch of at least this number, which is higher than any epoch the node has used.
   */
  readonly revision: number;
  readonly atMs: number;
}

export class ArbiterLease {
  #id: string | null = null;
  /** -Infinity without a lease. */
  #untilMs = -Infinity;
  #isPresumed = true;
  /** All were made under the lease `#id`, so there are none without one. */
  #marks = new Map<NodeName, Mark>();

  /** As the arbiter last confirmed it. Null if there is no lease. */
  get id(): string | null {
    return this.#id;
  }

  /** Its end by our own clock, counted from when we asked for it, not from the answer. */
  get untilMs(): number {
    return this.#untilMs;
  }

  /** True until this daemon has had a lease, or has found that it can not trust the arbiter. */
  get isPresumed(): boolean {
    return this.#isPresumed;
  }

  isHeld(nowMs: number): boolean {
    return this.#id !== null && nowMs < this.#untilMs;
  }

  /** A mark is only valid while the lease is held. */
  markOf(peer: NodeName, nowMs: number): Mark | null {
    return this.isHeld(nowMs) ? (this.#marks.get(peer) ?? null) : null;
  }

  acquire(id: string, untilMs: number): void {
    this.#id = id;
    this.#marks.clear();
    this.renew(untilMs);
  }

  renew(untilMs: number): void {
    this.#untilMs = Math.max(this.#untilMs, untilMs);
    this.#isPresumed = false;
  }

  lose(): void {
    this.#id = null;
    this.#untilMs = -Infinity;
    this.#marks.clear();
  }

  distrust(): void {
    this.#isPresumed = false;
  }

  mark(peer: NodeName, mark: Mark): void {
    this.#marks.set(peer, mark);
  }

  unmark(peer: NodeName): void {
    this.#marks.delete(peer);
  }

  check(): void {
    if (this.#id !== null) return;
    assert(this.#untilMs === -Infinity, 'a lease in etcd that does not exist was renewed');
    assert(this.#marks.size === 0, 'a node is marked as dead without a lease in etcd');
  }

  copy(): ArbiterLease {
    const copy = new ArbiterLease();
    copy.#id = this.#id;
    copy.#untilMs = this.#untilMs;
    copy.#isPresumed = this.#isPresumed;
    copy.#marks = new Map(this.#marks);
    return copy;
  }
}
