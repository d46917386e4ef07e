/** Decides what a copy needs in order to follow the primary. */

import type {Look} from './look.ts';

export interface Mending {
  /** `keep` fetches a new copy too, but the old one is never deleted. */
  readonly way: 'rewind' | 'fetch' | 'keep';
  readonly why: string;
}

/** Null if it can follow as it is. `own` must be the older of the two looks. */
export function mendingFor(own: Look, primary: Look): Mending | null {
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
export function isPrefix(own: Look, other: Look): boolean {
  return !hasOwnTimeline(own, other) && !isPastFork(own, other);
}

/**
 * Two copies that are promoted one after the other may give their timelines the same number.
 * Neither PostgreSQL nor pg_rewind can then tell that they differ.
 */
function hasOwnTimeline(own: Look, primary: Look): boolean {
  const began = ({mark}: Look): boolean =>
    mark !== null && mark.timeline > 0 && mark.timeline <= own.timeline;
  if (began(own) && began(primary)) return true;
  return own.history.some(({timeline, end}, index) => {
    const other = primary.history[index];
    return other?.timeline !== timeline || other.end !== end;
  });
}

function isPastFork(own: Look, primary: Look): boolean {
  const ends = [...primary.history, {timeline: primary.timeline, end: primary.position}];
  return own.applied > (ends.find(({timeline}) => timeline === own.timeline)?.end ?? -1);
}
