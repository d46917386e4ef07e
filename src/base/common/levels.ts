/** The words of the first line of the status. Scripts rely on them. */

/** Ordered from worst to best. The line shows the first level that applies. */
export const levels = [
  'UNKNOWN',
  'DUAL_ACTIVE',
  'DOWN',
  'ALARM',
  'JEOPARDY',
  'CHANGING',
  'JOINING',
  'FROZEN',
  'NOT READY',
  'DEGRADED',
  'UNPROTECTED',
  'OK',
] as const;
export type Level = (typeof levels)[number];

export function worstLevel(found: readonly Level[]): Level {
  return levels.find((level) => found.includes(level)) ?? 'OK';
}
