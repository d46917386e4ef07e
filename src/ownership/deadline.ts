/** The times that the guard enforces: no other node starts the service before they have passed. */

import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {isAlive} from '../state/peer.ts';
import type {NodeLease} from './node-lease.ts';
import {guardStopMs, addressHoldMs} from '../config/times/inequalities.ts';

export interface BothLeases {
  readonly presumed: NodeLease;
  readonly proven: NodeLease;
}

/**
 * When the guard runs the stop of a leased service, and when it ends the service. `lastMs` is the
 * deadline that it holds now, or Infinity.
 *
 * Only a lease that was really obtained moves the deadline later: a daemon that starts again and
 * again must not keep a service alive. If a long lease vanishes at once, time for a stop is left.
 * The short lease leaves none, and no deadline from the long one.
 */
export function deadlineOf(
  {nowMs, ownLease}: Engine,
  service: ServiceRuntime,
  {
    nodeLease: {presumed, proven},
    lastMs,
  }: {readonly nodeLease: BothLeases; readonly lastMs: number},
): {readonly stopMs: number; readonly endMs: number} {
  const reserveMs = presumed.reserveMs(service);
  const provenMs = proven.endsMs(service);
  const isNew = lastMs === Infinity && service.state === 'STARTING';
  const graceMs = Math.max(presumed.endsMs(service), isNew ? -Infinity : nowMs + reserveMs);
  const isStrict = ownLease.isShort || (lastMs === Infinity && ownLease.unaware.size > 0);
  const endMs = isStrict ? provenMs : Math.max(provenMs, Math.min(lastMs, graceMs));
  // A new daemon gets half of the time for the stop to obtain a lease of its own.
  if (endMs > provenMs) return {stopMs: endMs - reserveMs / 2, endMs};
  return {stopMs: guardStopMs({beginMs: proven.stopBeginsMs(service), endMs, reserveMs}), endMs};
}

/**
 * When the addresses of a service of class `address` go if the daemon falls silent now. Null if no
 * other node is there to take them.
 */
export function addressesEndMs(engine: Engine, {config}: ServiceRuntime): number | null {
  const isThere = config.nodes.some((node) => {
    const peer = engine.peers.get(node);
    const isWilling = peer !== undefined && !peer.frozen && !peer.drained && !peer.leaving;
    return isWilling && isAlive(peer) && peer.claims.get(config.name)?.state !== 'FROZEN_STOP';
  });
  if (!isThere || engine.config.takeover === 'manual' || config.orchestrate !== 'ha') return null;
  // The others count the silence from our last heartbeat. One that is due is sent in this turn.
  const {nowMs, nextBeatMs, guard} = engine;
  const lastMs = Math.max(guard.beatMs, nextBeatMs - engine.config.timing.beatMs);
  const isLong = engine.config.disks.every(({id}) => !engine.ownLease.unaware.has(id));
  const holdMs = addressHoldMs(isLong ? engine.config : {...engine.config, disks: []});
  return (nextBeatMs > nowMs ? lastMs : nowMs) + holdMs;
}

/**
 * True if a majority of the shared disks carries what our heartbeats have reported since `sinceMs`.
 * A node must read one of them before it takes over. The first write may have waited with older
 * data.
 */
export function isWritten({config, media}: Engine, sinceMs: number): boolean {
  const written = config.disks.filter(({id, renewMs}) => {
    const writeMs = media.find((medium) => medium.id === id)?.writeMs ?? -Infinity;
    return writeMs >= sinceMs + renewMs / 2;
  });
  return written.length * 2 > config.disks.length;
}
