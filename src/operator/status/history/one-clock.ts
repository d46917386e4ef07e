/**
 * Merges the journals of several nodes, and puts all their records on one clock.
 *
 * The wall clock times in the records cannot be subtracted from each other, because the nodes'
 * clocks may differ and may have been stepped. Each record therefore also has the time on the
 * monotonic clock of its daemon, which is correct within one *life* (one run of a daemon). What
 * remains is to find out when each life began. The sources for that are, in this order:
 * 1. The records of the kind `clock`, which compare the monotonic clocks of two lives.
 * 2. The wall clock of a node before and after a restart of its daemon. This bridges a time in
 *    which no daemon ran.
 * 3. The last wall clock time of a life, for a node that was never compared with another.
 *
 * The result agrees with the newest wall clock time of the reader's node.
 */

import {clockAccuracyMs} from '../../../base/common/clock-record.ts';
import {byTime, word, type EventRecord} from '../events.ts';

/** A smaller correction is within the error of the measurement, so it is not applied, ms. */
const correctionMsMin = 100;
/** After a pause, a daemon writes records for up to this many ms before it compares its clock. */
const comparedWithinMs = 10_000;

type Stamped = EventRecord & {readonly atMs: number; readonly incarnation: number};

class Incarnation {
  readonly records: Stamped[] = [];
  /** Time that the monotonic clock has missed, through drift or while the machine was paused. */
  readonly missed: {readonly fromMs: number; readonly ms: number}[] = [];
  /** The lives whose times are known relative to this one, including this one. */
  group: Incarnation[] = [this];
  /** The time at which the monotonic clock was 0, on the common clock of the group. */
  originMs = 0;

  timeAt(monotonicMs: number): number {
    const missedMs = this.missed.reduce((sum, {fromMs, ms}) => {
      return monotonicMs >= fromMs ? sum + ms : sum;
    }, 0);
    return this.originMs + monotonicMs + missedMs;
  }

  /** How far the wall clock was ahead of the monotonic clock after its last step. */
  lastBaseMs(): number {
    // A record gets its wall clock time when it is written, so the smallest value is the best.
    const bases = this.records.map(baseOf);
    const lastMs = bases.at(-1)!;
    const stepped = bases.findLastIndex((ms) => Math.abs(ms - lastMs) > clockAccuracyMs);
    return bases.slice(stepped + 1).reduce((a, b) => Math.min(a, b));
  }

  /** Moves this life and its group by `ms`, and makes them part of the group of `other`. */
  join(other: Incarnation, ms: number): void {
    for (const life of this.group) {
      life.originMs += ms;
      life.group = other.group;
      other.group.push(life);
    }
  }
}

/**
 * Returns the records sorted by their corrected time. The records of each node must be in the order
 * of its journal. A record whose time has changed keeps the original in `writtenAt`.
 */
export function onOneClock(
  records: readonly EventRecord[],
  reader: string,
): readonly EventRecord[] {
  const lives = new Map<string, Incarnation>();
  const incarnationOf = (node: string, incarnation: unknown): Incarnation => {
    const key = `${node} ${word(incarnation)}`;
    return lives.get(key) ?? lives.set(key, new Incarnation()).get(key)!;
  };
  const stamped = records.filter(isStamped);
  for (const record of stamped) incarnationOf(record.node, record.incarnation).records.push(record);
  // The reader's node comes first, and the newest life of each node before the older ones.
  const isOwn = (life: Incarnation): number => Number(life.records[0]!.node === reader);
  const newestFirst = [...lives.values()].toReversed().sort((a, b) => isOwn(b) - isOwn(a));
  for (const {kind, node, incarnation, atMs, data} of stamped) {
    const {peer, peerIncarnation, monotonicAheadMs: aheadMs} = data;
    if (kind !== 'clock' || typeof aheadMs !== 'number') continue;
    equate(
      [incarnationOf(node, incarnation), atMs],
      [incarnationOf(word(peer), peerIncarnation), atMs + aheadMs],
    );
  }
  for (const [index, later] of newestFirst.entries()) bridge(newestFirst[index + 1], later);
  const wall = new Incarnation();
  for (const life of newestFirst) {
    if (life.group === wall.group) continue;
    const {atMs} = life.records.at(-1)!;
    life.join(wall, life.lastBaseMs() + atMs - life.timeAt(atMs));
  }
  const reachedMs = new Map<string, number>();
  return byTime(
    records.map((record) => {
      if (!isStamped(record)) return record;
      const writtenMs = Date.parse(record.at);
      const foundMs = incarnationOf(record.node, record.incarnation).timeAt(record.atMs);
      const bestMs = Math.abs(foundMs - writtenMs) < correctionMsMin ? writtenMs : foundMs;
      const ms = Math.round(Math.max(bestMs, reachedMs.get(record.node) ?? bestMs));
      reachedMs.set(record.node, ms);
      const at = new Date(ms).toJSON() as string | null;
      return ms === writtenMs || at === null ? record : {...record, at, writtenAt: record.at};
    }),
  );
}

type Reading = readonly [life: Incarnation, monotonicMs: number];

/** Makes two readings of monotonic clocks the same moment. */
function equate([one, oneMs]: Reading, [other, otherMs]: Reading): void {
  const aheadMs = one.timeAt(oneMs) - other.timeAt(otherMs);
  if (one.group !== other.group) return other.join(one, aheadMs);
  if (Math.abs(aheadMs) <= clockAccuracyMs) return;
  const [slower, atMs] = aheadMs > 0 ? [other, otherMs] : [one, oneMs];
  slower.missed.push({fromMs: atMs - comparedWithinMs, ms: Math.abs(aheadMs)});
}

/**
 * Connects two consecutive lives of a node by its wall clock. If that clock was stepped during the
 * later life, it is not known whether it was right before or after the step. The shorter pause
 * between the lives is the more plausible one, unless it is negative.
 */
function bridge(earlier: Incarnation | undefined, later: Incarnation): void {
  const [last, first] = [earlier?.records.at(-1), later.records[0]!];
  if (earlier === undefined || last?.node !== first.node || earlier.group === later.group) return;
  const endMs = earlier.lastBaseMs() + last.atMs;
  const pauses = [baseOf(first), later.lastBaseMs()]
    .map((baseMs) => baseMs + first.atMs - endMs)
    .filter((ms) => ms >= 0);
  const pauseMs = pauses.length === 0 ? 0 : Math.min(...pauses);
  earlier.join(later, later.timeAt(first.atMs) - pauseMs - earlier.timeAt(last.atMs));
}

const baseOf = ({at, atMs}: Stamped): number => Date.parse(at) - atMs;

function isStamped(record: EventRecord): record is Stamped {
  const {atMs, incarnation} = record as Partial<Stamped>;
  return typeof atMs === 'number' && typeof incarnation === 'number';
}
