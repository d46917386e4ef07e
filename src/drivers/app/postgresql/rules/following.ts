/** Decides what a copy needs in order to follow the primary. */

import type {NodeName} from '../../../../base/common/ids.ts';
import type {Roles} from '../../../../base/common/roles.ts';
import type {Look} from './look.ts';

/** What the files of a copy tell as well as its server. */
export type Copy = Pick<
  Look,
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

/** True if its server has answered. */
export const isOpen = (copy: Copy): copy is Look => 'slots' in copy;

interface Standing {
  readonly node: NodeName;
  readonly others: readonly NodeName[];
  readonly context: {readonly roles?: Roles};
}

/**
 * Each recovery empties the unlogged tables. So a primary that was shut down is not started as a
 * standby while it is likely to go on. It rests until it is promoted, or another node is.
 */
export function mayRest({mark}: Copy, {node, others, context: {roles}}: Standing): boolean {
  if (mark === null || roles?.heir !== undefined) return false;
  const leader = roles?.primary ?? roles?.promoting ?? null;
  if (leader !== null) return leader === node;
  const record = roles?.record?.isBlank === true ? undefined : roles?.record;
  // Without a record, the nodes find the last writer by asking each other. So does release 0.3.
  if (record === undefined) return mark.epoch === 0 || others.length === 0;
  return record.writer === node && roles?.isMixed !== true;
}

export interface Mending {
  /** `keep` fetches a new copy too, but the old one is never deleted. */
  readonly way: 'rewind' | 'fetch' | 'keep';
  readonly why: string;
}

/** Null if it can follow as it is. `own` must be the older of the two looks. */
export function mendingFor(own: Copy, primary: Look): Mending | null {
  const isTwin = hasOwnTimeline(own, primary);
  if (isTwin || isPastFork(own, primary)) {
    if (own.mark?.isAlone === true || primary.mark?.isForced === true) {
      return {way: 'keep', why: 'this copy may have confirmed commits that the primary lacks'};
    }
    const why = 'this copy has unconfirmed changes that the primary lacks';
    return {way: isTwin ? 'fetch' : 'rewind', why};
  }
  if (!own.hasAsked || own.position >= primary.oldest) return null;
  return {way: 'fetch', why: 'the primary no longer has the WAL that this copy lacks'};
}

/** True if `other` has all WAL that `own` has replayed. */
export function isPrefix(own: Copy, other: Copy): boolean {
  return !hasOwnTimeline(own, other) && !isPastFork(own, other);
}

/**
 * Two copies that are promoted one after the other may give their timelines the same number.
 * Neither PostgreSQL nor pg_rewind can then tell that they differ.
 */
function hasOwnTimeline(own: Copy, primary: Copy): boolean {
  const began = ({mark}: Copy): boolean =>
    mark !== null && mark.timeline > 0 && mark.timeline <= own.timeline;
  if (began(own) && began(primary)) return true;
  return own.history.some(({timeline, end}, index) => {
    const other = primary.history[index];
    return other?.timeline !== timeline || other.end !== end;
  });
}

function isPastFork(own: Copy, primary: Copy): boolean {
  const ends = [...primary.history, {timeline: primary.timeline, end: primary.position}];
  return own.applied > (ends.find(({timeline}) => timeline === own.timeline)?.end ?? -1);
}

/** The last complaint in a standby's log about its primary. Null if it has streamed since. */
export function streamErrorIn(log: string): string | null {
  const events =
    /started streaming WAL|FATAL: .*could not (?:connect to the primary|.* WAL stream).*/g;
  const last = log.match(events)?.at(-1);
  return last?.startsWith('FATAL') === true ? last.replace(/^.*(?:FATAL|ERROR): +/, '') : null;
}
