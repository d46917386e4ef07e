/**
 * Interprets the state of the witness, the etcd server on which each node holds a lease. This file
 * computes how long this node's lease allows it to run services, and whether a peer still holds a
 * lease.
 *
 * A `mark` is a takeover claim: an entry that a node writes to the witness before it takes over
 * from a peer, and that keeps the peer from getting a new lease until the peer has stopped its
 * services.
 *
 * `witness.rows` holds each node's entries from the last read of the witness: `present` exists
 * while the node holds its lease, and `member` is its permanent entry. `witness.markedUs` is a
 * peer's takeover claim against this node.
 */

import type {Engine} from '../state/state.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Mark} from '../state/witness-lease.ts';

/** Returns true if this node's lease on the witness is still valid, by this node's own clock. */
export function holdsWitnessLease({witness, nowMs}: Engine): boolean {
  return witness.lease.isHeld(nowMs);
}

/**
 * Returns the time until which the lease on the witness lets this node run services.
 *
 * A daemon that has just started has no lease yet. So that its services can keep running, it gets a
 * grace period of one TTL to acquire a lease. It gets no grace period in these cases:
 * - A peer has written a takeover claim against this node.
 * - The witness is a different etcd than before, or has conflicting entries (fault `foreign`).
 * - The caller counts only a lease that was really obtained (`basis` is `proven`).
 */
export function witnessLeaseEndMs(
  {witness, config}: Engine,
  basis: 'presumed' | 'proven' = 'presumed',
): number {
  if (!witness.lease.isPresumed || config.witness === null) return witness.lease.untilMs;
  const isRefused =
    basis === 'proven' || witness.markedUs !== null || witness.fault?.kind === 'foreign';
  return isRefused ? -Infinity : witness.bornMs + config.witness.ttlMs;
}

/**
 * Returns this node's takeover claim against `peer`, or null if there is none. A claim is valid
 * only while this node holds the same lease as when it wrote the claim.
 */
export function takeoverClaimAgainst(engine: Engine, peer: NodeName): Mark | null {
  return engine.witness.lease.markOf(peer, engine.nowMs);
}

/**
 * Schedules a request that writes a takeover claim against `peer` to the witness. This node needs
 * the claim before it can take a service over from `peer`.
 */
export function requestTakeoverClaim(engine: Engine, peer: PeerRuntime): void {
  if (engine.config.witness !== null && takeoverClaimAgainst(engine, peer.name) === null) {
    engine.witness.wanted.add(peer.name);
  }
}

/**
 * Returns true if the peer has recorded on the witness that this service keeps running when the
 * peer's lease expires, for example because it is frozen there or failed to stop.
 */
export function outlivesPeerLease(engine: Engine, peer: string, service: ServiceName): boolean {
  const namesService = (name: string): boolean =>
    name === service || engine.byOldName.get(name as ServiceName)?.config.name === service;
  for (const [node, {member}] of engine.witness.rows) {
    if (node === peer) return member?.held.some(namesService) === true;
  }
  return false;
}

/**
 * The lease of a dead node can take up to this many TTLs to expire, because etcd restarts the TTL
 * of every lease when it elects a new leader.
 */
export const leaseTtlsMax = 2;

/**
 * Returns true if an unreachable peer is evidently alive, because it still renews its lease on the
 * witness. That is the case if the lease still exists, although the peer has been unreachable for
 * longer than a lease can last without a renewal.
 */
export function renewsLease({witness, config, nowMs}: Engine, peer: NodeName): boolean {
  if (config.witness === null || witness.rows.get(peer)?.present == null) return false;
  const lastSignMs = witness.lastSignMs.get(peer) ?? witness.bornMs;
  return nowMs - lastSignMs > leaseTtlsMax * config.witness.ttlMs;
}

/**
 * Returns what the peer's lease on the witness says about the peer:
 * - `renewed`: the peer is alive, because the lease would otherwise have expired by now.
 * - `held`: the lease exists, but the peer may have died since its last renewal.
 * - null: no recent response from the witness has shown a lease.
 */
export function peerWitnessLease(engine: Engine, peer: PeerRuntime): 'held' | 'renewed' | null {
  const {witness, config, nowMs} = engine;
  const present = witness.rows.get(peer.name)?.present ?? null;
  const isRecent = nowMs - (witness.answeredMs ?? -Infinity) < (config.witness?.ttlMs ?? 0);
  if (present === null || !isRecent || witness.fault !== null) return null;
  // A daemon releases its lease before it announces a clean shutdown. If the lease belongs to the
  // same run of the daemon (`life`) as that announcement, our last read is simply out of date.
  if (peer.left && present.life === peer.incarnation) return null;
  return renewsLease(engine, peer.name) ? 'renewed' : 'held';
}
