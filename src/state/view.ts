/**
 * Defines the engine's state as the code outside the engine sees it, for example for `ha status`.
 * It is plain data that can be converted to JSON. All ages are in ms.
 *
 * The node state `silent` means unreachable. `arbiter` is the witness, an etcd server that stores
 * the leases. A `copy` is a replica. An `order` is a directive that all nodes store, such as a
 * freeze or a drain. The guard is the process that suspends or stops services when the node's lease
 * expires.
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

/**
 * The state of a node. `alive` and `degraded` mean reachable, the latter with failed links or
 * disks. `silent` means unreachable, `left` shut down cleanly, and `dead` known to be off.
 * `joining` means that this daemon is still waiting for the node's first heartbeats.
 */
export type NodeState = 'alive' | 'degraded' | 'silent' | 'left' | 'dead' | 'joining';
/**
 * Whether heartbeats arrive in one direction of a link or disk. `unknown` if there is no current
 * information.
 */
export type Direction = 'up' | 'down' | 'unknown';

/** A network link or shared disk that carries heartbeats. */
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

/** The heartbeats from (`rx`) and to (`tx`) one peer on one link or disk. */
export interface MediumPeerView {
  readonly node: NodeName;
  readonly rx: Direction;
  readonly tx: Direction;
  readonly state: 'up' | 'degraded' | 'down' | 'unknown' | 'auth' | 'held-down';
  /**
   * The time since the peer's last valid heartbeat on a network link, or since its heartbeat on a
   * disk last changed. Null if none was ever received.
   */
  readonly ageMs: number | null;
  readonly deadMs: number;
}

/** One node, as this node sees it. */
export interface NodeView {
  readonly name: NodeName;
  readonly local: boolean;
  readonly state: NodeState;
  /** How long the current state has lasted. */
  readonly stateAgeMs: number;
  /** The time since the last sign of life. 0 for this node, and null if there was none. */
  readonly heardAgeMs: number | null;
  /**
   * Set while the node's links are timing out one after the other, before it counts as unreachable.
   */
  readonly isOverdue?: true;
  readonly incarnation: number;
  readonly frozen: boolean;
  readonly drained: boolean;
  readonly leaving: boolean;
  /** True if the node has announced that its daemon exits and leaves the services running. */
  readonly keeping: boolean;
  /** Set if the node runs a release that is too old, and so is refused. */
  readonly takesNoOrders?: true;
  /** True if the node has a different configuration than this node. */
  readonly configSkew: boolean;
  /** Set if the node was added to the cluster, and has sent no heartbeat yet. */
  readonly isNew?: true;
  /** How late the node's engine was running when it built its last heartbeat. */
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
  /**
   * Whether the node's guard can stop all its services (`whole`) or only some (`partial`). Absent
   * if the node does not report this.
   */
  readonly guard?: 'whole' | 'partial';
  /**
   * The node's current kind of lease, which is absent unless it has `lease = short`. `leaseReason`
   * says why this node has the long lease.
   */
  readonly lease?: 'short' | 'long';
  readonly leaseReason?: string;
}

/** The state of this node's attempts to fence another node. */
export interface FenceView {
  readonly state: 'none' | 'pending' | 'confirmed' | 'failed';
  /** The number of configured fence devices. */
  readonly levels: number;
  /** The result of the last attempt, as text. */
  readonly detail: string;
  /** True if the node was reported as off, but a heartbeat from it arrived after that. */
  readonly lied: boolean;
  /**
   * True if the first fence device has reported "on" while the node was alive. Null if the device
   * has no `status`. Absent if the daemon is too old to report this.
   */
  readonly seenOn?: boolean | null;
  /** How long this state has lasted. Null if there was no attempt. */
  readonly ageMs: number | null;
  /**
   * One message for each device whose last call has failed, prefixed with the name of its section.
   */
  readonly errors?: readonly string[];
  /** The time until this node fences the node automatically. Absent if that is not planned. */
  readonly leftMs?: number;
  /** How much longer the key `damping` keeps this node from fencing the node automatically. */
  readonly dampedMs?: number;
  /** Set if the node was powered on again, and still has time to boot. */
  readonly isBooting?: true;
  /**
   * How long a `status` call to a fence device takes. `isTimed` is true if the fencing delay can be
   * derived from such measurements.
   */
  readonly callMs?: number;
  readonly isTimed?: boolean;
}

/** One service on one node. */
export interface InstanceView {
  readonly node: NodeName;
  readonly state: ServiceState;
  /** How long the state has lasted, as far as this node knows. */
  readonly stateAgeMs: number;
  readonly epoch: number;
  readonly owner: boolean;
  /**
   * Set if the node has reported that the service may keep running there after its lease has
   * expired.
   */
  readonly unguarded?: true;
  /** Set if the node is unreachable, but is known not to run the service. */
  readonly isOut?: true;
  /**
   * Set if the service is suspended there, or if a required resource is down or has failed its
   * check.
   */
  readonly isUnwell?: true;
  /**
   * Whether the node could take the service over. Absent if it runs the service, is unreachable, or
   * has not reported its readiness.
   */
  readonly readiness?: ReadinessView;
  /** Absent unless the service has a promotable resource. */
  readonly role?: RoleView;
  /**
   * The state of the node's replica. Absent unless the service is replicated and has run before.
   */
  readonly copy?: CopyState;
  /** Further data about the service on this node. Null for other nodes. */
  readonly local: LocalInstanceView | null;
}

/** The role of one instance of a promotable resource. */
export interface RoleView {
  /** The node's role. `changing` means that it is being promoted or demoted. */
  readonly word: 'primary' | 'standby' | 'changing' | 'down' | 'unknown';
  /**
   * How far a standby lags. Null if that is currently unknown, and absent if its resource type does
   * not report it.
   */
  readonly lag?: CopyOrigin['lacks'];
  /** Set only on a primary that archives its log. */
  readonly archive?: {readonly lagBytes: number; readonly hasGap: boolean};
}

/** How current the replica on one node is. */
export interface CopyState {
  /**
   * Whether the replica has every confirmed write. `in-quorum` means that it belongs to a set of
   * replicas of which the most advanced one does. `asynchronous` means that it receives each write
   * after that write was confirmed.
   */
  readonly word: 'complete' | 'in-quorum' | 'asynchronous' | 'incomplete' | 'unknown';
  readonly why: string;
  /**
   * What the replica lacks, as a lower bound in bytes and an upper bound in time. Unknown values
   * are absent.
   */
  readonly lacks: CopyOrigin['lacks'];
  /**
   * While the service is down, the reachable nodes whose replica is newer (`newer`), or may be
   * newer (`uncompared`).
   */
  readonly newer: readonly NodeName[];
  readonly uncompared: readonly NodeName[];
  /** Set if the saved state of the replica's node was lost or restored. */
  readonly stateLost?: true;
}

/** The configured limits of a clone, and its current numbers of instances. */
export interface FlexView {
  readonly min: number;
  readonly max: number;
  readonly target: number;
  readonly up: number;
  readonly starting: number;
  /** The number of nodes on which an instance may be running, such as unreachable ones. */
  readonly unknown: number;
}

/** Whether a node could take a service over. `word` is the overall result. */
export interface ReadinessView {
  readonly word: ReadyWord;
  /**
   * Like `word`, but without the checks for a takeover's proof. It says whether a switchover to the
   * node would work.
   */
  readonly startWord: ReadyWord;
  /**
   * The check with the worst result. Null if all have passed, or if the node has not sent its
   * checks yet.
   */
  readonly why: AgedCheck | null;
  /**
   * The individual checks. If `word` is `ready`, the status of all services includes only the
   * checks of this node's replicas.
   */
  readonly checks: readonly AgedCheck[];
  /**
   * The time since the resources were last checked. Absent for other nodes, and before the first
   * check.
   */
  readonly ageMs?: number;
}

/** The details about a service that only its own node knows. */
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
   * False if the resources cannot be probed, or there is no probe result yet. A service that
   * cannot be probed counts as running if its last action since this node booted was a start.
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
  /**
   * The resources that run with a different definition than the current file has. Absent if there
   * are none.
   */
  readonly older?: readonly OlderView[];
  /** Absent if the guard has no deadline for the service. */
  readonly hold?: HoldView;
  /** How long the current action has been running, and its time limit. */
  readonly planAgeMs: number | null;
  readonly planBudgetMs: number | null;
  /** The `start_timeout` or `stop_timeout` of the current step. Older daemons do not send this. */
  readonly stepLimitMs?: number;
}

/** The recent failures and restarts of one resource. */
export interface RepairView {
  readonly rid: ResourceId;
  /** The number of failed checks in a row. The resource counts as failed at `failedChecksMax`. */
  readonly failedChecks: number;
  readonly failedChecksMax: number;
  readonly restarts: number;
  readonly restartsMax: number;
  /** What the next failure would lead to. */
  readonly next: 'restart' | MonitorAction;
  /**
   * In how many ms the restarts are forgotten if the resource stays healthy. Null if they will not
   * be.
   */
  readonly forgetMs: number | null;
}

/** A resource whose definition in the file has changed since it was started. */
export interface OlderView {
  readonly rid: ResourceId;
  readonly why: NonNullable<ResourceBase['older']>;
  readonly detail: string;
}

/** A fault that a probe has found in one resource. */
export interface ResourceFaultView {
  readonly rid: ResourceId;
  readonly kind: FaultKind;
  readonly detail: string;
  /** A `note` causes no alarm, because the fault may disappear by itself. */
  readonly severity: 'note' | 'warning' | 'critical';
  readonly ageMs: number;
}

/** The last verdict on whether a takeover from `node` is safe. */
export interface VerdictView {
  readonly node: NodeName;
  readonly verdict: Verdict;
  readonly ageMs: number;
}

/** One active directive. */
export interface OrderView extends FreezeInfo {
  readonly kind: OrderKind;
  /** Null if the directive is about a node or the cluster. */
  readonly service: ServiceName | null;
  /** Null if the directive applies to all nodes except those in `except`. */
  readonly node: NodeName | null;
  readonly except: readonly NodeName[];
  readonly version: number;
}

/** One service across all its nodes. */
export interface ServiceView {
  /** The active directives about the service. Absent if there are none. */
  readonly orders?: readonly OrderView[];
  readonly name: ServiceName;
  readonly serviceClass: ServiceClass;
  /** True if the service is in OpenHA's services file. Absent if it is not. */
  readonly openha?: true;
  readonly orchestrate: 'ha' | 'start' | 'no';
  /**
   * Why there would be no takeover even with a proof: `takeover = manual` is set (`manual`), no
   * other replica is up to date (`no-copy`), or the replicas are only updated on a schedule
   * (`old-copy`).
   */
  readonly noTakeover?: 'manual' | 'no-copy' | 'old-copy';
  /**
   * Describes the placement policy, the order of nodes, and the relations to other services. Absent
   * if all of these have their defaults.
   */
  readonly placement?: string;
  /** The services without which this one does not start. Absent if there are none. */
  readonly needs?: readonly ServiceName[];
  /**
   * Set while the service cannot start, because a reachable node holds one of its resources for
   * another service.
   */
  readonly heldBy?: {readonly node: NodeName; readonly holder: ServiceName | null};
  /** The effective value of the key `parents_down`. Absent if the service has no parents. */
  readonly parentsDown?: 'stop' | 'keep';
  /**
   * Set if the service has `failback = auto`, and is running on a node other than the one it
   * prefers.
   */
  readonly failback?: {
    readonly to: NodeName;
    /** The status of the failback. Null on the nodes that do not run the service. */
    readonly cause: Cause | null;
    /** The time until the move. Null if the move is waiting for anything other than that time. */
    readonly leftMs: number | null;
  };
  readonly nodes: readonly NodeName[];
  /**
   * The nodes of the disaster site, which start the service only on an operator's command. Absent
   * if there are none.
   */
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
  /** The typical time of a takeover from a node that hangs with its power on. */
  readonly usualMs?: number;
  /** Services that would stay down, because a proof or some data is missing. */
  readonly except?: readonly ServiceName[];
  /**
   * The longest wait that the key `damping` would add on this node, either to the fencing of a node
   * or to the takeover of a service. It is included in `worstMs`.
   */
  readonly damping?: {
    readonly delays: 'fencing' | 'takeover';
    readonly of: string;
    readonly leftMs: number;
  };
}

/** The whole cluster, as this node sees it. */
export interface EngineView {
  readonly cluster: string;
  readonly node: NodeName;
  readonly nowMs: number;
  readonly incarnation: number;
  readonly configDigest: string;
  /** The configuration that this node has loaded, if it is not active yet. */
  readonly proposal?: {readonly digest: string; readonly awaited: readonly Awaited[]};
  readonly takeover: TakeoverView;
  /** The nodes that the configuration lets the others fence after a failed stop. */
  readonly fencedIfStuck?: readonly NodeName[];
  readonly nodes: readonly NodeView[];
  readonly media: readonly MediumView[];
  readonly services: readonly ServiceView[];
  /** The current alarms: JEOPARDY, DUAL_ACTIVE, CONFIG_SKEW, PERSIST_FAILED and others. */
  readonly alarms: readonly AlarmView[];
  /** How many received heartbeats were discarded, by reason. */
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
   * The witness, as this node sees it. Absent if none is configured, or if the daemon is too old to
   * report it.
   */
  readonly arbiter?: ArbiterView;
  readonly clusterFrozen: FreezeInfo | null;
  readonly nodeFrozen: FreezeInfo | null;
  /** The active directives about nodes and the cluster. */
  readonly orders?: readonly OrderView[];
  /** True while any peer is in the state `joining`. */
  readonly joining: boolean;
  /** The operator commands that are in progress. The daemon adds those of the other nodes. */
  readonly work?: readonly Work[];
}

/** The state of this node's guard. */
export interface GuardView {
  readonly state: 'holding' | 'failed';
  /** Why the guard has failed. */
  readonly detail: string;
  readonly pid: number | null;
  readonly replacedCount: number;
  /** Why the guard would not reset this node. Null if it would. */
  readonly noReset: string | null;
  /**
   * Why the guard could not reset this node even if the configuration allowed it. Null if it could.
   */
  readonly resetFault: string | null;
  /** Why the guard would stop services after `ha daemon stop --keep`. Null if it would not. */
  readonly keepRisk: string | null;
  readonly last: (GuardNews & {readonly ageMs: number}) | null;
}

/** What this node's guard would do with a service when the lease expires. */
export interface HoldView {
  /** The time until the service's deadline. */
  readonly leftMs: number;
  /**
   * The resources that the guard cannot kill, so that only their normal stop or a reset stops them.
   */
  readonly loose: readonly string[];
  /**
   * Set if the guard would suspend (pause) the service instead of killing it. The value is the
   * longest suspension.
   */
  readonly suspendMs?: number;
  /** Set while the service is suspended. */
  readonly suspended?: true;
}

/** The state of this node's watchdog device. */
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
  /** Why this node cannot send ping requests. Null if it can. */
  readonly fault: string | null;
  readonly targets: readonly {
    readonly address: string;
    readonly answers: boolean;
    /** The time since the last answered request. Null if there is none yet. */
    readonly ageMs: number | null;
  }[];
}

/** The witness, as this node sees it. */
export interface ArbiterView {
  readonly id: string;
  /**
   * `held` means that this node has its lease, `none` that the witness answers but this node has no
   * lease, and `failed` that there is no usable answer.
   */
  readonly state: 'held' | 'none' | 'failed';
  readonly detail: string;
  /** Why etcd accepts no writes although it answers. Absent if writes work. */
  readonly writeFault?: string;
  /** How long our lease is still valid. Null if there is none. */
  readonly leftMs: number | null;
  readonly ttlMs: number;
  /** The time since the last request that the witness answered. Null if there is none. */
  readonly answeredAgeMs: number | null;
  readonly revision: number;
  readonly nodes: readonly {
    readonly node: NodeName;
    readonly lease: 'held' | 'none' | 'marked-out' | 'never-seen';
  }[];
}

/** An active alarm, and how long it has lasted. */
export interface AlarmView extends Alarm<string> {
  readonly ageMs: number;
}

/** A node for which a proposed configuration waits. */
export interface Awaited {
  readonly node: NodeName;
  /**
   * Why the configuration waits for the node:
   * - `files`: the node has not loaded the same files.
   * - `silent`: it is unreachable, but not proven to be off.
   * - `links`: its heartbeats do not arrive, or it receives none, on the new configuration's links.
   * - `storage`: it cannot save the change, or cannot announce it on the shared disks or in etcd.
   * - `answer`: its next heartbeat has not arrived yet.
   */
  readonly why: 'files' | 'silent' | 'links' | 'storage' | 'answer';
}
