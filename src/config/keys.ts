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
    'The network interface of this link. If you omit it, the routing table decides, and two ' +
      'links may end up on the same cable.',
    {otherwise: 'chosen by the routing table', scoped: true},
  ),
  address: key.ip(
    "This node's address on the link. Set it if the interface has several addresses.",
    {otherwise: "the interface's address", scoped: true},
  ),
  group: key.group('The multicast group. In the default, N is the number of the section.', {
    otherwise: '239.192.71.N; ff12::71:N if `address` is IPv6',
    agree: true,
  }),
  port: key.integer('The UDP port.', {range: [1, 65_535], otherwise: '10000 + N - 1', agree: true}),
  ttl: key.integer(
    'The time to live of the heartbeat packets, which limits how many routers they can ' +
      'cross. With 1, they stay in the local network.',
    {range: [1, 255], default: 1},
  ),
  loopback: key.boolean(
    'Whether heartbeats are also delivered to the sending machine. Enable this only to run ' +
      'two daemons on one machine.',
    {otherwise: 'yes on `lo`, otherwise no'},
  ),
  dead: key.duration(
    'The dead time of this link, that is, the time without a heartbeat after which it counts ' +
      'as down.',
    {range: ['200ms', '1h'], otherwise: '`dead` in `[cluster]`', agree: true},
  ),
} as const;

/** `[hb#N]` with `type = unicast`. */
export const unicastKeys = {
  type: multicastKeys.type,
  iface: multicastKeys.iface,
  address: key.ip(
    "A node's address on this link. Set one for each node, as `address@node1` and " +
      '`address@node2`.',
    {scoped: true, agree: true},
  ),
  port: {...multicastKeys.port, scoped: true},
  dead: multicastKeys.dead,
} as const;

/** `[hb#N]` with `type = disk`. */
export const diskKeys = {
  type: multicastKeys.type,
  device: key.path(
    'The block device that all nodes share. Prefer a stable path under `/dev/disk/by-id`.',
    {scoped: true, agree: true},
  ),
  slot: key.integer(
    "The first block of a node's slot, counted in blocks of 512 bytes. Set it either for " +
      'every node or for none.',
    {
      range: [0, slotBlockMax],
      otherwise: 'position in `nodes` x `slot_blocks`',
      scoped: true,
      agree: true,
    },
  ),
  slot_blocks: key.integer(
    'The size of a slot, in blocks. If the slots are small and there are many services, a ' +
      'node needs several writes to report them all.',
    {range: [1, slotBlocksMax], otherwise: 'distance between the slots, at most 64', agree: true},
  ),
  io: key.duration(
    'The longest time that one read or write may take (D). Set it higher than the duration ' +
      'of a path failover in your storage. The dead time, the lease and the takeover time all ' +
      'grow with it.',
    {range: ['50ms', '1m'], otherwise: '1s', agree: true},
  ),
  renew: key.duration(
    "The interval between two lease renewals (R). Each renewal is a write to the node's slot.",
    {range: ['50ms', '5m'], otherwise: '2 x io', agree: true},
  ),
  lease: key.duration(
    'The length of the lease (L), that is, how long a node may run its services after its ' +
      'last write if no other node acknowledges its heartbeats. It must be at least renew + 6 ' +
      'x io (I3).',
    {range: ['200ms', '1h'], otherwise: 'renew + 6 x io', agree: true},
  ),
  dead: key.duration(
    "The dead time of this link. If a node's slot does not change for this long, the node " +
      'counts as unreachable on this link. It must be at least 3 x renew + 2 x io (I2).',
    {range: ['200ms', '1h'], otherwise: '3 x renew + 2 x io', agree: true},
  ),
} as const;

/** The keys that control retries of a failed start. */
export const retryKeys = {
  start_retries: key.integer(
    'How many times a failed start is ' +
      '[retried](reference/states.md#retries-after-a-failed-start) immediately, before other ' +
      'nodes try. This corresponds to `max_restart` in Proxmox, and to `migration-threshold` ' +
      'minus 1 in Pacemaker. With `never`, a failed start is not retried at all until you run ' +
      '`ha clear SVC`.',
    {range: [0, 100], orNever: true, default: retryDefaults.startRetries},
  ),
  retry_delay: key.duration(
    'The delay before the first retry that is not immediate, like `RestartSec` in systemd. ' +
      'The delay doubles with each further retry.',
    {range: ['1s', '7d'], default: retryDefaults.retryDelayMs},
  ),
  retry_delay_max: key.duration(
    'The upper limit of the retry delay. After this much time without a failure, the delay ' +
      'is reset to `retry_delay`.',
    {range: ['1s', '7d'], default: retryDefaults.retryDelayMaxMs},
  ),
  failure_memory: key.duration(
    'An older way to set the three keys above, which it overrides. A time stands for ' +
      '`start_retries = 0` with that time as both delays of a failed start, and 0 stands for ' +
      '`start_retries = never`.',
    {range: [0, '7d']},
  ),
} as const;

const suspendKeys = {
  suspend_timeout: key.duration(
    'How long the service may stay [suspended](safety.md#suspension) after its lease has ' +
      'expired, before it is killed. With 0, the service is never suspended, but is stopped ' +
      'before the lease expires.',
    {range: [0, '1d'], default: suspendMsDefault},
  ),
} as const;

/** `[DEFAULT]` of a service file. */
export const defaultKeys = {
  nodes: key.names('The nodes that may run the service, in order of preference.', {agree: true}),
  class: key.choice(
    'The class determines which [proof](safety.md#proofs-and-classes) a takeover requires. ' +
      'The default [follows from the resources](concepts.md#class). A weaker class can allow a ' +
      'split brain. A clone defaults to `exclusive`, or to `none` if it may run on all of its ' +
      'nodes at once.',
    {choices: serviceClasses, otherwise: 'derived', agree: true},
  ),
  stonith: key.boolean('`yes` is equivalent to `class = data`.', {
    default: false,
    emptyIsMissing: true,
    agree: true,
  }),
  orchestrate: key.choice(
    'With `ha`, the service is started and failed over automatically. With `start`, it is ' +
      'started once when the daemon starts, and is never moved automatically. With `no`, it ' +
      "starts only on an operator's command.",
    {
      choices: ['ha', 'start', 'no'],
      otherwise: '`ha`; `no` if the service has only sync resources',
      agree: true,
    },
  ),
  monitor: key.duration(
    'The interval between two health checks of the running service. 0 disables the checks.',
    {
      range: [0, '1d'],
      default: '10s',
      otherwise: '10s; 2s with PostgreSQL; 5s with a promotable agent',
    },
  ),
  monitor_schedule: key.period(
    "The same setting as `monitor`, in OpenSVC's notation, where `@10` means ten minutes.",
  ),
  ...readyIntervalKeys,
  timeout: key.duration('The default for `start_timeout` and `stop_timeout`.', {
    range: ['100ms', '1d'],
    default: '5m',
    agree: true,
  }),
  start_timeout: key.duration('The [timeout](#timeouts) for starting each resource.', {
    range: ['100ms', '1d'],
    otherwise: '`timeout`',
    agree: true,
  }),
  stop_timeout: key.duration(
    'The timeout for stopping each resource. A node that stops the service because it ' +
      'cannot renew its lease has less time: the whole stop gets at most half the length of ' +
      "that lease, such as `lease` in a disk's `[hb#N]` section. The " +
      '[guard](safety.md#the-guard) then terminates the service by force.',
    {range: ['100ms', '1d'], otherwise: '`timeout`', agree: true},
  ),
  check_timeout: key.duration(
    'The timeout of a health check. The result of a check that times out is unknown, unless ' +
      '`timeout_fails` makes it a failure.',
    {range: ['100ms', '1h'], default: '10s'},
  ),
  ...repairKeys,
  settle_timeout: key.duration(
    'How long a resource may take to come up or go down after its start or stop command has ' +
      'exited. Unless this is less than a minute, a starting program whose processes are ' +
      'running gets the whole `start_timeout`.',
    {range: ['100ms', '1d'], default: settleMsDefault},
  ),
  restarts: key.integer(
    'How many times a failed resource is restarted on the same node before the service moves.',
    {range: [0, 100], default: 1},
  ),
  restart: key.integer(
    'An alias of `restarts`, for files from OpenSVC. If `[DEFAULT]` has both, `restarts` wins.',
    {
      range: [0, 100],
      otherwise: '`restarts`',
    },
  ),
  ...suspendKeys,
  ...retryKeys,
  ...trackKeys,
  ...failbackKeys,
  ...roleKeys,
  monitor_action: key.choices(
    'What happens [when a resource fails](#when-a-resource-dies) and has no restarts ' +
      'left, or has `on_fail = move`. The default, `switch`, stops the service so that it ' +
      'can be started again, here or on another node. If some resources have `monitor = ' +
      'yes` in their sections, only those trigger the action, together with those that set ' +
      '`on_fail` themselves.',
    {choices: monitorActionWords, otherwise: '`switch`'},
  ),
  disable: key.boolean(
    'With `yes`, the service still appears in the status, but every start fails. Set ' +
      '`orchestrate = no` as well.',
    {default: false, scoped: true, agree: true},
  ),
  priority: key.integer(
    'If several services can start at the same time, those with lower numbers start first.',
    {range: [0, 1000], default: priorityDefault},
  ),
  constraints: key.boolean(
    'An expression that determines whether the service may start on a node, such as ' +
      '`$("{nodename}" in ("node1", "node2"))`.',
    {default: true, scoped: true, agree: true},
  ),
  rollback: key.boolean('A failed start is always rolled back, so `no` has no effect.', {
    default: true,
  }),
  ...flexKeys,
  placement: key.choice(
    'The policy that determines [the order](#placement) in which nodes may start the service.',
    {
      choices: placementPolicies,
      default: plainPlacement.policy,
      instead: {none: 'If only an operator should start the service, add orchestrate = no.'},
      agree: true,
    },
  ),
  parents: key.instances(
    'The services that this service ' +
      '[depends on](configuration.md#dependencies-between-services). ' +
      'It starts only after them. `db` means that `db` may run on any node, `db@node1` that it ' +
      'must run on node1, and `db@{nodename}` that it must run on the same node as this ' +
      'service.',
    {agree: true},
  ),
  parents_down: key.choice(
    'What happens to this service when a parent fails or moves. With `stop`, it stops before ' +
      'the parent, and starts again after it. With `keep`, it keeps running.',
    {choices: ['stop', 'keep'], default: 'keep'},
  ),
  soft_parents: key.names(
    'Services that start before this one and stop after it, but only when both are starting ' +
      'or stopping anyway.',
    {agree: true},
  ),
  children: key.names('The services that have this service as a parent.', {agree: true}),
  hard_affinity: key.names(
    'Mandatory colocation: the service runs only on a node where all of the listed services ' +
      'are up, and it moves together with them. If one of them stops or fails, this service ' +
      'stops too, and later starts again on the same node as that service. A restart or a ' +
      'repair of a listed service does not stop it. Set the key in only one of the two ' +
      'services, because neither starts if each lists the other. With `db:standby`, the ' +
      'service runs only ' +
      '[on a node with a standby](clones.md#an-address-for-read-only-clients) of `db`.',
    {agree: true, suffix: standbySuffix},
  ),
  hard_anti_affinity: key.names(
    'Mandatory anti-colocation: the service runs only on a node where none of the listed ' +
      'services may be running. If one of them moves to its node, this service stops first, ' +
      'unless it is frozen or fails to stop. If two services list each other, the one that ' +
      'came later leaves.',
    {agree: true},
  ),
  soft_affinity: key.names(
    'The service prefers nodes where the listed services are up. This takes precedence over ' +
      '`placement`. With `db:standby`, it prefers a node with a standby of `db`, or the node ' +
      'of the primary while there is no standby.',
    {agree: true, suffix: standbySuffix},
  ),
  soft_anti_affinity: key.names(
    'The service prefers nodes where the listed services are not running.',
    {agree: true},
  ),
  drpnode: key.names(
    'The preferred node at the ' +
      '[disaster site](disaster-recovery.md#a-disaster-recovery-site). It ' +
      "starts the service only on an operator's command.",
    {emptyIsMissing: true, agree: true},
  ),
  drpnodes: key.names('The other nodes at the disaster site.', {emptyIsMissing: true, agree: true}),
  encapnodes: key.names('The containers to which `key@encapnodes` applies.', {
    emptyIsMissing: true,
  }),
  flex_primary: {type: 'name', fate: 'unused'},
  drp_flex_primary: {type: 'name', fate: 'unused'},
  scsireserv: key.boolean(
    'With `yes`, SCSI reservations are enabled in every section that supports them.',
    {default: false},
  ),
  prkey: key.word(
    'A key of your own for [SCSI reservations](reference/rules.md#reservations). It has ' +
      'up to 16 hexadecimal digits, and must be different on each node. The computed ' +
      "default contains the service's epoch, a number that increases with each start, so " +
      'that a delayed start can recognize a newer owner and give up. A key of your own does ' +
      'not give this protection.',
    {otherwise: 'computed', scoped: true},
  ),
  no_preempt_abort: key.boolean(
    "With `yes`, a takeover does not abort the other node's outstanding writes, so they may " +
      'still reach the disk afterwards.',
    {default: false},
  ),
} as const;

/** `[service#NAME]` of cluster.conf: settings that the services file of OpenHA can not express. */
export const serviceOverrideKeys = {
  probe: key.choice(
    'With `status`, the script is called with `status` as a health check, and exits with 0 ' +
      'if the service is up, or with 1 or 3 if it is down. With `none`, there is no check, and ' +
      'the state is inferred from the last start or stop.',
    {choices: ['none', 'status'], default: 'none'},
  ),
  class: key.choice(
    'The class determines which [proof](safety.md#proofs-and-classes) a takeover requires.',
    {choices: serviceClasses, default: 'exclusive', agree: true},
  ),
  orchestrate: key.choice(defaultKeys.orchestrate.doc, {
    choices: defaultKeys.orchestrate.choices,
    default: 'ha',
    agree: true,
  }),
  monitor: {
    ...defaultKeys.monitor,
    otherwise: '10s',
    doc: 'The interval between two health checks, if `probe = status` is set.',
  },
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
