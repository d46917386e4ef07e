/**
 * Determines how recent a received heartbeat (a *frame*) is, without comparing clocks.
 *
 * Each run of a daemon (an *incarnation*) numbers its heartbeats, and each heartbeat lists in
 * `heard` the newest ones that its sender has received. For example, node1 boots and reads a
 * heartbeat of node2 from the heartbeat disk. That heartbeat may be days old. But if it lists a
 * heartbeat of node1's present incarnation, node2 must have written it after node1's daemon
 * started.
 */

import type {Frame} from '../../heartbeat/types.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';

/**
 * A heartbeat from a peer. `heard` is the sequence number of the last heartbeat that the peer had
 * received from us, or 0 if it had received none.
 */
export interface ReceivedFrame {
  readonly frame: Frame;
  readonly heard: number;
}

/**
 * Returns the highest sequence number of our own heartbeats that the sender of `frame` reports to
 * have received. 0 if it reports none from this daemon.
 */
export function acknowledgedSequence(engine: Engine, frame: Frame): number {
  let most = 0;
  for (const {peer, incarnation, sequence} of frame.heard) {
    const isOurs = peer === engine.hash && incarnation === engine.incarnation;
    if (isOurs && sequence > most) most = sequence;
  }
  return most;
}

/**
 * True if the heartbeat was certainly sent after this daemon started, because it acknowledges one
 * of this daemon's heartbeats. Any other heartbeat may be stale. For example, it may announce the
 * shutdown of a node that has been started again since.
 */
export function isCurrentFrame({heard}: ReceivedFrame): boolean {
  return heard > 0;
}

/** True if no later heartbeat of the peer has arrived on any link or disk. */
export function isNewest({incarnation, appliedSequence}: PeerRuntime, frame: Frame): boolean {
  return frame.incarnation === incarnation && frame.sequence >= appliedSequence;
}
