/**
 * The codes of all alarms that the engine can raise. The compiler reports an alarm that is missing
 * in this table.
 */

import type {ReasonCode} from '../base/common/reasons.ts';
import type {AlarmView} from './view.ts';

/** The code of each alarm, with its reason code in the journal. */
export const alarmReasons = {
  ARBITER_FAILED: 'arbiter-lost',
  CLIENTS_CUT_OFF: 'clients-cut-off',
  COMMITS_WAITING: 'commits-waiting',
  CONFIG_PENDING: 'config-proposed',
  CONFIG_SKEW: 'config-skew',
  DEGRADED: 'links-degraded',
  DISK_NOT_SHARED: 'disk-unreadable',
  DOWN: 'service-down',
  DUAL_ACTIVE: 'dual-active',
  DUP_NODE: 'duplicate-node',
  FENCE_FAILED: 'fence-failed',
  FENCE_LIED: 'fence-lied',
  FENCE_UNSURE: 'fence-unsure',
  GUARD_FAILED: 'guard-failed',
  IMPAIRED: 'resource-impaired',
  JEOPARDY: 'links-degraded',
  NOT_CONFIGURED: 'service-removed',
  NO_QUORUM: 'no-quorum',
  PEER_SILENT: 'peer-not-proven-dead',
  PERSIST_FAILED: 'journal-refused',
  PING_UNANSWERED: 'ping-unanswered',
  RESOURCE_BROKEN: 'resource-broken',
  RESOURCE_UNKNOWN: 'resource-unknown',
  RESTART_PENDING: 'restart-pending',
  STOP_FAILED: 'stop-failed',
  STRAY_ADDRESS: 'stray-address',
  WATCHDOG_FAILED: 'watchdog-failed',
  WITNESS_CERTIFICATE: 'arbiter-at-risk',
  WITNESS_SPACE: 'arbiter-at-risk',
  WITNESS_VERSION: 'arbiter-at-risk',
} as const satisfies Readonly<Record<string, ReasonCode>>;

export type AlarmCode = keyof typeof alarmReasons;

export interface Alarm extends Omit<AlarmView, 'ageMs'> {
  readonly code: AlarmCode;
}
