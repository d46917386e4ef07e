/**
 * Computes the time limit for a shutdown of the daemon. After this time, the daemon ends even if
 * some services still run.
 */

import {longestChildrenWaitMs} from '../../config/service/order.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {stopAllMs} from '../../failover/stop-time.ts';

/** How many ms a shutdown may take on top of the time for stopping the services. */
const shutdownSlackMs = 30_000;
/** The longest delay that a Node.js timer supports (24 days). A longer timer fires at once. */
const timerMsMax = 2 ** 31 - 1;

/** Returns the time to stop all services plus the time for the rest of the shutdown. */
export function shutdownMs(services: Iterable<ServiceConfig>): number {
  const all = [...services];
  return Math.min(stopAllMs(all) + longestChildrenWaitMs(all) + shutdownSlackMs, timerMsMax);
}
