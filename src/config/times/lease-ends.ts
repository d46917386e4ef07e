/**
 * When the right to run a service ends on a node that has stopped renewing it: because the node is
 * cut off, or because its daemon hangs or is dead. All times count from that fault.
 */

import {leasesOf, promiseMs, stopReserveMs} from './inequalities.ts';
import {shortLeaseMs} from './short-lease.ts';
import type {ClusterConfig, ServiceConfig} from '../types.ts';
import {storesOf} from '../../lease/groups.ts';
import {promiseReserveMs, promiseSlackMs} from '../../lease/margins.ts';

/** The earliest and the latest time, ms. They depend on the last renewal before the fault. */
export type Range = readonly [number, number];

export interface LeaseEnds {
  /** When the stop of the service begins. */
  readonly beginMs: Range;
  /** When the service must have stopped. */
  readonly endMs: Range;
  /** When the guard ends the service. */
  readonly deadlineMs: Range;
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

/**
 * The cluster must have a lease. With `mayBeShort` the earliest times are those of the short one.
 */
export function leaseEnds(
  config: ClusterConfig,
  service: ServiceConfig,
  mayBeShort = false,
): LeaseEnds {
  const long = longLeaseEnds(config, service);
  if (!mayBeShort) return long;
  const fromMs = promiseEndsMs(config)[0] - promiseMs(config) + shortLeaseMs(config);
  const from = ([, untilMs]: Range): Range => [fromMs, untilMs];
  return {beginMs: from(long.beginMs), endMs: from(long.endMs), deadlineMs: from(long.deadlineMs)};
}

function longLeaseEnds(config: ClusterConfig, service: ServiceConfig): LeaseEnds {
  const {quorum, timing} = config;
  const leases = storesOf(config).map(({renewMs, ioMs, leaseMs}): Range => [
    leaseMs - renewMs - ioMs,
    leaseMs,
  ]);
  if (quorum?.leaseMs != null) {
    leases.push([quorum.leaseMs - 2 * timing.beatMs - 3 * timing.delayMs, quorum.leaseMs]);
  }
  const reserveMs = stopReserveMs(service, leasesOf(config));
  const lease = [
    Math.min(...leases.map(([ms]) => ms)),
    Math.max(...leases.map(([, ms]) => ms)),
  ] as const;
  const promise = promiseEndsMs(config);
  const later = (leaseMs: number, holdMs: number): Range => [
    Math.max(lease[0] + leaseMs, promise[0] + holdMs),
    Math.max(lease[1] + leaseMs, promise[1] + holdMs),
  ];
  const shortestMs = Math.min(...leasesOf(config).map(({leaseMs}) => leaseMs));
  const slackMs = quorum?.leaseMs == null ? promiseSlackMs(shortestMs, promiseMs(config)) : 0;
  return {
    beginMs: later(-reserveMs, -promiseReserveMs(reserveMs, promiseMs(config))),
    endMs: later(0, 0),
    deadlineMs: later(0, slackMs),
  };
}
