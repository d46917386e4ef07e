/**
 * Decides whether a replica can follow the primary as it is, or must be rewound or cloned again.
 */

import type {NodeName} from '../../../../base/common/ids.ts';
import type {Roles} from '../../../../base/common/roles.ts';
import type {PgStatus} from './look.ts';

/** The part of a replica's status that is also available from its files, without a connection. */
export type Copy = Pick<
  PgStatus,
  | 'system'
  | 'major'
  | 'segmentBytes'
  | 'writes'
  | 'timeline'
  | 'history'
  | 'position'
  | 'applied'
  | 'mark'
  | 'hasAsked'
  | 'isSettled'
  | 'receives'
  | 'isPaused'
  | 'replayedAgeMs'
>;

/** Returns true if this status came from a server that accepts queries, and not from its files. */
export const isOpen = (copy: Copy): copy is PgStatus => 'slots' in copy;

interface NodeView {
  readonly node: NodeName;
  readonly others: readonly NodeName[];
  readonly context: {readonly roles?: Roles};
}

/**
 * Returns true if a cleanly shut down primary should be left shut down ("resting") instead of being
 * started as a standby. Any recovery empties the unlogged tables, so this is done while the node is
 * likely to become the primary again. It rests until it or another node is promoted.
 */
export function mayStayShutDown({mark}: Copy, {node, others, context: {roles}}: NodeView): boolean {
  if (mark === null || roles?.heir !== undefined) return false;
  const leader = roles?.primary ?? roles?.promoting ?? null;
  if (leader !== null) return leader === node;
  const record = roles?.record?.isBlank === true ? undefined : roles?.record;
  // Without a record, the nodes find the last primary by querying each other's servers, so the
  // server must run. Nodes of release 0.3 always do that.
  if (record === undefined) return mark.epoch === 0 || others.length === 0;
  return record.writer === node && roles?.isMixed !== true;
}

/** The repair that a replica needs before it can follow the primary. */
export interface ReplicaRepair {
  /**
   * `rewind` runs pg_rewind, and `fetch` clones the primary again. `keep` also clones it, but the
   * old data directory is never deleted.
   */
  readonly way: 'rewind' | 'fetch' | 'keep';
  readonly why: string;
}

/**
 * Returns the repair that the replica needs, or null if it can follow the primary as it is. `own`
 * must have been read before `primary`, or it could appear to be ahead.
 */
export function replicaRepairFor(own: Copy, primary: PgStatus): ReplicaRepair | null {
  const isDivergent = hasDivergentTimeline(own, primary);
  if (isDivergent || isPastFork(own, primary)) {
    if (own.mark?.isAlone === true || primary.mark?.isForced === true) {
      return {way: 'keep', why: 'this copy may have confirmed commits that the primary lacks'};
    }
    const why = 'this copy has unconfirmed changes that the primary lacks';
    return {way: isDivergent ? 'fetch' : 'rewind', why};
  }
  if (!own.hasAsked || own.position >= primary.oldest) return null;
  return {way: 'fetch', why: 'the primary no longer has the WAL that this copy lacks'};
}

/** Returns true if `other` has all the WAL that `own` has replayed. */
export function isPrefix(own: Copy, other: Copy): boolean {
  return !hasDivergentTimeline(own, other) && !isPastFork(own, other);
}

/**
 * Returns true if `own` has a timeline that is not part of the primary's history, even if its
 * number is. Two replicas that are promoted one after the other can choose the same timeline
 * number, and neither PostgreSQL nor pg_rewind can then tell that the timelines differ.
 */
function hasDivergentTimeline(own: Copy, primary: Copy): boolean {
  const began = ({mark}: Copy): boolean =>
    mark !== null && mark.timeline > 0 && mark.timeline <= own.timeline;
  if (began(own) && began(primary)) return true;
  return own.history.some(({timeline, end}, index) => {
    const other = primary.history[index];
    return other?.timeline !== timeline || other.end !== end;
  });
}

/** Returns true if `own` has replayed beyond the end of its timeline in the primary's history. */
function isPastFork(own: Copy, primary: Copy): boolean {
  const ends = [...primary.history, {timeline: primary.timeline, end: primary.position}];
  return own.applied > (ends.find(({timeline}) => timeline === own.timeline)?.end ?? -1);
}

/**
 * Returns the last error about the connection to the primary in a standby's log. Returns null if
 * there is none, or if the standby has started streaming since.
 */
export function streamErrorIn(log: string): string | null {
  const events =
    /started streaming WAL|FATAL: .*could not (?:connect to the primary|.* WAL stream).*/g;
  const last = log.match(events)?.at(-1);
  return last?.startsWith('FATAL') === true ? last.replace(/^.*(?:FATAL|ERROR): +/, '') : null;
}
