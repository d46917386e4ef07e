/** What differs between the systems for ZFS. */

export interface Zfs {
  /**
   * The folder in which the kernel lists the imported pools, each with a file `state`. Null if only
   * `zpool status` tells.
   */
  readonly poolStates: string | null;
  /** The folder with the devices of the volumes. */
  readonly volumes: string;
  /** What an operator types to give this host a new host id. */
  readonly newHostId: string;
}
