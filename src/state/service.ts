/**
 * Defines `ServiceRuntime`, which holds what the engine knows about one service on its own node.
 *
 * The comments use these terms:
 * - A *probe* checks whether the service's resources are up.
 * - A *plan* is a sequence of steps that starts or stops them. A *side plan* acts on only some
 *   resources, and leaves the service's state unchanged.
 * - A *freeze* is an operator's maintenance mode.
 * - A *standby* resource is one that also runs on the nodes where the service is stopped.
 * - A `rid` is the id of a resource, such as `ip#1`.
 * - A *peer* is another node, and a *proof* is the evidence that an unreachable peer no longer runs
 *   the service.
 */

import type {Verdict} from '../judge/types.ts';
import type {MonitorAction, ServiceConfig} from '../config/types.ts';
import type {Grounds} from '../failover/grounds.ts';
import type {PlanProgress, ServiceProbe} from '../failover/types.ts';
import type {ServiceActor} from '../fsm/service-machine.ts';
import type {ServiceReport} from '../heartbeat/types.ts';
import type {ResourceId, NodeName} from '../base/common/ids.ts';
import type {ServiceState, Cause} from '../base/common/words.ts';
import type {FailbackRuntime} from './failback.ts';
import type {TrackingRuntime} from './tracking.ts';
import type {ReadyRuntime} from './readiness.ts';
import type {FreezeInfo} from './saved-state.ts';
import type {ReplicationRuntime} from './replication.ts';
import type {Replica} from '../replica/replica.ts';
import type {LeaseHold} from './lease-hold.ts';
import type {Announcement} from './announcement.ts';
import type {Holders} from './holders.ts';
import type {PendingStart} from './pending-start.ts';
import type {ProbeSchedule} from './probe-schedule.ts';
import type {Reprobe} from './reprobe.ts';
import type {Inventory} from './inventory.ts';
import type {RunningPlan, SidePlan, LeftoverRuntime} from './running-plans.ts';
import type {HealthCheckState, Ailing, Restarts, ResourceFault} from './resource-health.ts';
import type {ReachRuntime} from './client-reach.ts';
import type {RetryRuntime} from './retries.ts';
import type {ReplicationScheme} from '../replica/scheme.ts';

/** The settings that a renamed service keeps on this host until it is down. */
export interface StartedAs extends Pick<ServiceConfig, 'name' | 'triggers'> {
  /** Always empty. Release 0.3 stored the resources here whose settings depend on the name. */
  readonly resources: ServiceConfig['resources'];
}

/** The state of one service on this node. */
export interface ServiceRuntime {
  /** When the outage began, if the service should run but no node runs it. Otherwise null. */
  downSinceMs: number | null;
  /**
   * The service's configuration. Its `nodes` also include removed nodes that may still run the
   * service (`former-nodes.ts`). Its `resources` include those in the `inventory`, with the
   * definitions that they were started with.
   */
  config: ServiceConfig;
  /** The nodes as configured, without removed ones. */
  listed: readonly NodeName[];
  /** The service's position in the engine's list of services. */
  index: number;
  /** The hash of the service's name, which identifies the service in heartbeats. */
  hash: number;
  /** Set while the service runs on this host under a former name (renamed-services.ts). */
  startedAs: StartedAs | null;
  /** The resources that this node has started, with the definitions that it used. */
  readonly inventory: Inventory;
  /** The state machine that determines `state`. */
  actor: ServiceActor;
  readonly state: ServiceState;
  /** When the current state began. `cause` says why. */
  sinceMs: number;
  cause: Cause;
  /**
   * The highest epoch of the service that this node knows. Like a term in Raft, the epoch grows
   * with each start on any node. Only ownership/epoch.ts changes `epoch`, `owner`, `state` and
   * `freeze`.
   */
  readonly epoch: number;
  /** True if the start with this epoch happened on this node. */
  readonly owner: boolean;
  /** How the loss of this node's lease has affected the service. */
  readonly lease: LeaseHold;
  /** What the service is waiting for, or null. `waitUntilMs` is when that is checked again. */
  waiting: Cause | null;
  waitUntilMs: number | null;
  /**
   * The last verdict on whether a takeover from each peer is safe, for the journal and `ha
   * explain`.
   */
  readonly verdicts: Map<NodeName, {readonly verdict: Verdict; readonly atMs: number}>;
  /** Who has frozen the service here, why, and until when. Null if it is not frozen. */
  readonly freeze: FreezeInfo | null;
  /** Which action has failed, if the service is in START_FAILED or STOP_FAILED. */
  failed: 'start' | 'stop' | null;
  /**
   * The failed starts and stops, and when they are repeated. Only failed-start.ts and retry.ts in
   * engine/service change this field.
   */
  readonly retry: Readonly<RetryRuntime>;
  /** The last action that was completed here. `bootId` identifies the boot in which it ran. */
  lastAction: 'started' | 'stopped' | null;
  bootId: string;
  /** The start or stop of the service that is in progress. */
  plan: RunningPlan | null;
  /**
   * A start or stop that the previous daemon began and did not complete. `untilMs` is the time
   * until which its scripts could still be running.
   */
  interrupted: {
    readonly kind: 'start' | 'stop';
    readonly untilMs: number;
    /** True if this daemon had to kill the action's scripts, because they were still running. */
    readonly isCut: boolean;
  } | null;
  /**
   * An action of the previous daemon whose processes may still run. Until they have ended, the
   * service is not probed.
   */
  leftover: LeftoverRuntime | null;
  /** The side plan that is running, such as the restart of one resource by an operator. */
  sidePlan: SidePlan | null;
  /**
   * The backoff for putting the local replicas into their passive role while the service
   * does not run here, for example by reconnecting them. `tries` counts the attempts, and `nextMs`
   * is when the next one is allowed. Null if no replica needs this.
   */
  replicaBackoff: {readonly tries: number; readonly nextMs: number} | null;
  /** When a local replica was first found disconnected. Null if none is disconnected. */
  replicaDisconnectedMs: number | null;
  /** The newest replication record, which names the last primary and its up-to-date replicas. */
  readonly replica: Replica;
  /** What this node and its peers report about their replicas. */
  readonly replication: ReplicationRuntime;
  /** The peers on which the service may still be running. */
  readonly holders: Holders;
  /**
   * True if this node began without a saved state, and has not seen the service run since. The node
   * may then have been reinstalled, and may have forgotten a takeover.
   */
  isUnseen: boolean;
  /**
   * Resources that an operator stopped while the service ran. They stay down until an operator
   * starts them.
   */
  readonly stoppedByOperator: Set<ResourceId>;
  /** True if the stop in progress also stops the standby resources. */
  stopAll: boolean;
  /** Counts the plans that were begun, including side plans. */
  planCount: number;
  /**
   * The proof and other evidence behind the last decision to start. Empty if there was none yet.
   */
  startGrounds: Grounds;
  /** The progress of the running plan. */
  progress: PlanProgress | null;
  /** The result of the last probe. `probeAtMs` is when it arrived. */
  probe: ServiceProbe | null;
  probeAtMs: number | null;
  /** When the next probe is due. */
  readonly probes: ProbeSchedule;
  /** The results of the periodic health checks of each resource. */
  readonly checks: Map<ResourceId, HealthCheckState>;
  /** The faults that the last probes have found. */
  faults: readonly ResourceFault[];
  /** The requests by which the nodes ask each other to probe the service again. */
  readonly reprobe: Reprobe;
  /**
   * Whether clients can reach the service here. Only engine/placement/client-reach.ts changes this
   * field.
   */
  readonly reach: Readonly<ReachRuntime>;
  /** The results of the `[track#N]` checks, which test whether this node is fit for the service. */
  readonly tracking: TrackingRuntime;
  /** Whether each node would be able to take the service over. */
  readonly ready: ReadyRuntime;
  /**
   * The state of the automatic return to a preferred node. Only engine/service/failback.ts changes
   * this field.
   */
  readonly failback: Readonly<FailbackRuntime>;
  /** The recent restarts of each resource on this node, which still count towards the limit. */
  readonly restarts: Map<ResourceId, Restarts>;
  /** The programs that are running here but fail their health checks (engine/service/ailing.ts). */
  readonly ailing: Map<ResourceId, Ailing>;
  /**
   * Tracks the IP addresses that other programs have removed, and the attempts to restore them.
   * Only engine/resources/removed-addresses.ts changes this field.
   */
  removals?: {timesMs: readonly number[]; failed: number; readonly seenUp: Set<ResourceId>};
  /** The other node that ran the service when the standby resources were last checked. */
  activePeer: NodeName | null;
  /**
   * True if the service runs here, but no daemon on this node has started it since the last boot.
   */
  isStartedByHand: boolean;
  /**
   * The second action in `monitor_action`. It runs if the first action tried to stop the service
   * and failed.
   */
  fallback: MonitorAction | null;
  /** Which of our heartbeats first reported the current state. */
  readonly announcement: Announcement;
  /**
   * Describes a switchover away from this node. `handTo` is the target node's position in `nodes`,
   * counted from 1, or 0 if there is no switchover. `handUntilMs` is when this node stops waiting
   * for the target.
   */
  handTo: number;
  handUntilMs: number | null;
  /**
   * Since when this node has been waiting for a preferred node to start the service. Null if it is
   * not waiting.
   */
  deferredMs: number | null;
  /**
   * When a local problem began to prevent the service from starting on this node. Null if there is
   * no such problem.
   */
  unableSinceMs: number | null;
  /** The pending command to start the service on this node. */
  readonly pendingStart: PendingStart;
  /** The freeze to apply after the next successful start. The service then becomes FROZEN_START. */
  freezeAfterStart: FreezeInfo | null;
  /**
   * True if the service should start again, because it was only stopped for lack of a lease or of a
   * parent service that it depends on.
   */
  resumes?: boolean;
  /**
   * When the guard began to stop the service, according to the notes that this daemon found at its
   * start. It is -Infinity if the notes also show the end of that stop.
   */
  guardStopSinceMs?: number;
  /** When to re-evaluate the service's dependencies on its parents or children. */
  relativesDueMs?: number;
  /** When this node last took the service over. The key `damping` delays the next takeover. */
  takenOverAtMs: number | null;
  /** The durations of the last starts here, oldest first, and the median of each peer. */
  readonly startTimes: {ownMs: readonly number[]; readonly peersMs: Map<NodeName, number>};
  /** When a takeover was last exempted from `damping`, because the service was given back. */
  forgivenMs?: number;
  /** True while another node is known to run the service too (split brain). */
  isSplitBrain: boolean;
  /**
   * True if this node was cut off or paused while it ran the service, and has not been in contact
   * with all other nodes since.
   */
  wasAway?: boolean;
  /**
   * True if this node has already raised its epoch in order to win the current split brain
   * (engine/service/seniority.ts).
   */
  hasOutbid?: boolean;
  /** True while the service is queued to be re-evaluated. */
  dirty: boolean;
  /**
   * The data of the service as it was last saved, as text. If the current data differs, it is saved
   * again.
   */
  persisted: string;
  /** Our last report about the service, as the heartbeats carry it. Null if there is none yet. */
  lastReport: ServiceReport | null;
  /** When the service must be re-evaluated, even without an event. */
  dueMs: number;
  /**
   * After a change, the service has priority over unchanged services in the next few heartbeats.
   * This counts down those heartbeats.
   */
  announceLeft: number;
  /**
   * With `orchestrate = start`, the service is started automatically at most once after the daemon
   * has started. True if that start is used up: the service has since run on some node, or an
   * operator has stopped it.
   */
  autostarted: boolean;
}

/** Returns how the service replicates its data, or null if it has no replicas. */
export function schemeOf({replication, config}: ServiceRuntime): ReplicationScheme | null {
  return replication.schemeOf(config);
}
