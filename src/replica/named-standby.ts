/**
 * Chooses the synchronous standby of a database that has several standbys, and fails over on a
 * lease alone.
 *
 * A primary whose machine was paused can run on after a takeover. It must then be unable to confirm
 * a commit, which is certain only if every commit needs the standby that was promoted. A quorum
 * such as "either of node2 and node3" is not enough, because node3 would still acknowledge commits
 * after node2's promotion. So the primary *names* one standby in the replication record, and only a
 * named standby is promoted. The others replicate asynchronously. model/commits.pml checks this.
 *
 * The name changes in one of two ways. For example, node2 is named, and node3 is to replace it:
 * - If node2 still works, commits first wait for both. The record names both once node3 has caught
 *   up, and then drops node2. A failover is possible throughout.
 * - If node2 has failed, the record drops it, as in a pair. Commits then wait for node3, which the
 *   record names once it has caught up.
 */

import type {NodeName} from '../base/common/ids.ts';
import {allOf, type ReplicationRecord, type SyncSet} from './record.ts';
import type {ReplicationScheme} from './scheme.ts';

/** What the engine tells the primary's driver, so that it can choose the standby. */
export interface Naming {
  /** The standbys that may be named, the best one first. */
  readonly preferred: readonly NodeName[];
  /** The standbys that the record names. */
  readonly named: readonly NodeName[];
  /** Those of `named` that repeat the record in their heartbeats. */
  readonly informed: readonly NodeName[];
}

export interface StandbyFacts {
  readonly name: NodeName;
  /** True if a switchover to this node is waiting. */
  readonly isTarget: boolean;
  /** False if the node is drained or frozen, for example, so that it would not take over. */
  readonly wouldStart: boolean;
  /** False if one of its readiness checks has found a fault. */
  readonly isSound: boolean;
}

/** Sorts the standbys by their suitability. Equally suitable ones keep the order of `nodes`. */
export function byPreference(standbys: readonly StandbyFacts[]): readonly NodeName[] {
  const rankOf = ({isTarget, wouldStart, isSound}: StandbyFacts): number => {
    if (!wouldStart) return 3;
    if (isTarget) return 0;
    return isSound ? 1 : 2;
  };
  return standbys.toSorted((one, other) => rankOf(one) - rankOf(other)).map(({name}) => name);
}

/** Returns the standbys that commits should wait for. `working` are those that keep up. */
export function namedSyncSet(
  working: readonly NodeName[],
  {preferred, named, informed}: Naming,
): SyncSet {
  const best = preferred.find((node) => working.includes(node));
  if (best === undefined) return allOf([]);
  // The best standby's predecessors stay until it knows that it may take over in their place.
  const predecessors = informed.includes(best) ? [] : named;
  return allOf(working.filter((node) => node === best || predecessors.includes(node)));
}

/**
 * Returns true if the primary is not meant to wait for the standby on `node`, because that is a
 * read replica, or because another standby is named.
 */
export function isUnnamed(
  {namesOneStandby, readReplicas}: Pick<ReplicationScheme, 'namesOneStandby' | 'readReplicas'>,
  record: ReplicationRecord | null | undefined,
  node: NodeName,
): boolean {
  if (record?.writer === node || record?.copies.includes(node) === true) return false;
  return readReplicas.includes(node) || (namesOneStandby && (record?.acks ?? 0) > 0);
}
