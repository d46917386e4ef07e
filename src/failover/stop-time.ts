/** Computes how long it may take to stop all services of a node. */

import type {ServiceConfig} from '../config/types.ts';
import {plansParallelMax} from '../base/common/limits.ts';

/** Returns how many ms the slowest of these services may take to stop. */
export function longestStopMs(services: Iterable<ServiceConfig>): number {
  return Math.max(0, ...stopTimes(services));
}

/**
 * Returns the longest time until all these services have stopped, ms. Only `plansParallelMax` of
 * them stop at the same time. The others wait in a queue.
 */
export function stopAllMs(services: Iterable<ServiceConfig>): number {
  const stopsMs = stopTimes(services);
  const longestMs = Math.max(0, ...stopsMs);
  if (stopsMs.length <= plansParallelMax) return longestMs;
  // The longest wait in the queue is the sum of all stop times, divided by the number of parallel
  // stops.
  const queueMs = stopsMs.reduce((sum, stopMs) => sum + stopMs, 0) / plansParallelMax;
  return Math.ceil(queueMs) + longestMs;
}

function stopTimes(services: Iterable<ServiceConfig>): readonly number[] {
  return [...services].map(({resources}) =>
    resources.reduce((sum, one) => sum + 2 * one.stopMs + one.probeMs, 0),
  );
}
