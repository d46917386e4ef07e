/**
 * Describes how a service replicates its data, and holds what the nodes report about that.
 *
 * The code calls a replica a `copy`, and the primary the `writer`. The replication record
 * (`CopyRecord`) names the last primary and the replicas that have its confirmed writes, and only a
 * replica that it lists as up to date is promoted automatically.
 */

import type {CopyRecord, Quorum} from '../base/common/copy-record.ts';
import type {NodeName, ResourceId} from '../base/common/ids.ts';
import type {CopyReport} from '../heartbeat/types.ts';

/**
 * The kinds of replication:
 * - `awaited`: a commit waits for the synchronous standbys, until the daemon allows the driver to
 *   drop one. PostgreSQL works this way.
 * - `mirror`: a write waits for the connected replicas, as with DRBD or HAST. A start fetches any
 *   newer data from a reachable node.
 * - `agent`: a write is confirmed first, and reaches the standbys of a promotable resource agent
 *   soon afterwards.
 * - `scheduled`: periodic transfers, such as rsync, carry the writes. A start compares its replica
 *   with that of a reachable node.
 */
export type CopyKind = 'awaited' | 'mirror' | 'agent' | 'scheduled';

/** A resource that replicates writes to other nodes. */
export interface Feed {
  readonly kind: CopyKind;
  readonly rid: ResourceId;
  /**
   * Set if the replicas count as outdated until the resource reports otherwise, as with a script.
   */
  readonly isDoubted?: true;
  /**
   * Set if the resource never waits for a replica at the other site, so that no record names one
   * there.
   */
  readonly staysOnSite?: true;
  /** Set if the program may lose confirmed writes when it crashes and restarts. */
  readonly losesInCrash?: true;
  /**
   * Returns true if node `to` depends on this feed for the writes made on node `from`. Returns
   * false if the two nodes share their storage.
   */
  reaches(from: NodeName, to: NodeName): boolean;
}

/** How one service replicates its data. */
export interface Copying {
  /** The kind of the strictest feed. */
  readonly kind: CopyKind;
  /**
   * True if the replication is synchronous, so that an up-to-date replica has every confirmed
   * write.
   */
  readonly isWhole: boolean;
  readonly feeds: readonly Feed[];
}

export function losesInCrash(copying: Copying | null): boolean {
  return copying?.feeds.some((feed) => feed.losesInCrash === true) === true;
}

/** What a peer reports about a service's replicas. The fields are explained at `CopyReport`. */
export interface HeardCopies {
  readonly record: CopyRecord | null;
  readonly isUnsure: boolean;
  readonly follows: boolean;
  readonly isReloaded?: true;
  /**
   * Set if the peer promises to read our stored record before a takeover. It is taken only from a
   * report that is known to be newer than this daemon's start.
   */
  readonly readsStore?: true | undefined;
}

export interface CopiesRuntime {
  /** The last report of each peer. A node with release 0.3 sends none. */
  readonly heard: Map<NodeName, HeardCopies>;
  /** The report (`word`) that this node sends. Null if the service has no replicas. */
  sent: {
    readonly word: CopyReport;
    /** True from when this node announces a start until that start has ended. */
    readonly starts: boolean;
    /** The sequence number of the first heartbeat with this report. 0 if none was sent yet. */
    sequence: number;
    /**
     * Whether the report is stored on the shared disks and the witness. `never` means that there
     * are none, or that they have no room for it.
     */
    stored: 'yes' | 'no' | 'never';
  } | null;
  /**
   * True if a peer with release 0.3 must be told that its replica is behind. That release reads
   * this from the flag `unable` of a running service.
   */
  isAhead: boolean;
  /** True if the local instance of a promotable agent replicates from the current primary. */
  follows: boolean;
  /**
   * True if that instance has crashed or exited since it last was a standby or the primary, so that
   * it may have lost writes.
   */
  isReloaded: boolean;
  /**
   * True if the local standby has been running alongside the primary, and has since neither stopped
   * nor been open to manual changes.
   */
  isWatched: boolean;
  /**
   * True once this node may have promised to read the stored record before a takeover
   * (ownership/doubts.ts).
   */
  hasPromised: boolean;
  /**
   * The replicas that each feed has most recently reported as up to date, since the service
   * started.
   */
  readonly reports: Map<ResourceId, Quorum>;
  /** The replica sets of earlier records on which another node may still base a promotion. */
  open: readonly Quorum[];
  /**
   * The start that is in progress, or the most recent one. `before` is the record from before it.
   */
  start: {
    readonly before: CopyRecord | null;
    /**
     * The replicas that were up to date when the start began, and have received nothing from it
     * yet.
     */
    successors: readonly NodeName[];
    mayHaveWritten: boolean;
  } | null;
  /** True from an interruption of the replication until a probe has shown the resulting state. */
  isCut: boolean;
}
