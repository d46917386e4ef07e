/**
 * Holds what the engine knows about a service on its own node.
 *
 * - A probe checks whether the service's resources are up.
 * - A plan is a sequence of steps that starts or stops them. A side plan (`sidePlan`) acts on only
 *   some resources, and leaves the service's state unchanged.
 * - A freeze is an operator's maintenance mode.
 * - A standby resource is one that also runs on the nodes where the service is stopped.
 * - A `rid` is the id of a resource, such as `ip#1`.
 */

import type {Verdict} from '../judge/types.ts';
import type {MonitorAction, ServiceConfig} from '../config/types.ts';
import type {Grounds} from '../failover/grounds.ts';
import type {PlanProgress, ServiceProbe} from '../failover/types.ts';
import type {ServiceActor} from '../fsm/service-machine.ts';
import type {ServiceClaim} from '../heartbeat/types.ts';
import type {ResourceId, NodeName} from '../base/common/ids.ts';
import type {Reach} from '../base/common/reach.ts';
import type {ServiceState, Cause} from '../base/common/words.ts';
import type {FailbackRuntime} from './failback.ts';
import type {LeftoverKind} from './ports.ts';
import type {TrackingRuntime} from './tracking.ts';
import type {ReadyRuntime} from './readiness.ts';
import type {FreezeInfo} from './saved-state.ts';
import type {CopiesRuntime} from './copies.ts';
import type {Replica} from './replica.ts';
import type {LeaseHold} from './lease-hold.ts';
import type {Announcement} from './announcement.ts';
import type {Holders} from './holders.ts';
import type {PendingStart} from './pending-start.ts';
import type {ProbeSchedule} from './probe-schedule.ts';
import type {Reprobe} from './reprobe.ts';
import type {Inventory} from './inventory.ts';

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
  readonly copies: CopiesRuntime;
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
   * True if the service was ever managed by release 0.3, on any node. This changes the default of
   * the key `parents_down`.
   */
  isOf03: boolean;
  /** When to re-evaluate the service's dependencies on its parents or children. */
  relativesDueMs?: number;
  /** When this node last took the service over. The key `damping` delays the next takeover. */
  takenOverAtMs: number | null;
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
  /**
   * Our last report about the service, as the heartbeats carry it.
   * Null if there is none yet.
   */
  lastReport: ServiceClaim | null;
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

/** What the health checks of a resource have found since it was last stopped or restarted. */
export interface HealthCheckState {
  /** When the last result arrived. */
  readonly atMs: number;
  /** The number of failed checks in a row. */
  readonly failures: number;
  readonly wasUp: boolean;
  /** Set if the next check is due before its interval has passed. */
  readonly againMs?: number;
  /** Set if the last check failed although the resource's program is running. */
  readonly isAiling?: true;
  /** True while a slow check is still running. */
  readonly isPending?: boolean;
}

/** A program that is running but fails its health check. */
export interface Ailing {
  /** When a start or restart last left the program in this condition. Null if none was tried. */
  triedMs: number | null;
  /** True if the program has not passed a check since the service was started here. */
  isFromStart: boolean;
  /**
   * Until this time, the other nodes are asked to check again whether they could take the service.
   */
  asksUntilMs: number;
}

/** The recent restarts of one resource. */
export interface Restarts {
  readonly count: number;
  /** When the last restart began. */
  readonly atMs: number;
  /**
   * False if these were only the initial starts of a standby resource, and not caused by a failure.
   */
  readonly hasFailed: boolean;
  /** Since when the checks have found the resource up. Absent until one does. */
  readonly wellSinceMs?: number | undefined;
}

/** The start or stop that is in progress. */
export interface RunningPlan {
  readonly id: string;
  readonly kind: 'start' | 'stop';
  readonly startedMs: number;
  readonly budgetMs: number;
  /** True if only failed resources are restarted. The state then stays STARTED. */
  readonly repair: boolean;
  /** True if the action was cancelled, and what it has changed is being undone. */
  readonly aborted: boolean;
  /**
   * Set for a stop that is held back until the dependent services have stopped. Such a stop has no
   * `id` yet.
   */
  readonly awaitsDependents?: true;
}

/**
 * A side plan: a start or stop of the resources `rids` that leaves the service's state unchanged.
 */
export interface SidePlan extends RunningPlan {
  /**
   * What the plan is for:
   * - `standby`: to start or stop standby resources.
   * - `part`: to start or stop selected resources, usually on an operator's command.
   * - `rest`: to put local replicas into their passive role by running their stop action.
   * - `claim`: to give a CARP address the priority of an active node, after the address has become
   *   master here by itself.
   * - `resume`: to add the IP addresses again when a suspended service continues.
   * - `address`: to restore an IP address that another program has removed.
   */
  readonly purpose: 'standby' | 'part' | 'rest' | 'claim' | 'resume' | 'address';
  readonly rids: readonly ResourceId[];
  /** The operator's command that is waiting for this action to finish. */
  readonly order: {readonly id: number; readonly actor: string} | null;
  /** `start` if this stop is the first half of a restart. Otherwise null. */
  readonly next: 'start' | null;
}

/**
 * What a probe has found wrong with a resource:
 * - `broken`: it has failed, although the service runs here.
 * - `unknown`: its state could not be determined.
 * - `impaired`: it works, but is degraded.
 * - `stray`: it is up, although the service does not run here.
 */
export type FaultKind = 'broken' | 'unknown' | 'impaired' | 'stray';

/** A fault of one resource. */
export interface ResourceFault {
  readonly rid: ResourceId;
  readonly kind: FaultKind;
  readonly detail: string;
  /** The command with which an operator can remove a resource that should not be up here. */
  readonly removal?: string;
  /** When a probe first found the fault. */
  readonly sinceMs: number;
  /** How many probes in a row have found the fault. */
  readonly probeCount: number;
  /** How serious the fault is. `note` means that it may go away by itself. */
  readonly severity: 'note' | 'warning' | 'critical';
}

/**
 * Whether clients can reach the service on this node, and what the other nodes report about this.
 */
export interface ReachRuntime {
  /** Whether clients can reach the service here, as this node reports it to the others. */
  reported: Reach;
  /** Why clients cannot reach this node, as text. Empty if there is no fault. */
  detail: string;
  /**
   * True if clients cannot reach this node at this moment, for any reason. It becomes false as soon
   * as the connection returns, whereas `reported` can stay `unreachable` for some time after that.
   */
  isUnreachableNow: boolean;
  /**
   * True if clients cannot reach this node specifically because a network interface has failed, as
   * opposed to unanswered pings, for example.
   */
  isInterfaceDown: boolean;
  /** When this node began to report `unreachable`. Null if it does not report that. */
  sinceMs: number | null;
  /**
   * The number of recent failures of the interfaces that clients use. Each failure doubles the time
   * for which a recovered interface must stay up before it is trusted again.
   */
  losses: number;
  /** When an interface last failed. `backMs` is when it last recovered. */
  lostMs: number;
  backMs: number;
  /**
   * What each peer reports about whether clients can reach that peer. `sinceMs` is when
   * the peer first reported this value, and `atMs` is when its latest report arrived.
   */
  readonly heard: Map<NodeName, {word: Reach; sinceMs: number; atMs: number}>;
  /**
   * How often the service was moved, by any node, because clients could not reach it. Each move
   * doubles the wait before the next one.
   */
  moves: number;
  /** When the last such move happened. */
  movedMs: number;
  /** True while the service is leaving this node because clients cannot reach it here. */
  isMovingAway: boolean;
  /**
   * `waiting`: why the service stays here although clients cannot reach it. `dueMs`: when to check
   * this again, even if no event arrives.
   */
  waiting: Cause | null;
  dueMs: number | null;
}

/** How many starts in a row have failed here. */
export interface Failures {
  readonly count: number;
  /**
   * How many of these failed starts were followed by a pause instead of an immediate retry. Used
   * for the backoff: each pause is twice as long as the one before, up to a limit.
   */
  readonly pauses: number;
  /** When the start is repeated. Null if an operator must act first. */
  readonly nextMs: number | null;
}

/** The failed and refused starts on this node, and the time of the next retry. */
export interface RetryRuntime {
  failures: Failures | null;
  /** What prevented the last start. Null if nothing is known. */
  obstacle: Obstacle | null;
  /**
   * Set when the service fails on this node. It is cleared when it expires, or when something shows
   * that the cause is gone: a successful start, an operator's command, or a passed check (see
   * `FailureMark`).
   */
  failureMark: FailureMark | null;
  /** Set in the state STOP_FAILED. */
  stop: FailedStop | null;
  /** A start that has just failed. Reset to null once the failure has been recorded. */
  lastActionResult: FailedStartResult | null;
  /**
   * True if this node has lost the reservation of the service's disks to another node, and has
   * stopped the service for that reason. The start is then not retried automatically.
   */
  hasLostDisks: boolean;
  /**
   * How many other nodes were known to be off at the last start or obstacle check. If the number
   * grows, the start is retried at once, because the node that is now off may have been holding a
   * resource.
   */
  offCount: number;
}

/** Remembers that the service has failed on this node, and that the cause may still be present. */
export interface FailureMark {
  readonly detail: string;
  readonly sinceMs: number;
  /**
   * True if this node's regular checks are known to detect the fault. Only then does a check that
   * passes show that the fault is gone, and clear the mark.
   */
  readonly isDetectedByChecks: boolean;
  /**
   * True for a failure such as a crash or a failed start. False if a program kept running and only
   * failed its health check, which may have a cause outside this node. This is not saved for the
   * next daemon.
   */
  readonly isHardFailure?: boolean;
  /** The node that has run the service since then, and on which the health check has failed too. */
  readonly sharedWith?: NodeName;
}

/** A stop that has failed, and when it is repeated. */
export interface FailedStop {
  /** The node to which the service was being moved. */
  readonly successor: NodeName | null;
  readonly isRestart: boolean;
  tries: number;
  /** When the stop is repeated. Null until the first probe after an attempt. */
  nextMs: number | null;
  /**
   * The lowest number of resources that any probe has found not to be down. When it decreases,
   * `isDue` is set, and the stop is repeated at once.
   */
  left: number | null;
  isDue: boolean;
}

/** The result of a failed start. */
export interface FailedStartResult {
  readonly beganMs: number;
  /**
   * The resources that refused the start before anything was changed. Empty if something was
   * changed.
   */
  readonly refusedBy: readonly ResourceId[];
}

/** What prevents the start, as reported by the resources that refused it. */
export interface Obstacle {
  readonly refusedBy: readonly ResourceId[];
  /** What the resources last reported about the obstacle, as text. */
  readonly detail: string;
  readonly sinceMs: number;
  /** How many starts in a row were refused. */
  readonly refusals: number;
  /** True if any check since the refused start has found the obstacle. */
  readonly wasDetected: boolean;
  /** True if the last check found no obstacle. */
  readonly isGone: boolean;
  /** True from when a check of the obstacle is due until its result arrives. */
  readonly isCheckPending: boolean;
  readonly nextCheckMs: number;
  /**
   * A copy of the service's `probeAtMs`, taken when the last obstacle check began. If the two
   * differ, the service has been probed since then, and another check is due.
   */
  readonly probeAtMs: number | null;
}

/** An action that the previous daemon began, and whose processes may still run. */
export interface LeftoverRuntime {
  readonly kind: LeftoverKind;
  /**
   * `ending`: the daemon is terminating the action. `lingers`: the action cannot be terminated, or
   * its processes cannot be found.
   */
  readonly state: 'ending' | 'lingers';
  readonly detail: string;
}
