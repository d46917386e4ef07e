/**
 * Decides whether the local replica may be promoted while there is no primary, from which node it
 * should first catch up, and how it ranks among the other replicas. It compares WAL positions,
 * which are comparable only if the timeline histories agree.
 *
 * Two more inputs are used. The replication record (replica/record.ts) names the
 * last primary (`writer`) and its synchronous standbys (`copies`), of which at least `acks` have
 * each commit. The primary marker (`mark`) is a file that a replica has from its promotion until it
 * follows another primary, so a non-null `mark` identifies a former primary. The marker holds the
 * timeline and the epoch of that promotion. The epoch grows with each start, like a term in Raft.
 */

import type {DataPosition} from '../../../../replica/position.ts';
import {isCoveredBy, type ReplicationRecord} from '../../../../replica/record.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {isWalPrefixOf, type PgReplicaStatus} from './following.ts';
import {identityMismatch, type PgStatus} from './status.ts';
import {lsnOf} from './wal.ts';

/** The local replica, together with everything that the decision about its promotion needs. */
export interface Candidate {
  readonly node: NodeName;
  readonly nodes: readonly NodeName[];
  readonly own: PgReplicaStatus;
  /** The status of each other server that has responded. */
  readonly others: ReadonlyMap<NodeName, PgStatus>;
  /** The replication record, or undefined if the service has none yet. */
  readonly record: ReplicationRecord | undefined;
  /** False if no node knows of any earlier start of the service. */
  readonly hasRun: boolean;
  /** True if this standby used to follow a primary outside of ha, and has not caught up since. */
  readonly isAdopted?: boolean;
  /**
   * True if the local data was restored from a base backup, and has not followed a primary since.
   */
  readonly isBackup?: boolean;
  /** The last confirmed position, if the local replica does not have the WAL up to there. */
  readonly missed?: DataPosition;
}

/** A reason to refuse a promotion. */
export interface PromotionObstacle {
  /** `--force` overrides only `outdated`. */
  readonly code: 'outdated' | 'mismatch' | 'held-elsewhere';
  readonly detail: string;
}

/** Returns the reason why the local replica must not be promoted, or null if it may be. */
export function promotionObstacle(candidate: Candidate): PromotionObstacle | null {
  const {own, others, record} = candidate;
  for (const [name, other] of others) {
    if (other.writes) return {code: 'held-elsewhere', detail: `PostgreSQL on ${name} writes`};
    const mismatch = identityMismatch(own, other, name);
    if (mismatch !== null) return {code: 'mismatch', detail: `this standby ${mismatch}`};
  }
  if (candidate.isAdopted === true) {
    return {code: 'outdated', detail: 'this standby has not caught up since ha adopted it'};
  }
  const ahead =
    record === undefined
      ? nodesAheadWithoutRecord(candidate)
      : nodesAheadByRecord(candidate, record);
  if (candidate.isBackup === true || ahead.length === 0) return goneBackInTime(candidate);
  const named = ahead.map((name) =>
    others.has(name) ? name : `${name}, whose PostgreSQL does not answer`,
  );
  return {code: 'outdated', detail: `this standby may lack commits of ${named.join(', and of ')}`};
}

/** Returns an obstacle if the local data is known to be an earlier state of the database. */
function goneBackInTime({own, isBackup, missed}: Candidate): PromotionObstacle | null {
  if (missed === undefined) {
    const detail = 'its data was restored from a backup, so it may lack confirmed commits';
    return isBackup === true ? {code: 'outdated', detail} : null;
  }
  const place = (position: number, timeline: number): string =>
    `${lsnOf(position).toUpperCase()} on timeline ${timeline}`;
  const detail =
    `its data has gone back in time: it ends at ${place(own.position, own.timeline)}, ` +
    `but commits were confirmed up to ${place(missed.offset, missed.era)}`;
  return {code: 'outdated', detail};
}

/**
 * Returns true if a cleanly shut down primary may restart on its current timeline. It needs a new
 * timeline whenever another replica could have different WAL at the same positions, because only
 * the timeline then tells the two apart.
 */
export function mayKeepTimeline(candidate: Candidate, isForcedWithNodesDown: boolean): boolean {
  const {own, others} = candidate;
  if (isForcedWithNodesDown || promotionObstacle(candidate) !== null) return false;
  // A later timeline is already known here, so the current one has ended.
  if (own.history.some(({timeline}) => timeline >= own.timeline)) return false;
  // No other replica may be on a later timeline, or further ahead on the same one.
  return [...others.values()].every(
    (other) => (other.timeline - own.timeline || other.position - own.position) <= 0,
  );
}

/**
 * Returns the highest timeline number that a promotion must not use. Only a forced start can leave
 * later timelines behind. If such a promotion was interrupted, the marker has the number it chose.
 */
export function lastUsedTimeline({own, others, missed}: Candidate, isForced: boolean): number {
  const relatives = [...others.values()].filter(({system}) => system === own.system);
  const later = isForced ? [missed?.era ?? 0, ...relatives.map(({timeline}) => timeline)] : [];
  return Math.max(own.timeline, (own.mark?.timeline ?? 0) - 1, ...later);
}

/**
 * Returns the nodes that, by the record, may have acknowledged commits which this replica lacks.
 */
function nodesAheadByRecord(candidate: Candidate, record: ReplicationRecord): readonly NodeName[] {
  const {node, own, others} = candidate;
  const {writer, copies} = record;
  const source = catchUpSource(candidate);
  if (source !== undefined) return [source];
  // The last primary has every acknowledged commit, unless its data was replaced.
  if (node === writer)
    return [...others.keys()].filter((name) => isStandbyAheadOfPrimary(own, others.get(name)!));
  // Returns true only if `name` is certain to have no commit that is missing here. If in doubt it
  // returns false, because a wrong answer would lose acknowledged commits.
  const isKnownNotAhead = (name: NodeName): boolean => {
    const other = others.get(name);
    // No comparison is possible if the other server has not responded or is still replaying its
    // WAL, or if the local WAL is from an earlier primary. Only the local node itself then passes.
    if (other?.isSettled !== true || isEarlierPrimary(record, node, own)) return name === node;
    // A standby that has not started following the last primary has no WAL from its timeline.
    if (copies.includes(node) && other.timeline < own.timeline) return true;
    return other.position <= own.position && isWalPrefixOf(other, own);
  };
  // A record of version 0 comes from release 0.3, which did not report which standby it waited for.
  const acks = record.version === 0 ? Math.min(1, record.acks) : record.acks;
  // This replica has every commit if it has all WAL of the last primary, or of so many standbys
  // that each commit reached one of them. If commits waited for 2 of 3 standbys, any 2 are enough.
  if (isKnownNotAhead(writer) || isCoveredBy({copies, acks}, copies.filter(isKnownNotAhead)))
    return [];
  return [writer, ...copies].filter((name) => !isKnownNotAhead(name));
}

/**
 * Returns true if `other` is a standby that has replayed more WAL than the last primary (`own`)
 * still has. This happens when the primary's data has been restored from a backup.
 */
function isStandbyAheadOfPrimary(own: PgReplicaStatus, other: PgStatus): boolean {
  // The marker is written before a promotion, so if it names a timeline that the WAL has not
  // reached, the promotion was interrupted. This replica had every acknowledged commit when that
  // promotion began, so any additional WAL on the standby was never acknowledged.
  if ((own.mark?.timeline ?? 0) > own.timeline) return false;
  if (other.mark !== null) return false;
  // Data that ha has never promoted (epoch 0) may have been recovered to a timeline of its own.
  if (own.mark?.epoch === 0) return !isWalPrefixOf(other, own);
  return other.applied > own.position && isWalPrefixOf(own, other);
}

/**
 * Returns true if `node` was a primary before the last primary, and has not followed it since. Its
 * timeline may have the same number as the last primary's, but different contents.
 */
function isEarlierPrimary(
  {writer}: ReplicationRecord,
  node: NodeName,
  {mark}: PgReplicaStatus,
): boolean {
  return node !== writer && mark !== null;
}

/**
 * Returns the node from which this standby can stream the WAL that it lacks. That is the most
 * advanced node in the record whose WAL continues the local WAL. Catching up in this way allows any
 * standby to take over. A former primary gets no source, because its WAL must stay unchanged.
 */
export function catchUpSource({own, others, record}: Candidate): NodeName | undefined {
  if (record === undefined || own.mark !== null) return undefined;
  const sources = [record.writer, ...record.copies].filter((name) => {
    const other = others.get(name);
    if (other === undefined || other.writes || isEarlierPrimary(record, name, other)) return false;
    return (
      other.system === own.system && other.position > own.position && isWalPrefixOf(own, other)
    );
  });
  const mostAdvancedFirst = (one: PgStatus, other: PgStatus): number =>
    other.timeline - one.timeline || other.position - one.position;
  return sources.toSorted((one, other) =>
    mostAdvancedFirst(others.get(one)!, others.get(other)!),
  )[0];
}

/**
 * Returns this replica's promotion score. The score is its WAL position, not counting WAL beyond
 * the point at which a later timeline has forked off.
 */
export function scoreOf({own, others}: Candidate): number {
  const forks = [...others.values()].flatMap(({history}) =>
    history.filter(({timeline}) => timeline === own.timeline),
  );
  return Math.min(own.position, ...forks.map(({end}) => end));
}

/**
 * Returns the nodes that may be ahead of this one while there is no replication record yet. In that
 * case only the last primary may be promoted, and only after it has seen all other replicas.
 */
function nodesAheadWithoutRecord(candidate: Candidate): readonly NodeName[] {
  const {node, nodes, own, others} = candidate;
  if (isFirstStart(candidate)) return [];
  return nodes.filter((name) => name !== node && !wroteAfter(own, others.get(name)));
}

/**
 * Returns true for the service's very first start, when the other nodes have no replica to query.
 * Epoch 0 in the marker means that ha has never promoted this data.
 */
export function isFirstStart({own, others, hasRun}: Candidate): boolean {
  return own.mark?.epoch === 0 && !hasRun && others.size === 0;
}

/**
 * Returns true if `own` was the primary more recently than `other`. The markers' epochs decide, but
 * the WAL must agree with them, because epochs restart from zero if all nodes lose their state.
 */
function wroteAfter(own: PgReplicaStatus, other: PgStatus | undefined): boolean {
  if (own.mark === null || other === undefined) return false;
  if (own.mark.epoch <= (other.mark?.epoch ?? -1)) return false;
  // If the local promotion was interrupted before it created its timeline, only timelines count.
  if (own.mark.timeline > own.timeline) return own.timeline >= other.timeline;
  return own.timeline === other.timeline
    ? own.position >= other.applied
    : own.timeline > other.timeline;
}
