/** Scenarios for the exceptions that the rules with a time limit share. */

import {up, type Need} from './need.ts';

const tracked = `cluster; service web track=10s; ${up}`;
const unreachable = 'clients node1 cut; run 150s';
const reinstalled = 'crash node2; reinstall node2; skew node2 times; boot node2; run 20s';
const stop = 'ha-all node1 stop web; run 5s';
const start = 'ha-all node1 unfreeze web; run 60s';
const clone = `cluster; service web flex=1+2+2; ${up}`;

export const duties: readonly Need[] = [
  {
    exception: 'Two machines use the same node name',
    scenario: `cluster; service web; ${up}; ${stop}; clone node1; run 10s; ${start}`,
  },
  {
    exception: 'state directory is full or slow',
    scenario: `${clone}; ${stop}; storage node2 full; ${start}`,
  },
  {
    exception: 'The newest configuration is not yet active',
    scenario: `${clone}; ${stop}; ${reinstalled}; ${start}`,
  },
  {
    exception: 'The node is drained',
    scenario: `${tracked}; ha node2 drain; ${unreachable}`,
  },
  {
    exception: 'sees a peer that is shutting down',
    scenario: `${tracked}; ${reinstalled}; ${unreachable}`,
  },
  {
    exception: 'The service does not have `orchestrate = ha`',
    scenario: `cluster; service web track=10s orchestrate=start; ${up}; ${unreachable}`,
  },
  {
    exception: 'The cluster has `takeover = manual`',
    scenario: `cluster takeover=manual; service web track=10s; ${up}; ${unreachable}`,
  },
  {
    exception: 'has parents, affinities or a `placement`',
    scenario: `cluster; service web track=10s anti=db; service db nodes=2+1; ${up}; ${unreachable}`,
  },
  {
    exception: 'The node or the cluster is frozen',
    scenario: `${tracked}; ha node1 freeze --node; ${unreachable}`,
  },
  {
    exception: 'The service is not monitored',
    scenario: `cluster; service web monitor=0ms; ${up}; die node1 web; run 60s`,
  },
  {
    exception: 'has since booted and started the service',
    scenario:
      'cluster nodes=3 disks=0 fence=off; service web class=data nodes=1+3; boot node3; ' +
      `${up}; crash node1; crash node3; run 20s; cut * node1>*; cut * *>node1; boot node1; run 60s`,
  },
];
