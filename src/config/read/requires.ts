/** Parses conditions about other resources, as in `start_requires`. */

import {requiredStates, type Condition, type RequiredState} from './key-spec.ts';
import {limits} from '../../base/common/limit-table.ts';

/** The states that are allowed if a condition names none. */
const statesDefault: readonly RequiredState[] = ['up', 'stdby up'];
/** Limit for the number of conditions in one key. */
export const conditionsMax = limits.service.conditions.most;

/**
 * Parses the value of a key such as `start_requires`. Returns:
 * - the list of conditions, which is empty for an empty text, as in OpenSVC;
 * - a string, the invalid part of the text, if there is a syntax error;
 * - a number, the count of conditions, if there are too many.
 */
export function parseRequires(text: string): readonly Condition[] | string | number {
  const conditions: Condition[] = [];
  // Matches one condition, such as `fs#1(up,stdby up)`. Conditions are separated by blanks, but
  // splitting at blanks would not work, because a state such as `stdby up` contains one.
  const pattern = /\s*([^\s()]+)(?:\(([^()]*)\))?(?=\s|$)/y;
  const whole = text.trim();
  while (pattern.lastIndex < whole.length) {
    const at = pattern.lastIndex;
    const match = pattern.exec(whole);
    if (match === null) return whole.slice(at).trim();
    const condition = conditionOf(match[1]!, match[2]);
    if (condition === null) return match[0].trim();
    conditions.push(condition);
  }
  return conditions.length > conditionsMax ? conditions.length : conditions;
}

function conditionOf(rid: string, states: string | undefined): Condition | null {
  if (rid === 'impossible' && states === undefined) return {rid: null, states: []};
  if (!/^[a-z]+(?:#[A-Za-z0-9._-]{1,32})?$/.test(rid)) return null;
  if (states === undefined || states.trim() === '') return {rid, states: statesDefault};
  const words = states.split(',').map((word) => word.trim().toLowerCase().replaceAll(/\s+/g, ' '));
  const known = words.flatMap((word) => requiredStates.filter((state) => state === word));
  return known.length === words.length ? {rid, states: [...new Set(known)]} : null;
}
