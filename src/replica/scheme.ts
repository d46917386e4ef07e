/** Describes how a service replicates its data, which follows from the types of its resources. */

import type {NodeName, ResourceId} from '../base/common/ids.ts';
import type {Check} from '../base/common/readiness.ts';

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
export type ReplicationKind = 'awaited' | 'mirror' | 'agent' | 'scheduled';

/** A resource that replicates writes to other nodes. */
export interface Feed {
  readonly kind: ReplicationKind;
  readonly rid: ResourceId;
  /**
   * Set if the replicas count as outdated until the resource reports that they are up to date. This
   * applies to replication by a script.
   */
  readonly isDoubted?: true;
  /**
   * Set if the resource never waits for a replica at the other site (primary or disaster recovery),
   * so that no record lists such a replica.
   */
  readonly staysOnSite?: true;
  /**
   * Set for a mirror that blocks its writes when it loses its peer, until the record has dropped
   * that peer. The service's kind is then `awaited`.
   */
  readonly awaitsRecord?: true;
  /** Set if the program may lose confirmed writes when it crashes and restarts. */
  readonly losesInCrash?: true;
  /**
   * Returns true if node `to` depends on this feed for the writes made on node `from`. Returns
   * false if the two nodes share their storage.
   */
  reaches(from: NodeName, to: NodeName): boolean;
}

/** How one service replicates its data. */
export interface ReplicationScheme {
  /** The kind of the feed that gives the strongest guarantee. */
  readonly kind: ReplicationKind;
  /**
   * True if the replication is synchronous, so that an up-to-date replica has every confirmed
   * write.
   */
  readonly isSynchronous: boolean;
  readonly feeds: readonly Feed[];
  /** True if only one of several standbys is synchronous (named-standby.ts). */
  readonly namesOneStandby: boolean;
  /** The nodes whose standbys are never synchronous, and are promoted only with `--force`. */
  readonly readReplicas: readonly NodeName[];
}

/** Returns true if the service has a mirror that `awaitsRecord`. */
export function hasAwaitingMirror(scheme: ReplicationScheme | null): boolean {
  return scheme?.feeds.some((feed) => feed.awaitsRecord === true) === true;
}

/** Returns true if any feed of the service may lose confirmed writes in a crash. */
export function losesInCrash(scheme: ReplicationScheme | null): boolean {
  return scheme?.feeds.some((feed) => feed.losesInCrash === true) === true;
}

/**
 * Returns the detail of a node's readiness check that has found data which cannot reach that node,
 * such as that of a local volume. Returns null if there is no such check.
 */
export function whyDataStaysBehind(
  scheme: ReplicationScheme | null,
  checks: readonly Check[],
): string | null {
  const isBarring = ({about, bars}: Check): boolean =>
    bars === true && !!scheme?.feeds.some(({kind, rid}) => kind === 'scheduled' && rid === about);
  return checks.find(isBarring)?.detail ?? null;
}
