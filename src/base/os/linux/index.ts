/** Linux. */

import type {OperatingSystem} from '../port.ts';
import {machine} from './machine.ts';
import {network} from './network.ts';
import {processes} from './processes.ts';
import {runningAs} from './run-as.ts';
import {arrayDisks} from './array-disks.ts';
import {watchdog} from './watchdog.ts';
import {storage} from './storage.ts';
import {cgroups} from './cgroups.ts';
import {events} from './events.ts';
import {listedWriters} from './access-list.ts';
import type {Zfs} from '../parts/zfs.ts';

const zfs: Zfs = {
  poolStates: '/proc/spl/kstat/zfs',
  volumes: '/dev/zvol',
  hasBlkid: true,
  newHostId: 'rm -f /etc/hostid; zgenhostid',
};

export const linux: OperatingSystem = {
  name: 'linux',
  title: 'Linux',
  zfs,
  processes,
  runningAs,
  arrayDisks,
  cgroups,
  events,
  listedWriters,
  ocfRoot: '/usr/lib/ocf',
  machine,
  network,
  watchdog,
  lacks: [
    {
      types: ['fs'],
      when: {key: 'type', field: 'fsType', values: ['ufs']},
      reason: 'it cannot check UFS, or safely write to it',
    },
  ],
  storage,
};
