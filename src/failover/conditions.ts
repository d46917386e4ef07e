/**
 * Checks whether resources have the states that an action requires (`ACTION_requires` in OpenSVC).
 * The states come from a probe.
 */

import type {ServiceProbe} from './types.ts';

export interface StateCondition {
  /** The id of the resource. Null for the special condition `impossible`, which is never met. */
  readonly rid: string | null;
  readonly states: readonly string[];
}

/**
 * Returns null if `state` fulfils the condition, otherwise the same error message as OpenSVC. The
 * state `unknown` fulfils no condition.
 */
export function unmetText({rid, states}: StateCondition, state: string): string | null {
  if (states.some((one) => one === state || one === `stdby ${state}`)) return null;
  const needed = states.join(' or ') || 'none';
  return `requires on resource ${rid ?? 'impossible'} in state ${needed}, current state ${state}`;
}

/** Returns the message for the first condition that is not fulfilled. */
export function unmetOf(
  conditions: readonly StateCondition[],
  probe: ServiceProbe | null,
): string | null {
  for (const condition of conditions) {
    const fault = unmetText(condition, seenState(probe, condition.rid));
    if (fault !== null) return fault;
  }
  return null;
}

/** Returns the state that the probe has found for the resource, or `unknown` if none was found. */
export function seenState(probe: ServiceProbe | null, rid: string | null): string {
  const seen = probe?.resources.find((one) => one.rid === rid);
  return seen?.verifiable === true ? seen.state : 'unknown';
}
