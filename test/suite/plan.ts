/** Which slices run next, and with which seeds: it follows from the evidence. */

import type {Evidence, Run} from './evidence.ts';
import {minutesMax, type Slice} from './slices.ts';

export interface Planned extends Omit<Slice, 'seeds'> {
  readonly seeds?: Run['seeds'];
  /** What its last run took, if that has passed. */
  readonly minutes: number;
}

/** The seeds of a run that has failed are played again. */
export function planned({seeds, ...slice}: Slice, last: Run | undefined): Planned {
  const minutes = last?.outcome === 'passed' ? last.minutes : minutesMax;
  if (seeds === undefined) return {...slice, minutes};
  const [first, end] = last?.seeds ?? [seeds.first, seeds.first - 1];
  const from = last?.outcome === 'passed' ? end + 1 : first;
  const steps = slice.steps.map((step) => `${step} --from ${from}`);
  return {...slice, minutes, steps, seeds: [from, from + seeds.count - 1]};
}

/** First those that never ran, then those that have failed, then the oldest pass. */
export function oldestFirst(slices: readonly Slice[], evidence: Evidence): readonly Slice[] {
  const rankOf = ({name}: Slice): string => {
    const last = evidence[name];
    return last === undefined ? '0' : `${last.outcome === 'passed' ? 2 : 1} ${last.date}`;
  };
  return slices.toSorted((one, other) => rankOf(one).localeCompare(rankOf(other), 'en'));
}

/**
 * As many of the first as fit, and at least one. None is passed over for a shorter one, or it might
 * never run. The idle slices have these minutes for themselves, because they run beside the others.
 */
export function within(plan: readonly Planned[], minutes: number): readonly Planned[] {
  const used = {idle: 0, others: 0};
  return plan.filter((slice) => {
    const lane = slice.runs === 'idle' ? 'idle' : 'others';
    const isFirst = used[lane] === 0;
    used[lane] += slice.minutes;
    return isFirst || used[lane] <= minutes;
  });
}
