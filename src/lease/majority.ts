/**
 * Defines the majority on which every lease rests, whether its voters are stores or nodes. Any two
 * majorities of the same voters overlap, so a node that reads from a majority finds whatever
 * another node has written to a majority.
 */

/** Returns how many of `total` voters form a majority. */
export function majorityOf(total: number): number {
  return Math.floor(total / 2) + 1;
}

/** Returns true if `count` of `total` voters are a majority. Without voters, there is none. */
export function isMajority(count: number, total: number): boolean {
  return count >= majorityOf(total);
}

/**
 * Takes one time for each voter, and returns the latest time that a majority of them reach. For
 * example, leases on three disks that end at 10, 20 and 30 last until 20.
 */
export function reachedByMajority(timesMs: readonly number[]): number {
  return reachedBy(majorityOf(timesMs.length), timesMs);
}

/**
 * Returns the largest value that `count` of the values reach, or -Infinity if there are too few.
 */
export function reachedBy(count: number, values: readonly number[]): number {
  return values.toSorted((left, right) => right - left)[count - 1] ?? -Infinity;
}
