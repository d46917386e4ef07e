/**
 * Defines how the status describes the nodes, and the links and disks (the *media*) that carry
 * their heartbeats. It is plain data that can be converted to JSON, and all ages are in ms.
 *
 * An *incarnation* is the number of one run of a node's daemon. The *guard* is the process that
 * suspends or stops a node's services when its lease expires.
 */

import type {DiskId, LinkId, NodeName} from '../base/common/ids.ts';
import type {NodeState} from '../base/common/words.ts';

/** One node, as this node sees it. */
export interface NodeView {
  readonly name: NodeName;
  readonly local: boolean;
  readonly state: NodeState;
  /** How long the current state has lasted. */
  readonly stateAgeMs: number;
  /** The time since the last sign of life. 0 for this node, and null if there was none. */
  readonly heardAgeMs: number | null;
  /**
   * Set while the node's links are timing out one after the other, before it counts as unreachable.
   */
  readonly isOverdue?: true;
  readonly incarnation: number;
  readonly frozen: boolean;
  readonly drained: boolean;
  readonly leaving: boolean;
  /** True if the node has announced that its daemon exits and leaves the services running. */
  readonly keeping: boolean;
  /** Set if the node runs a release that is too old, and so is refused. */
  readonly takesNoOrders?: true;
  /** True if the node has a different configuration than this node. */
  readonly configSkew: boolean;
  /** Set if the node was added to the cluster, and has sent no heartbeat yet. */
  readonly isNew?: true;
  /** How late the node's engine was running when it built its last heartbeat. */
  readonly decisionAgeMs: number;
  /** For each link, the address from which the last heartbeat of the node came. */
  readonly addresses: Readonly<Record<string, string>>;
  /** The TCP port of the node for connections from other nodes. 0 if it is unknown. */
  readonly peerPort: number;
  /**
   * The attempts to fence the node. Null if it has no fence device. Absent if the daemon is too old
   * to report this.
   */
  readonly fence?: FenceView | null;
  /**
   * Whether the node's guard can stop all its services (`whole`) or only some (`partial`). Absent
   * if the node does not report this.
   */
  readonly guard?: 'whole' | 'partial';
  /**
   * The node's current kind of lease, which is absent unless it has `lease = short`. A healthy node
   * then has the short lease, which ends within the heartbeat timeout, and requests the long one
   * when it is in trouble. `leaseReason` says why this node has the long lease.
   */
  readonly lease?: 'short' | 'long';
  readonly leaseReason?: string;
}

/** The state of this node's attempts to fence another node. */
export interface FenceView {
  readonly state: 'none' | 'pending' | 'confirmed' | 'failed';
  /** The number of configured fence devices. */
  readonly levels: number;
  /** The result of the last attempt, as text. */
  readonly detail: string;
  /** True if the node was reported as off, but a heartbeat from it arrived after that. */
  readonly lied: boolean;
  /**
   * True if the first fence device has reported "on" while the node was alive. Null if the device
   * has no `status`. Absent if the daemon is too old to report this.
   */
  readonly seenOn?: boolean | null;
  /** How long this state has lasted. Null if there was no attempt. */
  readonly ageMs: number | null;
  /**
   * One message for each device whose last call has failed, prefixed with the name of its section.
   */
  readonly errors?: readonly string[];
  /** The time until this node fences the node automatically. Absent if that is not planned. */
  readonly leftMs?: number;
  /** How much longer the key `damping` keeps this node from fencing the node automatically. */
  readonly dampedMs?: number;
  /** Set if the node was powered on again, and still has time to boot. */
  readonly isBooting?: true;
  /** Why this node does not power the node on again. Set only while the node is known to be off. */
  readonly leftOff?: string;
  /**
   * How long a `status` call to a fence device takes. `isTimed` is true if the fencing delay can be
   * derived from such measurements.
   */
  readonly callMs?: number;
  readonly isTimed?: boolean;
}

/**
 * Whether heartbeats arrive in one direction of a link or disk. `unknown` if there is no current
 * information.
 */
export type Direction = 'up' | 'down' | 'unknown';

/** A network link or shared disk that carries heartbeats. */
export interface MediumView {
  readonly id: LinkId | DiskId;
  readonly kind: 'multicast' | 'unicast' | 'disk';
  /**
   * The name of the link or disk in the format of OpenHA's `hb -s`, for example
   * `eth0:239.131.50.10:1234` or `/dev/sdb:0`.
   */
  readonly label: string;
  /** What is wrong with the link or disk on this node, as text. Null if there is no fault. */
  readonly fault: string | null;
  /** The time since our last heartbeat or successful write. Null if there is none yet. */
  readonly sentAgeMs: number | null;
  readonly peers: readonly MediumPeerView[];
}

/** The heartbeats from (`rx`) and to (`tx`) one peer on one link or disk. */
export interface MediumPeerView {
  readonly node: NodeName;
  readonly rx: Direction;
  readonly tx: Direction;
  readonly state: 'up' | 'degraded' | 'down' | 'unknown' | 'auth' | 'held-down';
  /**
   * The time since the peer's last valid heartbeat on a network link, or since its heartbeat on a
   * disk last changed. Null if none was ever received.
   */
  readonly ageMs: number | null;
  readonly deadMs: number;
}
