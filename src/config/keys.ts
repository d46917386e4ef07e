/** The keys of cluster.conf and of a service file, except those of resources. */

import {failbackKeys} from './service/failback.ts';
import type {KeyTable} from './read/key-spec.ts';
import {slotBlockMax, slotBlocksMax} from './read/limits.ts';
import {dayMs, hourMs, minuteMs, secondMs} from './read/spans.ts';
import {placementPolicies} from './service/placement.ts';
import {quorumPolicies} from './cluster/quorum.ts';
import {leftoverKeys} from './resources/leftovers.ts';
import {roleKeys} from './service/role-commands.ts';
import {clusterTrackKeys, trackKeys} from './service/track.ts';
import {monitorActionWords, serviceClasses} from './types.ts';
import {readyIntervalKeys, readyKeys} from './resources/ready-keys.ts';

/** `[cluster]` of cluster.conf. */
export const clusterKeys = {
  name: {type: 'name', fallback: '`ha`'},
  nodes: {type: 'names', fallback: 'the `nodes` file'},
  takeover: {type: 'choice', choices: ['proven', 'manual'], fallback: '`proven`'},
  stop_failed: {type: 'choice', choices: ['fence', 'latch'], fallback: '`fence`'},
  guard_reset: {type: 'boolean', fallback: 'yes', scoped: true},
  no_quorum: {type: 'choice', choices: quorumPolicies, fallback: '`ignore`'},
  profile: {type: 'choice', choices: ['default', 'fast'], fallback: '`default`'},
  beat: {type: 'duration', minMs: 50, maxMs: minuteMs, fallback: '1s, fast 200ms'},
  dead: {type: 'duration', minMs: 200, maxMs: hourMs, fallback: '5s, fast 1s'},
  stall: {type: 'duration', minMs: 20, maxMs: minuteMs, fallback: 'one beat'},
  delay: {type: 'duration', minMs: 1, maxMs: 10 * secondMs, fallback: '50ms'},
  grace: {type: 'duration', minMs: 50, maxMs: hourMs, fallback: '2 x beat + delay + stall'},
  damping: {type: 'duration', minMs: 0, maxMs: dayMs, fallback: '5m'},
  startup_fencing: {type: 'duration', minMs: 0, maxMs: dayMs, fallback: '15m'},
  hold_down: {type: 'duration', minMs: 0, maxMs: hourMs, fallback: '1m'},
  ...clusterTrackKeys,
  announce_interval: {type: 'duration', minMs: 0, maxMs: dayMs, fallback: '1m'},
  peer_port: {type: 'integer', min: 0, max: 65_535, fallback: '7717', scoped: true},
  freeze_secondary_on_start: {type: 'boolean', fallback: 'no'},
} as const satisfies KeyTable;

/** `[hb#N]` with `type = multicast`. */
export const multicastKeys = {
  type: {type: 'choice', choices: ['multicast', 'unicast', 'disk'], fallback: '-'},
  iface: {type: 'word', fallback: 'as the routing table says', scoped: true},
  address: {type: 'ip', fallback: 'address of the interface', scoped: true},
  group: {type: 'group', fallback: '239.192.71.N; ff12::71:N if `address` is IPv6'},
  port: {type: 'integer', min: 1, max: 65_535, fallback: '10000 + N - 1'},
  ttl: {type: 'integer', min: 1, max: 255, fallback: '1'},
  loopback: {type: 'boolean', fallback: 'yes on `lo`, else no'},
  dead: {type: 'duration', minMs: 200, maxMs: hourMs, fallback: '`dead` of `[cluster]`'},
} as const satisfies KeyTable;

/** `[hb#N]` with `type = unicast`. */
export const unicastKeys = {
  type: multicastKeys.type,
  iface: multicastKeys.iface,
  address: {type: 'ip', fallback: '-', scoped: true},
  port: {type: 'integer', min: 1, max: 65_535, fallback: '10000 + N - 1', scoped: true},
  dead: multicastKeys.dead,
} as const satisfies KeyTable;

/** `[hb#N]` with `type = disk`. */
export const diskKeys = {
  type: multicastKeys.type,
  device: {type: 'path', fallback: '-', scoped: true},
  slot: {
    type: 'integer',
    min: 0,
    max: slotBlockMax,
    fallback: 'position in `nodes` x `slot_blocks`',
    scoped: true,
  },
  slot_blocks: {
    type: 'integer',
    min: 1,
    max: slotBlocksMax,
    fallback: 'distance between the slots, at most 64',
  },
  io: {type: 'duration', minMs: 50, maxMs: minuteMs, fallback: '1s, fast 250ms'},
  renew: {type: 'duration', minMs: 50, maxMs: 5 * minuteMs, fallback: '2 x io'},
  lease: {type: 'duration', minMs: 200, maxMs: hourMs, fallback: 'renew + 6 x io'},
  dead: {type: 'duration', minMs: 200, maxMs: hourMs, fallback: '3 x renew + 2 x io'},
} as const satisfies KeyTable;

/**
 * The keys that control retries of a failed start. If `failure_memory` is set, it is the delay
 * before a retry, and the other three keys are ignored.
 */
export const retryKeys = {
  start_retries: {type: 'integer', min: 0, max: 100, fallback: '1'},
  retry_delay: {type: 'duration', minMs: secondMs, maxMs: dayMs, fallback: '10s'},
  retry_delay_max: {type: 'duration', minMs: secondMs, maxMs: 7 * dayMs, fallback: '5m'},
  failure_memory: {type: 'duration', minMs: 0, maxMs: 7 * dayMs, fallback: '-'},
} as const satisfies KeyTable;

/** `[service#NAME]` of cluster.conf: settings that the services file of OpenHA can not express. */
export const serviceOverrideKeys = {
  probe: {type: 'choice', choices: ['none', 'status'], fallback: '`none`'},
  class: {type: 'choice', choices: serviceClasses, fallback: '`exclusive`'},
  orchestrate: {type: 'choice', choices: ['ha', 'start', 'no'], fallback: '`ha`'},
  monitor: {type: 'duration', minMs: 0, maxMs: dayMs, fallback: '10s; 0 with probe = none'},
  ...readyKeys,
  ...readyIntervalKeys,
  start_timeout: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '5m'},
  stop_timeout: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '5m'},
  check_timeout: {type: 'duration', minMs: 100, maxMs: hourMs, fallback: '10s'},
  settle_timeout: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '1m'},
  restarts: {type: 'integer', min: 0, max: 100, fallback: '1'},
  ...retryKeys,
  ...trackKeys,
  ...failbackKeys,
  ...leftoverKeys,
} as const satisfies KeyTable;

/** `[DEFAULT]` of a service file. */
export const defaultKeys = {
  nodes: {type: 'names', fallback: '-'},
  class: {type: 'choice', choices: serviceClasses, fallback: '`data` or `exclusive`'},
  stonith: {type: 'boolean', fallback: 'no', emptyIsMissing: true},
  orchestrate: {
    type: 'choice',
    choices: ['ha', 'start', 'no'],
    fallback: '`ha`; `no` if the service has only sync resources',
  },
  monitor: {type: 'duration', minMs: 0, maxMs: dayMs, fallback: '10s'},
  monitor_schedule: {type: 'period', fallback: '-'},
  ...readyIntervalKeys,
  timeout: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '-'},
  start_timeout: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '`timeout`, else 5m'},
  stop_timeout: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '`timeout`, else 5m'},
  check_timeout: {type: 'duration', minMs: 100, maxMs: hourMs, fallback: '10s'},
  settle_timeout: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '1m'},
  restarts: {type: 'integer', min: 0, max: 100, fallback: '1'},
  restart: {type: 'integer', min: 0, max: 100, fallback: '`restarts`'},
  ...retryKeys,
  ...trackKeys,
  ...failbackKeys,
  ...roleKeys,
  monitor_action: {type: 'choices', choices: monitorActionWords, fallback: '`switch`'},
  disable: {type: 'boolean', fallback: 'no', scoped: true},
  priority: {type: 'integer', min: 0, max: 1000, fallback: '50'},
  constraints: {type: 'boolean', fallback: 'yes', scoped: true},
  rollback: {type: 'boolean', fallback: 'yes'},
  topology: {
    type: 'choice',
    choices: ['failover'],
    instead: {
      flex:
        'A service runs on one node at a time. To run it on several nodes, define a separate ' +
        'service for each node, such as web1.conf with nodes = node1.',
    },
    fallback: '`failover`',
  },
  placement: {
    type: 'choice',
    choices: placementPolicies,
    instead: {none: 'If only an operator should start the service, add orchestrate = no.'},
    fallback: '`last start`',
  },
  parents: {type: 'instances', fallback: '-'},
  children: {type: 'names', fallback: '-'},
  hard_affinity: {type: 'names', fallback: '-'},
  hard_anti_affinity: {type: 'names', fallback: '-'},
  soft_affinity: {type: 'names', fallback: '-'},
  soft_anti_affinity: {type: 'names', fallback: '-'},
  drpnode: {type: 'names', fallback: '-', emptyIsMissing: true},
  drpnodes: {type: 'names', fallback: '-', emptyIsMissing: true},
  encapnodes: {type: 'names', fallback: '-', emptyIsMissing: true},
  flex_primary: {type: 'name', fallback: 'the first of `nodes`', fate: 'unused'},
  drp_flex_primary: {type: 'name', fallback: 'the first of `drpnodes`', fate: 'unused'},
  scsireserv: {type: 'boolean', fallback: 'no'},
  prkey: {type: 'word', fallback: 'computed', scoped: true},
  no_preempt_abort: {type: 'boolean', fallback: 'no'},
} as const satisfies KeyTable;
