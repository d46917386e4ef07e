/**
 * Detects an unclear probe: one that could not determine whether the service runs, for example
 * because the status script hangs.
 *
 * The liveness checks use this to accept that a service stays down. If the probe on one node is
 * unclear when the service is unfrozen, the other nodes do not start the service until an operator
 * has checked that node.
 */

import type {ServiceProbe} from '../../failover/types.ts';

export function isMute(probe: ServiceProbe | null): boolean {
  return probe !== null && probe.state === 'unknown' && probe.verifiable && !probe.partial;
}
