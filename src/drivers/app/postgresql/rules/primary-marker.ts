/**
 * Defines the primary marker, a file in the data directory which records that this data has run as
 * the primary. The marker is flushed to disk BEFORE a promotion, and is removed BEFORE the data
 * follows another primary. The other nodes read it through their PostgreSQL connection.
 */

export {primaryMarkerFile} from '../config/former-start.ts';

export interface PrimaryMarker {
  /**
   * The epoch of the last promotion, or 0 if ha has never promoted this database. The epoch grows
   * with each start of the service, like a term in Raft.
   */
  readonly epoch: number;
  /** The first timeline that this data has started since it was last a standby, or 0 if unknown. */
  readonly timeline: number;
  /** True if this primary may have acknowledged commits that no standby has. */
  readonly isAlone: boolean;
  /** True if it was promoted with `--force`, so other replicas may have commits that it lacks. */
  readonly isForced: boolean;
  /**
   * The first timeline on which this data has written WAL since it was last a standby. Unlike
   * `timeline`, that may be one which it has only continued. The field is absent in the markers of
   * release 0.6 and earlier, and until the first promotion.
   */
  readonly writesSince?: number;
}

/** The marker for an existing database that ha takes over and has not promoted yet. */
export const unpromotedMarker: PrimaryMarker = {
  epoch: 0,
  timeline: 0,
  isAlone: true,
  isForced: false,
};

/**
 * Formats the marker, for example as `7 3 shared proved 3`. The text is padded to a fixed length so
 * that the file can be overwritten in place, which works even on a full disk.
 */
export function markText({epoch, timeline, isAlone, isForced, writesSince}: PrimaryMarker): string {
  const flags = [isAlone ? 'alone' : 'shared', isForced ? 'forced' : 'proved'];
  return `${[epoch, timeline, ...flags, writesSince ?? ''].join(' ').padEnd(63)}\n`;
}

/**
 * Parses the marker, and returns null if the file is missing or empty. The script of earlier
 * releases wrote only the epoch, so missing fields get the defaults that preserve the most data.
 */
export function readMark(text: string | null): PrimaryMarker | null {
  if (text === null || text === '') return null;
  const [epoch, timeline, sharing, basis, since] = text.trim().split(' ');
  const count = (word = ''): number => (/^\d{1,15}$/.test(word) ? Number(word) : 0);
  return {
    epoch: count(epoch),
    timeline: count(timeline),
    isAlone: sharing !== 'shared',
    isForced: basis === 'forced',
    ...(count(since) > 0 && {writesSince: count(since)}),
  };
}
