/**
 * Positions in the history of a database. A history consists of *streams*, in each of which one
 * number grows with every write. For Redis, a stream is a replication ID and the number is its
 * offset. For MariaDB, a stream is a GTID domain and the number is its sequence number.
 */

export type Position = Readonly<Record<string, number>>;

/** The end of data about which nothing is known. No other data contains it. */
export const unknownEnd: Position = {unknown: 1};

/** Returns by how much `have` falls short of `wanted`, summed over all streams. */
export function missing(have: Position, wanted: Position): number {
  return Object.entries(wanted).reduce(
    (sum, [stream, number]) => sum + Math.max(0, number - (have[stream] ?? 0)),
    0,
  );
}

export function contains(have: Position, wanted: Position): boolean {
  return missing(have, wanted) === 0;
}

/** Returns the position that contains everything that was, or will be, written to these streams. */
export function wholeStreams(position: Position): Position {
  return Object.fromEntries(Object.keys(position).map((one) => [one, Number.MAX_SAFE_INTEGER]));
}

export function positionText(position: Position): string {
  if ('unknown' in position) return 'an unknown position';
  const parts = Object.entries(position).map(
    ([stream, number]) => `${stream}:${number === Number.MAX_SAFE_INTEGER ? 'unknown' : number}`,
  );
  return parts.length === 0 ? 'no write' : parts.join(',');
}

export function isPosition(value: unknown): value is Position {
  return (
    typeof value === 'object' &&
    value !== null &&
    Object.values(value).every((number) => Number.isSafeInteger(number))
  );
}
