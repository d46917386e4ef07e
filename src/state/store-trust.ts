/**
 * Holds what this node has found out about each lease store, that is, each shared disk, S3 bucket
 * or witness (etcd) on which the nodes store their leases. Each node writes its heartbeats to its
 * own slot there.
 *
 * To test a store, a peer sends a receipt for its last confirmed write in a network heartbeat, and
 * this node's next read must return that write or a newer one. The files in engine/stores change
 * this data, and ownership/store-trust.ts draws the conclusions.
 */

import type {DiskId, NodeName} from '../base/common/ids.ts';
import type {Receipt} from '../heartbeat/types.ts';
import type {WitnessHealth} from '../arbitration/witness.ts';
import type {StoreAccess} from '../heartbeat/store/store-access.ts';

/** The result of a read or write of a store. */
export interface DiskAccess extends StoreAccess {
  readonly disk: DiskId;
  /** Set if the store is the witness. */
  readonly witness?: WitnessHealth;
}

/**
 * How far one node's entry on a store has advanced. For a slot, these are the incarnation (the
 * daemon's start number) and the sequence number of its heartbeat. For the entry that release 0.6
 * keeps on the witness, the incarnation is 0 and the sequence is an etcd revision.
 */
export interface Version {
  readonly incarnation: number;
  readonly sequence: number;
}

/** A version that is older than every real one. */
export const noVersion: Version = {incarnation: 0, sequence: 0};

/**
 * Returns true if `one` precedes `other`, comparing first the incarnation and then the sequence.
 */
export function isOlderVersion(one: Version, other: Version): boolean {
  return (one.incarnation - other.incarnation || one.sequence - other.sequence) < 0;
}

/** The part of `StoreTrust` that is saved for the next daemon. */
export interface StoreFacts {
  readonly id: string;
  readonly location: string;
  readonly identity?: string;
  readonly seen: readonly (Version & {readonly writer: string})[];
  readonly verified: readonly NodeName[];
  readonly disqualified?: string;
  readonly isBroken?: true;
  readonly replaced?: string;
}

/** What this node has found out about one store. */
export interface StoreTrust {
  /** The section of cluster.conf, such as `hb#3`. */
  readonly id: string;
  readonly hash: number;
  /** Where cluster.conf says that the store is: a device, a URL, or etcd's endpoints and prefix. */
  readonly location: string;
  /** The identifier that the store reports for itself. Null if it has reported none. */
  identity: string | null;
  /** True if this node has no saved data about the store from before the start of this daemon. */
  isFirstUse: boolean;
  /** The newest version that this node has read of each writer's entry. */
  readonly seen: Map<string, Version>;
  /**
   * When this node last found that the store was replaced or had lost data. The store proves
   * nothing about earlier times. -Infinity if that has not happened.
   */
  brokenMs: number;
  /**
   * Why the store may not be the one that the peers use. It then grants no lease, until it has been
   * verified with every peer or an operator accepts it. Null if there is no such doubt.
   */
  replaced: string | null;
  /** The peers whose confirmed writes this node has found in the store without a delay. */
  readonly verified: Set<NodeName>;
  /** Why the store must not be used until an operator resets it. Null if it may be used. */
  disqualified: string | null;
  readonly peers: Map<NodeName, PeerOnStore>;
  /** The position of this node's last confirmed write, which its heartbeats report. 0 if none. */
  position: number;
  /** True if the next heartbeat asks the peers to read `position` at once. */
  isTestDue: boolean;
  /** The earliest time for the next such test, unless a peer asks for one. */
  nextTestMs: number;
  /** When `seen` is saved next, unless something else changes first. */
  nextSaveMs: number;
}

/** What a peer has reported about a store, and what this node's own reads have shown. */
export interface PeerOnStore {
  /** The receipt in the peer's last heartbeat. Null if that heartbeat had none. */
  reported: Receipt | null;
  /** The receipt that the next read must confirm. */
  awaited: AwaitedReceipt | null;
  /** The version of the peer's slot in the read that is currently being processed. */
  shown: Version | null;
  /** True if the store has passed a test with this peer since this daemon opened it. */
  hasPassed: boolean;
  /** The position that the store showed when it last failed a test. Null after it passes one. */
  missedAt: number | null;
}

/** A peer's receipt for a write, which this node has yet to find on the store. */
export interface AwaitedReceipt {
  readonly receipt: Receipt;
  readonly incarnation: number;
  readonly heardMs: number;
}
