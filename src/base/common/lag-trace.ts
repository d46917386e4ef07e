/**
 * Keeps an hourly history of a replica's age (its replication lag) for the last few days. Two
 * values are stored per hour: the peak age, and the timestamp of the newest replicated data. That
 * is enough for a plot: until the next update, the age is simply the time that has passed since
 * this timestamp.
 */

const hourMs = 3_600_000;
/**
 * Maximum number of hourly entries in the history. They cover a week if the replica is updated
 * every hour. Otherwise they cover a longer time, because an hour without an update gets no entry.
 */
export const lagHoursMax = 168;

export interface LagHour {
  /** Hours since 1970. */
  readonly hour: number;
  /** The replica's peak age in this hour, in seconds. The peak is reached just before an update. */
  readonly worstS: number;
  /**
   * The timestamp of the replica's data after the last update in this hour, in seconds since 1970.
   */
  readonly asOfS: number;
}

export interface LagTrace {
  readonly service: string;
  readonly rid: string;
  /** The node that holds the replica. */
  readonly node: string;
  /** The replica's maximum allowed age, in ms. An older replica is overdue. */
  readonly maxMs: number;
  /** Oldest first. */
  readonly hours: readonly LagHour[];
}

/**
 * Records an update of the replica. `atMs` is when the transfer ended, and `asOfMs` is the
 * timestamp of the transferred data.
 */
export function withCopy(
  hours: readonly LagHour[],
  {atMs, asOfMs}: {readonly atMs: number; readonly asOfMs: number},
): readonly LagHour[] {
  const hour = Math.floor(atMs / hourMs);
  // Drop the entries that lie in the future because the clock was set back.
  const past = hours.filter((one) => one.hour <= hour);
  const last = past.at(-1);
  const asOfS = Math.round(asOfMs / 1_000);
  const worstS = Math.max(0, Math.round(atMs / 1_000) - (last?.asOfS ?? asOfS));
  if (last?.hour !== hour) return [...past, {hour, worstS, asOfS}].slice(-lagHoursMax);
  return [...past.slice(0, -1), {hour, worstS: Math.max(last.worstS, worstS), asOfS}];
}

export interface LagStep {
  readonly fromMs: number;
  /** The replica's peak age during this step, ms. Null if it is unknown. */
  readonly worstMs: number | null;
}

/** The allowed lengths of one time step of the plot, in hours. Each one divides a day evenly. */
const spans = [1, 2, 3, 4, 6, 8, 12, 24];

/**
 * Groups the recorded hours into at most `stepsMax` equal time steps for a plot. Returns the
 * replica's peak age in each step.
 */
export function lagSteps(
  hours: readonly LagHour[],
  {nowMs, stepsMax}: {readonly nowMs: number; readonly stepsMax: number},
): readonly LagStep[] {
  const [first] = hours;
  const until = Math.floor(nowMs / hourMs) + 1;
  if (first === undefined || first.hour >= until) return [];
  const span = spans.find((one) => (until - first.hour) / one <= stepsMax - 1) ?? 24;
  const steps: LagStep[] = [];
  const begin = Math.floor(first.hour / span) * span;
  for (let from = Math.max(begin, until - span * stepsMax); from < until; from += span) {
    steps.push({fromMs: from * hourMs, worstMs: worstWithin(hours, {from, span, nowMs})});
  }
  return steps;
}

function worstWithin(
  hours: readonly LagHour[],
  {from, span, nowMs}: {readonly from: number; readonly span: number; readonly nowMs: number},
): number | null {
  const last = hours.findLast(({hour}) => hour < from + span);
  if (last === undefined) return null;
  const endMs = Math.min((from + span) * hourMs, nowMs);
  const grown = endMs - last.asOfS * 1_000;
  const copied = hours.filter(({hour}) => hour >= from && hour < from + span);
  return Math.max(0, grown, ...copied.map(({worstS}) => worstS * 1_000));
}
