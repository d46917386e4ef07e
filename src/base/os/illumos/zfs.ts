/** ZFS on illumos. On x86 a boot creates the host id if its file is missing. */

import type {Zfs} from '../parts/zfs.ts';

export const zfs: Zfs = {
  poolStates: null,
  volumes: '/dev/zvol/rdsk',
  hasBlkid: false,
  newHostId: 'rm -f /etc/hostid; init 6',
};
