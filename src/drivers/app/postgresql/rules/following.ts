/**
 * Decides what to do with a replica that is not the primary:
 * - whether a former primary stays shut down, or starts as a standby;
 * - whether a replica can follow the primary as it is, or must be rewound or cloned again;
 * - which error in its log explains why a standby is not streaming.
 *
 * A replica has a primary marker (`mark`) from its promotion until it follows another primary.
 *
 * The *replication record*, like Patroni's `/sync` key, names the last primary (`writer`).
 */

import type {DataPosition} from '../../../../replica/position.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import type {Surplus} from '../../../../base/common/overwrite.ts';
import type {Roles} from '../../../../replica/roles.ts';
import {hasPosition} from './confirmed.ts';
import type {PgStatus} from './status.ts';

/** The part of a replica's status that is also available from its files, without a connection. */
export type PgReplicaStatus = Pick<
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
export const isQueriedStatus = (copy: PgReplicaStatus): copy is PgStatus => 'slots' in copy;

/** The local node, the service's other nodes, and their roles as the engine sees them. */
interface NodeView {
  readonly node: NodeName;
  readonly others: readonly NodeName[];
  readonly context: {readonly roles?: Roles};
}

/**
 * Returns true if a cleanly shut down primary should be left shut down, because it is likely to
 * become the primary again. Starting it as a standby in the meantime would run a recovery, which
 * empties the unlogged tables.
 */
export function mayStayShutDown(
  {mark}: PgReplicaStatus,
  {node, others, context: {roles}}: NodeView,
): boolean {
  // A standby must run, and so must a primary that is switching over to another node (`heir`).
  if (mark === null || roles?.heir !== undefined) return false;
  const leader = roles?.primary ?? roles?.promoting ?? null;
  // If a primary has been chosen, the server stays down only if it is that primary.
  if (leader !== null) return leader === node;
  // Otherwise the replication record decides. A blank one, from a failed first start, is ignored.
  const record = roles?.record?.isBlank === true ? undefined : roles?.record;
  // Without a record, the nodes find the last primary by querying each other's servers, so the
  // server must run. That is unnecessary before the first promotion (epoch 0), or on a single node.
  if (record === undefined) return mark.epoch === 0 || others.length === 0;
  // With a record, only the last primary stays down.
  return record.writer === node;
}

/** The repair that a replica needs before it can follow the primary. */
export interface ReplicaRepair {
  /** `rewind` runs pg_rewind, and `fetch` clones the primary again. */
  readonly method: 'rewind' | 'fetch';
  /** What the replica holds that the primary lacks. This decides whether it may be overwritten. */
  readonly surplus: Surplus;
  readonly why: string;
}

/**
 * Returns the repair that the replica needs, or null if it can follow the primary as it is. `own`
 * must have been read before `primary`, or it could appear to be ahead. `held` is the last position
 * that was confirmed while the replication record named this node.
 */
export function replicaRepairFor(
  own: PgReplicaStatus,
  primary: PgStatus,
  held: DataPosition | undefined,
): ReplicaRepair | null {
  const isDivergent = hasDivergentTimeline(own, primary);
  if (isDivergent || isPastFork(own, primary)) {
    const surplus = surplusOf(own, primary, held);
    const why = `this server ${surplusTexts[surplus]} that the primary lacks`;
    return {method: isDivergent ? 'fetch' : 'rewind', surplus, why};
  }
  // The histories agree. A clone is still needed if the standby has asked for more WAL, and the
  // primary has already removed that WAL.
  if (!own.hasAsked || own.position >= primary.oldest) return null;
  const why = 'the primary no longer has the WAL that this standby needs';
  return {method: 'fetch', surplus: 'none', why};
}

const surplusTexts = {
  confirmed: 'has confirmed commits',
  unknown: 'may have confirmed commits',
  unconfirmed: 'has unconfirmed changes',
};

/** Says whether the WAL that only this replica has can contain confirmed commits. */
function surplusOf(
  own: PgReplicaStatus,
  primary: PgStatus,
  held: DataPosition | undefined,
): keyof typeof surplusTexts {
  if (held !== undefined && hasPosition(own, held) && !hasPosition(primary, held))
    return 'confirmed';
  // A forced promotion may have left out any commit, and so may one that ha has not performed.
  if (primary.mark === null || primary.mark.isForced) return 'unknown';
  // The marker says nothing about the promotions between this timeline and the primary's own.
  const {writesSince = primary.mark.timeline} = primary.mark;
  if (writesSince > own.timeline + 1) return 'unknown';
  // A former primary has confirmed only what a standby had, unless it has run without one.
  if (own.mark !== null) return own.mark.isAlone ? 'unknown' : 'unconfirmed';
  // A standby can be ahead of another standby that was promoted. But a primary sends only WAL that
  // it has flushed, so if the primary wrote this timeline itself, its data has gone back in time.
  return writesSince > own.timeline ? 'unconfirmed' : 'unknown';
}

/** Returns true if `other` has all the WAL that `own` has replayed. */
export function isWalPrefixOf(own: PgReplicaStatus, other: PgReplicaStatus): boolean {
  return !hasDivergentTimeline(own, other) && !isPastFork(own, other);
}

/**
 * Returns true if `own` has a timeline that is not part of the primary's history, even if its
 * number is. Two replicas that are promoted one after the other can choose the same timeline
 * number, and neither PostgreSQL nor pg_rewind can then tell that the timelines differ.
 */
function hasDivergentTimeline(own: PgReplicaStatus, primary: PgReplicaStatus): boolean {
  // The marker names the first timeline that a replica created by its own promotion. If the local
  // timeline is 3 and both markers say 3, each replica has created a different timeline 3.
  const createdTimelineItself = ({mark}: PgReplicaStatus): boolean =>
    mark !== null && mark.timeline > 0 && mark.timeline <= own.timeline;
  if (createdTimelineItself(own) && createdTimelineItself(primary)) return true;
  // Otherwise, each earlier timeline must end at the same position in both histories.
  return own.history.some(({timeline, end}, index) => {
    const other = primary.history[index];
    return other?.timeline !== timeline || other.end !== end;
  });
}

/** Returns true if `own` has replayed beyond the end of its timeline in the primary's history. */
function isPastFork(own: PgReplicaStatus, primary: PgReplicaStatus): boolean {
  const ends = [...primary.history, {timeline: primary.timeline, end: primary.position}];
  // If the primary's history lacks the timeline, -1 makes every position count as beyond its end.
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
