/** What the checks of readiness of all drivers have in common. */

import {weakestOf, type Readiness} from '../../../base/common/readiness.ts';

/** A file system counts as hung if stat(2) takes longer than this many ms. */
export const statMs = 5_000;

export const ready = (detail: string): Readiness => ({word: 'ready', detail});
export const unknown = (detail: string): Readiness => ({word: 'unknown', detail});
export const unmeasured = (detail: string): Readiness => ({word: 'n/a', detail});

export function notReady(detail: string, remedy?: string): Readiness {
  return {word: 'not-ready', detail, ...(remedy !== undefined && {remedy})};
}

const silence = /not responding|does not answer|not (?:finished|started) within|timed-out/;

/** For a message with which a start would be refused. What only did not answer is not known. */
export function refusal(detail: string): Readiness {
  return silence.test(detail) ? unknown(detail) : notReady(detail);
}

export function isFault({word}: Readiness): boolean {
  return word !== 'ready' && word !== 'n/a';
}

/**
 * The weakest of several answers. If none is a fault, the first one gives the word, and the detail
 * has all that was found.
 */
export async function allOf(
  ...asked: readonly (Readiness | Promise<Readiness | null> | null)[]
): Promise<Readiness> {
  const found = await Promise.all(asked.map(async (one) => one));
  const answers = found.filter((one) => one !== null);
  const detail = [...new Set(answers.map((one) => one.detail))].join('; ');
  return weakestOf(answers) ?? {word: answers[0]?.word ?? 'n/a', detail};
}
