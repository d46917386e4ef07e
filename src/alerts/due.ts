/** Decides which alerts this node has to send now. */

import type {AlertConfig} from '../config/alert.ts';
import {untold, type Entry, type Telling} from './book.ts';
import {isAtLeast} from './causes.ts';

/** An `event`, such as a move, is told once and has no all-clear. */
export type What = 'problem' | 'reminder' | 'clear' | 'event';

export interface Turn {
  readonly node: string;
  readonly nowMs: number;
  /**
   * This node's position among the live nodes, starting at 0. The first node sends an alert at
   * once. Each later node waits longer, and sends the alert only if no earlier node has done so.
   */
  readonly rank: number;
}

/**
 * The nodes take turns to send an alert, so that the second node sends it only if the first node
 * has not delivered it. Each node's turn lasts for the alert's delivery timeout plus this many ms.
 */
const standInMs = 15_000;
/** The initial and the maximum delay before a failed alert is retried, ms. */
const pausesMs = [10_000, 900_000] as const;

/**
 * Returns which kind of alert this node has to send about the fault now. Null if no alert is due.
 */
export function dueNow(entry: Entry, alert: AlertConfig, {node, nowMs, rank}: Turn): What | null {
  const {cause, sinceMs, goneMs, overMs} = entry;
  const telling = entry.tellings[alert.name] ?? untold;
  // After a failed delivery, wait until the retry is due. If the retry time is further away than
  // the longest retry delay, the clock must have been set back. In that case, do not wait.
  if (telling.nextMs > nowMs && telling.nextMs - nowMs <= pausesMs[1]) return null;
  // The number of nodes whose turn to send comes before ours. The node that sent the last alert
  // about this fault goes first, so it also sends the reminders and the message that the fault is
  // over. The other nodes wait for their turn, and send only if that node has not done so.
  const before = telling.by === null ? rank : telling.by === node ? 0 : rank + 1;
  const turnMs = before * (alert.timeoutMs + standInMs);
  if (telling.said === 'clear') return null;
  if (telling.said === 'problem') {
    if (overMs !== null) return nowMs - overMs >= turnMs ? 'clear' : null;
    const isLate = alert.remindMs > 0 && nowMs - telling.atMs >= alert.remindMs + turnMs;
    return isLate && goneMs === null ? 'reminder' : null;
  }
  const neededMs = alert.afterMs + cause.graceMs;
  const lastedMs = (goneMs ?? nowMs) - sinceMs;
  if (!isWanted(entry, alert) || lastedMs < neededMs) return null;
  return nowMs - sinceMs >= neededMs + turnMs ? 'problem' : null;
}

function isWanted({cause}: Entry, {severity, services, nodes}: AlertConfig): boolean {
  if (!isAtLeast(cause.severity, severity)) return false;
  // The alert's `services` filter applies only to faults of a service, and its `nodes` filter only
  // to faults of a node. Any other fault passes the filter.
  const ofService = services === null || cause.service === null;
  const ofNode = nodes === null || cause.node === null;
  return (
    (ofService || services.some((name) => name === cause.service)) &&
    (ofNode || nodes.some((name) => name === cause.node))
  );
}

export interface Outcome {
  readonly what: What;
  readonly node: string;
  /** Why the alert was not delivered. Null if it was delivered. */
  readonly fault: string | null;
  readonly nowMs: number;
}

/** Records in the entry whether the alert was delivered. Returns the new entry. */
export function afterTry(entry: Entry, alert: string, outcome: Outcome): Entry {
  const {what, node, fault, nowMs} = outcome;
  const before = entry.tellings[alert] ?? untold;
  const pause = Math.min(pausesMs[0] * 2 ** before.tries, pausesMs[1]);
  const telling: Telling =
    fault === null
      ? {...untold, said: what === 'clear' ? 'clear' : 'problem', by: node, atMs: nowMs}
      : {...before, tries: before.tries + 1, nextMs: nowMs + pause, fault};
  return {...entry, tellings: {...entry.tellings, [alert]: telling}};
}
