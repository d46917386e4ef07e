/** The possible results for a received packet or slot. */

import type {NodeName} from '../base/common/ids.ts';
import type {DropReason, Frame} from './types.ts';

/**
 * The packet or slot was ignored. `node` is the node that it claims to come from, if that is known.
 */
export interface Dropped {
  readonly kind: 'dropped';
  readonly reason: DropReason;
  readonly node: NodeName | null;
}

/**
 * The packet or slot contains nothing new: a copy of a known heartbeat, our own packet that came
 * back, or a slot that has not changed.
 */
export interface Unchanged {
  readonly kind: 'unchanged';
  readonly node: NodeName;
}

interface Accepted {
  readonly kind: 'accepted';
  readonly node: NodeName;
  /**
   * True for the first heartbeat after a restart of the other daemon. Everything known about that
   * daemon from before its restart is invalid.
   */
  readonly isFirstFrame: boolean;
  /**
   * True if the heartbeat proves that its sender is alive. False if it was queued during a stall of
   * this daemon. Also false if it was already on the heartbeat disk when we first read the sender's
   * slot, unless it acknowledges a recent heartbeat of ours.
   */
  readonly fresh: boolean;
}
export interface AcceptedFrame extends Accepted {
  readonly frame: Frame;
}
export interface AcceptedSlot extends Accepted {
  /**
   * The slot's decoded records: first the heartbeat, then the records with further service states.
   */
  readonly frames: readonly Frame[];
}
export type Received = AcceptedFrame | Dropped | Unchanged;
export type ReceivedSlot = AcceptedSlot | Dropped | Unchanged;

/**
 * `draining` is true for data that was queued during a stall of this daemon. Such a heartbeat is
 * processed, but does not prove that its sender is still alive.
 */
export interface ReceiveOptions {
  readonly draining: boolean;
  /**
   * For a slot: set if this node has acted on a proof that the slot's owner was out at this time.
   * The next change of the slot may then be a late write from before that time.
   */
  readonly outSinceMs?: number;
}
