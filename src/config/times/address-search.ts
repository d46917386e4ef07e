/** How long a node searches for another host with an address, before it adds that address. */

import {isPlainAddress} from '../../drivers/traits.ts';
import type {ClusterConfig, ServiceConfig} from '../types.ts';

/** A search asks so often. */
export const probeCount = 3;

export interface SearchTimes {
  /** The wait for the answers to one question, by ARP or neighbour discovery. */
  readonly gapMs: number;
  /** The wait for an answer to ping, where these questions prove nothing. */
  readonly pingMs: number;
}

export const slowestSearch: SearchTimes = {gapMs: 200, pingMs: 1_000};

/**
 * A search takes at most half of the dead time. Three beats fit into that time (rule I1), so a
 * search that begins when a heartbeat is missing has ended before the takeover.
 */
export function searchTimes({links, disks}: Pick<ClusterConfig, 'links' | 'disks'>): SearchTimes {
  const deadTimes = [...links, ...disks].map(({deadMs}) => deadMs);
  if (deadTimes.length === 0) return slowestSearch;
  const halfMs = Math.floor(Math.max(...deadTimes) / 2);
  return {
    gapMs: Math.min(slowestSearch.gapMs, Math.floor(halfMs / probeCount)),
    pingMs: Math.min(slowestSearch.pingMs, halfMs),
  };
}

/** An answer counts until a whole search has followed it. */
export function answerMs(gapMs: number): number {
  return (probeCount + 1) * gapMs;
}

/** What a search adds to a takeover at worst: a hanging node answers until its guard acts. */
export function searchMsMax(config: ClusterConfig): number {
  const {gapMs, pingMs} = searchTimes(config);
  return Math.max(answerMs(gapMs), pingMs);
}

export function hasAddress({resources}: Pick<ServiceConfig, 'resources'>): boolean {
  return resources.some(isPlainAddress);
}
