/**
 * True if a probe could not determine whether the service runs, because the status script gave an
 * unclear result or hangs. If that is the case when a freeze ends, no other node starts the service
 * until an operator has checked.
 */

import type {ServiceProbe} from '../../failover/types.ts';

export function isMute(probe: ServiceProbe | null): boolean {
  return probe !== null && probe.state === 'unknown' && probe.verifiable && !probe.partial;
}
