/** Decides which alerts this node has to send now. */

import {backoff} from '../../base/common/backoff.ts';
import type {AlertConfig} from '../../config/options/alert.ts';
import type {Answer} from './answer.ts';
import {isEvent, isTried, lastedMs, untold, type Entry, type Telling} from './book.ts';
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
  readonly living: readonly string[];
  /** How many of the nodes before this one have said that they do not see the fault. */
  readonly blindTo?: (key: string) => number;
}

export interface Due {
  readonly entry: Entry;
  readonly what: What;
}

/**
 * The nodes take turns to send an alert, so that the second node sends it only if the first node
 * has not delivered it. Each node's turn lasts for the alert's delivery timeout plus this many ms.
 */
const standInMs = 15_000;
/** The initial and the maximum delay before a failed alert is retried, ms. */
const pausesMs = [10_000, 900_000] as const;

/** The longest pause for which a receiver can ask, ms. */
const quietMsMax = 3_600_000;

export const turnMsOf = ({timeoutMs}: AlertConfig): number => timeoutMs + standInMs;

/** How long the receiver wants no request. A time too far ahead shows a step of the clock. */
export function quietLeftMs(book: readonly Entry[], alert: string, nowMs: number): number {
  const left = book.map(({tellings}) => (tellings[alert]?.quietMs ?? nowMs) - nowMs);
  return Math.max(0, ...left.filter((ms) => ms <= quietMsMax));
}

/**
 * Nodes that did not hear each other may have opened two alerts for one fault. Only one of them is
 * repeated, and none ends before the fault does.
 */
export function allDue(book: readonly Entry[], alert: AlertConfig, turn: Turn): readonly Due[] {
  const isTold = ({tellings}: Entry): boolean => tellings[alert.name]?.said === 'problem';
  const lasting = book
    .filter(({overMs}) => overMs === null)
    .sort(
      (one, other) => Number(isTold(one)) - Number(isTold(other)) || (one.id < other.id ? 1 : -1),
    );
  const leaders = new Map(lasting.map((entry) => [entry.cause.key, entry]));
  return book.flatMap((entry) => {
    const what = dueNow(entry, alert, turn);
    const leader = leaders.get(entry.cause.key) ?? entry;
    return what === null || leader !== entry || isToldAsFault(entry, book) ? [] : [{entry, what}];
  });
}

/** An outage needs no alert afterwards if its service had an alert while the outage lasted. */
function isToldAsFault({cause, sinceMs, goneMs}: Entry, book: readonly Entry[]): boolean {
  const overlaps = (fault: Entry): boolean =>
    fault.sinceMs <= (goneMs ?? Infinity) && (fault.goneMs ?? Infinity) >= sinceMs;
  const isOfService = (fault: Entry): boolean =>
    fault.cause.service === cause.service && fault.cause.severity === 'critical';
  return (
    cause.kind === 'OUTAGE' && book.some((one) => isOfService(one) && isTried(one) && overlaps(one))
  );
}

/**
 * Returns which kind of alert this node has to send about the fault now. Null if no alert is due.
 */
export function dueNow(entry: Entry, alert: AlertConfig, turn: Turn): What | null {
  const {nowMs} = turn;
  const {nextMs, refused} = entry.tellings[alert.name] ?? untold;
  // After a failed delivery, wait until the retry is due. If the retry time is further away than
  // the longest retry delay, the clock must have been set back. In that case, do not wait.
  if (nextMs > nowMs && nextMs - nowMs <= pausesMs[1]) return null;
  const what = owed(entry, alert, turn);
  if (refused?.what !== what) return what;
  // What was refused for good is offered again only in place of a reminder.
  const isLate = alert.remindMs > 0 && nowMs - refused.atMs >= alert.remindMs;
  return isLate && entry.overMs === null ? what : null;
}

function owed(entry: Entry, alert: AlertConfig, turn: Turn): What | null {
  const {node, nowMs, rank, living, blindTo} = turn;
  const {cause, hiddenMs, goneMs, overMs, seenBy} = entry;
  const {said, by, atMs, tries} = entry.tellings[alert.name] ?? untold;
  // The number of nodes whose turn to send comes before ours. The node that sent the last alert
  // about this fault goes first, so it also sends the reminders and the message that the fault is
  // over. The other nodes wait for their turn, and send only if that node has not done so.
  const before = by === node ? 0 : by !== null && living.includes(by) ? rank + 1 : rank;
  const turnMs = before * turnMsOf(alert);
  const isTurnToEnd = overMs !== null && Math.abs(nowMs - overMs) >= turnMs;
  const unseenMs = hiddenMs ?? goneMs;
  if (said === 'clear') return null;
  if (said === 'problem') {
    if (overMs !== null) return isTurnToEnd ? 'clear' : null;
    const isLate = alert.remindMs > 0 && nowMs - atMs >= alert.remindMs + turnMs;
    return isLate && unseenMs === null ? 'reminder' : null;
  }
  if (!isWanted(entry, alert) || seenBy !== undefined) return null;
  const neededMs = alert.afterMs + cause.graceMs;
  if (isEvent(entry)) {
    const isWorthIt = cause.kind === 'MOVED' || lastedMs(entry, nowMs) >= neededMs;
    return isTurnToEnd && isWorthIt ? 'event' : null;
  }
  // No alert is sent for a fault that is gone. If one was tried, the all-clear tells what was.
  if (goneMs !== null) return tries > 0 && isTurnToEnd ? 'clear' : null;
  if (lastedMs(entry, hiddenMs ?? nowMs) < neededMs) return null;
  // Nobody waits for a node that does not see the fault, once that node had the time to find it.
  const forMs = lastedMs(entry, nowMs);
  const skippedMs = forMs < standInMs ? 0 : (blindTo?.(cause.key) ?? 0) * turnMsOf(alert);
  return forMs >= neededMs + turnMs - skippedMs ? 'problem' : null;
}

function isWanted({cause}: Entry, {severity, services, nodes}: AlertConfig): boolean {
  if (!isAtLeast(cause.severity, severity)) return false;
  // The alert's `services` filter applies only to faults of a service, and its `nodes` filter only
  // to faults of a node. Any other fault passes the filter, and so does a move between nodes.
  const ofService = services === null || cause.service === null;
  const ofNode = nodes === null || isEvent({cause}) || cause.node === null;
  return (
    (ofService || services.some((name) => name === cause.service)) &&
    (ofNode || nodes.some((name) => name === cause.node))
  );
}

export interface Outcome {
  readonly what: What;
  readonly node: string;
  readonly answer: Answer;
  readonly nowMs: number;
}

/** Records in the entry whether the alert was delivered. Returns the new entry. */
export function afterTry(entry: Entry, alert: string, outcome: Outcome): Entry {
  const {what, node, answer, nowMs} = outcome;
  const {ok, text, retryAfterMs = 0} = answer;
  const before = entry.tellings[alert] ?? untold;
  const pause = backoff(pausesMs[0], before.tries, pausesMs[1]);
  const said = what === 'clear' || what === 'event' ? 'clear' : 'problem';
  const telling: Telling = ok
    ? {...untold, said, by: node, atMs: nowMs, fault: answer.refused === undefined ? '' : text}
    : {
        ...before,
        tries: before.tries + 1,
        nextMs: nowMs + Math.max(pause, retryAfterMs),
        fault: text,
        refused: answer.isPermanent && {what, atMs: nowMs},
        quietMs: retryAfterMs > 0 ? nowMs + Math.min(retryAfterMs, quietMsMax) : undefined,
      };
  return {...entry, tellings: {...entry.tellings, [alert]: telling}};
}
