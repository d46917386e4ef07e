/** The regular interval between two readiness checks of a service on a passive node. */

import type {ServiceConfig} from '../types.ts';

/** By default, the checks run as often as a stopped service is probed. */
const monitorIntervalsPerRound = 6;
const unmonitoredIntervalMs = 60_000;

export function readyIntervalMs({readyMs, monitorMs}: ServiceConfig): number {
  return readyMs ?? (monitorIntervalsPerRound * monitorMs || unmonitoredIntervalMs);
}
