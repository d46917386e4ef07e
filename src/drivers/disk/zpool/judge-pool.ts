/** Determines the state of a pool resource from what ZFS reports about its imported pool. */

import type {ProbeOutcome} from '../../../failover/types.ts';
import {answer} from '../../kit/verdict.ts';
import {scanFailed, type PoolStatus} from './pool-text.ts';

export interface PoolFacts {
  readonly name: string;
  /** The state of the pool, as ZFS names it. */
  readonly state: string;
  /** What `zpool status` reports. Null if that command was not run, or did not answer. */
  readonly status: PoolStatus | null;
  /** The property `multihost` of the pool: `on`, `off` or empty. */
  readonly multihost: string;
}

/** The states in which the data of a pool can be read and written. */
const working = new Set(['ONLINE', 'DEGRADED']);

export function judgePool(facts: PoolFacts): ProbeOutcome {
  const text = textOf(facts);
  const {state, status} = facts;
  if (state === 'SUSPENDED') {
    return answer(
      'unknown',
      `${text}: the pool can not be used. Reconnect its disks, then type: ` +
        `zpool clear ${facts.name}`,
    );
  }
  if (!working.has(state)) return answer('unknown', text);
  const isWhole =
    state === 'ONLINE' &&
    (status === null ||
      (status.faulty.length === 0 && status.errors === '' && !scanFailed(status.scan)));
  return isWhole ? answer('up', text) : {...answer('up', text), impaired: true};
}

function textOf({name, state, status, multihost}: PoolFacts): string {
  const parts = [
    `${name} ${state}`,
    ...(status?.faulty ?? []),
    status?.errors ?? '',
    status?.scan ?? '',
    multihost === '' ? '' : `multihost ${multihost}`,
  ];
  return parts.filter((part) => part !== '').join(', ');
}
