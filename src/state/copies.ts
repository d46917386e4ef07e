/** How a service keeps its data on several nodes, and what is sent and reported about that. */

import type {CopyRecord, Quorum} from '../base/common/copy-record.ts';
import type {NodeName, ResourceId} from '../base/common/ids.ts';
import type {CopyReport} from '../heartbeat/types.ts';

/**
 * - `awaited`: a write waits for the copies, until the driver is told that it need not.
 * - `mirror`: a write waits for the connected copies. A start fetches what a living node has more.
 * - `agent`: a write is confirmed first, and the standbys of a promotable agent get it soon.
 * - `scheduled`: transfers bring the writes. A start compares its copy with that of a living node.
 */
export type CopyKind = 'awaited' | 'mirror' | 'agent' | 'scheduled';

/** A resource that brings writes to other nodes. */
export interface Feed {
  readonly kind: CopyKind;
  readonly rid: ResourceId;
  /** Set if its copies count as behind until it has reported otherwise, as those of a script do. */
  readonly isDoubted?: true;
  /** Set if it never waits for a copy at the other site, so that no record names one. */
  readonly staysOnSite?: true;
  /** Set if its program may come back from a crash without writes that it had confirmed. */
  readonly losesInCrash?: true;
  /** False if `to` needs nothing from `from`, because the two share their storage. */
  reaches(from: NodeName, to: NodeName): boolean;
}

export interface Copying {
  /** That of the strictest feed. */
  readonly kind: CopyKind;
  /** True if a confirmed write is on each complete copy. */
  readonly isWhole: boolean;
  readonly feeds: readonly Feed[];
}

export function losesInCrash(copying: Copying | null): boolean {
  return copying?.feeds.some((feed) => feed.losesInCrash === true) === true;
}

/** What a node says about the copies of a service. */
export interface HeardCopies {
  readonly record: CopyRecord | null;
  readonly isUnsure: boolean;
  readonly follows: boolean;
  readonly isReloaded?: true;
  /** Set only by a report that was sent to this daemon. */
  readonly readsStore?: true | undefined;
}

export interface CopiesRuntime {
  /** The last word of each node. A node of release 0.3 has none. */
  readonly heard: Map<NodeName, HeardCopies>;
  /** What this node sends. Null if the service has no copies. */
  sent: {
    readonly word: CopyReport;
    /** True from the announcement of a start until its end. */
    readonly starts: boolean;
    /** The first heartbeat with this word. 0 if none was sent yet. */
    sequence: number;
    /** Whether the disks and the arbiter have it. `never`: there are none, or they lack room. */
    stored: 'yes' | 'no' | 'never';
  } | null;
  /** What the flag `unable` of a running service tells release 0.3: that its copy is behind. */
  isAhead: boolean;
  /** True if the instance of an agent on this node has turned to the writer. */
  follows: boolean;
  /** True if such an instance has crashed or ended since it last followed or wrote. */
  isReloaded: boolean;
  /**
   * True if the standby on this node has run beside the writer, and nobody has touched it since.
   */
  isWatched: boolean;
  /** True once this node may have promised to read the stored record (ownership/doubts.ts). */
  hasPromised: boolean;
  /** The last report of each feed since the start. */
  readonly reports: Map<ResourceId, Quorum>;
  /** The quorums of earlier records by which a node may still act. */
  open: readonly Quorum[];
  /** The start that is under way, or was the last. */
  start: {
    readonly before: CopyRecord | null;
    /** The copies that were complete when it began, and have got nothing from it yet. */
    successors: readonly NodeName[];
    mayHaveWritten: boolean;
  } | null;
  /** True from an interruption of the replication until a probe has shown its effect. */
  isCut: boolean;
}
