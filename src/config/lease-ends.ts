/**
 * When the right to run a service ends on a node that has stopped renewing it: because the node is
 * cut off, or because its daemon hangs or is dead. All times count from that fault.
 */

import {leasesOf, promiseMs, promiseReserveMs, stopReserveMs} from './inequalities.ts';
import type {ClusterConfig, ServiceConfig} from './types.ts';

/** The earliest and the latest time, ms. They depend on the last renewal before the fault. */
export type Range = readonly [number, number];

export interface LeaseEnds {
  /** When the stop of the service begins. */
  readonly beginMs: Range;
  /** When the service must have stopped. */
  readonly endMs: Range;
}

/**
 * When the promise of the other nodes not to take over ends. It counts from the sending of the last
 * acknowledged heartbeat, at worst two intervals and three network delays before the fault.
 */
export function promiseEndsMs(config: ClusterConfig): Range {
  const {beatMs, delayMs} = config.timing;
  const promisedMs = promiseMs(config);
  return [promisedMs - 2 * beatMs - 3 * delayMs, promisedMs];
}

/** The cluster must have a lease. */
export function leaseEnds(config: ClusterConfig, service: ServiceConfig): LeaseEnds {
  const {arbiter, disks, quorum, timing} = config;
  const leases = disks.map(({renewMs, ioMs, leaseMs}): Range => [
    leaseMs - renewMs - ioMs,
    leaseMs,
  ]);
  if (quorum?.leaseMs != null) {
    leases.push([quorum.leaseMs - 2 * timing.beatMs - 3 * timing.delayMs, quorum.leaseMs]);
  }
  if (arbiter !== null) {
    const {ttlMs, renewMs, timeoutMs} = arbiter;
    leases.push([ttlMs - renewMs - timeoutMs, ttlMs]);
  }
  const lease: Range = [
    Math.min(...leases.map(([fromMs]) => fromMs)),
    Math.max(...leases.map(([, untilMs]) => untilMs)),
  ];
  const promise = promiseEndsMs(config);
  const reserveMs = stopReserveMs(service, leasesOf(config));
  const earlyMs = promiseReserveMs(reserveMs, promiseMs(config));
  const later = (index: 0 | 1, leaseMs: number, holdMs: number): number =>
    Math.max(lease[index] - leaseMs, promise[index] - holdMs);
  return {
    beginMs: [later(0, reserveMs, earlyMs), later(1, reserveMs, earlyMs)],
    endMs: [later(0, 0, 0), later(1, 0, 0)],
  };
}
