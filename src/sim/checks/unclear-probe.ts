/**
 * Detects a probe that could not determine whether the service runs, because the status script
 * hangs or gave an unclear result. The liveness checks accept that the service stays down in this
 * case: if a node's probe is unclear when the service is unfrozen, no other node starts the service
 * until an operator has checked the node with the unclear probe.
 */

import type {ServiceProbe} from '../../failover/types.ts';

export function isMute(probe: ServiceProbe | null): boolean {
  return probe !== null && probe.state === 'unknown' && probe.verifiable && !probe.partial;
}
