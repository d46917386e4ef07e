/** ZFS on FreeBSD. */

import type {Zfs} from '../parts/zfs.ts';

export const zfs: Zfs = {
  poolStates: null,
  volumes: '/dev/zvol',
  hasBlkid: false,
  newHostId: 'uuidgen >/etc/hostid; service hostid start',
};
