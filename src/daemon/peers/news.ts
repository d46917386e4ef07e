/**
 * Exchanges service alarms with the peers, so that an alarm raised on one node appears in the
 * status on every node.
 */

import type {AlarmView} from '../../state/view.ts';
import {serviceName} from '../../base/common/ids.ts';

/**
 * An alarm as it is sent to other nodes. `sinceMs` is the wall-clock time at which it was raised.
 */
export interface ToldAlarm extends Omit<AlarmView, 'ageMs'> {
  readonly sinceMs: number;
}

/** Maximum number of alarms that a node sends or accepts. */
const alarmsMax = 50;
const textCharsMax = 1_000;
const remediesMax = 4;

/**
 * Alarms that are not sent to other nodes, because each node derives them from the service states
 * on its own.
 */
const known = ['DOWN', 'DUAL_ACTIVE', 'STOP_FAILED'];

export function alarmsToTell(alarms: readonly AlarmView[], wallMs: number): readonly ToldAlarm[] {
  return alarms
    .filter(({service, code}) => service !== undefined && !known.includes(code))
    .slice(0, alarmsMax)
    .map(({ageMs, ...alarm}) => ({...alarm, sinceMs: wallMs - ageMs}));
}

/**
 * Returns a fingerprint of the alarms. It changes when an alarm begins or ends, but not when only
 * its text changes.
 */
export function sumOfAlarms(alarms: readonly Omit<AlarmView, 'ageMs'>[]): readonly string[] {
  return alarms.map(({code, service, severity}) => `alarm ${code} ${service} ${severity}`).sort();
}

export function shownAlarms(told: readonly ToldAlarm[], wallMs: number): readonly AlarmView[] {
  return told.map(({sinceMs, ...alarm}) => ({...alarm, ageMs: Math.max(0, wallMs - sinceMs)}));
}

/** Reads the alarms of another node, which may run another version. Invalid alarms are left out. */
export function readAlarms(value: unknown): readonly ToldAlarm[] {
  return Array.isArray(value) ? value.slice(0, alarmsMax).flatMap(readAlarm) : [];
}

function readAlarm(value: unknown): readonly ToldAlarm[] {
  if (typeof value !== 'object' || value === null) return [];
  const {code, severity, text, service, sinceMs, remedies} = value as Record<string, unknown>;
  if (typeof code !== 'string' || !/^[A-Z_]{1,40}$/.test(code)) return [];
  if (severity !== 'warning' && severity !== 'critical') return [];
  if (typeof text !== 'string' || typeof service !== 'string') return [];
  if (typeof sinceMs !== 'number' || !Number.isFinite(sinceMs)) return [];
  const commands = Array.isArray(remedies) ? remedies : [];
  return [
    {
      code,
      severity,
      text: text.slice(0, textCharsMax),
      service: serviceName(service),
      sinceMs,
      remedies: commands
        .filter((one) => typeof one === 'string')
        .slice(0, remediesMax)
        .map((one) => one.slice(0, textCharsMax)),
    },
  ];
}
