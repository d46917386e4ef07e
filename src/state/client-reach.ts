/**
 * Defines what the engine knows about whether clients can reach a service on each node. For
 * example, if the interface that clients use fails on node1, node1 reports `unreachable` in its
 * heartbeats, and the service can move to node2.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {Reach} from '../base/common/reach.ts';
import type {Cause} from '../base/common/words.ts';

/**
 * Whether clients can reach the service on this node, and what the other nodes report about this.
 */
export interface ReachRuntime {
  /** Whether clients can reach the service here, as this node reports it to the others. */
  reported: Reach;
  /** Why clients cannot reach this node, as text. Empty if there is no fault. */
  detail: string;
  /**
   * True if clients cannot reach this node at this moment, for any reason. It becomes false as soon
   * as the connection returns, whereas `reported` can stay `unreachable` for some time after that.
   */
  isUnreachableNow: boolean;
  /** When `isUnreachableNow` last became false. Undefined while it is true, or if it never was. */
  endedMs?: number | undefined;
  /** When the last outage for the clients began. A brief recovery does not end an outage. */
  cutMs?: number;
  /**
   * True if clients cannot reach this node specifically because a network interface has failed, as
   * opposed to unanswered pings, for example.
   */
  isInterfaceDown: boolean;
  /** When this node began to report `unreachable`. Null if it does not report that. */
  sinceMs: number | null;
  /**
   * The number of recent failures of the interfaces that clients use. Each failure doubles the time
   * for which a recovered interface must stay up before it is trusted again.
   */
  losses: number;
  /** When an interface last failed. `backMs` is when it last recovered. */
  lostMs: number;
  backMs: number;
  /**
   * What each peer reports about whether clients can reach that peer. `sinceMs` is when
   * the peer first reported this value, and `atMs` is when its latest report arrived.
   */
  readonly heard: Map<NodeName, {word: Reach; sinceMs: number; atMs: number}>;
  /**
   * How often the service was moved, by any node, because clients could not reach it. Each move
   * doubles the wait before the next one.
   */
  moves: number;
  /** When the last such move happened. */
  movedMs: number;
  /** True while the service is leaving this node because clients cannot reach it here. */
  isMovingAway: boolean;
  /**
   * `waiting`: why the service stays here although clients cannot reach it. `dueMs`: when to check
   * this again, even if no event arrives.
   */
  waiting: Cause | null;
  dueMs: number | null;
}
