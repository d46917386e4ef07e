/**
 * Compares this node's clocks with those of its peers, and notices when the wall clock is stepped.
 * The results go into the journal, so that the history can put the records of all nodes on one
 * clock (operator/status/history/one-clock.ts). No takeover depends on them.
 */

import {clockAccuracyMs, type ClockComparison} from '../../base/common/clock-record.ts';
import {formatAge} from '../../base/common/duration.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {alarmOf} from '../../base/common/problem-codes.ts';
import type {Cause} from '../../base/common/words.ts';
import type {AlarmView} from '../../state/view.ts';

/** Both clocks of one daemon, read at the same moment. */
export interface ClockReading {
  readonly incarnation: number;
  readonly nowMs: number;
  readonly wallMs: number;
}

export interface ClockPorts {
  readonly node: NodeName;
  readonly readClocks: () => ClockReading;
  /** Writes a record of the kind `clock` to the journal. */
  readonly noteClock: (cause: Cause, data: Readonly<Record<string, unknown>>) => void;
  /** The sequence number of the newest record in the journal. */
  readonly journalSeq: () => number;
}

/** A larger difference between two wall clocks raises the alarm CLOCKS_DIFFER, ms. */
const offsetMsMax = 5_000;
/** The history reads only the newest records, so a comparison is repeated after this many. */
const repeatRecords = 400;

interface Recorded extends ClockComparison {
  readonly seq: number;
  /** When the wall clocks were first found too far apart, on the monotonic clock. */
  readonly apartMs: number | null;
}

export class PeerClocks {
  readonly #ports: ClockPorts;
  readonly #recorded = new Map<NodeName, Recorded>();
  /** How far the wall clock was ahead of the monotonic clock at the last check. */
  #baseMs: number;
  #steps = 0;

  constructor(ports: ClockPorts) {
    this.#ports = ports;
    const {nowMs, wallMs} = ports.readClocks();
    this.#baseMs = wallMs - nowMs;
  }

  /** How often this node's wall clock has been stepped since the daemon started. */
  get steps(): number {
    return this.#steps;
  }

  /** Returns true, and records it, if the wall clock was stepped since the last call. */
  checkForStep(): boolean {
    const {nowMs, wallMs} = this.#ports.readClocks();
    const stepMs = Math.round(wallMs - nowMs - this.#baseMs);
    if (Math.abs(stepMs) <= clockAccuracyMs) return false;
    this.#baseMs += stepMs;
    this.#steps += 1;
    const how = `${stepMs > 0 ? 'forward' : 'back'} by ${formatAge(Math.abs(stepMs))}`;
    const detail = `the clock of ${this.#ports.node} was set ${how}`;
    this.#ports.noteClock({reason: 'clock-stepped', detail}, {stepMs});
    return true;
  }

  /**
   * Takes the reading in a peer's response, which has just arrived. The peer read its clocks at
   * some time after `askedMs`, so the middle is assumed, as in NTP. Returns false if the response
   * took too long for an accurate result.
   */
  compare(peer: NodeName, theirs: ClockReading, askedMs: number): boolean {
    const {nowMs, wallMs} = this.#ports.readClocks();
    const errorMs = (nowMs - askedMs) / 2;
    if (errorMs > clockAccuracyMs / 2) return false;
    const found: ClockComparison = {
      peer,
      peerIncarnation: theirs.incarnation,
      monotonicAheadMs: Math.round(theirs.nowMs - (nowMs - errorMs)),
      wallAheadMs: Math.round(theirs.wallMs - (wallMs - errorMs)),
    };
    const known = this.#recorded.get(peer);
    const seq = this.#ports.journalSeq();
    if (known !== undefined && isAlike(known, found) && seq - known.seq < repeatRecords)
      return true;
    const isApart = Math.abs(found.wallAheadMs) > offsetMsMax;
    this.#recorded.set(peer, {...found, seq, apartMs: isApart ? (known?.apartMs ?? nowMs) : null});
    this.#ports.noteClock({reason: 'clocks-compared', detail: this.#textOf(found)}, {...found});
    return true;
  }

  /** Returns one alarm for each of these peers whose wall clock is too far from this node's. */
  alarms(peers: ReadonlySet<NodeName>): readonly AlarmView[] {
    return [...this.#recorded].flatMap(([node, known]) => {
      if (known.apartMs === null || !peers.has(node)) return [];
      const text =
        `${this.#textOf(known)}. Clients and failover are not affected, but the times in the ` +
        'logs disagree. Check the time synchronization on both nodes';
      const ageMs = this.#ports.readClocks().nowMs - known.apartMs;
      return [{...alarmOf('CLOCKS_DIFFER', text, ['date -u']), node, ageMs}];
    });
  }

  #textOf({peer, wallAheadMs}: ClockComparison): string {
    if (Math.abs(wallAheadMs) < 100) return `the clocks of ${peer} and ${this.#ports.node} agree`;
    const how = `${formatAge(Math.abs(wallAheadMs))} ${wallAheadMs < 0 ? 'behind' : 'ahead of'}`;
    return `the clock of ${peer} is ${how} the clock of ${this.#ports.node}`;
  }
}

function isAlike(one: ClockComparison, other: ClockComparison): boolean {
  return (
    one.peerIncarnation === other.peerIncarnation &&
    Math.abs(one.monotonicAheadMs - other.monotonicAheadMs) <= clockAccuracyMs &&
    Math.abs(one.wallAheadMs - other.wallAheadMs) <= clockAccuracyMs
  );
}
