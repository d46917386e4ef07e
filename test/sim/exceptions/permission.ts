/** Scenarios for the exceptions to the rules about who may start or stop a service, and when. */

import {up, type Need} from './need.ts';

const falseOff = 'bmc node1 lie; cut * node1>*';

export const permission: readonly Need[] = [
  {
    exception: 'A stop is carried out without a record',
    scenario: `cluster; service web; ${up}; storage node1 full; die node1 web; run 15s`,
  },
  {
    exception: 'gets its addresses back without a record',
    scenario:
      `cluster links=1 disks=0 etcd=yes; service web addresses=1; ${up}; cut * *>*; etcd * hang; ` +
      'run 12s; storage node1 full; heal * *>*; etcd * ok; run 10s',
  },
  {
    exception: 'needs no verdict about a node at the disaster recovery site',
    scenario:
      `cluster nodes=3; service web drp=3; boot node3; ${up}; crash node3; run 10s; ` +
      'ha node1 switch web --to node2; run 5s',
  },
  {
    exception: 'a node that was reachable until recently',
    scenario: `cluster; service web; ${up}; ha node1 shutdown; run 5s`,
  },
  {
    exception: 'has wrongly reported a running node',
    scenario: `cluster disks=0 fence=off; service web; ${up}; ${falseOff}; run 10s`,
  },
  {
    exception: 'has informed the node of the earlier start',
    scenario:
      `cluster disks=0; service web class=none; ${up}; cut * *>*; run 10s; ha node1 restart web; ` +
      'run 3s; ha node1 restart web; run 3s',
  },
  {
    exception: 'The earlier epoch was lost',
    scenario:
      'cluster disks=0; service web class=none nodes=2+1; boot node1; run 60s; crash node1; ' +
      'run 5s; boot node1; run 15s; crash node1; state-back node1 90000; run 5s; boot node1; ' +
      'boot node2; run 5s',
  },
  {
    exception: 'The pause lasted no longer than one beat',
    scenario:
      `cluster; service web; ${up}; pause node1; run 100ms; resume node1; ha node1 switch web; ` +
      'run 5s',
  },
  {
    exception: 'The script is a stop script',
    scenario:
      `cluster; service web resources=2 probe=no; ${up}; ha node1 restart web; run 200ms; ` +
      'pause node1; run 2500ms; resume node1; run 2s',
  },
  {
    exception: 'attached to a copy of the shared disk',
    scenario: `cluster; service web; ${up}; cut * *>*; copy-disks node2; run 20s`,
  },
  {
    exception: 'has told the owner that the starting node is dead',
    scenario:
      `cluster; service web nodes=2+1; ${up}; crash node1; run 10s; ha node2 confirm-dead node1; ` +
      'disk node2 * eio; cut * *>*; boot node1; run 15s',
  },
  {
    exception: 'has survived its stop command',
    scenario:
      `cluster; service web loose=1; ${up}; probe-answers node1 web down; ` +
      'script node1 web stop lie; ha node1 switch web; run 5s',
  },
  {
    // The clone fails back to node1 while the real node2, which runs the service, is paused.
    exception: 'A cloned machine has handed the service over',
    scenario:
      `cluster links=1 disks=0 fence=off; service web failback=5s; ${up}; crash node1; run 16s; ` +
      'boot node1; run 1500ms; clone node2; run 25s; suspend node2; run 75s',
  },
  {
    exception: 'is known to be powered off (P4)',
    scenario:
      `cluster disks=0 fence=off; service web class=data; ${up}; script node1 web stop fail; ` +
      'ha node1 switch web; run 10s',
  },
  {
    exception: 'has informed the starting node of the failed stop',
    scenario:
      `cluster disks=0; service web class=none; ${up}; script node1 web stop fail; cut * *>*; ` +
      'ha node1 restart web; run 10s',
  },
  {
    exception: 'A switchover fails, and the service starts again',
    scenario:
      `cluster; service web drp=2; ${up}; ha node1 switch web --to node2; run 5s; ` +
      'script node1 web start fail; ha node2 switch web --to node1; run 5s',
  },
  {
    exception: 'The parent must stop immediately',
    scenario:
      `cluster; service db monitor=2s; service web parents=db stop=1s; ${up}; ` +
      'probe-answers node1 db lost; run 5s',
  },
  {
    exception: 'The parent is already being stopped for another reason',
    scenario:
      `cluster; service db monitor=2s; service web parents=db stop=5s stoplimit=30s; ${up}; ` +
      'ha node1 restart db; run 100ms; probe-answers node1 db lost; run 5s',
  },
];
