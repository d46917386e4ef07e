/**
 * Holds this node's lease on the witness, and the takeover claims that this node has written under
 * that lease. A takeover claim (`Mark`) keeps an unreachable peer from getting a new lease until it
 * has stopped its services.
 */

import {assert} from '../base/common/assert.ts';
import type {NodeName} from '../base/common/ids.ts';

/** A takeover claim that this node has written against a peer. */
export interface Mark {
  /**
   * The etcd revision at which the claim was written. A service that is taken over from the peer
   * gets an epoch (like a term in Raft) of at least this number, which is higher than any epoch
   * that the peer has used.
   */
  readonly revision: number;
  readonly atMs: number;
}

/** This node's lease on the witness, with its takeover claims. */
export class WitnessLease {
  #id: string | null = null;
  /** -Infinity if there is no lease. */
  #untilMs = -Infinity;
  #isPresumed = true;
  /**
   * The takeover claims by peer. All were made under the lease `#id`, so there are none without a
   * lease.
   */
  #marks = new Map<NodeName, Mark>();

  /** The id of the lease, as the witness last confirmed it. Null if there is no lease. */
  get id(): string | null {
    return this.#id;
  }

  /**
   * When the lease expires by our own clock. It is counted from when we sent the request, not from
   * when the response arrived.
   */
  get untilMs(): number {
    return this.#untilMs;
  }

  /**
   * True while a newly started daemon is presumed to have a lease. That ends when it obtains a real
   * one, or finds that it cannot trust the witness.
   */
  get isPresumed(): boolean {
    return this.#isPresumed;
  }

  /** Returns true if this node has a lease that has not expired. */
  isHeld(nowMs: number): boolean {
    return this.#id !== null && nowMs < this.#untilMs;
  }

  /**
   * Returns our takeover claim against the peer, or null. A claim is valid only while the lease is
   * held.
   */
  markOf(peer: NodeName, nowMs: number): Mark | null {
    return this.isHeld(nowMs) ? (this.#marks.get(peer) ?? null) : null;
  }

  /** Records a new lease. The claims that were made under the previous one are dropped. */
  acquire(id: string, untilMs: number): void {
    this.#id = id;
    this.#marks.clear();
    this.renew(untilMs);
  }

  /** Extends the lease to `untilMs`. A renewal never shortens it. */
  renew(untilMs: number): void {
    this.#untilMs = Math.max(this.#untilMs, untilMs);
    this.#isPresumed = false;
  }

  /** Forgets the lease and all claims that were made under it. */
  lose(): void {
    this.#id = null;
    this.#untilMs = -Infinity;
    this.#marks.clear();
  }

  /** Ends the presumed lease of a newly started daemon. */
  distrust(): void {
    this.#isPresumed = false;
  }

  /** Records a takeover claim that was written against the peer. */
  mark(peer: NodeName, mark: Mark): void {
    this.#marks.set(peer, mark);
  }

  unmark(peer: NodeName): void {
    this.#marks.delete(peer);
  }

  /** Asserts that there is no expiry time and no claim without a lease. */
  check(): void {
    if (this.#id !== null) return;
    assert(this.#untilMs === -Infinity, 'a lease in etcd that does not exist was renewed');
    assert(this.#marks.size === 0, 'a node is marked as dead without a lease in etcd');
  }

  /** Returns an independent copy of this object. */
  copy(): WitnessLease {
    const copy = new WitnessLease();
    copy.#id = this.#id;
    copy.#untilMs = this.#untilMs;
    copy.#isPresumed = this.#isPresumed;
    copy.#marks = new Map(this.#marks);
    return copy;
  }
}
