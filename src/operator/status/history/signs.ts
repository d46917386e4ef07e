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

/** A daemon reads the heartbeats that have queued up within this many ms after its stall. */
const queueMs = 250;

/** Corrects the time of a last heartbeat that was read late, because its receiver had stalled. */
export class SignsOfLife {
  /** The time of the last record of each node. */
  readonly #wroteMs = new Map<string, number>();
  /** The last stall of each node's daemon. */
  readonly #stalls = new Map<string, {readonly fromMs: number; readonly toMs: number}>();

  take({node, kind, at, data}: EventRecord): void {
    const toMs = Date.parse(at);
    this.#wroteMs.set(node, toMs);
    if (kind === 'stall') this.#stalls.set(node, {fromMs: toMs - Number(data['lateMs']), toMs});
  }

  /** Returns until when `peer` was certainly alive, if `reader` has last heard it at `heardMs`. */
  aliveMs(peer: string, reader: string, heardMs: number): number {
    const stall = this.#stalls.get(reader);
    if (stall === undefined || Math.abs(heardMs - stall.toMs) > queueMs) return heardMs;
    return Math.min(heardMs, Math.max(stall.fromMs, this.#wroteMs.get(peer) ?? -Infinity));
  }
}

/** The old and the new name, if the record is that of a renamed service. */
export function renameIn({cause, data}: EventRecord): readonly [string, string] | null {
  const {services} = data;
  if (cause.reason !== 'service-renamed' || !Array.isArray(services)) return null;
  return [String(services[0]), String(services[1])];
}
