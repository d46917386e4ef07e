/** Finds the gaps between the answers that a client has received. */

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
