/**
 * Knows for which times the journal of a node is missing, because the node cannot be reached, was
 * replaced, or has deleted its old records. A service may have run there during such a time, so the
 * time must count as unknown and not as an outage.
 */

import {isOfAbsence} from '../../../base/common/outage.ts';
import {isDaemonStart, word, type EventRecord} from '../events.ts';
import {isHeard} from './signs.ts';
import {timeOf, type Absence} from './track.ts';

/** A node that starts a service within this many ms leaves no time for a run on another node. */
const promptMs = 10_000;

/** A new daemon has checked its services within this many ms. */
const checkedMs = 60_000;

export class Coverage {
  /** The periods from the last sign of life of a daemon to the start of the next one. */
  readonly #gaps: {readonly node: string; readonly fromMs: number; readonly toMs: number}[] = [];
  /** The time of the oldest record of each node. */
  readonly #firstMs = new Map<string, number>();
  /** The periods in which a node received the heartbeats of a peer. */
  readonly #heard: {readonly peer: string; readonly fromMs: number; toMs: number}[] = [];

  constructor(records: readonly EventRecord[]) {
    const lasting = new Map<string, {toMs: number}>();
    const lastMs = new Map<string, number>();
    /** The services of these nodes were meant to run on without a daemon, for any time. */
    const kept = new Set<string>();
    for (const record of records) {
      const {node, kind, data} = record;
      const {lastAliveAgoMs, keep} = data;
      if (kind === 'daemon' && keep === true) kept.add(node);
      if (isDaemonStart(record) && !kept.delete(node) && typeof lastAliveAgoMs === 'number') {
        const toMs = timeOf(record);
        const fromMs = Math.max(toMs - lastAliveAgoMs, lastMs.get(node) ?? -Infinity);
        this.#gaps.push({node, fromMs, toMs});
      }
      // A new daemon writes its alarms about damaged files before the record of its start.
      if (kind !== 'alarm') lastMs.set(node, timeOf(record));
      if (!this.#firstMs.has(node)) this.#firstMs.set(node, timeOf(record));
      if (kind !== 'peer' || data['to'] === undefined) continue;
      const [peer, atMs] = [word(data['peer']), timeOf(record)];
      const key = `${node} ${peer}`;
      const before = lasting.get(key);
      if (before !== undefined) before.toMs = atMs;
      lasting.delete(key);
      if (!isHeard(data['to'])) continue;
      this.#heard.push({peer, fromMs: atMs, toMs: Infinity});
      lasting.set(key, this.#heard.at(-1)!);
    }
  }

  /**
   * True if `record` shows that the service may have run, during this absence, on a node whose
   * journal is missing. That is so if a node begins to start the service, or clears its alarm DOWN,
   * and nothing proves that the service was down all the time.
   */
  mayHaveRunElsewhere(absence: Absence | undefined, record: EventRecord): boolean {
    const {kind, cause, data} = record;
    if (absence?.state !== 'open') return false;
    const isCleared = kind === 'alarm' && isOfAbsence(data['code']) && data['raised'] === false;
    const isStart = kind === 'transition' && data['to'] === 'START_READY';
    if (!(isCleared || isStart) || !this.#isBlind(absence, timeOf(record))) return false;
    const own = absence.episode.records.filter(({service}) => service === absence.service);
    const last = own.findLast((one) => one.kind === 'transition');
    const isAtRest = last?.data['to'] === 'STOPPED';
    // The alarm NOT_KNOWN also ends when DOWN takes its place.
    if (isCleared) return isAtRest && data['code'] === 'DOWN';
    if (cause.reason === 'handed-over') return absence.from === record.node;
    const isProven = own.findLast((one) => isOfAbsence(one.data['code']))?.data['raised'] === true;
    return isAtRest && !isProven && timeOf(record) - timeOf(last) > promptMs;
  }

  /**
   * Dates an absence whose beginning no daemon has seen. It began no earlier than the last sign of
   * life of the daemon that ran the service. `backMs` is when the service last began to serve.
   */
  dateUnrecorded(absence: Absence, backMs: number): void {
    const foundMs = absence.fromMs;
    absence.isBeginUnknown = true;
    const gap = this.#gaps.find(({node, fromMs, toMs}) => {
      const isAround = fromMs <= foundMs && foundMs <= toMs + checkedMs;
      return node === absence.from && backMs <= fromMs && isAround;
    });
    if (gap === undefined || this.#isBlind({...absence, fromMs: gap.fromMs}, foundMs)) return;
    Object.assign(absence, {fromMs: gap.fromMs, bound: 'most', isBeginEarly: true});
  }

  /** True if a node was up at some time during the absence, but has no records of that time. */
  #isBlind({fromMs: beginMs, from}: Absence, nowMs: number): boolean {
    return this.#heard.some(({peer, fromMs, toMs}) => {
      const firstMs = this.#firstMs.get(peer) ?? Infinity;
      return peer !== from && Math.max(fromMs, beginMs) < Math.min(toMs, nowMs, firstMs);
    });
  }
}
