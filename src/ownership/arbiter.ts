/**
 * What the arbiter says: how long this node's lease allows it to run services, and whether a peer
 * has a lease or is marked as dead.
 */

import type {Engine} from '../state/state.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Mark} from '../state/arbiter-lease.ts';

/** True if this node has a valid lease, by its own clock. */
export function isHeld({arbiter, nowMs}: Engine): boolean {
  return arbiter.lease.isHeld(nowMs);
}

/**
 * Returns the time until which the arbiter lease lets this node run services.
 * A daemon that has just started has no lease yet. So that its services can keep running, it gets a
 * grace period of one TTL to acquire a lease. It gets no grace period in these cases:
 * - A peer has marked this node as dead in the arbiter.
 * - The arbiter is a different etcd than before, or has conflicting entries (fault `foreign`).
 * - The caller counts only a lease that was really obtained (`basis` is `proven`).
 */
export function arbiterLeaseEndMs(
  {arbiter, config}: Engine,
  basis: 'presumed' | 'proven' = 'presumed',
): number {
  if (!arbiter.lease.isPresumed || config.arbiter === null) return arbiter.lease.untilMs;
  const isRefused =
    basis === 'proven' || arbiter.markedUs !== null || arbiter.fault?.kind === 'foreign';
  return isRefused ? -Infinity : arbiter.bornMs + config.arbiter.ttlMs;
}

/**
 * Returns the mark with which this node has declared `peer` dead in the arbiter, or null. A mark is
 * only valid while this node holds the same lease as when it set the mark.
 */
export function markOf(engine: Engine, peer: NodeName): Mark | null {
  return engine.arbiter.lease.markOf(peer, engine.nowMs);
}

/**
 * Schedules a request that marks `peer` as dead in the arbiter. This node needs the mark before it
 * can take over a service from `peer`.
 */
export function wantMark(engine: Engine, peer: PeerRuntime): void {
  if (engine.config.arbiter !== null && markOf(engine, peer.name) === null) {
    engine.arbiter.wanted.add(peer.name);
  }
}

/** True if the other node has reported that this service continues to run when its lease ends. */
export function isHeldThere(engine: Engine, peer: string, service: ServiceName): boolean {
  const isMeant = (name: string): boolean =>
    name === service || engine.byOldName.get(name as ServiceName)?.config.name === service;
  for (const [node, {member}] of engine.arbiter.rows) {
    if (node === peer) return member?.held.some(isMeant) === true;
  }
  return false;
}

/**
 * The lease of a dead node can take up to this many TTLs to expire, because etcd restarts the TTL
 * of every lease when it elects a new leader.
 */
export const leaseTtlsMax = 2;

/**
 * True if a silent peer is evidently alive, because it still renews its lease in the arbiter. We
 * conclude this if the lease still exists, although the peer has been silent for longer than a
 * lease can last without a renewal.
 */
export function renewsLease({arbiter, config, nowMs}: Engine, peer: NodeName): boolean {
  if (config.arbiter === null || arbiter.rows.get(peer)?.present == null) return false;
  const lastSignMs = arbiter.lastSignMs.get(peer) ?? arbiter.bornMs;
  return nowMs - lastSignMs > leaseTtlsMax * config.arbiter.ttlMs;
}

/** Returns the peer's lease as a sign of life, or null if no recent response has shown one. */
export function leaseOf(engine: Engine, peer: PeerRuntime): 'held' | 'renewed' | null {
  const {arbiter, config, nowMs} = engine;
  const present = arbiter.rows.get(peer.name)?.present ?? null;
  const isRecent = nowMs - (arbiter.answeredMs ?? -Infinity) < (config.arbiter?.ttlMs ?? 0);
  if (present === null || !isRecent || arbiter.fault !== null) return null;
  // A daemon releases its lease before its goodbye. Our last read may be older than that.
  if (peer.left && present.life === peer.incarnation) return null;
  return renewsLease(engine, peer.name) ? 'renewed' : 'held';
}
