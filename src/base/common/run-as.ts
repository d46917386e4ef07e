/** The user, directory, environment and limits with which a command runs. */

export interface RunAs {
  /** The user. Null for the user of the daemon. */
  readonly user: string | null;
  /** The group. Null for the main group of the user. */
  readonly group: string | null;
  readonly cwd: string | null;
  /** The umask: permissions that new files do not get. Null for the umask of the daemon. */
  readonly umask: number | null;
  /** Variables in addition to those that every command gets. */
  readonly environment: ReadonlyMap<string, string>;
  /**
   * Resource limits, keyed by their names in prlimit(1). Each value is both the hard and the soft
   * limit.
   */
  readonly limits: ReadonlyMap<string, number>;
}

/** The settings of a command that runs as the daemon's user, in `/`, without additional limits. */
export const asDaemon: RunAs = {
  user: null,
  group: null,
  cwd: null,
  umask: null,
  environment: new Map(),
  limits: new Map(),
};

/**
 * Returns a key for finding duplicates: commands have the same key if they run the same program
 * with the same user, group, directory, umask and limits. `ha check` tests only one command per
 * key.
 */
export function launchKey({user, group, cwd, umask, limits}: RunAs, program: string): string {
  return JSON.stringify([user, group, cwd, umask, [...limits], program]);
}
