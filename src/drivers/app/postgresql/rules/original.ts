/**
 * Decides whether a data directory that ha has never managed is the service's authoritative
 * database (the "original"), and may therefore become the primary. The other servers cannot be
 * queried for this, because ha's replication role does not exist yet. Instead, each daemon reports
 * what its own files show.
 */

import {
  choice,
  count,
  flag,
  object,
  optional,
  orNull,
  text,
} from '../../../../base/common/fields.ts';
import type {Field} from '../../../../base/common/fields.ts';

/** What a node's files show about its data directory. */
export interface DataDirectoryState {
  /** PostgreSQL's system identifier, which a primary and all its standbys share. */
  readonly system: string;
  /**
   * `unsignalled` means that the data last ran as a standby, but has no `standby.signal` now.
   * `marked` means that it has ha's primary marker.
   */
  readonly kind: 'standby' | 'unsignalled' | 'primary' | 'marked';
  readonly timeline: number;
  readonly checkpoint: number;
  /** The position up to which the data is certain to have WAL. */
  readonly position: number;
  /** True after a clean shutdown, in which case very little WAL follows `position`. */
  readonly isClean: boolean;
  /** True if a server that ha has not started is running on this data. */
  readonly isForeign: boolean;
}

/** One daemon's report to the other nodes. `stored` is null if that node has no database. */
export interface DataDirectoryReport {
  readonly stored: DataDirectoryState | null;
  /** The name of another cluster manager that still runs there, such as `patroni`. */
  readonly manager?: string;
  /** The node's member name in Patroni, if its daemon has seen Patroni running. */
  readonly member?: string;
}

/** Validates a report that has arrived from another node. */
export const dataDirectoryReportField: Field<DataDirectoryReport> = object({
  stored: orNull(
    object({
      system: text(20),
      kind: choice(['standby', 'unsignalled', 'primary', 'marked']),
      timeline: count(),
      checkpoint: count(),
      position: count(),
      isClean: flag,
      isForeign: flag,
    }),
  ),
  manager: optional(text(40)),
  member: optional(text(255)),
});

/** The local data directory's claim to be the original, with the other nodes' reports. */
export interface Claim {
  readonly node: string;
  /** The first node in the service's `nodes`. */
  readonly firstNode: string;
  /** The node that ran the service last, or null before its first start. */
  readonly lastPrimary: string | null;
  readonly own: DataDirectoryState;
  /** The other nodes' reports, with null for a node that has not answered. */
  readonly others: ReadonlyMap<string, DataDirectoryReport | null>;
}

/** A reason why the local data cannot be taken as the original. */
export interface Objection {
  readonly detail: string;
  /** True if the objection may go away shortly, so that waiting is worthwhile. */
  readonly isTransient?: true;
}

/** An upper bound on the size of a shutdown checkpoint record, which is the last one in the WAL. */
const lastRecordBytes = 256;

/**
 * Returns the other node that is about to become the primary without an operator's help, or null.
 * That is the last primary, or the first of `nodes` before the first start, provided that it has
 * reported a database against which the local data has no claim.
 */
export function expectedPrimary({node, firstNode, lastPrimary, own, others}: Claim): string | null {
  const expected = lastPrimary ?? firstNode;
  const stored = others.get(expected)?.stored;
  if (expected === node || !stored) return null;
  if (stored.kind === 'marked') return expected;
  const isOriginal = stored.kind === 'primary' && lastPrimary === null;
  return isOriginal && competingClaim(stored, own, true) === null ? expected : null;
}

/** Returns the reason why the local data cannot be taken as the original, or null if it can. */
export function adoptionObstacle(claim: Claim): Objection | null {
  const {node, firstNode, lastPrimary, own, others} = claim;
  if (lastPrimary !== null && lastPrimary !== node) return {detail: `${lastPrimary} wrote last`};
  // Before the first start, the first node's data is the original unless a report contradicts that.
  const isDefaultOriginal = lastPrimary === null && node === firstNode;
  const copies = [...others].flatMap(([name, one]) => (one?.stored ? {name, ...one.stored} : []));
  for (const other of copies) {
    const detail = competingClaim(own, other, isDefaultOriginal);
    if (detail !== null) return {detail: `${other.name} ${detail}`};
  }
  const sameDatabase = copies.filter(({system}) => system === own.system);
  // Whatever started that server, such as another cluster manager, might still promote it.
  const running = sameDatabase.find(({isForeign}) => isForeign);
  if (running !== undefined) {
    const detail = `PostgreSQL on ${running.name} runs outside ha. Stop it, and disable its unit`;
    return {detail, isTransient: true};
  }
  if (isDefaultOriginal) return null;
  // Any other node needs evidence: a standby of its database. Before the first start, every node
  // must also have answered.
  const [unanswered] = [...others].find(([, one]) => one === null) ?? [];
  const hasStandby = sameDatabase.some(({kind}) => kind === 'standby');
  if (unanswered !== undefined && (lastPrimary === null || !hasStandby))
    return {detail: `${unanswered} does not report what data it has`, isTransient: true};
  // A database without a standby might just be the empty one that a package has created.
  return hasStandby ? null : {detail: 'no other node has a standby of it'};
}

/**
 * Returns the reason why `other` could be the original instead of `own`, or null.
 * `isDefaultOriginal` is true on the first of `nodes` before the service has ever run.
 */
function competingClaim(
  own: DataDirectoryState,
  other: DataDirectoryState,
  isDefaultOriginal: boolean,
): string | null {
  if (other.kind === 'marked') return 'has the data that ha has used as the primary';
  if (other.system !== own.system)
    return other.kind === 'standby' ? 'has a standby of another database' : null;
  if (other.kind === 'primary') {
    // Machines that were cloned from one image have the same empty database.
    const isClone = isDefaultOriginal && own.kind === 'primary' && own.timeline === other.timeline;
    return isClone ? null : 'has run this database as a primary';
  }
  const isAhead =
    other.timeline > own.timeline ||
    other.checkpoint > own.checkpoint ||
    (own.isClean && other.position > own.position + lastRecordBytes);
  return isAhead ? 'has more of its WAL' : null;
}
