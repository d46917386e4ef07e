/** What `ha check` refuses on illumos and Solaris. */

import type {Lack} from '../../common/lack.ts';
import {onlyOnLinux} from '../parts/lacks.ts';

export const lacks: readonly Lack[] = [
  ...onlyOnLinux,
  {
    types: ['share.nfs'],
    reason: 'ha exports directories only on Linux and FreeBSD',
    hint: 'Set the ZFS property sharenfs, or export the directory in an [app#N] section.',
  },
  {types: ['ip.carp'], reason: 'it has no CARP', hint: 'Use a plain [ip#N] section.'},
  {types: ['disk.hast'], reason: 'it has no HAST', hint: 'Copy a ZFS dataset with [sync#N].'},
  {
    types: ['app.rc'],
    reason: 'it has no rc.d',
    hint: 'Use an [app#N] section that calls "svcadm enable -st" and "svcadm disable -st".',
  },
];
