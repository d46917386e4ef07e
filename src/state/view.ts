/**
 * The engine's state as the code outside the engine sees it: plain data that can be converted to
 * JSON. All ages are in ms.
 */

import type {Alarm} from '../base/common/problem-codes.ts';
import type {MonitorAction, ServiceClass} from '../config/types.ts';
import type {ProofClass, Verdict} from '../judge/types.ts';
import type {PlanProgress, ServiceProbe} from '../failover/types.ts';
import type {GuardNews} from '../guard/types.ts';
import type {DiskId, LinkId, NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import type {AgedCheck, CopyOrigin, ReadyWord} from '../base/common/readiness.ts';
import type {Cause, ServiceState} from '../base/common/words.ts';
import type {FaultKind} from './service.ts';
import type {FreezeInfo, OrderKind} from './saved-state.ts';
import type {ResourceBase} from '../config/declare/base.ts';
import type {Work} from './work.ts';

export type NodeState = 'alive' | 'degraded' | 'silent' | 'left' | 'dead' | 'joining';
/**
 * Whether heartbeats arrive in one direction of a link or disk. `unknown` if there is no current
 * information.
 */
export type Direction = 'up' | 'down' | 'unknown';

export interface MediumView {
  readonly id: LinkId | DiskId;
  readonly kind: 'multicast' | 'unicast' | 'disk';
  /**
   * The name of the link or disk in the format of OpenHA's `hb -s`, for example
   * `eth0:239.131.50.10:1234` or `/dev/sdb:0`.
   */
  readonly label: string;
  /** What is wrong with the link or disk on this node, as text. Null if there is no fault. */
  readonly fault: string | null;
  /** The time since our last heartbeat or successful write. Null if there is none yet. */
  readonly sentAgeMs: number | null;
  readonly peers: readonly MediumPeerView[];
}

export interface MediumPeerView {
  readonly node: NodeName;
  readonly rx: Direction;
  readonly tx: Direction;
  readonly state: 'up' | 'degraded' | 'down' | 'unknown' | 'auth' | 'held-down';
  /**
   * The time since the peer was last heard here: since its last valid heartbeat on a network link,
   * or since its slot last changed on a disk. Null if it was never heard.
   */
  readonly ageMs: number | null;
  readonly deadMs: number;
}

export interface NodeView {
  readonly name: NodeName;
  readonly local: boolean;
  readonly state: NodeState;
  /** How long the current state has lasted. */
  readonly stateAgeMs: number;
  /** The time since the last sign of life. 0 for this node, and null if there was none. */
  readonly heardAgeMs: number | null;
  /** Set while its links time out one after the other, before it counts as silent. */
  readonly isOverdue?: true;
  readonly incarnation: number;
  readonly frozen: boolean;
  readonly drained: boolean;
  readonly leaving: boolean;
  readonly keeping: boolean;
  /** Set if the node runs a release that is too old, and so is refused. */
  readonly takesNoOrders?: true;
  readonly configSkew: boolean;
  /** Set if the node was added to the cluster, and has not been heard yet. */
  readonly isNew?: true;
  readonly decisionAgeMs: number;
  /** For each link, the address from which the last heartbeat of the node came. */
  readonly addresses: Readonly<Record<string, string>>;
  /** The TCP port of the node for connections from other nodes. 0 if it is unknown. */
  readonly peerPort: number;
  /**
   * The attempts to fence the node. Null if it has no fence device. Absent if the daemon is too old
   * to report this.
   */
  readonly fence?: FenceView | null;
  /** What the node says about its guard. Absent if nothing. */
  readonly guard?: 'whole' | 'partial';
  /** Absent if the node has no `lease = short`. `leaseReason`: why this node has the long one. */
  readonly lease?: 'short' | 'long';
  readonly leaseReason?: string;
}

export interface FenceView {
  readonly state: 'none' | 'pending' | 'confirmed' | 'failed';
  /** The number of configured fence devices. */
  readonly levels: number;
  /** The result of the last attempt, as text. */
  readonly detail: string;
  /** True if the node was reported as off, but was heard after that. */
  readonly lied: boolean;
  /**
   * True if the first fence device has reported "on" while the node was alive. Null if the device
   * has no `status`. Absent if the daemon is too old to report this.
   */
  readonly seenOn?: boolean | null;
  /** How long this state has lasted. Null if there was no attempt. */
  readonly ageMs: number | null;
  /** One for each device whose last call has failed, after the name of its section. */
  readonly errors?: readonly string[];
  /** The time until this node fences it automatically. Absent if it does not intend to. */
  readonly leftMs?: number;
  /** For how long `damping` still keeps this node from fencing it automatically. */
  readonly dampedMs?: number;
  /** Set if it was switched on again, and still has time to boot. */
  readonly isBooting?: true;
  /** The last `status` of a device, and whether the fence delay may follow from it. */
  readonly callMs?: number;
  readonly isTimed?: boolean;
}

export interface InstanceView {
  readonly node: NodeName;
  readonly state: ServiceState;
  /** How long the state has lasted, as far as this node knows. */
  readonly stateAgeMs: number;
  readonly epoch: number;
  readonly owner: boolean;
  /** Set if the node has reported that the service may outlive its lease there. */
  readonly unguarded?: true;
  /** Set if the node is silent, but is known not to run the service. */
  readonly isOut?: true;
  /** Set if it is suspended there, or a needed resource is down or has not passed its check. */
  readonly isUnwell?: true;
  /**
   * Whether the node could take the service over. Absent if it runs the service, is not heard, or
   * has not reported it.
   */
  readonly readiness?: ReadinessView;
  /** Absent unless the service has a promotable resource. */
  readonly role?: RoleView;
  /** Absent unless the service keeps a copy of its data on each node, and has run. */
  readonly copy?: CopyState;
  /** Further data about the service on this node. Null for other nodes. */
  readonly local: LocalInstanceView | null;
}

export interface RoleView {
  /** `changing`: it is being promoted or demoted. */
  readonly word: 'primary' | 'standby' | 'changing' | 'down' | 'unknown';
  /** What a standby lacks. Null if that is not known now. Absent if its type does not report it. */
  readonly lag?: CopyOrigin['lacks'];
  /** Only on a primary that archives its log. */
  readonly archive?: {readonly lagBytes: number; readonly hasGap: boolean};
}

export interface CopyState {
  /**
   * Whether it has every confirmed write. `in-quorum`: it is one of several, of which the furthest
   * has. `asynchronous`: it gets each write after its confirmation.
   */
  readonly word: 'complete' | 'in-quorum' | 'asynchronous' | 'incomplete' | 'unknown';
  readonly why: string;
  /** At least so many bytes, and the writes of at most so long. What is not known is absent. */
  readonly lacks: CopyOrigin['lacks'];
  /** While the service is down: the living nodes whose copy is newer, and those whose may be. */
  readonly newer: readonly NodeName[];
  readonly uncompared: readonly NodeName[];
  /** Set if the saved state of its node was lost or restored. */
  readonly stateLost?: true;
}

/** The numbers of a clone: those of its configuration, and its instances now. */
export interface FlexView {
  readonly min: number;
  readonly max: number;
  readonly target: number;
  readonly up: number;
  readonly starting: number;
  /** Nodes on which an instance may run, such as silent ones. */
  readonly unknown: number;
}

export interface ReadinessView {
  readonly word: ReadyWord;
  /** The same without the proofs: whether a planned move to the node would work. */
  readonly startWord: ReadyWord;
  /** The weakest check. Null if all have passed, or if the node has not sent its checks yet. */
  readonly why: AgedCheck | null;
  /** If the word is `ready`, the status of all services has only the copies of this node here. */
  readonly checks: readonly AgedCheck[];
  /** The time since the resources were last checked. Absent for other nodes, and before that. */
  readonly ageMs?: number;
}

export interface LocalInstanceView {
  readonly cause: Cause;
  /** What the service waits for. Null if it does not wait. */
  readonly waiting: Cause | null;
  /**
   * While the service waits: the maximum time in ms until the engine checks the reason again. Null
   * if no check is scheduled, because only an event can end the wait.
   */
  readonly waitMs: number | null;
  readonly verdicts: readonly VerdictView[];
  readonly freeze: FreezeInfo | null;
  readonly probe: ServiceProbe | null;
  readonly probeAgeMs: number | null;
  /**
   * False if the resources can not be probed, or there is no probe result yet. A service that can
   * not be probed counts as running if its last action since this node booted was a start.
   */
  readonly verified: boolean;
  readonly progress: PlanProgress | null;
  /**
   * The faults that probes of the resources have found. Absent if there are none, or if the daemon
   * is too old to report them.
   */
  readonly faults?: readonly ResourceFaultView[];
  /** The resources whose failures still count. Absent if there are none. */
  readonly repairs?: readonly RepairView[];
  /**
   * How many starts in a row have failed here. Absent if the last start succeeded, or if the daemon
   * is too old to report this.
   */
  readonly tries?: number;
  /** Resources that an operator has stopped. Older daemons do not send this. */
  readonly held?: readonly ResourceId[];
  /** The resources that differ from today's file. Absent if there are none. */
  readonly older?: readonly OlderView[];
  /** Absent if the guard does not hold the service. */
  readonly hold?: HoldView;
  /** How long the current action has been running, and its time limit. */
  readonly planAgeMs: number | null;
  readonly planBudgetMs: number | null;
  /** The `start_timeout` or `stop_timeout` of the current step. Older daemons do not send this. */
  readonly stepLimitMs?: number;
}

export interface RepairView {
  readonly rid: ResourceId;
  /** Failed checks in a row, and how many make a failure. */
  readonly failedChecks: number;
  readonly failedChecksMax: number;
  readonly restarts: number;
  readonly restartsMax: number;
  /** What a failure leads to now. */
  readonly next: 'restart' | MonitorAction;
  /** In how many ms the restarts are forgotten if it stays well. Null if they are not. */
  readonly forgetMs: number | null;
}

export interface OlderView {
  readonly rid: ResourceId;
  readonly why: NonNullable<ResourceBase['older']>;
  readonly detail: string;
}

export interface ResourceFaultView {
  readonly rid: ResourceId;
  readonly kind: FaultKind;
  readonly detail: string;
  /** A `note` causes no alarm, because the fault may disappear by itself. */
  readonly severity: 'note' | 'warning' | 'critical';
  readonly ageMs: number;
}

export interface VerdictView {
  readonly node: NodeName;
  readonly verdict: Verdict;
  readonly ageMs: number;
}

export interface OrderView extends FreezeInfo {
  readonly kind: OrderKind;
  /** Null if the order is about a node or the cluster. */
  readonly service: ServiceName | null;
  /** Null if it is for all nodes but those in `except`. */
  readonly node: NodeName | null;
  readonly except: readonly NodeName[];
  readonly version: number;
}

export interface ServiceView {
  /** The standing orders about the service. Absent if there are none. */
  readonly orders?: readonly OrderView[];
  readonly name: ServiceName;
  readonly serviceClass: ServiceClass;
  /** True if the service is in OpenHA's services file. Absent if it is not. */
  readonly openha?: true;
  readonly orchestrate: 'ha' | 'start' | 'no';
  /**
   * Why no proof would lead to a takeover: `takeover = manual`, no other copy is complete, or the
   * copies are made on a schedule.
   */
  readonly noTakeover?: 'manual' | 'no-copy' | 'old-copy';
  /**
   * Describes the placement policy, the order of nodes, and the relations to other services. Absent
   * if all of these have their defaults.
   */
  readonly placement?: string;
  /** The services without which it does not start. Absent if there are none. */
  readonly needs?: readonly ServiceName[];
  /** Set while it can not start, because a living node has its thing for another service. */
  readonly heldBy?: {readonly node: NodeName; readonly holder: ServiceName | null};
  /** The meaning of `parents_down` that holds. Absent if the service has no parents. */
  readonly parentsDown?: 'stop' | 'keep';
  /** Absent unless the service has `failback = auto`, and runs, but prefers another node. */
  readonly failback?: {
    readonly to: NodeName;
    /** Null on the nodes that do not run it. */
    readonly cause: Cause | null;
    /** The time until the move. Null unless it only waits for that time. */
    readonly leftMs: number | null;
  };
  readonly nodes: readonly NodeName[];
  /** The nodes that start the service only by order. Absent if there is no disaster site. */
  readonly drpnodes?: readonly NodeName[];
  /** Absent unless the service is a clone. */
  readonly flex?: FlexView;
  /** The node that runs the service, as far as this node knows. Null if none, and for a clone. */
  readonly owner: NodeName | null;
  readonly epoch: number;
  readonly frozen: boolean;
  readonly avail: 'up' | 'down' | 'warn' | 'n/a';
  readonly instances: readonly InstanceView[];
}

/** Says whether the services would be taken over if the node that runs them failed now. */
export interface TakeoverView {
  readonly possible: boolean;
  /** The source of the proof, such as `disk lease` or `none`. */
  readonly source: string;
  readonly proof: ProofClass;
  /**
   * The longest time from the failure of a node to the start of its services. Null if there is no
   * automatic takeover.
   */
  readonly worstMs: number | null;
  /** The usual time, if the node hangs with its power on. */
  readonly usualMs?: number;
  /** Services that would stay down, because a proof or some data is missing. */
  readonly except?: readonly ServiceName[];
  /**
   * The longest wait that `damping` would add on this node: for the fencing of a node, or for the
   * takeover of a service. It is part of `worstMs`.
   */
  readonly damping?: {
    readonly delays: 'fencing' | 'takeover';
    readonly of: string;
    readonly leftMs: number;
  };
}

export interface EngineView {
  readonly cluster: string;
  readonly node: NodeName;
  readonly nowMs: number;
  readonly incarnation: number;
  readonly configDigest: string;
  /** The configuration that this node has loaded, if it is not in force yet. */
  readonly proposal?: {readonly digest: string; readonly awaited: readonly Awaited[]};
  readonly takeover: TakeoverView;
  /** The nodes that the configuration lets the others fence after a failed stop. */
  readonly fencedIfStuck?: readonly NodeName[];
  readonly nodes: readonly NodeView[];
  readonly media: readonly MediumView[];
  readonly services: readonly ServiceView[];
  /** The current alarms: JEOPARDY, DUAL_ACTIVE, CONFIG_SKEW, PERSIST_FAILED and others. */
  readonly alarms: readonly AlarmView[];
  readonly drops: Readonly<Record<string, number>>;
  readonly stalls: {
    readonly count: number;
    readonly lastAgeMs: number | null;
    readonly worstMs: number;
  };
  /** The state of this node's watchdog. Absent if the daemon is too old to report it. */
  readonly watchdog?: WatchdogView;
  /** The guard of this node. Absent if no service needs one, or if the daemon is too old. */
  readonly guard?: GuardView;
  /**
   * The ping targets of this node. Null if there are none. Absent if the daemon is too old to
   * report them.
   */
  readonly ping?: PingView | null;
  /**
   * The arbiter, as this node sees it. Absent if none is configured, or if the daemon is too old to
   * report it.
   */
  readonly arbiter?: ArbiterView;
  readonly clusterFrozen: FreezeInfo | null;
  readonly nodeFrozen: FreezeInfo | null;
  /** The standing orders about nodes and the cluster. */
  readonly orders?: readonly OrderView[];
  readonly joining: boolean;
  /** The orders at work. The daemon adds those of the other nodes. */
  readonly work?: readonly Work[];
}

export interface GuardView {
  readonly state: 'holding' | 'failed';
  /** Why it has failed. */
  readonly detail: string;
  readonly pid: number | null;
  readonly replacedCount: number;
  /** Why it would not reset this node. Null if it would. */
  readonly noReset: string | null;
  /** Why it could not, whatever the configuration says. Null if it could. */
  readonly resetFault: string | null;
  /** Why it would end services after `ha daemon stop --keep`. Null if it would not. */
  readonly keepRisk: string | null;
  readonly last: (GuardNews & {readonly ageMs: number}) | null;
}

/** How the guard of this node holds a service. */
export interface HoldView {
  /** The time until its deadline. */
  readonly leftMs: number;
  /** The resources that only their own stop or a reset ends. */
  readonly loose: readonly string[];
  /** Set if the guard would suspend the service, and not end it: for at most this long. */
  readonly suspendMs?: number;
  /** Set while the service is suspended. */
  readonly suspended?: true;
}

export interface WatchdogView {
  readonly mode: 'off' | 'automatic' | 'required';
  readonly state: 'off' | 'arming' | 'armed' | 'releasing' | 'failed';
  readonly device: string | null;
  /** The timeout, as read back from the driver. Null if the watchdog is not armed. */
  readonly timeoutMs: number | null;
  /**
   * What an expired lease of this node proves to the other nodes. With a reliable watchdog this is
   * `P3`: the node has stopped its services or was reset. Otherwise it is `P2`, which relies on the
   * daemon to stop them. Null if the proof is unknown.
   */
  readonly proof: 'P2' | 'P3' | null;
  readonly detail: string;
  /** The time since the watchdog was last fed. Null if it was never fed. */
  readonly fedAgeMs: number | null;
  readonly selfFence: 'watchdog' | 'sysrq' | 'reboot' | 'exit' | null;
  /**
   * Why the watchdog would reset this node after `ha daemon stop --keep`. Null if it would be
   * disarmed. Absent if the daemon is too old to report this.
   */
  readonly keepRisk?: string | null;
}

/** The ping targets of this node. */
export interface PingView {
  readonly needed: number;
  readonly reachable: boolean;
  /** Why this node can not send ping requests. Null if it can. */
  readonly fault: string | null;
  readonly targets: readonly {
    readonly address: string;
    readonly answers: boolean;
    /** The time since the last answered request. Null if there is none yet. */
    readonly ageMs: number | null;
  }[];
}

/** The arbiter, as this node sees it. */
export interface ArbiterView {
  readonly id: string;
  /**
   * `held`: this node has its lease. `none`: the arbiter answers, but this node has no lease.
   * `failed`: there is no usable answer.
   */
  readonly state: 'held' | 'none' | 'failed';
  readonly detail: string;
  /** Set if etcd answers, but takes no writes: why. */
  readonly writeFault?: string;
  /** How long our lease is still valid. Null if there is none. */
  readonly leftMs: number | null;
  readonly ttlMs: number;
  /** The time since the last request that the arbiter answered. Null if there is none. */
  readonly answeredAgeMs: number | null;
  readonly revision: number;
  readonly nodes: readonly {
    readonly node: NodeName;
    readonly lease: 'held' | 'none' | 'marked-out' | 'never-seen';
  }[];
}

export interface AlarmView extends Alarm<string> {
  readonly ageMs: number;
}

/** A node for which a proposed configuration waits. */
export interface Awaited {
  readonly node: NodeName;
  /**
   * - `files`: it has not loaded the same files.
   * - `silent`: it is silent, but not proved to be off.
   * - `links`: it is not heard, or hears no other, on the links of the new configuration.
   * - `storage`: it can not save the change, or can not announce it on the shared disks or in etcd.
   * - `answer`: its next heartbeat is awaited.
   */
  readonly why: 'files' | 'silent' | 'links' | 'storage' | 'answer';
}
