/**
 * Decides whether a copy of a service's data may be overwritten. Every rewind, clone,
 * resynchronisation and receive asks this first, whichever program replicates the data.
 *
 * A copy is overwritten only if it is proved to hold no confirmed write that exists nowhere else.
 * Otherwise it is kept. If it cannot be kept, nothing is changed until an operator decides.
 */

/**
 * What a copy holds that the source of the new data lacks:
 * - `none`: nothing, because the copy is empty or an earlier state of the source.
 * - `unconfirmed`: only writes that no client was told had succeeded.
 * - `given-up`: writes that an operator has explicitly agreed to lose.
 * - `confirmed`: writes that clients were told had succeeded.
 * - `unknown`: none of the above could be established.
 */
export type Surplus = 'none' | 'unconfirmed' | 'given-up' | 'confirmed' | 'unknown';

/** The space that keeping a copy requires, and the space that its file system has left. */
export interface Room {
  readonly neededBytes: number;
  readonly freeBytes: number;
}

/**
 * What happens to the copy:
 * - `overwrite`: it may be changed or deleted.
 * - `keep`: it is first moved to a place that no later operation reaches.
 * - `ask`: it is left as it is, and does not follow the source until an operator acts.
 */
export type CopyVerdict = 'overwrite' | 'keep' | 'ask';

/**
 * Returns what must happen to a copy before new data replaces it. `room` is null if the copy cannot
 * be set aside, as with a mirrored block device, or if the free space has not been measured.
 */
export function verdictOnCopy(surplus: Surplus, room: Room | null): CopyVerdict {
  if (surplus === 'none' || surplus === 'unconfirmed' || surplus === 'given-up') return 'overwrite';
  return room !== null && room.neededBytes <= room.freeBytes ? 'keep' : 'ask';
}

/** Data that was set aside. The status shows it until an operator removes it. */
export interface KeptCopy {
  /** The directories or files that hold it. The first one names the copy. */
  readonly paths: readonly string[];
  /** Their total size, or null while it has not been measured. */
  readonly bytes: number | null;
}
