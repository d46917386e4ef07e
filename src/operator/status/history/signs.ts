/** What the journal of one node says about the life of another. */

import type {EventRecord} from '../events.ts';

export const isHeard = (state: unknown): boolean => state === 'alive' || state === 'degraded';

export const isRunning = (state: unknown): boolean =>
  state === 'STARTED' || state === 'FROZEN_START';

export const isGone = (state: unknown): boolean =>
  state === 'silent' || state === 'dead' || state === 'left';

/**
 * If the record says that a node is no longer heard, returns the time of its last heartbeat.
 * Releases before 0.3 did not record that, so their time is later by the dead time.
 */
export function lastHeardMs({kind, at, data}: EventRecord): number | null {
  const {from, to, heardAgeMs} = data;
  if (kind !== 'peer' || !isGone(to) || isGone(from) || from === 'joining') return null;
  return Date.parse(at) - (typeof heardAgeMs === 'number' ? heardAgeMs : 0);
}

/** The old and the new name, if the record is that of a renamed service. */
export function renameIn({cause, data}: EventRecord): readonly [string, string] | null {
  const {services} = data;
  if (cause.reason !== 'service-renamed' || !Array.isArray(services)) return null;
  return [String(services[0]), String(services[1])];
}
