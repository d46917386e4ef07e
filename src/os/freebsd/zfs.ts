/** ZFS on FreeBSD. */

import type {Zfs} from '../parts/zfs.ts';

export const zfs: Zfs = {
  poolStates: null,
  volumes: '/dev/zvol',
  newHostId: 'uuidgen >/etc/hostid; service hostid start',
};
