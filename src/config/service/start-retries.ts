/**
 * Reads the retry settings for a failed start: the number of immediate retries, and the delay
 * before each later retry. The older key `failure_memory` overrides them: if it is set,
 * `start_retries`, `retry_delay` and `retry_delay_max` are ignored.
 */

import type {Report} from '../findings/findings.ts';
import type {defaultKeys, retryKeys} from '../keys.ts';
import {retriesOfMemory} from '../older-keys.ts';
import {checkAgreement, checkInterval, checkTimesOf, readRepair} from '../section/repair-keys.ts';
import type {Section} from '../section/section.ts';
import type {ServiceConfig} from '../types.ts';

/** `restarts` of [DEFAULT] contradicts no `on_fail` there: a section may have its own. */
export function readServiceRepair(
  section: Pick<Section<typeof defaultKeys>, 'written' | 'placeOf'>,
  report: Report,
): Pick<ServiceConfig, 'repair'> {
  checkInterval(checkTimesOf(section), {}, report);
  const stays = section.written('monitor_action')?.[0] === 'none' ? 'monitor_action = none' : null;
  checkAgreement(section, {restarts: null, stays, acts: null}, report);
  return readRepair(section);
}

export function readRetries(
  section: Pick<Section<typeof retryKeys>, 'get' | 'has' | 'placeOf'>,
  report: Report,
): Pick<ServiceConfig, 'retry' | 'repairDelays'> {
  const memoryMs = section.get('failure_memory');
  if (memoryMs !== null) {
    for (const key of ['start_retries', 'retry_delay', 'retry_delay_max'] as const) {
      if (!section.has(key)) continue;
      const message = `${key} has no effect, because failure_memory is set`;
      report('HA_CONF_NOT_USED', section.placeOf(key), message, 'Remove failure_memory.');
    }
    return retriesOfMemory(memoryMs);
  }
  const retryDelayMs = section.get('retry_delay');
  const retryDelayMaxMs = section.get('retry_delay_max');
  const startRetries = section.get('start_retries');
  return {
    retry: {startRetries, retryDelayMs, retryDelayMaxMs: Math.max(retryDelayMs, retryDelayMaxMs)},
  };
}
