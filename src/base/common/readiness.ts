/** The answer to the question whether a node could take a service, and with which data. */

import type {NodeName} from './ids.ts';

/**
 * From best to worst. The position is also the number in a heartbeat.
 * - `behind`: it could start, but its copy lacks data. That ends by itself.
 * - `unknown`: it was not measured. That holds back no takeover, but it is not OK either.
 */
export const readyWords = ['ready', 'unknown', 'behind', 'not-ready'] as const;
export type ReadyWord = (typeof readyWords)[number];

/** The detail of a check that has no answer yet. */
export const notChecked = 'it was not checked yet';

/** One answer. `n/a` means that there is nothing to measure here, and does not count. */
export interface Readiness {
  readonly word: ReadyWord | 'n/a';
  /** What was found. It completes the sentence "db can not move to node2: ". */
  readonly detail: string;
  /** A command that helps, to be typed on the node that was checked. */
  readonly remedy?: string;
  /** Set by a resource whose data is copied between the nodes. */
  readonly copy?: CopyOrigin;
  /**
   * Set if only a takeover is hindered: a planned move mends this by a last transfer or a start, or
   * gets an answer of its own. Like a check of a proof, it does not count for
   * `ReadinessReport.word`, which planned moves read, but sets `ReadinessReport.isUnproved`.
   */
  readonly isMendedByMove?: true;
  /** What a start here would lose because it is not replicated. Only a planned move asks first. */
  readonly loses?: string;
  /** Ranks the instances of a promotable resource: a whole number from 0, the highest wins. */
  readonly score?: number;
  /** Set if this instance must not be promoted now. Only `--force` passes that. */
  readonly bars?: true;
  /** How far its copy is, if it can tell that while the service runs nowhere. */
  readonly reach?: Reach;
}

/** What each kind of copy says about itself. Null stands for "not known". */
export interface CopyOrigin {
  /** The node that wrote last. */
  readonly writer: NodeName | null;
  /** True if this side holds a complete state of the data, even if an old one. */
  readonly isWhole: boolean | null;
  /** What a start on this side would lose. Both are 0 or absent if it loses nothing. */
  readonly lacks: {readonly bytes?: number; readonly ms?: number} | null;
  /** Set if both sides were written since they were last the same. */
  readonly isDiverged?: true;
}

export interface Reach {
  /** Grows with each promotion, like a timeline of PostgreSQL. It counts before `bytes`. */
  readonly era: number;
  readonly bytes: number;
  /** The age of the last write that it is known to have. */
  readonly ms: number;
}

export interface Check extends Readiness {
  /** A resource such as `fs#1`, a section such as `fence#node1`, or a word such as `start`. */
  readonly about: string;
}

export interface AgedCheck extends Check {
  readonly ageMs: number;
  /** Set if it tests a proof. A planned move needs none, so such a check does not hold it back. */
  readonly isProof?: true;
}

/** A planned move with this goes on, although a check has `loses`. */
export interface Accepting {
  readonly acceptsLoss?: boolean;
}

/** The transfers that the active node tries before a planned move. `faults` is set at their end. */
export type Transfers =
  | {readonly progress: string}
  | {readonly faults: readonly {readonly node: string; readonly text: string}[]};

/** False for a check that only a takeover depends on. */
export function canBlockSwitchover({isProof, isMendedByMove}: AgedCheck): boolean {
  return isProof !== true && isMendedByMove !== true;
}

function rankOf({word}: Pick<Readiness, 'word'>): number {
  return word === 'n/a' ? -1 : readyWords.indexOf(word);
}

/** The first of the worst answers. Null if none is worse than `ready`. */
export function weakestOf<One extends Pick<Readiness, 'word'>>(
  answers: readonly One[],
): (One & {readonly word: ReadyWord}) | null {
  let weakest: One | null = null;
  for (const one of answers) {
    if (rankOf(one) > (weakest === null ? 0 : rankOf(weakest))) weakest = one;
  }
  return weakest as (One & {readonly word: ReadyWord}) | null;
}

/** What a heartbeat says about one service. Equal reports are the same object. */
export interface ReadinessReport {
  /** Whether the sender could start it. `ready` while it runs there. */
  readonly word: ReadyWord;
  /** True if only a takeover is hindered: a proof fails its test, or a scheduled copy is unfit. */
  readonly isUnproved: boolean;
  /** True if the sender is about to move the service, and asks the others to check now. */
  readonly asks: boolean;
  /** True if another node asks, and the checks behind `word` began after that. */
  readonly isFresh: boolean;
  /** True if the service has failed on the sender, and nothing shows that the cause is gone. */
  readonly hasFailed: boolean;
  /** Set if a check has `loses`. */
  readonly loses?: boolean;
  /** Set with `hasFailed` if more has failed than the check of a program that ran. */
  readonly hasEnded?: boolean;
  /** Set without `hasFailed` if the service is suspended there, or lacks a resource. */
  readonly isUnwell?: boolean;
}

const reports: readonly ReadinessReport[] = Array.from({length: 256}, (_, bits) =>
  Object.freeze({
    word: readyWords[bits & 3]!,
    isUnproved: (bits & 4) !== 0,
    asks: (bits & 8) !== 0,
    isFresh: (bits & 16) !== 0,
    hasFailed: (bits & 32) !== 0,
    ...((bits & 64) !== 0 && {loses: true}),
    ...((bits & 128) !== 0 && ((bits & 32) === 0 ? {isUnwell: true} : {hasEnded: true})),
  }),
);

export function readinessReportOf(bits: number): ReadinessReport {
  return reports[bits & 255]!;
}

export function readyBitsOf(report: ReadinessReport): number {
  const {word, isUnproved, asks, isFresh, hasFailed, loses, hasEnded, isUnwell} = report;
  const flags = (isUnproved ? 4 : 0) | (asks ? 8 : 0) | (isFresh ? 16 : 0) | (hasFailed ? 32 : 0);
  const rare = (loses === true ? 64 : 0) | ((hasFailed ? hasEnded : isUnwell) === true ? 128 : 0);
  return readyWords.indexOf(word) | flags | rare;
}
