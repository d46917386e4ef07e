/**
 * The times of the short lease (docs/reference/rules.md). All count from the sending of the last
 * heartbeat that was acknowledged.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {lastStepsMs} from '../../base/common/ending.ts';
import {requestBlocks} from '../../base/common/lease-request.ts';
import type {ClusterConfig, DiskConfig} from '../types.ts';
import {leasesOf, promiseMs} from './inequalities.ts';
import {heldMs} from '../../lease/margins.ts';

/** The daemon's own request has this long before the guard makes one, ms. */
const precedenceMs = 100;
/** A request needs at least this long, ms. */
const requestMsMin = 240;

type Timed = Pick<ClusterConfig, 'timing' | 'links'>;

/** The guard's last steps are over before the dead time of any other node. */
export function shortLeaseMs(config: Timed): number {
  return heldMs(promiseMs(config), config.timing.clockErrorRatio) - lastStepsMs;
}

/** The answer comes with the other node's next heartbeat, and is replaced a beat later. */
export function overdueMs({timing}: Timed): number {
  return 2 * timing.beatMs + 2 * timing.delayMs;
}

export function guardAsksMs(config: Timed): number {
  return overdueMs(config) + precedenceMs;
}

/** True if this node offers the short lease, and takes over on that of another node. */
export function hasShortLease(config: ClusterConfig): boolean {
  return config.lease === 'short' && leasesOf(config).length > 0 && shortObstacle(config) === null;
}

/** What in the files leaves no room for a short lease, or null. */
export function shortObstacle(config: ClusterConfig): string | null {
  if (config.links.length === 0) return 'there is no network heartbeat';
  const cramped = config.disks.find((disk) => !hasRoom(disk));
  if (cramped !== undefined) {
    return (
      `the slots of ${cramped.id} have no room for a request: each needs ${2 * requestBlocks} ` +
      `blocks or more, and must begin and end at a multiple of ${requestBlocks}`
    );
  }
  const leastMs = guardAsksMs(config) + requestMsMin;
  if (shortLeaseMs(config) >= leastMs) return null;
  const [dead, beat] = [promiseMs(config), config.timing.beatMs].map(formatDuration);
  const enough = formatDuration(Math.ceil((leastMs + lastStepsMs + 10) / 100) * 100);
  return (
    `a dead time of ${dead} leaves no time to request the long lease. With beat = ${beat}, ` +
    `that requires dead = ${enough}`
  );
}

function hasRoom({slotBlock, slotBlocks}: DiskConfig): boolean {
  const isAligned = [slotBlocks, ...slotBlock.values()].every((one) => one % requestBlocks === 0);
  return isAligned && slotBlocks > requestBlocks;
}
