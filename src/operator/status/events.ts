/**
 * Formats a journal record as one human-readable line: when, where, what and why. `ha events
 * --json` prints the raw JSON records instead.
 */

import {plainStates} from '../../base/common/words.ts';
import {withoutRepeatedTries} from './fencing.ts';
import {dim, type Line, type Piece, type Span, type Tone} from './lines.ts';
import {formatWait} from './model.ts';
import {stateTones} from './matrix.ts';

/** Maximum number of service names in one line. */
const servicesShown = 3;

/** The fields of a journal record that the output uses. The journal's own type has more. */
export interface EventRecord {
  readonly at: string;
  /** The time in the journal, if `at` was corrected for a clock offset. */
  readonly writtenAt?: string;
  readonly node: string;
  readonly kind: string;
  readonly service: string | null;
  readonly cause: {readonly reason: string; readonly detail: string};
  readonly data: Readonly<Record<string, unknown>>;
}

/**
 * Formats a record as one line, for example:
 * `2026-11-20T22:11:05.120Z node1 web STARTING -> STARTED  start-done: ...`
 */
export function eventLine(record: EventRecord): Line {
  const {at, node, kind, service, cause, data} = record;
  const head = [dim(at), ` ${node} ${service === null ? '' : `${service} `}`, ...what(record)];
  // Its reason is a first guess: a node that has just died is recorded as `one-way`.
  if (kind === 'peer' && data['to'] === 'degraded') return head;
  // The detail of an alarm begins with its code, which the head has already shown.
  const said =
    kind === 'alarm' ? cause.detail.replace(`${word(data['code'])}: `, '') : cause.detail;
  const detail = plainStates(withoutRepeatedTries(said));
  return [...head, dim(`  ${cause.reason}`), detail === '' ? '' : `: ${detail}`];
}

const decisions: Readonly<Record<string, string>> = {
  take: 'may take over from',
  wait: 'waits before taking over from',
  fence: 'needs the fencing of',
  refuse: 'may not take over from',
  hold: 'does not take over from',
  yield: 'gives way to',
};

/** Sorts records that are on one clock. Those of the same moment keep their order. */
export function byTime(records: readonly EventRecord[]): readonly EventRecord[] {
  return records.toSorted((a, b) => Number(a.at > b.at) - Number(a.at < b.at));
}

/** Validates a record, because data from a socket is not trusted. */
export function isEventRecord(value: unknown): value is EventRecord {
  if (typeof value !== 'object' || value === null) return false;
  const record = value as Record<string, unknown>;
  const cause = record['cause'] as Record<string, unknown> | null | undefined;
  return (
    typeof record['at'] === 'string' &&
    typeof record['node'] === 'string' &&
    typeof record['kind'] === 'string' &&
    (record['service'] === null || typeof record['service'] === 'string') &&
    typeof cause?.['reason'] === 'string' &&
    typeof cause['detail'] === 'string' &&
    typeof record['data'] === 'object' &&
    record['data'] !== null
  );
}

/**
 * True if the record reports the start of a daemon. Checking for the kind `daemon` is not enough,
 * because records about a shutdown or the watchdog have the same kind.
 */
export function isDaemonStart({kind, cause}: EventRecord): boolean {
  return kind === 'daemon' && cause.reason === 'waiting-for-probe';
}

function what(record: EventRecord): readonly Piece[] {
  const {data} = record;
  switch (record.kind) {
    case 'transition':
      return [`${plainStates(word(data['from']))} -> `, stateWord(data['to'])];
    case 'verdict':
      return [data['over'] === undefined ? 'takeover' : `takeover from ${word(data['over'])}`];
    case 'judged': {
      const decision = word(data['decision']);
      return [`${decisions[decision] ?? decision} ${word(data['over'])} (${servicesText(record)})`];
    }
    case 'plan':
      return [`plan ${word(data['kind'])} [${words(data['steps'])}]`];
    case 'plan-end':
      return [`plan ${word(data['plan'])} ${word(data['kind'])}`];
    case 'step':
      return [`step ${word(data['action'])} ${word(data['rid'])} ${word(data['phase'])}`];
    case 'copy':
      return [`copy ${word(data['rid'])} to ${word(data['to'])} ${word(data['phase'])}`];
    case 'command':
      return [`command by ${word(data['actor'])}`];
    case 'failback':
      return [`failback to ${word(data['to'])}${dueText(data['leftMs'])}`];
    case 'peer':
      return [
        `peer ${word(data['peer'])}${data['to'] === undefined ? '' : ` ${word(data['to'])}`}`,
      ];
    case 'link':
      return [`link ${word(data['link'] ?? data['disk'])}`];
    case 'alarm':
      return [`alarm ${word(data['code'] ?? '')}`.trimEnd()];
    default:
      return [record.kind];
  }
}

function dueText(leftMs: unknown): string {
  return typeof leftMs === 'number' ? ` in ${formatWait(leftMs)}` : '';
}

/**
 * Returns the service of a record. For a verdict about several services it returns their names, for
 * example `web, mail and 3 more`.
 */
export function servicesText({service, data}: Pick<EventRecord, 'service' | 'data'>): string {
  if (service !== null) return service;
  const {services, servicesTotal: total} = data;
  if (!Array.isArray(services)) return '';
  const shown = services.slice(0, servicesShown);
  const rest = (typeof total === 'number' ? total : services.length) - shown.length;
  return `${words(shown)}${rest > 0 ? ` and ${rest} more` : ''}`;
}

function stateWord(value: unknown): Span {
  const text = word(value);
  const tone: Tone | undefined = (stateTones as Readonly<Record<string, Tone>>)[text];
  return {text: plainStates(text), tone: tone ?? 'plain'};
}

/**
 * Converts a field of a record to text. A value of an unexpected type is shown as `?`, so that even
 * a malformed record can be printed.
 */
export function word(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '?';
}

function words(value: unknown): string {
  return Array.isArray(value) ? value.map(word).join(', ') : '?';
}
