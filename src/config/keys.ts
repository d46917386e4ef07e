/** The keys of the heartbeats and of a service file, except those of resources. */

import {failbackKeys} from './options/failback.ts';
import {key} from './read/key.ts';
import {slotBlockMax, slotBlocksMax} from './findings/limits.ts';
import {retryDefaults, settleMsDefault, suspendMsDefault} from './declare/deadlines.ts';
import {
  placementPolicies,
  plainPlacement,
  standbySuffix,
  priorityDefault,
} from './options/placement.ts';
import {leftoverKeys} from './declare/leftovers.ts';
import {roleKeys} from './options/role-commands.ts';
import {trackKeys} from './options/track.ts';
import {repairKeys} from './section/repair-keys.ts';
import {monitorActionWords, serviceClasses} from './types.ts';
import {readyIntervalKeys, readyKeys} from './declare/ready-keys.ts';
import {flexKeys} from './options/flex.ts';

/** `[hb#N]` with `type = multicast`. */
export const multicastKeys = {
  type: {type: 'choice', choices: ['multicast', 'unicast', 'disk', 'bucket'], agree: true},
  iface: key.word(
    'Interface. Without it the routing table decides, and two links may use one cable.',
    {otherwise: 'as the routing table says', scoped: true},
  ),
  address: key.ip('Own address, if the interface has several.', {
    otherwise: 'address of the interface',
    scoped: true,
  }),
  group: key.group('Multicast group. N is the number of the section.', {
    otherwise: '239.192.71.N; ff12::71:N if `address` is IPv6',
    agree: true,
  }),
  port: key.integer('UDP port.', {range: [1, 65_535], otherwise: '10000 + N - 1', agree: true}),
  ttl: key.integer('Routers that a frame may pass. 1 stays in the local network.', {
    range: [1, 255],
    default: 1,
  }),
  loopback: key.boolean('Yes only for two daemons on one machine.', {
    otherwise: 'yes on `lo`, else no',
  }),
  dead: key.duration('Silence after which this link is down.', {
    range: ['200ms', '1h'],
    otherwise: '`dead` of `[cluster]`',
    agree: true,
  }),
} as const;

/** `[hb#N]` with `type = unicast`. */
export const unicastKeys = {
  type: multicastKeys.type,
  iface: multicastKeys.iface,
  address: key.ip('Address on this link, one for each node: `address@node1`, `address@node2`.', {
    scoped: true,
    agree: true,
  }),
  port: {...multicastKeys.port, scoped: true},
  dead: multicastKeys.dead,
} as const;

/** `[hb#N]` with `type = disk`. */
export const diskKeys = {
  type: multicastKeys.type,
  device: key.path('Block device that all nodes share, best by `/dev/disk/by-id`.', {
    scoped: true,
    agree: true,
  }),
  slot: key.integer(
    'First block of the slot of a node, in blocks of 512 bytes. Write it for every node or for ' +
      'none.',
    {
      range: [0, slotBlockMax],
      otherwise: 'position in `nodes` x `slot_blocks`',
      scoped: true,
      agree: true,
    },
  ),
  slot_blocks: key.integer('Size of a slot. Small slots need several writes for many services.', {
    range: [1, slotBlocksMax],
    otherwise: 'distance between the slots, at most 64',
    agree: true,
  }),
  io: key.duration(
    'Longest time for one read or write (D). Set it longer than a path failover of the storage ' +
      'takes. Dead time, lease and takeover grow with it.',
    {range: ['50ms', '1m'], otherwise: '1s, fast 250ms', agree: true},
  ),
  renew: key.duration('Interval between two writes (R).', {
    range: ['50ms', '5m'],
    otherwise: '2 x io',
    agree: true,
  }),
  lease: key.duration(
    'How long a node may run its services after its last write, if no other node acknowledges ' +
      'it (L). At least renew + 6 x io (I3).',
    {range: ['200ms', '1h'], otherwise: 'renew + 6 x io', agree: true},
  ),
  dead: key.duration(
    'A slot that does not change for this long is silent. At least 3 x renew + 2 x io (I2).',
    {range: ['200ms', '1h'], otherwise: '3 x renew + 2 x io', agree: true},
  ),
} as const;

/**
 * The keys that control retries of a failed start. If `failure_memory` is set, it is the delay
 * before a retry, and the other three keys are ignored.
 */
export const retryKeys = {
  start_retries: key.integer(
    'Immediate [retries](reference/states.md#retries-after-a-failed-start) of a failed start, ' +
      'before other nodes try. Like `max_restart` of Proxmox, and `migration-threshold` - 1 of ' +
      'Pacemaker.',
    {range: [0, 100], default: retryDefaults.startRetries},
  ),
  retry_delay: key.duration(
    'Delay before the next retry. Each further one is twice as long. Like `RestartSec` of systemd.',
    {range: ['1s', '1d'], default: retryDefaults.retryDelayMs},
  ),
  retry_delay_max: key.duration(
    'The longest delay. After this time without a failure it starts again from `retry_delay`.',
    {range: ['1s', '7d'], default: retryDefaults.retryDelayMaxMs},
  ),
  failure_memory: key.duration(
    'Replaces these three: a failed start is retried after this time. 0: only after `ha clear ' +
      'SVC`.',
    {range: [0, '7d']},
  ),
} as const;

const suspendKeys = {
  suspend_timeout: key.duration(
    'For how long the service may stay [suspended](safety.md#suspension) after its lease has ' +
      'ended. Then it is killed. 0: it is stopped before the lease ends.',
    {range: [0, '1d'], default: suspendMsDefault},
  ),
} as const;

/** `[DEFAULT]` of a service file. */
export const defaultKeys = {
  nodes: key.names('Nodes that may run the service, the preferred one first.', {agree: true}),
  class: key.choice(
    'The [proof](safety.md#proofs-and-classes) that a takeover needs. `data` if the file has a ' +
      'disk, fs, pool or sync section. A weaker class may run the service twice.',
    {choices: serviceClasses, otherwise: '`data` or `exclusive`', agree: true},
  ),
  stonith: key.boolean('Yes: the same as `class = data`.', {
    default: false,
    emptyIsMissing: true,
    agree: true,
  }),
  orchestrate: key.choice(
    '`ha`: automatic. `start`: started once when the daemon starts, never moved. `no`: only by ' +
      'command.',
    {
      choices: ['ha', 'start', 'no'],
      otherwise: '`ha`; `no` if the service has only sync resources',
      agree: true,
    },
  ),
  monitor: key.duration('Interval between two checks of a running service. 0: none.', {
    range: [0, '1d'],
    default: '10s',
  }),
  monitor_schedule: key.period("The same in OpenSVC's form: `@10` is ten minutes."),
  ...readyIntervalKeys,
  timeout: key.duration('Default of `start_timeout` and `stop_timeout`.', {
    range: ['100ms', '1d'],
    default: '5m',
    agree: true,
  }),
  start_timeout: key.duration('[Timeout](#timeouts) of the start of each resource.', {
    range: ['100ms', '1d'],
    otherwise: '`timeout`',
    agree: true,
  }),
  stop_timeout: key.duration(
    'Timeout of the stop of each resource. At the end of a lease a stop gets at most half the ' +
      '`lease` (I4). Then the [guard](safety.md#the-guard) ends the service by force.',
    {range: ['100ms', '1d'], otherwise: '`timeout`', agree: true},
  ),
  check_timeout: key.duration(
    'Timeout of a check. Its result is then unknown, or see `timeout_fails`.',
    {
      range: ['100ms', '1h'],
      default: '10s',
    },
  ),
  ...repairKeys,
  settle_timeout: key.duration(
    'How long a resource may need to come up or go down after its command has exited.',
    {range: ['100ms', '1d'], default: settleMsDefault},
  ),
  restarts: key.integer('Restarts of a failed resource on its node, before the service moves.', {
    range: [0, 100],
    default: 1,
  }),
  restart: key.integer("OpenSVC's name of `restarts`.", {range: [0, 100], otherwise: '`restarts`'}),
  ...suspendKeys,
  ...retryKeys,
  ...trackKeys,
  ...failbackKeys,
  ...roleKeys,
  monitor_action: key.choices(
    'What happens [when a resource dies](#when-a-resource-dies) and its restarts are used up. ' +
      'If a resource has `monitor = yes`, only such resources trigger it.',
    {choices: monitorActionWords, otherwise: '`switch`'},
  ),
  disable: key.boolean(
    'Yes: the service is shown, but each start fails. Also write `orchestrate = no`.',
    {default: false, scoped: true, agree: true},
  ),
  priority: key.integer('If several services can start at once, lower numbers start first.', {
    range: [0, 1000],
    default: priorityDefault,
  }),
  constraints: key.boolean(
    'On which nodes the service may start: `$("{nodename}" in ("node1", "node2"))`.',
    {default: true, scoped: true, agree: true},
  ),
  rollback: key.boolean('A failed start is always undone. `no` has no effect.', {default: true}),
  ...flexKeys,
  placement: key.choice('[The order](#placement) in which nodes may start the service.', {
    choices: placementPolicies,
    default: plainPlacement.policy,
    instead: {none: 'If only an operator should start the service, add orchestrate = no.'},
    agree: true,
  }),
  parents: key.instances(
    'Services that this one [needs](configuration.md#order-between-services): it starts ' +
      'after them. `db` on any node, `db@node1` on that node, `db@{nodename}` on its own.',
    {agree: true},
  ),
  parents_down: key.choice(
    'What the running service does when a parent fails or moves. `stop`: it stops first, and ' +
      'comes back after the parent. `keep`: it keeps running.',
    {choices: ['stop', 'keep'], otherwise: '`keep`, but `stop` if release 0.3 has run the service'},
  ),
  soft_parents: key.names(
    'Services that start first and stop last, if both start or stop anyway.',
    {agree: true},
  ),
  children: key.names('Services that have this one as a parent.', {agree: true}),
  hard_affinity: key.names(
    'The service runs only on a node where all of these are up. They move together. If one of ' +
      'them stops or fails, the service stops too, and starts again beside it. A restart or a ' +
      'repair does not count. Write it in only one of two services: if both name each other, ' +
      'neither starts. `db:standby`: only [beside a standby](clones.md#readers) of ' +
      '`db`.',
    {agree: true, suffix: standbySuffix},
  ),
  hard_anti_affinity: key.names(
    'The service runs only on a node where none of these may run. If one of them comes to its ' +
      'node, the service stops first, unless it is frozen or fails to stop. Of two that name ' +
      'each other, the later one leaves.',
    {agree: true},
  ),
  soft_affinity: key.names(
    'Prefers nodes where these are up, before `placement`. `db:standby`: beside a standby of ' +
      '`db`, and beside its primary while there is none.',
    {agree: true, suffix: standbySuffix},
  ),
  soft_anti_affinity: key.names('Prefers nodes where these do not run.', {agree: true}),
  drpnode: key.names(
    'The preferred node of the [disaster site](disaster-recovery.md#a-disaster-site). It ' +
      'starts the service only by order.',
    {emptyIsMissing: true, agree: true},
  ),
  drpnodes: key.names('Further nodes of that site.', {emptyIsMissing: true, agree: true}),
  encapnodes: key.names('Containers for which `key@encapnodes` applies.', {emptyIsMissing: true}),
  flex_primary: {type: 'name', fate: 'unused'},
  drp_flex_primary: {type: 'name', fate: 'unused'},
  scsireserv: key.boolean('Yes: `scsireserv = yes` for every section that supports it.', {
    default: false,
  }),
  prkey: key.word(
    'Own key for [SCSI reservations](reference/rules.md#reservations), up to 16 hexadecimal ' +
      'digits, another one for each node. The computed key also contains the epoch.',
    {otherwise: 'computed', scoped: true},
  ),
  no_preempt_abort: key.boolean(
    'Yes: a takeover does not abort running writes of the other node. They may arrive later.',
    {default: false},
  ),
} as const;

/** `[service#NAME]` of cluster.conf: settings that the services file of OpenHA can not express. */
export const serviceOverrideKeys = {
  probe: key.choice(
    '`status`: the script understands `status` (0 is up, 1 or 3 down). `none`: it has ' +
      'no check, and the last action counts.',
    {choices: ['none', 'status'], default: 'none'},
  ),
  class: key.choice('The [proof](safety.md#proofs-and-classes) that a takeover needs.', {
    choices: serviceClasses,
    default: 'exclusive',
    agree: true,
  }),
  orchestrate: key.choice(defaultKeys.orchestrate.doc, {
    choices: defaultKeys.orchestrate.choices,
    default: 'ha',
    agree: true,
  }),
  monitor: {...defaultKeys.monitor, doc: 'Interval between two checks, with `probe = status`.'},
  ...readyKeys,
  ...readyIntervalKeys,
  start_timeout: {...defaultKeys.timeout, doc: defaultKeys.start_timeout.doc},
  stop_timeout: {...defaultKeys.timeout, doc: defaultKeys.stop_timeout.doc},
  check_timeout: defaultKeys.check_timeout,
  ...repairKeys,
  settle_timeout: defaultKeys.settle_timeout,
  restarts: defaultKeys.restarts,
  ...suspendKeys,
  ...retryKeys,
  ...trackKeys,
  ...failbackKeys,
  ...leftoverKeys,
} as const;
