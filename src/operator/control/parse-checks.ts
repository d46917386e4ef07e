/**
 * The answer to `ready-checks`. It comes from another node, which may run a later version: unknown
 * fields are ignored, texts are cut, and a service with a check that is not understood is left out.
 */

import {isName, nodeName} from '../../base/common/ids.ts';
import {readyWords, type AgedCheck, type CopyOrigin} from '../../base/common/readiness.ts';
import {isObject} from '../../base/common/fields.ts';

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
  return kept.map((check) => ({
    ...check,
    about: check.about.slice(0, aboutCharsMax),
    detail: check.detail.slice(0, textCharsMax),
  }));
}

/** The checks of one service in the answer. Null if they are missing or damaged. */
export function readChecks(answer: unknown, service: string): readonly AgedCheck[] | null {
  const list = isObject(answer) && Object.hasOwn(answer, service) ? answer[service] : null;
  if (!Array.isArray(list) || list.length > checksMax) return null;
  const checks = list.map(readCheck);
  return checks.every((one) => one !== null) ? withinLimits(checks) : null;
}

function readCheck(value: unknown): AgedCheck | null {
  if (!isObject(value)) return null;
  const {about, detail, remedy, ageMs, copy, isProof, isMendedByMove} = value;
  const word = words.find((one) => one === value['word']);
  if (word === undefined || typeof about !== 'string' || typeof detail !== 'string') return null;
  if (!isAmount(ageMs)) return null;
  return {
    about,
    word,
    detail,
    ageMs,
    // A part of a command could do something else than the whole.
    ...(typeof remedy === 'string' && remedy.length <= textCharsMax && {remedy}),
    ...(isObject(copy) && {copy: readOrigin(copy)}),
    ...(isProof === true && {isProof}),
    ...(isMendedByMove === true && {isMendedByMove}),
  };
}

function readOrigin({writer, isWhole, lacks, isDiverged}: Record<string, unknown>): CopyOrigin {
  return {
    writer: typeof writer === 'string' && isName(writer) ? nodeName(writer) : null,
    isWhole: typeof isWhole === 'boolean' ? isWhole : null,
    lacks: isObject(lacks) ? readLacks(lacks) : null,
    ...(isDiverged === true && {isDiverged}),
  };
}

/** An absent amount means that nothing is lost, so a damaged one makes the whole unknown. */
function readLacks({bytes, ms}: Record<string, unknown>): CopyOrigin['lacks'] {
  if ([bytes, ms].some((one) => one !== undefined && !isAmount(one))) return null;
  return {...(isAmount(bytes) && {bytes}), ...(isAmount(ms) && {ms})};
}

function isAmount(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value) && value >= 0;
}
