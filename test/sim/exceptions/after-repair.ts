/** Scenarios for the exceptions to the rules that judge the end of a run: L1, L4, L16 and L19. */

import {up, type Need} from './need.ts';

/** Rule L1 waits for 15 minutes before it reports, and this cluster is the cheapest to simulate. */
const small = 'cluster links=1 disks=0';
/** In this cluster, node1 fences node2 during a partition, and node2 stays powered off. */
const fenced = `${small} fence=off; service web; ${up}; cut * *>*; run 30s; heal * *>*; run 10s`;

export const afterRepair: readonly Need[] = [
  {
    exception: 'A freeze, stop or drain that was given',
    scenario: `${small}; service web; ${up}; ha-all node1 freeze web; run 5s; settled 5s`,
  },
  {
    exception: 'The automatic freeze of a service',
    scenario: `${small}; service web origin=openha; ${up}; settled 20s`,
  },
  {
    exception: 'A replica that has diverged',
    scenario:
      `${small}; service web drp=2; ${up}; probe-answers node1 web lost; run 20s; repair-all; ` +
      'run 10s; settled 10s',
  },
  {
    exception: 'A node that was powered off by fencing',
    scenario: `${fenced}; settled 10s`,
  },
  {
    exception: 'A service that is down and has `orchestrate = no`',
    scenario:
      `${small}; service web orchestrate=no; ${up}; ha node1 start web; run 5s; crash node1; ` +
      'boot node1; run 20s; settled 20s',
  },
  {
    exception: 'hard affinities are not satisfied on any',
    scenario: `${small}; service db nodes=1; service web nodes=1 anti=db; ${up}; settled 20s`,
  },
  {
    exception: 'START_FAILED with `start_retries = never`',
    scenario:
      `${small}; service web memory=0; script node1 web start fail; ${up}; repair-all; ` +
      'run 10s; settled 10s',
  },
  {
    exception: 'STOP_FAILED of a service whose stop always',
    scenario:
      `${small}; service web probe=no stop=2.5s stoplimit=1.5s; ${up}; ha node1 switch web; ` +
      'run 20s; settled 20s',
  },
  {
    exception: 'the watchdog or the guard cannot provide a proof',
    scenario: `cluster links=1 watchdog=5s virtual=yes; service web class=data; ${up}; settled 20s`,
  },
  {
    exception: '[NOT_CONFIGURED]',
    scenario:
      `${small}; service web; service db; ${up}; edit node1 remove web; reload node2; run 20s; ` +
      'settled 20s',
  },
  {
    exception: 'DEGRADED on a single-node cluster',
    scenario: `${small} nodes=1; service web; boot node1; run 20s; settled 20s`,
  },
  {
    exception: '[FENCE_LIED]',
    scenario:
      `${small} fence=off; service web; ${up}; bmc node2 lie; bmc node1 hang; cut * *>*; ` +
      'run 30s; repair-all; run 20s; settled 20s',
  },
  {
    exception: 'A node is powered off in a cluster with fencing',
    scenario: `${fenced}; settled 10s`,
  },
  {
    exception: 'A resource has no probe',
    scenario: `${small}; service web probe=no; ${up}; die node1 web; run 20s; settled 20s`,
  },
  {
    exception: 'A resource has died on a frozen node',
    scenario:
      `${small}; service web; ${up}; ha node1 freeze --node; run 1s; die node1 web; run 20s; ` +
      'settled 20s',
  },
  {
    exception: 'Only optional resources are down',
    scenario: `${small}; service web optional=1; ${up}; die node1 web; run 20s; settled 20s`,
  },
  {
    // The slow link lets the nodes' reports differ for about two seconds of the failback.
    exception: 'A failback of the service began',
    scenario:
      'cluster links=1; service web failback=10s; ' +
      `weather hb#1 loss=0 duplicate=0 delay=900 jitter=0; ${up}; crash node1; run 20s; ` +
      'boot node1; run 12750ms; settled 10s',
  },
  {
    exception: 'The problem has only the severity `note`',
    scenario: `${small}; service web; ${up}; probe-answers node1 web unknown; run 20s; settled 0ms`,
  },
  {
    exception: 'An alert stays open while a node is powered off',
    scenario:
      `cluster fence=off; service web; ${up}; disk node2 * eio; run 60s; cut * *>*; run 30s; ` +
      'heal * *>*; run 10s; settled 20s',
  },
  {
    exception: 'An alert stays open while its service is not running',
    scenario:
      `${small}; service web origin=openha resources=2 weak=2 monitor=2s; ${up}; ` +
      'appear node1 web; run 30s; probe-answers node1 web unknown; run 100s; repair-all; ' +
      'die node1 web; run 20s; settled 20s',
  },
  {
    exception: 'Fencing has powered a node off since the repair',
    scenario:
      `${small} fence=off; service db class=data copies=postgresql; ${up}; crash node2; ` +
      'run 30s; crash node1; boot node2; run 20s; settled 20s',
  },
  {
    exception: 'one of its synchronous standbys has lost its state directory',
    scenario:
      `${small} fence=off; service db class=data copies=postgresql; ${up}; crash node1; ` +
      'run 35s; crash node2; reinstall node2; repair-all; run 20s; settled 20s',
  },
  {
    exception: "The last primary's data was restored from a backup",
    scenario:
      `${small} fence=off; service db class=data copies=postgresql monitor=2s; ${up}; run 20s; ` +
      'crash node1; crash node2; data-back node1 10s; data-back node2 10s; repair-all; run 20s; ' +
      'settled 20s',
  },
];
