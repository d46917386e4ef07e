/**
 * Keeps the faults of `ha drill` from causing damping. Without this exemption, a rehearsal would
 * leave the cluster unable to react to a real failure for several minutes.
 */

import type {Engine} from './state.ts';

/**
 * Returns true if an action, such as `fence node1`, is part of a drill and must not count towards
 * damping. Each action is exempt only once per drill, so that a real fault that repeats itself
 * during a drill is still damped.
 */
export function takeDrillExemption({drill, nowMs}: Engine, action: string): boolean {
  if (nowMs >= drill.untilMs || drill.exempted.has(action)) return false;
  drill.exempted.add(action);
  return true;
}
