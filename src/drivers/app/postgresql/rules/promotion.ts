/**
 * Decides whether the local replica may be promoted, by comparing the replicas' WAL while there is
 * no primary. The replication record (base/common/copy-record.ts) says which replicas may have
 * acknowledged commits. Two WAL positions are comparable only if their timeline histories agree.
 */

import {isCoveredBy, type CopyRecord} from '../../../../base/common/copy-record.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {isPrefix, type Copy} from './following.ts';
import {identityMismatch, type PgStatus} from './look.ts';

/** The local replica, together with everything that the decision about its promotion needs. */
export interface Candidate {
  readonly node: NodeName;
  readonly nodes: readonly NodeName[];
  readonly own: Copy;
  /** The status of each other server that has responded. */
  readonly others: ReadonlyMap<NodeName, PgStatus>;
  readonly record: CopyRecord | undefined;
  /** False if no node knows of any earlier start of the service. */
  readonly hasRun: boolean;
  /** True if this standby used to follow a primary outside of ha, and has not caught up since. */
  readonly isAdopted?: boolean;
}

/** A reason to refuse a promotion. */
export interface Doubt {
  /** `--force` overrides only `outdated`. */
  readonly code: 'outdated' | 'mismatch' | 'held-elsewhere';
  readonly detail: string;
}

/** Returns the reason why the local replica must not be promoted, or null if it may be. */
export function promotionObstacle(candidate: Candidate): Doubt | null {
  const {own, others, record} = candidate;
  for (const [name, other] of others) {
    if (other.writes) return {code: 'held-elsewhere', detail: `PostgreSQL on ${name} writes`};
    const mismatch = identityMismatch(own, other, name);
    if (mismatch !== null) return {code: 'mismatch', detail: `this copy ${mismatch}`};
  }
  if (candidate.isAdopted === true) {
    return {code: 'outdated', detail: 'this standby has not caught up since ha adopted it'};
  }
  const ahead =
    record === undefined
      ? nodesAheadWithoutRecord(candidate)
      : nodesAheadByRecord(candidate, record);
  if (ahead.length === 0) return null;
  const named = ahead.map((name) =>
    others.has(name) ? name : `${name}, whose PostgreSQL does not answer`,
  );
  return {code: 'outdated', detail: `this copy may lack commits of ${named.join(', and of ')}`};
}

/**
 * Returns true if a cleanly shut down primary may restart on its current timeline. If it may not,
 * another replica could have different WAL at the same positions, and only a new timeline tells the
 * two apart. `isBlind` is set for a forced start while some nodes are down.
 */
export function keepsTimeline(candidate: Candidate, isBlind: boolean): boolean {
  const {own, others} = candidate;
  if (isBlind || promotionObstacle(candidate) !== null) return false;
  if (own.history.some(({timeline}) => timeline >= own.timeline)) return false;
  return [...others.values()].every(
    (other) => (other.timeline - own.timeline || other.position - own.position) <= 0,
  );
}

/**
 * Returns the nodes that, by the record, may have acknowledged commits which this replica lacks.
 */
function nodesAheadByRecord(candidate: Candidate, record: CopyRecord): readonly NodeName[] {
  const {node, own, others} = candidate;
  const {writer, copies} = record;
  const source = sourceFor(candidate);
  if (source !== undefined) return [source];
  if (node === writer)
    return [...others.keys()].filter((name) => hasLostWal(own, others.get(name)!));
  const isNotAhead = (name: NodeName): boolean => {
    const other = others.get(name);
    if (other?.isSettled !== true || isEarlierPrimary(record, node, own)) return name === node;
    // A standby that has not started following the last primary has no WAL from its timeline.
    if (copies.includes(node) && other.timeline < own.timeline) return true;
    return other.position <= own.position && isPrefix(other, own);
  };
  // A record of version 0 comes from release 0.3, which did not report which standby it waited for.
  const acks = record.version === 0 ? Math.min(1, record.acks) : record.acks;
  if (isNotAhead(writer) || isCoveredBy({copies, acks}, copies.filter(isNotAhead))) return [];
  return [writer, ...copies].filter((name) => !isNotAhead(name));
}

/**
 * Returns true if a standby has replayed more of the last primary's WAL than that primary itself
 * still has. This happens when the primary's data has been restored from a backup.
 */
function hasLostWal(own: Copy, other: PgStatus): boolean {
  // The local promotion was interrupted. This replica had every acknowledged commit at that time,
  // so any additional WAL on the other node was never acknowledged.
  if ((own.mark?.timeline ?? 0) > own.timeline) return false;
  return other.mark === null && other.applied > own.position && isPrefix(own, other);
}

/**
 * Returns true if `node` was a primary before the last primary, and has not followed it since. Its
 * timeline may have the same number as the last primary's, but different contents.
 */
function isEarlierPrimary({writer}: CopyRecord, node: NodeName, {mark}: Copy): boolean {
  return node !== writer && mark !== null;
}

/**
 * Returns the node from which this standby can stream the WAL that it lacks. That is the most
 * advanced node in the record whose WAL continues the local WAL. Catching up in this way allows any
 * standby to take over. A former primary gets no source, because its WAL must stay unchanged.
 */
export function sourceFor({own, others, record}: Candidate): NodeName | undefined {
  if (record === undefined || own.mark !== null) return undefined;
  const sources = [record.writer, ...record.copies].filter((name) => {
    const other = others.get(name);
    if (other === undefined || other.writes || isEarlierPrimary(record, name, other)) return false;
    return other.system === own.system && other.position > own.position && isPrefix(own, other);
  });
  const order = (one: PgStatus, other: PgStatus): number =>
    other.timeline - one.timeline || other.position - one.position;
  return sources.toSorted((one, other) => order(others.get(one)!, others.get(other)!))[0];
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
 */
export function isFirstStart({own, others, hasRun}: Candidate): boolean {
  return own.mark?.epoch === 0 && !hasRun && others.size === 0;
}

/**
 * Returns true if `own` was the primary more recently than `other`. The markers' epochs decide, but
 * the WAL must agree with them, because epochs restart from zero if all nodes lose their state.
 */
function wroteAfter(own: Copy, other: PgStatus | undefined): boolean {
  if (own.mark === null || other === undefined) return false;
  if (own.mark.epoch <= (other.mark?.epoch ?? -1)) return false;
  if (own.mark.timeline > own.timeline) return own.timeline >= other.timeline;
  return own.timeline === other.timeline
    ? own.position >= other.applied
    : own.timeline > other.timeline;
}
