/**
 * Reads the retry settings for a failed start: the number of immediate retries, and the delay
 * before each later retry. The older key `failure_memory` overrides them: if it is set,
 * `start_retries`, `retry_delay` and `retry_delay_max` are ignored.
 */

import type {Report} from '../findings/findings.ts';
import type {retryKeys} from '../keys.ts';
import type {Section} from '../section/section.ts';
import type {ServiceConfig} from '../types.ts';

export function readRetries(
  section: Pick<Section<typeof retryKeys>, 'get' | 'has' | 'placeOf'>,
  report: Report,
): Pick<ServiceConfig, 'failureMemoryMs' | 'retry'> {
  const memoryMs = section.get('failure_memory');
  if (memoryMs !== null) {
    for (const key of ['start_retries', 'retry_delay', 'retry_delay_max'] as const) {
      if (!section.has(key)) continue;
      const message = `${key} has no effect, because failure_memory is set`;
      report('HA_CONF_NOT_USED', section.placeOf(key), message, 'Remove failure_memory.');
    }
    return {failureMemoryMs: memoryMs};
  }
  const retryDelayMs = section.get('retry_delay');
  const retryDelayMaxMs = section.get('retry_delay_max');
  const startRetries = section.get('start_retries');
  return {
    failureMemoryMs: 0,
    retry: {startRetries, retryDelayMs, retryDelayMaxMs: Math.max(retryDelayMs, retryDelayMaxMs)},
  };
}
