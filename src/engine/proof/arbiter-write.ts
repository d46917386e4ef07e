/**
 * Tests that etcd takes a write. A full etcd still renews leases, but refuses the claim that a
 * takeover needs. The test rides on a renewal, and its failure never costs the lease.
 */

import type {WriteFault} from '../../arbitration/arbiter.ts';
import type {ArbiterConfig} from '../../config/types.ts';
import type {ArbiterRuntime} from '../state/own-rights.ts';
import type {Engine} from '../state/state.ts';

/** A test gets only the time that the renewal has left over, so this many in a row must be late. */
const lostMin = 3;

/** A write is tested once in each `ttl`, and with each renewal after a failure. */
export function isWriteDue({arbiter, nowMs}: Engine, {ttlMs, renewMs}: ArbiterConfig): boolean {
  return arbiter.write.fault !== null || nowMs - arbiter.write.atMs > ttlMs - renewMs / 2;
}

export function noteWrite(arbiter: ArbiterRuntime, fault: WriteFault | null, atMs: number): void {
  const lostCount = fault?.isRefused === false ? arbiter.write.lostCount + 1 : 0;
  const counts = lostCount === 0 || lostCount >= lostMin;
  arbiter.write = counts ? {atMs, fault, lostCount} : {...arbiter.write, lostCount};
}
