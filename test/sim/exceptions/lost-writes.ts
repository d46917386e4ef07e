/** Scenarios for the exceptions to rules S23 and S25, which forbid the loss of confirmed writes. */

import {up, type Need} from './need.ts';

export const lostWrites: readonly Need[] = [
  {
    exception: 'the node that acknowledged the write has since been replaced',
    scenario:
      `cluster links=1 disks=0 fence=off; service db class=data copies=postgresql; ${up}; ` +
      'run 5s; crash node2; run 25s; crash node1; state-back node1 30000; ' +
      'script node1 db start fail; boot node1; boot node2; run 20s',
  },
  {
    // node1 acknowledges writes on its own after the cut, and the backup predates that.
    exception: 'was restored from a backup that is as new',
    scenario:
      `cluster disks=0 etcd=yes; service db copies=postgresql; ${up}; cut * *>*; ` +
      'etcd node2 hang; run 30s; crash node1; rollback etcd 27500; etcd node2 ok; run 25s',
  },
  {
    // The witness is restored too, and so has only a position from before the backup.
    exception: 'cannot be told from one that was never acknowledged',
    scenario:
      `cluster links=1 disks=0 etcd=yes; service db copies=postgresql monitor=2s; ${up}; ` +
      'run 40s; crash node1; crash node2; data-back node2 20s; state-back node2 20s; ' +
      'rollback etcd 20s; boot node2; run 50s',
  },
];
