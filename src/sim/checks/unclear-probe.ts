/**
 * Detects a probe that could not determine whether the service runs, because the status script
 * hangs or gave an unclear result. If a node has such a result when the service is unfrozen, no
 * other node starts the service until an operator has checked that node.
 */

import type {ServiceProbe} from '../../failover/types.ts';

export function isMute(probe: ServiceProbe | null): boolean {
  return probe !== null && probe.state === 'unknown' && probe.verifiable && !probe.partial;
}
