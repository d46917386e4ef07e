/**
 * Translates the older keys, each of which stands for several current ones. The parsed
 * configuration has only the results, so no other code depends on which spelling a file uses.
 */

import {retryDefaults} from './declare/deadlines.ts';
import type {ServiceConfig} from './types.ts';

/** The defaults that each value of `profile` selects for `beat`, `dead`, `io` and `ttl`. */
export const profiles = {
  default: {beatMs: 1_000, deadMs: 5_000, ioMs: 1_000, ttlMs: 10_000},
  fast: {beatMs: 200, deadMs: 1_000, ioMs: 250, ttlMs: 5_000},
} as const;

/** Returns the retry settings that `failure_memory` stands for. */
export function retriesOfMemory(memoryMs: number): Pick<ServiceConfig, 'retry' | 'repairDelays'> {
  const {retryDelayMs, retryDelayMaxMs} = retryDefaults;
  if (memoryMs === 0) return {retry: {startRetries: 'never', retryDelayMs, retryDelayMaxMs}};
  return {
    retry: {startRetries: 0, retryDelayMs: memoryMs, retryDelayMaxMs: memoryMs},
    // A memory of one day must not leave a failed stop or a standby resource alone for that long.
    repairDelays: {retryDelayMs, retryDelayMaxMs},
  };
}
