/**
 * A schedule defines a simulation run: a cluster and a list of timed actions. The same schedule
 * always gives the same run.
 */

import {formatAction, type Action} from './actions.ts';
import {formatShape} from './shape-text.ts';
import type {ClusterShape} from './shape.ts';

export interface TimedAction {
  readonly atMs: number;
  readonly action: Action;
}

export interface Schedule {
  readonly seed: number;
  readonly shape: ClusterShape;
  /** The actions, sorted by time. */
  readonly actions: readonly TimedAction[];
  /** After this time there are no more faults. */
  readonly quietFromMs: number;
  readonly endMs: number;
}

/**
 * Writes the schedule as a scenario that can be saved and repeated
 * (docs/internals/scenarios.md).
 */
export function formatSchedule(schedule: Schedule): string {
  const lines = [...formatShape(schedule.shape), `noise ${schedule.seed}`];
  let nowMs = 0;
  for (const {atMs, action} of schedule.actions) {
    if (atMs > nowMs) lines.push(`run ${Math.round(atMs - nowMs)}ms`);
    nowMs = Math.max(nowMs, atMs);
    lines.push(formatAction(action));
  }
  lines.push(`run ${Math.round(schedule.endMs - nowMs)}ms`);
  lines.push(`settled ${Math.round(schedule.endMs - schedule.quietFromMs)}ms`);
  return `${lines.join('\n')}\n`;
}
