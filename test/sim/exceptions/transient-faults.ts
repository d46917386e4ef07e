/** Scenarios for the exceptions to rule L6, which limits what a transient fault may cost. */

import {up, type Need} from './need.ts';

/** No node can renew its lease or take over between these two events. */
const split = 'cut * *>*; disk node1 * eio; disk node2 * eio';
const mend = 'heal * *>*; disk node1 * ok; disk node2 * ok';
/** This service cannot be suspended, and its stop takes longer than its lease. */
const slow = 'loose=1 stop=12s stoplimit=30s';
/** When the links of this cluster are cut, node1 fences node2, which stays powered off. */
const fencing = 'cluster disks=0 fence=off; service db class=data';
/**
 * With `rough=yes`, one trigger in five fails, after which such a service stays down. There are so
 * many of them that the scenario hardly depends on the random numbers.
 */
const fragile = Array.from(
  {length: 16},
  (_, index) => `service s${index} loose=1 triggers=yes orchestrate=start memory=0`,
).join('; ');

export const transientFaults: readonly Need[] = [
  {
    exception: 'The service cannot be suspended, and the fault lasts',
    scenario: `cluster; service web loose=1; ${up}; ${split}; run 12s; ${mend}; run 5s`,
  },
  {
    exception: 'The service must be stopped for that reason',
    scenario: `cluster; service web ${slow}; ${up}; ${split}; run 20s; ${mend}; run 5s`,
  },
  {
    exception: 'stays suspended for longer than `suspend_timeout`',
    scenario: `cluster; service web suspend=5s; ${up}; ${split}; run 25s; ${mend}; run 5s`,
  },
  {
    exception: 'The lease is based on quorum, a node is down',
    scenario:
      `cluster nodes=3 disks=0 quorum=stop; service web orchestrate=start; ${up}; run 40s; ` +
      'kill-daemon node1; run 20s; start-daemon node1; run 20s',
  },
  {
    exception: "A peer's daemon restarts while the service is suspended",
    scenario:
      `cluster; service web; ${up}; ${split}; run 15s; kill-daemon node2; start-daemon node2; ` +
      `run 2s; ${mend}; run 5s`,
  },
  {
    exception: 'a process is blocked in I/O and can be neither',
    scenario:
      `cluster; service web; ${up}; io node1 web hang; ${split}; run 20s; ${mend}; ` +
      'io node1 web ok; run 5s',
  },
  {
    exception: 'while a watchdog is armed for a service',
    scenario: `cluster watchdog=5s; service web class=data; ${up}; pause node1; run 10s`,
  },
  {
    exception: 'The node loses quorum, and `no_quorum = self-fence`',
    scenario:
      `cluster nodes=3 disks=0 quorum=self-fence; service web; boot node3; ${up}; cut * *>*; ` +
      'run 20s; heal * *>*; run 5s',
  },
  {
    exception: 'that a peer has begun to fence it',
    scenario: `${fencing}; service web nodes=2 class=none; ${up}; cut * *>*; run 30s`,
  },
  {
    exception: 'for so long that the guard removes its addresses',
    scenario:
      `cluster; service web class=address resources=2 addresses=1 stop=2s; ${up}; pause node1; ` +
      'pause node2; run 10s; resume node1; resume node2; run 10s',
  },
  {
    exception: 'applies to another of its services',
    scenario: `cluster; service db ${slow}; service web; ${up}; ${split}; run 20s; ${mend}; run 5s`,
  },
  {
    exception: 'A service that this one is tied to',
    scenario:
      `cluster; service db loose=1; service web parents=db; ${up}; ${split}; run 12s; ${mend}; ` +
      'run 10s',
  },
  {
    exception: 'A service that this one is tied to',
    scenario:
      'cluster disks=0; service ip class=address addresses=1; ' +
      'service gateway class=none nodes=2+1 addresses=1 parents=ip; ' +
      `service web nodes=2+1 stop=3s affinity=gateway; ${up}; run 20s; pause node1; run 16s; ` +
      'resume node1; run 20s',
  },
  {
    exception: 'A parent service runs on another node',
    scenario:
      `cluster; service dns class=none nodes=1; service web nodes=2 parents=dns; ${up}; ` +
      `cut * *>*; disk node1 * eio; run 8s; ${mend}; run 10s`,
  },
  {
    exception: 'Its node was reset, and automatic takeover is turned off',
    scenario: `${fencing}; service web nodes=2+1 orchestrate=start; ${up}; cut * *>*; run 100s`,
  },
  {
    exception: 'has class `data`, and one of its nodes is down',
    scenario:
      `cluster watchdog=5s; service web class=data; ${up}; crash node2; run 20s; pause node1; ` +
      'run 100s',
  },
  {
    exception: 'Its stop always takes longer than `stop_timeout`',
    scenario:
      `cluster reset=no; service web probe=no stop=2.5s stoplimit=1.5s suspend=0; ${up}; ` +
      `${split}; run 20s; ${mend}; run 70s`,
  },
  {
    exception: "A node stays down, and the service's `parents`",
    scenario: `${fencing}; service web anti=db; ${up}; cut * *>*; run 100s`,
  },
  {
    // The disk fails before node1 has obtained the longer lease of the last node.
    exception: 'The fault begins within 4 dead times',
    scenario:
      `cluster; service web loose=1; ${up}; ha node2 shutdown; disk node1 * eio; run 12s; ` +
      'disk node1 * ok; run 10s',
  },
  {
    exception: 'The scenario sets `rough=yes`',
    scenario:
      `cluster links=1 rough=yes; ${fragile}; noise 1; ${up}; run 5s; ${split}; run 12s; ` +
      `${mend}; run 70s`,
  },
];
