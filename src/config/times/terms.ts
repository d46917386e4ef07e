/** Derives the terms of a node's lease from the configuration. */

import {storesOf} from '../../lease/groups.ts';
import {extraLeaseMs} from '../../lease/margins.ts';
import type {Terms} from '../../lease/terms.ts';
import type {ClusterConfig} from '../types.ts';
import {leasesOf, promiseMs} from './inequalities.ts';
import {shortLeaseMs} from './short-lease.ts';

/** What a node can choose about its lease. */
export interface LeaseChoice {
  readonly isShort: boolean;
  /** True for the extended lease of the last running node. */
  readonly isExtended: boolean;
}

export function termsOf(config: ClusterConfig, {isShort, isExtended}: LeaseChoice): Terms {
  const longestMs = longestStoreLeaseMs(config);
  return {
    ackMs: config.quorum?.leaseMs ?? promiseMs(config),
    storeMs: new Map(storesOf(config).map(({id, leaseMs}) => [id, leaseMs])),
    leaseMs: Math.min(...leasesOf(config).map(({leaseMs}) => leaseMs)),
    shortMs: isShort ? shortLeaseMs(config) : Infinity,
    extendedMs: isExtended ? longestMs + extraLeaseMs(longestMs) : 0,
  };
}

/** Returns the longest lease on any store, or 0 if the cluster has none. */
export function longestStoreLeaseMs(config: ClusterConfig): number {
  return Math.max(0, ...storesOf(config).map(({leaseMs}) => leaseMs));
}
