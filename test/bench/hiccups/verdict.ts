/** What an event has cost, and whether that is little enough. */

/** A shorter time without an answer is no gap. */
export const gapMsMin = 300;

export interface Silence {
  /** The sum of all gaps between two answers, also of one that still lasts. */
  readonly silentMs: number;
  /** Between two answers, however short. */
  readonly longestMs: number;
  /** No gap lasts. */
  readonly isServed: boolean;
}

export function silenceOf(answersMs: readonly number[], fromMs: number, toMs: number): Silence {
  const times = [...answersMs.filter((ms) => ms > fromMs).sort((one, other) => one - other), toMs];
  const pauses = times.map((ms, index) => ms - (times[index - 1] ?? fromMs));
  return {
    silentMs: pauses.reduce((sum, ms) => (ms < gapMsMin ? sum : sum + ms), 0),
    longestMs: pauses.reduce((most, ms) => Math.max(most, ms)),
    isServed: pauses.at(-1)! < gapMsMin,
  };
}

export interface Harm {
  /** Infinity: the service has not come back. */
  readonly silentMs: number;
  /** Long-lived connections. */
  readonly lost: number;
  /** Starts of the server, on whichever node. */
  readonly restarts: number;
  readonly resets: number;
  readonly takeover: boolean;
  readonly operator: boolean;
  /** A confirmed commit was lost, or there were two primaries. */
  readonly unsafe: boolean;
}

/** No reset and no operator. Unless another node took over, hardly more than the lone machine. */
export function isHarmless(ours: Harm, lone: Harm, moreMsMax: number): boolean {
  if (ours.resets > 0 || ours.operator || ours.unsafe) return false;
  if (ours.takeover) return true;
  const isAsShort = ours.silentMs <= lone.silentMs + moreMsMax;
  return isAsShort && ours.lost <= lone.lost && ours.restarts <= lone.restarts;
}
