/** Turns what a copy knows about its origin into a word and a sentence, for every kind of copy. */

import {formatAge, formatDuration} from './duration.ts';
import type {NodeName} from './ids.ts';
import type {CopyOrigin, Readiness} from './readiness.ts';
import {formatBytes} from './size.ts';

/** The latest run of a service. A start that has failed is no run. */
export interface LastRun {
  readonly node: NodeName;
  readonly epoch: number;
  /** For how long this daemon has seen it up, ms. Null if it has ended, or its node is silent. */
  readonly upMs: number | null;
  /** True if that node reports that a copy which should follow each write lacks some. */
  readonly isAhead: boolean;
}

/**
 * How the copy gets what it lacks:
 * - `flowing`: it receives data now, so that a lack ends by itself.
 * - `cut`: it receives nothing until something is repaired.
 * - `allowedMs`: by scheduled transfers, and by a last one in a planned move. It may be this old.
 */
export type CopySupply = 'flowing' | 'cut' | {readonly allowedMs: number};

export interface CopyNotes {
  /** What the program that keeps the copy says. It follows the sentence, after a colon. */
  readonly why?: string;
  /** It is left out if the copy is ready. */
  readonly remedy?: string;
}

export function copyReadiness(
  copy: CopyOrigin,
  supply: CopySupply,
  {why, remedy}: CopyNotes = {},
): Readiness {
  const {detail, ...judged} = judge(copy, supply);
  return {
    ...judged,
    detail: why === undefined || why === '' ? detail : `${detail}: ${why}`,
    ...(remedy !== undefined && judged.word !== 'ready' && {remedy}),
    copy,
  };
}

function judge(copy: CopyOrigin, supply: CopySupply): Readiness {
  const {writer, isWhole, lacks, isDiverged} = copy;
  const lack = lackText(lacks);
  if (isDiverged === true) {
    const last = writer === null ? '' : `; ${writer} wrote last`;
    return {word: 'not-ready', detail: `both sides were written${last}`};
  }
  if (isWhole === false) {
    if (supply === 'flowing') {
      return {
        word: 'behind',
        detail: `its replica is ${lack === null ? 'not complete yet' : `${lack} behind`}`,
      };
    }
    const never = {word: 'not-ready', detail: 'its replica was never complete'} as const;
    return supply === 'cut' ? never : {...never, isMendedByMove: true};
  }
  if (supply === 'cut') {
    const behind = lack === null ? '' : `is ${lack} behind, and `;
    return {word: 'not-ready', detail: `its replica ${behind}receives no data${from(writer)}`};
  }
  if (isWhole === null || lacks === null) {
    return {word: 'unknown', detail: 'it is not known how far behind its replica is'};
  }
  if (lack === null) return {word: 'ready', detail: `its replica has all writes${of(writer)}`};
  if (supply === 'flowing') return {word: 'behind', detail: `its replica is ${lack} behind`};
  if ((lacks.ms ?? 0) <= supply.allowedMs) {
    return {word: 'ready', detail: `a takeover would lose up to ${lack} of writes${of(writer)}`};
  }
  const detail = `its replica is ${lack} behind (allowed: ${formatDuration(supply.allowedMs)})`;
  return {word: 'not-ready', detail, isMendedByMove: true};
}

const of = (writer: string | null): string => (writer === null ? '' : ` of ${writer}`);
const from = (writer: string | null): string => (writer === null ? '' : ` from ${writer}`);

/** Null if nothing is lacking, or if the amount is not known. */
export function lackText(lacks: CopyOrigin['lacks']): string | null {
  const {bytes = 0, ms = 0} = lacks ?? {};
  const parts = [
    ...(bytes > 0 ? [formatBytes(bytes, 1_000)] : []),
    ...(ms > 0 ? [formatAge(ms)] : []),
  ];
  return parts.length === 0 ? null : parts.join(' and ');
}
