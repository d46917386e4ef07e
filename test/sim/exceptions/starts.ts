/** Scenarios for the exceptions to the rules about when and where a service starts. */

import {up, type Need} from './need.ts';

const oneLink = 'cluster links=1 disks=0 damping=0ms';
/** On that link, the nodes keep losing contact and finding each other again. */
const lossy = 'weather hb#1 loss=75 duplicate=0 delay=0 jitter=0';

export const starts: readonly Need[] = [
  {
    exception: 'The service is a clone, whose instances',
    scenario: `cluster; service web flex=2+2+2; ${up}; settled 20s`,
  },
  {
    exception: 'The start merely restarts a failed resource',
    scenario:
      `cluster; service web drp=2 restarts=1 monitor=2s; ${up}; ` +
      'ha node1 switch web --to node2; run 10s; die node2 web; run 10s',
  },
  {
    exception: 'The takeover is based on P2, P3 or P4',
    scenario:
      `cluster; service web; ${up}; crash node1; run 20s; boot node1; run 20s; ` +
      'script node2 web start refuse; die node2 web; run 15s; script node2 web start ok; ' +
      'run 20s; crash node1; run 30s',
  },
  {
    exception: 'The node has not learned that another node has run',
    scenario:
      `cluster disks=0 ping=yes; service web class=address restarts=0; ${up}; crash node1; ` +
      'run 30s; die node2 web; run 1m',
  },
  {
    exception: 'Packet loss alone can make such a service move',
    scenario: `${oneLink}; service web class=none; ${up}; ${lossy}; run 5m`,
  },
  {
    exception: 'The start follows a failure of the service',
    scenario:
      `${oneLink}; service dns class=none nodes=1; ` +
      `service web class=data nodes=2 parents=dns; ${up}; ${lossy}; run 5m`,
  },
  {
    exception: 'named in `hard_affinity` is STOP_FAILED',
    scenario:
      'cluster; ' +
      'service db class=none flex=1+1+2 monitor=2s restarts=1 stop=2.5s stoplimit=1.5s; ' +
      `service web affinity=db; ${up}; die node1 db; run 70s`,
  },
  {
    exception: 'Parents or hard affinities prevent an instance',
    scenario: `cluster; service db; service web flex=1+2+2 affinity=db; ${up}; run 40s`,
  },
];
