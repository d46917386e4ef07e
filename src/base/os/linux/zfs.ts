/** ZFS on Linux. */

import type {Zfs} from '../parts/zfs.ts';

export const zfs: Zfs = {
  poolStates: '/proc/spl/kstat/zfs',
  volumes: '/dev/zvol',
  hasBlkid: true,
  newHostId: 'rm -f /etc/hostid; zgenhostid',
};
