/**
 * All that can be wrong, by its code. The engine, the daemon, the status and the alerts take from
 * this table what a code means. Whoever finds the problem adds the words and the commands.
 */

import type {ServiceName} from './ids.ts';
import type {Level} from './levels.ts';
import type {ReasonCode} from './reasons.ts';

export type Severity = 'critical' | 'warning' | 'note';

interface Meaning {
  /** Unless the finder knows better. */
  readonly severity: Severity;
  /** The first line of the status is at least this bad. By default an alarm goes by severity. */
  readonly level?: Level;
  /** The reason in the journal. Only alarms of the engine are recorded. */
  readonly reason?: ReasonCode;
  /** All nodes, or two, tell the same problem, each from its own side. */
  readonly about?: 'cluster' | 'pair';
  /** The code and variant that tell the same in more detail, if it is another code. */
  readonly toldBy?: readonly [code: string, variant?: string];
  /**
   * What shows that it is over.
   * - `seen`: every node can tell at any time.
   * - `run`: it also ends with the run of the service on its node.
   * - `arbiter`, `peer`: it cannot end while the witness, or every other node, is unreachable.
   */
  readonly ends?: 'seen' | 'run' | 'arbiter' | 'peer';
}

/** What a daemon raises. The level of DOWN, NOT_KNOWN and STOP_FAILED follows from the states. */
export const alarms = {
  ARBITER_FAILED: {severity: 'warning', reason: 'arbiter-lost', about: 'cluster', ends: 'arbiter'},
  CLAIMED_TWICE: {severity: 'critical', reason: 'claimed-twice', about: 'cluster'},
  CLIENTS_CUT_OFF: {severity: 'critical', reason: 'clients-cut-off', ends: 'run'},
  CLOCKS_DIFFER: {severity: 'warning', level: 'OK', about: 'pair', ends: 'peer'},
  COMMITS_WAITING: {severity: 'critical', reason: 'commits-waiting', ends: 'run'},
  CONFIG_FORMER: {severity: 'warning'},
  CONFIG_PENDING: {severity: 'warning', about: 'cluster'},
  CONFIG_REFUSED: {severity: 'warning'},
  CONFIG_SKEW: {severity: 'critical', reason: 'config-skew', about: 'cluster'},
  COPY_LATE: {severity: 'warning'},
  COPY_REFUSED: {severity: 'warning'},
  DEGRADED: {severity: 'warning', reason: 'links-degraded', about: 'pair', toldBy: ['LINK']},
  DISK_NOT_SHARED: {severity: 'critical', reason: 'disk-unreadable'},
  DOWN: {severity: 'critical', reason: 'service-down', level: 'DEGRADED'},
  DUAL_ACTIVE: {severity: 'critical', reason: 'dual-active', level: 'DUAL_ACTIVE'},
  DUP_NODE: {severity: 'critical', reason: 'duplicate-node'},
  FENCE_FAILED: {severity: 'critical', reason: 'fence-failed', ends: 'seen'},
  FENCE_LIED: {severity: 'critical', reason: 'fence-lied'},
  FENCE_UNSURE: {severity: 'warning', reason: 'fence-unsure'},
  FILES_DIFFER: {severity: 'warning', about: 'cluster', ends: 'peer'},
  GUARD_FAILED: {severity: 'warning', reason: 'guard-failed'},
  HOST_ID: {severity: 'critical'},
  IMPAIRED: {severity: 'warning', reason: 'resource-impaired', ends: 'run'},
  JEOPARDY: {severity: 'critical', reason: 'links-degraded', level: 'JEOPARDY', about: 'pair'},
  KEPT_DATA: {severity: 'warning', level: 'OK', reason: 'data-kept'},
  NOT_CONFIGURED: {severity: 'warning', reason: 'service-removed', ends: 'run'},
  NOT_KNOWN: {severity: 'critical', reason: 'peer-not-proven-dead', level: 'DEGRADED'},
  NOT_SERVING: {severity: 'critical', reason: 'not-serving', ends: 'run'},
  NO_QUORUM: {severity: 'critical', reason: 'no-quorum'},
  PATCH_STOPPED: {severity: 'warning', about: 'cluster', ends: 'seen'},
  PEER_CHANNEL: {severity: 'warning'},
  PEER_SILENT: {
    severity: 'warning',
    reason: 'peer-not-proven-dead',
    toldBy: ['NODE_LOST', 'silent'],
  },
  PERSIST_FAILED: {severity: 'critical', reason: 'journal-refused'},
  PING_UNANSWERED: {severity: 'warning', reason: 'ping-unanswered'},
  PORT_FAILED: {severity: 'warning'},
  RESOURCE_BROKEN: {severity: 'warning', reason: 'resource-broken', ends: 'run'},
  RESOURCE_UNKNOWN: {severity: 'warning', reason: 'resource-unknown', ends: 'run'},
  RESTART_PENDING: {severity: 'warning', reason: 'restart-pending'},
  SCRIPTS_DIFFER: {severity: 'warning', about: 'cluster', ends: 'peer'},
  STAYS_OFF: {severity: 'critical', reason: 'fenced'},
  STOP_FAILED: {severity: 'critical', reason: 'stop-failed', level: 'DEGRADED', ends: 'run'},
  STRAY_ADDRESS: {severity: 'warning', reason: 'stray-address'},
  WATCHDOG_FAILED: {severity: 'warning', reason: 'watchdog-failed'},
  WITNESS_CERTIFICATE: {
    severity: 'warning',
    reason: 'arbiter-at-risk',
    about: 'cluster',
    ends: 'arbiter',
  },
  WITNESS_SPACE: {
    severity: 'warning',
    reason: 'arbiter-at-risk',
    about: 'cluster',
    ends: 'arbiter',
  },
  WITNESS_VERSION: {
    severity: 'warning',
    reason: 'arbiter-at-risk',
    about: 'cluster',
    ends: 'arbiter',
  },
} as const satisfies Readonly<Record<string, Meaning>>;

/** What the status reads from the states of nodes, links and services. */
const conditions = {
  ABOVE_MAX: {severity: 'warning', level: 'DEGRADED'},
  BELOW_MIN: {severity: 'critical', level: 'ALARM'},
  BELOW_TARGET: {severity: 'warning', level: 'DEGRADED'},
  CLUSTER_FROZEN: {severity: 'warning', level: 'FROZEN', ends: 'seen'},
  FAILBACK: {severity: 'note'},
  FAILBACK_GIVEN_UP: {severity: 'warning', ends: 'run'},
  FROZEN: {severity: 'warning', level: 'FROZEN'},
  JOINING: {severity: 'note', level: 'JOINING', ends: 'seen'},
  LINK: {severity: 'warning', ends: 'peer'},
  MOVING: {severity: 'note', level: 'CHANGING', ends: 'seen'},
  NODE_DRAINED: {severity: 'warning', level: 'DEGRADED', ends: 'seen'},
  NODE_FROZEN: {severity: 'warning', level: 'FROZEN', ends: 'seen'},
  NODE_LOST: {severity: 'warning', level: 'DEGRADED', ends: 'seen'},
  NODE_MAINTENANCE: {severity: 'note', ends: 'seen'},
  NOT_READY: {severity: 'warning', level: 'DEGRADED'},
  NO_ANSWER: {severity: 'note', ends: 'run'},
  NO_STANDBY: {severity: 'warning', level: 'DEGRADED'},
  PARTIAL: {severity: 'warning', ends: 'run'},
  PART_STOPPED: {severity: 'note', ends: 'run'},
  PATCH: {severity: 'note'},
  AT_WORK: {severity: 'note'},
  RESTARTING: {severity: 'warning', level: 'CHANGING', ends: 'seen'},
  START_FAILED: {severity: 'critical'},
  UNGUARDED: {severity: 'warning', ends: 'run'},
  UNPROTECTED: {severity: 'warning', level: 'UNPROTECTED'},
  WATCHING: {severity: 'note', level: 'UNPROTECTED'},
} as const satisfies Readonly<Record<string, Meaning>>;

export type AlarmCode = keyof typeof alarms;
export type ProblemCode = AlarmCode | keyof typeof conditions;

const meanings = new Map<string, Meaning>(Object.entries({...alarms, ...conditions}));

/** A node of another release may tell a code that this one lacks. */
export function meaningOf(code: string): Meaning {
  return meanings.get(code) ?? {severity: 'warning'};
}

export interface Alarm<Code extends string = RecordedCode> {
  readonly code: Code;
  readonly severity: 'warning' | 'critical';
  readonly text: string;
  /** Commands that an operator can type to end the alarm. */
  readonly remedies: readonly string[];
  /** The service that the alarm is about. Absent if it is not about a single service. */
  readonly service?: ServiceName;
  /** The node that the alarm is about. Absent for the node that reports it, and for the cluster. */
  readonly node?: string;
  /** The device or the copy, if a node can have several alarms with this code. */
  readonly part?: string;
}

/** The alarms that the engine raises and records. */
export type RecordedCode = {
  [Code in AlarmCode]: (typeof alarms)[Code] extends {reason: string} ? Code : never;
}[AlarmCode];

export function alarmOf<Code extends AlarmCode>(
  code: Code,
  text: string,
  remedies: readonly string[],
): Alarm<Code> {
  return {code, severity: alarms[code].severity, text, remedies};
}
