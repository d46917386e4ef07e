/** What differs between the systems for ZFS. */

export interface Zfs {
  /**
   * The folder in which the kernel lists the imported pools, each with a file `state`. Null if only
   * `zpool status` tells.
   */
  readonly poolStates: string | null;
  /** The folder with the devices of the volumes. */
  readonly volumes: string;
  /** True if blkid lists the disks of a pool. Otherwise only their labels tell. */
  readonly hasBlkid: boolean;
  /** What an operator types to give this host a new host id. */
  readonly newHostId: string;
}
