/**
 * Detects a probe that could not determine whether the service runs, because the status script
 * hangs or gave an unclear result. If a node has such a probe result when a freeze ends, no other
 * node starts the service until an operator has checked it.
 */

import type {ServiceProbe} from '../../failover/types.ts';

export function isMute(probe: ServiceProbe | null): boolean {
  return probe !== null && probe.state === 'unknown' && probe.verifiable && !probe.partial;
}
