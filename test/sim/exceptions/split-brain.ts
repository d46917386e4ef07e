/** Scenarios for the exceptions to the rules against split brain. */

import {up, type Need} from './need.ts';

export const splitBrain: readonly Need[] = [
  {
    exception: 'has class `address` or `none`, and the nodes cannot reach each other',
    scenario: `cluster disks=0; service web class=address; ${up}; cut * *>*; run 10s`,
  },
  {
    exception: 'whole machine is paused for longer than its lease',
    scenario: `cluster; service web; ${up}; suspend node1; run 20s`,
  },
  {
    exception: 'Both the daemon and the guard on the owner are dead',
    scenario: `cluster; service web; ${up}; kill-daemon node1; guard node1 kill; run 20s`,
  },
  {
    exception: 'unexpectedly fails to stop when the lease expires',
    scenario:
      `cluster reset=no; service web unkillable=1; ${up}; script node1 web stop fail; ` +
      'kill-daemon node1; run 20s',
  },
  {
    exception: 'confirms that a node is dead while it is still running',
    scenario:
      `cluster disks=0; service web class=data; ${up}; cut * *>*; run 10s; ` +
      'ha node2 confirm-dead node1 --unchecked; run 5s',
  },
  {
    exception: 'was confirmed dead boots again',
    scenario:
      `cluster; service web nodes=2+1; ${up}; crash node1; run 10s; ha node2 confirm-dead node1; ` +
      'disk node2 * eio; cut * *>*; boot node1; run 15s',
  },
  {
    exception: 'A fence device wrongly reports a running node',
    scenario:
      `cluster disks=0 fence=off; service web; ${up}; bmc node1 lie; bmc node2 hang; cut * *>*; ` +
      'run 5s',
  },
  {
    exception: 'A cloned machine sends heartbeats',
    scenario: `cluster disks=0; service web; ${up}; suspend node1; clone node1; run 10s`,
  },
  {
    exception: 'was removed from the cluster boots',
    scenario:
      'cluster links=1 disks=0 fence=off; service db class=data nodes=2+1 has=share.iscsi:4; ' +
      `${up}; ha node1 shutdown; run 5s; crash node1; edit node2 expel node1; apply node2; ` +
      'run 10s; crash node2; cut * *>*; boot node1; run 40s; boot node2; run 30s',
  },
  {
    exception: 'and the network links fail before',
    scenario: `cluster; service web; ${up}; cut * *>*; copy-disks node2; run 20s`,
  },
  {
    exception: 'A stop command reports success but leaves',
    scenario:
      `cluster; service web loose=1; ${up}; probe-answers node1 web down; ` +
      'script node1 web stop lie; ha node1 switch web; run 5s',
  },
  {
    exception: 'starts the service by hand on a second node',
    scenario: `cluster; service web; ${up}; appear node2 web; run 5s`,
  },
  {
    exception: 'the surplus instance is slow to stop',
    scenario:
      `cluster; service web monitor=2s; ${up}; script node2 web stop fail; appear node2 web; ` +
      'run 60s',
  },
  {
    exception: 'the two nodes have been back in contact',
    scenario:
      `cluster disks=0; service web class=address; ${up}; cut * *>*; run 10s; heal * *>*; ` +
      'run 5s',
  },
  {
    exception: 'one of the instances is frozen',
    scenario:
      `cluster disks=0; service web class=none; ${up}; cut * *>*; run 10s; ` +
      'script node1 web stop fail; script node2 web stop fail; heal * *>*; run 15s',
  },
  {
    exception: 'a script that an earlier daemon has left behind',
    scenario:
      'cluster disks=0; service web class=none; script node1 web start stuck; boot node1; ' +
      'boot node2; run 5s; kill-daemon node1; run 10s; start-daemon node1; run 15s',
  },
  {
    exception: 'one of the instances is UNKNOWN',
    scenario:
      `cluster disks=0; service web class=none; ${up}; kill-daemon node1; run 10s; ` +
      'probe-answers node1 web hang; start-daemon node1; run 15s',
  },
];
