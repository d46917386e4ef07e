/**
 * The checked configuration that all other modules use. The parser fills in all defaults. All
 * durations are in milliseconds.
 */

import type {DiskId, LinkId, NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import type {FilesCopy} from './options/files-copy.ts';
import type {ArrayConfig, ResourceConfig} from '../drivers/types.ts';
import type {Place} from './findings/place.ts';
import type {Trigger} from './declare/base.ts';
import type {FailbackConfig} from './options/failback.ts';
import type {ParentsDown, Placement} from './options/placement.ts';
import type {Aliases} from '../drivers/things.ts';
import type {RoleCommands} from './options/role-commands.ts';
import type {TrackCheck} from './options/track-checks.ts';
import type {TrackConfig} from './options/track.ts';
import type {AlertConfig} from './options/alert.ts';
import type {WatchdogConfig} from './options/watchdog.ts';
import type {WebConfig} from './options/web.ts';
import type {Flex} from './options/flex.ts';
import type {ClusterSettings} from './options/cluster-keys.ts';

export type {Flex, ResourceConfig, WatchdogConfig};

/**
 * The classes of services. The class of a service says which proof a takeover needs
 * (docs/reference/rules.md). The class that needs the weakest proof comes first.
 */
export const serviceClasses = ['none', 'address', 'exclusive', 'data'] as const;
export type ServiceClass = (typeof serviceClasses)[number];

/** The cluster-wide timing settings. They are checked against the timing rules I1-I16. */
export interface Timing {
  /** The interval at which each link sends a heartbeat. */
  readonly beatMs: number;
  /** A link is down if it has not received a valid heartbeat for this long. */
  readonly deadMs: number;
  /** The longest delay in the network that the timing rules assume. */
  readonly delayMs: number;
  /** If the event loop is blocked for longer than this, it counts as a stall. Default: one beat. */
  readonly stallMs: number;
  /**
   * How long a node waits between announcing a start and starting the service. In this time it
   * would hear a competing announcement from another node. Default: 2 x beat + delay + stall
   * (timing rule I7).
   */
  readonly graceMs: number;
  /**
   * The minimum time between two automatic takeovers of the same service by one node. This keeps a
   * service from moving back and forth. It is also the minimum time between two automatic fencings
   * of the same node.
   */
  readonly dampingMs: number;
  /**
   * How long a newly started daemon waits for a node that it has not heard from at all. After that,
   * the missing node is fenced, provided that the other nodes form a majority. The value must be
   * longer than a node takes to boot. 0 disables startup fencing.
   */
  readonly startupFencingMs: number;
  /**
   * The longest hold-down time of a flapping link. After each failure, such a link is treated as
   * down for a while: 3 beats at first, doubling each time up to this limit.
   */
  readonly holdDownMsMax: number;
  /** The largest error of a node's clock rate, as a fraction. Default 0.0005. */
  readonly clockErrorRatio: number;
}

/** An address and UDP port. */
export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** One node's end of a network link. */
export interface LinkEnd {
  /**
   * The interface that is used for multicast and for the carrier check. If null, the routing table
   * selects the interface.
   */
  readonly iface: string | null;
  /** The address of this node on the link. Null if it is read from the interface. */
  readonly address: string | null;
  /** Sockets to open for receiving. For multicast the address is the group. */
  readonly listen: readonly Endpoint[];
  /** The addresses to which this node sends its heartbeats. */
  readonly sendTo: readonly Endpoint[];
}

/** A heartbeat link over the network, with the settings for each of its nodes. */
export interface LinkConfig {
  readonly id: LinkId;
  readonly kind: 'multicast' | 'unicast';
  /**
   * The dead time of this link: after this much silence the link is down. It comes from the link's
   * own `dead`, or from OpenHA's TIMEOUT. If neither is set, it is `Timing.deadMs`.
   */
  readonly deadMs: number;
  /** Multicast time to live, 1 to 255. */
  readonly ttl: number;
  /**
   * True if this host also receives the multicast packets that it sends. This is only needed if two
   * daemons run on the same machine.
   */
  readonly loopback: boolean;
  readonly ends: ReadonlyMap<NodeName, LinkEnd>;
  readonly place: Place;
}

/**
 * A shared disk with one slot for each node. Each time a node writes to its slot, it also renews
 * its lease (timing rules I2-I5).
 */
export interface DiskConfig {
  readonly id: DiskId;
  /** Absolute path of the device or file, or the URL of a bucket. */
  readonly device: ReadonlyMap<NodeName, string>;
  readonly bucket?: BucketAccess;
  /** The first 512-byte block of each node's slot. */
  readonly slotBlock: ReadonlyMap<NodeName, number>;
  /**
   * The number of 512-byte blocks in each slot, at least 1. The first block holds the heartbeat,
   * and the others hold the service states.
   */
  readonly slotBlocks: number;
  /** Longest time one read or write may take before the disk counts as failed (D). */
  readonly ioMs: number;
  /** Time between two writes of this node's slot (R). */
  readonly renewMs: number;
  /** A node counts as silent on the disk if its slot has not changed for this long. */
  readonly deadMs: number;
  /**
   * The lease duration (L): how long a node may run its services, counted from the start of its
   * last successful write to its slot.
   */
  readonly leaseMs: number;
  /**
   * If a node's slot has not changed for this long, the other nodes treat its lease as expired (W
   * in timing rule I5).
   */
  readonly waitMs: number;
  readonly place: Place;
}

/** It has one of the two sources of credentials. */
export interface BucketAccess {
  readonly region: string;
  readonly credentialsFile: string | null;
  readonly credentialsCommand: readonly string[] | null;
  readonly caFile: string | null;
}

/** How a node is switched off: by a fence agent, or by the user's own commands. */
export type FenceMethod =
  | {
      readonly kind: 'agent';
      /** An absolute path, or a name that is looked up in the fixed PATH of the daemon. */
      readonly agent: string;
      /**
       * The parameters. The agent reads them from standard input. Secrets among them are never
       * shown.
       */
      readonly parameters: ReadonlyMap<string, string>;
      /** A file whose first line is the password. It is read at every use. */
      readonly passwordFile: string | null;
    }
  | {
      readonly kind: 'command';
      readonly off: readonly string[];
      /**
       * The command that queries the node's power state. Exit code 0 means on, 2 means off,
       * anything else means unknown. If null, the state is not queried: success of the `off`
       * command is taken as proof.
       */
      readonly status: readonly string[] | null;
    };

/** One way to switch a node off. */
export interface FenceConfig {
  /** The node that is switched off. */
  readonly node: NodeName;
  /** A node's fence devices are tried in the order of their levels, beginning with 1. */
  readonly level: number;
  readonly method: FenceMethod;
  /** `reboot`: the node is switched off, this is verified, and then it is switched on again. */
  readonly action: 'off' | 'reboot';
  /** The timeout for one attempt to switch the node off and verify that it is off. */
  readonly timeoutMs: number;
  /**
   * True if the configuration has no `timeout` for this device. `timeoutMs` is then computed from
   * the time that the fence agent may need.
   */
  readonly hasDefaultTimeout?: true;
  /** The number of retries after fencing with this device has failed. */
  readonly retries: number;
  /**
   * How long a peer waits before it uses this device to switch off `node`. The delay keeps two
   * nodes from fencing each other: only the one with fewer services waits (docs/reference/rules.md
   * has the exact rule). Null if the delay is not configured; ha then computes it.
   */
  readonly delayMs: number | null;
  /** The least time between two tests of the device by one node. Nodes need not agree on it. */
  readonly testIntervalMs?: number;
  readonly place: Place;
}

/** The credentials with which a node logs in to the witness. Unused fields are null. */
export interface WitnessFiles {
  readonly ca: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly user: string | null;
  readonly password: string | null;
}

/**
 * The witness is a store like a heartbeat disk. Its `leaseMs` is the key `ttl`, and its `ioMs` is
 * the key `timeout`, within which a request tries the etcd members one after the other.
 */
export interface WitnessConfig extends DiskConfig {
  readonly kind: 'etcd';
  /** Client URLs of the etcd members, tried in this order. */
  readonly endpoints: readonly string[];
  /** Common prefix of all keys, without a trailing slash. */
  readonly prefix: string;
  readonly files: ReadonlyMap<NodeName, WitnessFiles>;
}

/**
 * The values of OpenSVC's `monitor_action`. `reboot` runs reboot(8), and `crash` resets the node
 * through sysrq. Neither stops the services first.
 */
export const monitorActionWords = ['none', 'freezestop', 'switch', 'reboot', 'crash'] as const;
export type MonitorAction = (typeof monitorActionWords)[number];

/**
 * The retry policy for a failed start on this node: up to `startRetries` immediate retries, then an
 * unlimited number of retries with a delay before each.
 */
export interface RetryDelays {
  /**
   * The delay before the first delayed retry. It doubles with each retry, up to `retryDelayMaxMs`.
   */
  readonly retryDelayMs: number;
  readonly retryDelayMaxMs: number;
}

export interface StartRetries extends RetryDelays {
  /**
   * The number of immediate retries. When they are used up, other nodes may start the service. With
   * `never`, a failed start is not retried at all until an operator clears the failure.
   */
  readonly startRetries: number | 'never';
}

export interface ServiceConfig {
  readonly name: ServiceName;
  /**
   * The nodes that can run the service, the preferred one first. For an OpenHA service, these are
   * the primary and the secondary. Nodes of the disaster site come last.
   */
  readonly nodes: readonly NodeName[];
  readonly serviceClass: ServiceClass;
  /**
   * Set if the file names no class, and `serviceClass` is weaker than this one because the cluster
   * has no means to give the proof for it.
   */
  readonly usualClass?: ServiceClass;
  /**
   * When the service is started without an operator's command:
   * - `ha`: whenever it needs to be started, including a takeover from a failed node.
   * - `start`: only once, after the daemon has started.
   * - `no`: never.
   */
  readonly orchestrate: 'ha' | 'start' | 'no';
  /** Set for a clone, which runs on several nodes at once. */
  readonly flex?: Flex;
  /** Set if the service's file is gone. Such a service is only ever stopped. */
  readonly removed?: true;
  /** Set if `name` is the old name under which a renamed service still runs: the service now. */
  readonly current?: ServiceConfig;
  /** The resources, in the order in which they start. */
  readonly resources: readonly ResourceConfig[];
  /** The resources as each node sees them. Absent if they are `resources` on all nodes. */
  readonly variants?: ReadonlyMap<NodeName, readonly ResourceConfig[]>;
  /** Set if the file refers to the name of the service, as with `{name}`. */
  readonly usesName?: true;
  /** The time between two probes of a running service. 0 disables these probes. */
  readonly monitorMs: number;
  /** The time between two checks of readiness. Absent if the configuration names none. */
  readonly readyMs?: number;
  /**
   * How many times a failed resource is restarted on this node before the service leaves the node.
   */
  readonly restarts: number;
  /** The retry policy for a failed start. */
  readonly retry: StartRetries;
  /**
   * The delays for retrying anything else, such as a failed stop or the start of a standby
   * resource. Absent if they are those of `retry`. Read them with `repairDelaysOf`.
   */
  readonly repairDelays?: RetryDelays;
  /**
   * What this node does when a resource is down and has used up its restarts. An empty list means
   * `switch`. A second action is a fallback: it runs if the first one is `switch` or `freezestop`
   * and fails to stop the service.
   */
  readonly monitorActions: readonly MonitorAction[];
  /** For all of its resources. Absent if none of these keys is written. See `policyOf`. */
  readonly repair?: ResourceConfig['repair'];
  /**
   * Where the service is defined: `openha` for OpenHA's `services` file, `service` for
   * SERVICE.conf. A service from OpenHA is initially frozen.
   */
  readonly origin: 'openha' | 'service';
  /** Which node starts the service, and its relations to other services. */
  readonly placement: Placement;
  /** For how long the guard may suspend it. 0: never. Absent: the default. */
  readonly suspendMs?: number;
  /** Absent unless the running service returns to a node that it prefers. */
  readonly failback?: FailbackConfig;
  /** `parents_down`, if it is written. The default is `keep`. It is in no digest. */
  readonly parentsDown?: ParentsDown;
  /**
   * If several services can start at the same time, the lowest number starts first. Absent means
   * 50.
   */
  readonly priority?: number;
  /** The interfaces and ping targets that clients depend on. If absent, nothing is tracked. */
  readonly track?: TrackConfig;
  /** The commands that say whether this node is fit for the service. Absent if there are none. */
  readonly trackChecks?: readonly TrackCheck[];
  /** The commands for the roles of a node that does not run the service. */
  readonly on?: RoleCommands;
  /**
   * The nodes of the disaster site. They start the service only if an operator orders it, see
   * `sites.ts`.
   */
  readonly drpnodes: readonly NodeName[];
  /**
   * Commands before and after the start and stop of the whole service. Absent if there are none.
   */
  readonly triggers?: readonly Trigger[];
  /**
   * How the service's configuration files are copied to other nodes. Null for a service without
   * such files, such as an OpenHA service.
   */
  readonly filesCopy: FilesCopy | null;
  /** A checksum of the settings that must be the same on all nodes. */
  readonly digest: string;
  readonly place: Place;
}

/**
 * External addresses that a node pings to detect whether it has lost its own network connection.
 */
export interface PingConfig {
  /** The addresses that are pinged: 1 to 8 different IP addresses. */
  readonly targets: readonly string[];
  /** The number of targets that must answer. If fewer answer, this node counts as cut off. */
  readonly needed: number;
  /**
   * The time between two pings. A target counts as reachable for three intervals after it replies.
   */
  readonly intervalMs: number;
  readonly place: Place;
}

export interface QuorumConfig {
  /** Set if `no_quorum` is not written, and quorum is used because a service needs a lease. */
  readonly isDefault?: true;
  /** What a node without a majority does with its services of class `exclusive` and `data`. */
  readonly policy: 'freeze' | 'stop' | 'self-fence';
  /** Number of nodes that form a majority. */
  readonly needed: number;
  /**
   * How long a node that has lost contact with the majority is still allowed to run services of
   * class `exclusive` and `data`. The time counts from when a majority last answered the node. Null
   * if there is no limit.
   */
  readonly leaseMs: number | null;
  /**
   * If a majority has not heard from a node for this many ms, that node has certainly stopped its
   * services.
   */
  readonly waitMs: number;
}

/** The plain keys of `[cluster]` are in `ClusterSettings`. */
export interface ClusterConfig extends ClusterSettings {
  readonly name: string;
  readonly nodes: readonly NodeName[];
  readonly timing: Timing;
  readonly links: readonly LinkConfig[];
  readonly disks: readonly DiskConfig[];
  readonly services: readonly ServiceConfig[];
  /** Maps a service to the checksum of its `NAME.d` on this node, when the files were read. */
  readonly folderSums?: ReadonlyMap<string, string>;
  /** Absent if the reader has resolved no name. Nodes need not agree on it. */
  readonly aliases?: Aliases;
  /** The watchdog settings by node. Nodes with `mode = off` have no entry. */
  readonly watchdogs: ReadonlyMap<NodeName, WatchdogConfig>;
  /** The fence devices, by node and level. */
  readonly fences: readonly FenceConfig[];
  /** Storage arrays that resources may name. */
  readonly arrays: readonly ArrayConfig[];
  /** The ping targets of each node that has some. */
  readonly pings: ReadonlyMap<NodeName, PingConfig>;
  /** The witness. Null if none is configured. */
  readonly witness: WitnessConfig | null;
  /** The quorum settings. Null if services do not depend on a majority. */
  readonly quorum: QuorumConfig | null;
  /** The time between regular announcements of an address; 0 for none. Absent if not written. */
  readonly announceIntervalMs?: number;
  /** The nodes with `guard_reset = no`. Absent if there are none. */
  readonly neverReset?: readonly NodeName[];
  /** Only in forecasts: the services that are known to be unguarded on a node. */
  readonly outliving?: readonly Outliving[];
  /** The HTTP port of each node. Absent: none is configured. */
  readonly web?: ReadonlyMap<NodeName, WebConfig>;
  /** The recipients of fault alerts. Absent if none are configured. */
  readonly alerts?: readonly AlertConfig[];
  /**
   * A checksum of all settings of the cluster and the services that must be the same on all nodes.
   * Nodes compare it in their heartbeats.
   */
  readonly digest: string;
}

/** A service that the guard of a node can not end. */
export interface Outliving {
  readonly service: ServiceName;
  readonly node: NodeName;
  /** The resources that are the cause. Empty if they are not known. */
  readonly loose: readonly ResourceId[];
}
