/** Scenarios for the exceptions to the rules against needless fencing, resets and stops. */

import {up, type Need} from './need.ts';

export const needlessHarm: readonly Need[] = [
  {
    exception: 'An operator has run `ha fence`',
    scenario: `cluster fence=off; service web; ${up}; ha node1 fence node2; run 10s`,
  },
  {
    exception: 'has failed to stop a service, now or earlier',
    scenario:
      `cluster disks=0 fence=off; service web class=data; ${up}; script node1 web stop fail; ` +
      'ha node1 switch web; run 10s',
  },
  {
    exception: 'The `off` command had already been sent',
    scenario:
      `cluster disks=0 fence=off; service web class=data; ${up}; cut * *>*; run 4500ms; ` +
      'heal * *>*; run 5s',
  },
  {
    // The first `off` is lost, and the agent of the dead daemon repeats it a second later.
    exception: 'stalls or exits while its fence agent sends',
    scenario:
      `cluster disks=0 fence=off; service web class=data; ${up}; cut * *>*; run 4130ms; ` +
      'bmc node2 hang; run 100ms; kill-daemon node1; start-daemon node1; heal * *>*; run 500ms; ' +
      'bmc node2 ok; run 3s',
  },
  {
    // Heartbeats keep arriving without a gap, but too late to renew the lease.
    exception: 'stop command or health check has misbehaved',
    scenario:
      `cluster; service web loose=1; ${up}; script node1 web stop fail; disk node1 * eio; ` +
      'weather hb#1 delay=9000; run 10s; cut hb#2 *>*; run 10s',
  },
  {
    exception: 'lease expired while a peer was unreachable',
    scenario:
      `cluster nodes=3; service web loose=1 stop=12s stoplimit=30s; boot node3; ${up}; ` +
      'crash node3; disk node1 * eio; run 15s',
  },
  {
    exception: 'have different configurations, or two machines',
    scenario:
      `cluster; service web loose=1 stop=12s stoplimit=30s; ${up}; disk node1 * eio; ` +
      'clone node2; run 5s; clone-crashes node2; run 10s',
  },
  {
    // The guard's stop fails, and the next daemon sees the service only when contact is stable.
    exception: 'The daemon completes a stop that the guard has begun',
    scenario:
      `cluster; service web suspend=0 loose=1; ${up}; script node1 web stop fail; pause node1; ` +
      'run 4500ms; probe-answers node1 web hang; kill-daemon node1; start-daemon node1; run 1s; ' +
      'ha node1 freeze --node; run 10s; probe-answers node1 web ok; run 15s',
  },
];
