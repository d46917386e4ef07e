/** Computes how long this node's lease in the arbiter allows it to run services. */

import type {Engine} from '../state/state.ts';

/** True if this node has a valid lease, by its own clock. */
export function isHeld({arbiter, nowMs}: Engine): boolean {
  return arbiter.leaseId !== null && nowMs < arbiter.heldUntilMs;
}

/**
 * Returns the time until which the arbiter lease lets this node run services.
 * A daemon that has just started has no lease yet. So that its services can keep running, it gets a
 * grace period of one TTL to acquire a lease. It gets no grace period in these cases:
 * - A peer has marked this node as dead in the arbiter.
 * - The arbiter is a different etcd than before, or has conflicting entries (fault `foreign`).
 * - The caller counts only a lease that was really obtained (`basis` is `proven`).
 */
export function arbiterRightMs(
  {arbiter, config}: Engine,
  basis: 'presumed' | 'proven' = 'presumed',
): number {
  if (arbiter.leaseId !== null || arbiter.everHeld || config.arbiter === null) {
    return arbiter.heldUntilMs;
  }
  const isRefused =
    basis === 'proven' || arbiter.markedUs !== null || arbiter.fault?.kind === 'foreign';
  return isRefused ? -Infinity : arbiter.bornMs + config.arbiter.ttlMs;
}
