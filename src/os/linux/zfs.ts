/** ZFS on Linux. */

import type {Zfs} from '../parts/zfs.ts';

export const zfs: Zfs = {
  poolStates: '/proc/spl/kstat/zfs',
  newHostId: 'rm -f /etc/hostid; zgenhostid',
};
