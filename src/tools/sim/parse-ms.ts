import {parseDuration} from '../../base/common/duration.ts';

/**
 * Reads a time in a scenario's action, which is either a number of milliseconds or a duration with
 * a unit, such as `40s`. Returns null for anything else.
 */
export function parseMs(text: string): number | null {
  // A bare number is not rounded, so that a printed schedule repeats its run exactly.
  return /^\d+(?:\.\d+)?$/.test(text) ? Number(text) : parseDuration(text);
}
