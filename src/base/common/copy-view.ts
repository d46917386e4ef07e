/**
 * The status of a replication resource (`sync#N`), as `ha status` shows it. Unlike other resources,
 * these are not probed; the daemon supplies their status.
 */

export interface CopyView {
  readonly service: string;
  readonly rid: string;
  readonly label: string;
  readonly state: 'up' | 'down' | 'warn' | 'n/a';
  /** Why the resource is not up. Empty if it is up. */
  readonly logs: readonly string[];
  readonly optional: boolean;
  readonly disabled: boolean;
  /** The replication lag of each node that holds a replica. Absent if the lag is not recorded. */
  readonly lags?: readonly CopyLag[];
}

/**
 * Why transfers to a replica need an operator:
 * - `foreign-data`: they would destroy files that did not come from the source.
 * - `no-source`: the source is missing or not mounted.
 * - `last-failed`: the transfer after a stop of the service has failed.
 */
export type CopyRefusal = 'foreign-data' | 'no-source' | 'last-failed';

/** The replication lag of one replica. */
export interface CopyLag {
  readonly node: string;
  /** The age of the replica's data. Null if the replica has never received data. */
  readonly ageMs: number | null;
  /** The replica's maximum allowed age, in ms. An older replica is due for an update. */
  readonly maxMs: number;
  /** Why the last update of the replica failed. Null if it succeeded. */
  readonly fault: string | null;
  /** Set if that fault needs an operator, however young the replica is. */
  readonly refusal?: CopyRefusal;
  /**
   * The age of each dataset in the replica, oldest first. A long list is shortened to the few
   * oldest datasets, followed by the newest dataset. Absent if the replica has only one dataset.
   */
  readonly datasets?: readonly DatasetLag[];
}

export interface DatasetLag {
  /** The name of the dataset on the node that runs the service. */
  readonly name: string;
  /** The age of the data. Null if the dataset has never received data. */
  readonly ageMs: number | null;
}

/**
 * Returns the name of the dataset with the oldest data. The replica counts as being as old as that
 * data. Null if no datasets are listed, or if all have the same age.
 */
export function oldestOf({datasets = []}: CopyLag): string | null {
  const [oldest] = datasets;
  return oldest === undefined || oldest.ageMs === datasets.at(-1)!.ageMs ? null : oldest.name;
}
