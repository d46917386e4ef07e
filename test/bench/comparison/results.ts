/** Turns the outcomes of the trials into figures, and judges them against the targets. */

import {figure, row, type Row} from '../measure.ts';
import {measures, type Fault} from './names.ts';

export interface Outcome {
  /** The index of the node that was struck. */
  readonly node: number;
  readonly gapMs: number;
  /** For how long both nodes served the address, or answered as a primary. */
  readonly splitMs: number;
  /** Null if the service stores nothing. */
  readonly lostCommits: number | null;
}

/** A node counts as serving for this long after an answer, which is when it is asked again. */
const servingMs = 100;
const slotMs = 10;

/** Returns for how long after `fromMs` two nodes both served, given the times of their answers. */
export function overlapMs(
  one: readonly number[],
  other: readonly number[],
  fromMs: number,
): number {
  const slotsFrom = (ms: number): readonly number[] =>
    Array.from({length: servingMs / slotMs}, (_, index) => Math.floor(ms / slotMs) + index);
  const slotsOf = (answersMs: readonly number[]): Set<number> =>
    new Set(answersMs.filter((ms) => ms >= fromMs).flatMap(slotsFrom));
  const others = slotsOf(other);
  return [...slotsOf(one)].filter((slot) => others.has(slot)).length * slotMs;
}

const meanOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

function middleOf(values: readonly number[]): number {
  const ordered = values.toSorted((one, other) => one - other);
  const half = (ordered.length - 1) / 2;
  return meanOf([ordered[Math.floor(half)]!, ordered[Math.ceil(half)]!]);
}

/**
 * The value is the average of the two nodes' medians. A plain median would show only one node if a
 * product treats its nodes differently, as Pacemaker does with its fencing delay.
 */
function spreadOver(
  outcomes: readonly Outcome[],
  valueOf: (outcome: Outcome) => number,
): Pick<Row, 'value' | 'best' | 'worst'> {
  const byNode = [...Map.groupBy(outcomes, ({node}) => node).values()];
  const all = outcomes.map(valueOf);
  const value = meanOf(byNode.map((own) => middleOf(own.map(valueOf))));
  return {value, best: Math.min(...all), worst: Math.max(...all)};
}

/** The rows of one product and fault. A trial that could not be completed is null. */
export function rowsOf(at: string, fault: Fault, trials: readonly (Outcome | null)[]): Row[] {
  const outcomes = trials.filter((one) => one !== null);
  const failed = trials.length - outcomes.length;
  const common = {at, runs: trials.length, ...(failed > 0 && {counts: {failed}})};
  const timed = (what: string, valueOf: (outcome: Outcome) => number): Row => {
    const spread = outcomes.length === 0 ? {value: Infinity} : spreadOver(outcomes, valueOf);
    return row({...common, what, unit: 'ms', ...spread});
  };
  const gap = timed(measures.gap, ({gapMs}) => gapMs);
  const losses = outcomes.flatMap(({lostCommits}) => lostCommits ?? []);
  const lost = losses.reduce((sum, count) => sum + count, 0);
  // The nodes are not asked often enough to judge a switchover, whose gap may be very short.
  const maySplit = fault === 'panic' || fault === 'partition';
  return [
    failed > 0 ? {...gap, target: 'no failed trial', met: false} : gap,
    ...(maySplit ? [timed(measures.split, ({splitMs}) => splitMs)] : []),
    ...(losses.length > 0 ? [row({...common, what: measures.lost, value: lost, unit: ''})] : []),
  ];
}

/** Judges understudy's rows. It must lose no commit, and keep the ratio to its peer, if any. */
export function judged(ours: readonly Row[], theirs: readonly Row[], ratioMax?: number): Row[] {
  const peer = theirs.find(({what}) => what === measures.gap);
  return ours.map((one) => {
    if (one.what === measures.lost) return {...one, target: 'none', met: one.value === 0};
    if (one.what !== measures.gap || one.met === false) return one;
    if (peer === undefined || ratioMax === undefined) return one;
    const ratio = one.value / peer.value;
    const target = `${figure(ratio)} x ${peer.at}, at most ${ratioMax}`;
    return {...one, target, met: ratio <= ratioMax};
  });
}
