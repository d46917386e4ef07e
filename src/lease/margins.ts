/**
 * Computes the margins around a lease: how much earlier its holder stops the services, and how much
 * longer another node waits. The timing rules of docs/reference/rules.md use the same functions, so
 * the daemon follows the rules that the configuration was checked against.
 */

import {lastStepsMs} from '../base/common/ending.ts';

/**
 * A safety margin that is added to the wait before a takeover (timing rule I5). It covers rounding
 * and delays on the waiting node.
 */
export const waitMarginMs = 1_000;

/**
 * How many ms to wait before a takeover from a node without a watchdog. This is the lease time plus
 * a safety margin, extended for the clock error of both nodes (timing rule I5).
 */
export function leaseWaitMs(leaseMs: number, clockErrorRatio: number): number {
  const rightMs = leaseMs * (1 + clockErrorRatio) + waitMarginMs;
  return Math.ceil(rightMs / (1 - clockErrorRatio));
}

/**
 * How many ms to wait before a takeover from a node that has a watchdog (timing rule I5). The wait
 * covers the lease plus two watchdog timeouts: the failed node may keep feeding its watchdog for
 * one timeout after its lease has expired, and is reset one timeout after the last feed.
 */
export function watchedWaitMs(
  leaseMs: number,
  watchdogMs: number,
  clockErrorRatio: number,
): number {
  return leaseWaitMs(leaseMs + 2 * watchdogMs, clockErrorRatio);
}

/**
 * The lease time and watchdog timeout of a service's active node (its "owner"), as that node has
 * announced them to its peers. A value is 0 if it was not announced.
 */
export interface OwnersNumbers {
  readonly leaseMs: number;
  readonly watchdogMs: number;
  readonly clockErrorRatio: number;
}

/**
 * How many ms a peer waits before it takes a service over from the active node (timing rule I5).
 * Normally this is `configuredMs`, which follows from the peer's own configuration. The wait is
 * longer if the active node has announced a longer lease or watchdog timeout (`owner`).
 */
export function contenderWaitMs(owner: OwnersNumbers, configuredMs: number): number {
  if (owner.leaseMs <= 0) return configuredMs;
  const ownersMs = watchedWaitMs(owner.leaseMs, owner.watchdogMs, owner.clockErrorRatio);
  return Math.max(configuredMs, ownersMs);
}

/**
 * Returns how many ms a service can keep running after its active node has lost the right to run
 * it. This is the longer of two times: the time allowed for stopping the service, which is half a
 * lease time, and the time until the watchdog resets the node. `owner` holds the lease time and
 * watchdog timeout that the node announced.
 */
export function ownerEndsMs(owner: OwnersNumbers, configuredLeaseMs: number): number {
  const {leaseMs, watchdogMs, clockErrorRatio} = owner;
  const resetMs = watchdogMs === 0 ? 0 : watchedWaitMs(0, watchdogMs, clockErrorRatio);
  return Math.max(leaseMs / 2, configuredLeaseMs / 2, resetMs);
}

/**
 * How much longer the lease of the last node lasts, ms. A node that boots and finds the last node
 * dead waits as much longer, so this is at most a minute.
 */
export function extraLeaseMs(leaseMs: number): number {
  return Math.min(7 * leaseMs, 60_000);
}

/**
 * For how many ms after sending a renewal a node treats a lease as valid. This is slightly less
 * than its length, to allow for clock error.
 */
export function heldMs(ttlMs: number, clockErrorRatio: number): number {
  return Math.floor(ttlMs * (1 - 2 * clockErrorRatio));
}

/**
 * Returns how many ms before the end of a lease a stop must begin. This is the longest time that
 * the stop may take, but at most half of the lease.
 */
export function leaseReserveMs(stopMs: number, leaseMs: number): number {
  return Math.min(stopMs, leaseMs / 2);
}

/**
 * Returns the time reserved for stopping a service, in ms. A peer that acknowledges a heartbeat
 * promises not to take over for `promisedMs`, and the stop should be over before that promise
 * expires. A node must therefore begin the stop when only the reserved time is left of its peers'
 * last promises. The result is `stopMs`, the time that the stop needs, but at most a fifth of
 * `promisedMs`.
 */
export function promiseReserveMs(stopMs: number, promisedMs: number): number {
  return Math.min(stopMs, promisedMs / 5);
}

/**
 * The guard's deadline lies this long after the end of a promise. The node that gave it waits half
 * a lease longer for the stop, but if it gave it on a disk, only until that lease has expired.
 */
export function promiseSlackMs(leaseMs: number, promisedMs: number): number {
  return Math.max(0, Math.min(leaseMs / 2, leaseMs + waitMarginMs - promisedMs) - lastStepsMs);
}

/** The guard begins a stop this much later than the daemon, which says so meanwhile. */
const precedenceMs = 100;

/** When the guard runs the stop that a daemon begins at `beginMs`. `endMs` is its deadline. */
export function guardStopMs(times: Record<'beginMs' | 'endMs' | 'reserveMs', number>): number {
  const {beginMs, endMs, reserveMs} = times;
  return Math.min(Math.max(beginMs + precedenceMs, endMs - reserveMs), endMs);
}
