/**
 * The answer to `ready-checks`. It comes from another node, which may run a later version: unknown
 * fields are ignored, texts are cut, and a service with a check that is not understood is left out.
 */

import {readyWords, type AgedCheck} from '../../base/common/readiness.ts';
import {
  anyText,
  choice,
  flag,
  ifFits,
  isObject,
  list,
  mapped,
  number,
  object,
  only,
  optional,
  or,
  readOrNull,
  node,
} from '../../base/common/fields.ts';

/** The most services in one request. With the limits below, the answer fits one line. */
export const checkedServicesMax = 8;
const checksMax = 100;
const aboutCharsMax = 100;
const textCharsMax = 500;

const words = [...readyWords, 'n/a'] as const;

/** Cuts a list to its limits. The checks that have not passed are kept first. */
export function withinLimits(checks: readonly AgedCheck[]): readonly AgedCheck[] {
  const rank = ({word}: AgedCheck): number => words.indexOf(word) % readyWords.length;
  const kept =
    checks.length <= checksMax
      ? checks
      : checks.toSorted((one, other) => rank(other) - rank(one)).slice(0, checksMax);
  return kept.map((one) => ({
    ...one,
    about: one.about.slice(0, aboutCharsMax),
    detail: one.detail.slice(0, textCharsMax),
  }));
}

const amount = only(number, 'an amount', (value) => value >= 0);
const isSet = ifFits(choice([true]));
const origin = object({
  writer: or(node, null),
  isWhole: or(flag, null),
  // An absent amount means that nothing is lost, so a damaged one makes the whole unknown.
  lacks: or(object({bytes: optional(amount), ms: optional(amount)}), null),
  isDiverged: isSet,
});
const check = object({
  about: anyText,
  word: choice(words),
  detail: anyText,
  ageMs: amount,
  // A part of a command could do something else than the whole.
  remedy: ifFits(only(anyText, 'a command', ({length}) => length <= textCharsMax)),
  copy: ifFits(origin),
  reach: ifFits(object({era: amount, bytes: amount, ms: amount})),
  loses: ifFits(mapped(anyText, (text) => text.slice(0, textCharsMax))),
  isProof: isSet,
  isMendedByMove: isSet,
  bars: isSet,
});

/** The checks of one service in the answer. Null if they are missing or damaged. */
export function readChecks(answer: unknown, service: string): readonly AgedCheck[] | null {
  const given = isObject(answer) && Object.hasOwn(answer, service) ? answer[service] : null;
  return readOrNull(mapped(list(check, checksMax), withinLimits), given);
}
