/**
 * Defines what this node knows about the lease of a peer. All times are measured with this node's
 * clock. The journal stores these values with each verdict, so the field names must not change.
 */

/**
 * What this node knows about the peer from one store. The peer writes its heartbeats to its own
 * area there, called its slot.
 */
export interface DiskEvidence {
  readonly medium: string;
  /** Set for the witness, which is a group of its own (lease/groups.ts). */
  readonly isWitness?: true;
  /**
   * Set if the peer has no slot on the witness, because it has never written there (`unused`), or
   * because it runs release 0.6.
   */
  readonly lacksSlot?: 'unused' | 'old-release';
  /** The time since this node last read and wrote the disk successfully. Null means never. */
  readonly readAgeMs: number | null;
  readonly writeAgeMs: number | null;
  /**
   * The time since this node last saw the peer's disk heartbeat change. Null if it has never seen a
   * change.
   */
  readonly changeAgeMs: number | null;
  /**
   * How long this node has been reading the peer's disk heartbeat without interruption. Only this
   * period counts towards the dead time and the lease. The count starts at the first valid
   * heartbeat, and restarts after a daemon stall or a disk fault.
   */
  readonly watchedMs: number;
  /**
   * How long the peer's disk heartbeat must stay unchanged to prove that the peer has stopped its
   * services or was reset. It is computed from the peer's lease time and watchdog timeout. Rule I5
   * of docs/reference/rules.md calls this time W.
   */
  readonly waitMs: number;
  readonly deadMs: number;
  /**
   * The longest time that the peer's services can keep running after the peer has lost the right to
   * run them. By then, either the peer has stopped them or its watchdog has reset the node (rules
   * I4 and I5 of docs/reference/rules.md).
   */
  readonly stopMs: number;
  /**
   * Why the peer's slot proves nothing. For example, it was written by another cluster, is only
   * half written, or comes from an old image of the disk. Null if the slot is valid.
   */
  readonly fault: string | null;
  /** The error of this node's last access to the store. It only explains a decision. */
  readonly localFault?: string;
  /**
   * Set if the peer announces a longer lease than the configured one, as a node does when all
   * others have shut down.
   */
  readonly isLong?: true;
  /**
   * Set if the peer's short lease has ended, and the peer has not requested the long one. The
   * disk's dead time then counts as over too.
   */
  readonly isSilent?: true;
  /** The watchdog timeout in the peer's last disk heartbeat. 0 means no watchdog. */
  readonly watchdogMs: number;
}

/**
 * Evidence that the peer has lost quorum: how long ago each node last received a heartbeat from it.
 * The other nodes report this in their heartbeats.
 */
export interface QuorumEvidence {
  /** The number of nodes that form a majority. */
  readonly needed: number;
  /**
   * For each node, the time since it last received a heartbeat from the peer. The first value is
   * this node's own. The others come from the nodes that currently acknowledge this node's
   * heartbeats.
   */
  readonly quietMs: readonly number[];
  /**
   * After this time without contact with a majority, the peer has certainly stopped its services.
   */
  readonly waitMs: number;
  /** The longest time that the peer needs to stop its services once it has lost quorum. */
  readonly stopMs: number;
  /**
   * The heartbeat interval, ms. While waiting for the peer to lose quorum, this node waits at least
   * this long before it decides again, because only new heartbeats can change the decision.
   */
  readonly stepMs: number;
}
