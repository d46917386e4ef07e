/**
 * Holds what the engine knows about a service on its own node.
 *
 * A probe checks whether the service's resources are up. A plan is a sequence of steps that starts
 * or stops them. A freeze is an operator's maintenance mode.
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
import type {StartOrder} from './start-order.ts';
import type {ProbeSchedule} from './probe-schedule.ts';
import type {Reprobe} from './reprobe.ts';
import type {Inventory} from './inventory.ts';

/** The settings that a renamed service keeps on this host until it is down. */
export interface StartedAs extends Pick<ServiceConfig, 'name' | 'triggers'> {
  /** Always empty. Release 0.3 stored the resources here whose settings depend on the name. */
  readonly resources: ServiceConfig['resources'];
}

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
  index: number;
  hash: number;
  /** Set while the service runs on this host under a former name (host-names.ts). */
  startedAs: StartedAs | null;
  readonly inventory: Inventory;
  actor: ServiceActor;
  readonly state: ServiceState;
  sinceMs: number;
  cause: Cause;
  /**
   * `epoch` grows with each start of the service on any node. This is the highest value that this
   * node knows. `owner` is true if the start with this epoch happened on this node. Only
   * ownership/epoch.ts changes these two, `state` and `freeze`.
   */
  readonly epoch: number;
  readonly owner: boolean;
  readonly lease: LeaseHold;
  waiting: Cause | null;
  waitUntilMs: number | null;
  /**
   * The last verdict on whether a takeover from each peer is safe, for the journal and `ha
   * explain`.
   */
  readonly verdicts: Map<NodeName, {readonly verdict: Verdict; readonly atMs: number}>;
  readonly freeze: FreezeInfo | null;
  failed: 'start' | 'stop' | null;
  /** Only failed-start.ts and retry.ts in engine/service change this field. */
  readonly retry: Readonly<RetryRuntime>;
  lastAction: 'started' | 'stopped' | null;
  bootId: string;
  plan: RunningPlan | null;
  /**
   * A start or stop that the previous daemon began and did not complete. `untilMs` is the time
   * until which its scripts could still be running.
   */
  interrupted: {
    readonly kind: 'start' | 'stop';
    readonly untilMs: number;
    /** True if its scripts did not end by themselves, but were killed by this daemon. */
    readonly isCut: boolean;
  } | null;
  /**
   * An action of the previous daemon whose processes may still run. Until they have ended, the
   * service is not probed.
   */
  leftover: LeftoverRuntime | null;
  /** A running action for only some resources, which does not change the state of the service. */
  side: SidePlan | null;
  /**
   * The attempts to repair the local replicas while this node is passive: how many there were, and
   * when the next one is allowed.
   */
  rest: {readonly tries: number; readonly nextMs: number} | null;
  /** When a local replica was first found disconnected. Null if none is disconnected. */
  severedMs: number | null;
  readonly replica: Replica;
  readonly copies: CopiesRuntime;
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
  readonly held: Set<ResourceId>;
  /** True if the stop in progress also stops the standby resources. */
  stopAll: boolean;
  planCount: number;
  /**
   * The proof and other evidence behind the last decision to start. Empty if there was none yet.
   */
  startGrounds: Grounds;
  progress: PlanProgress | null;
  probe: ServiceProbe | null;
  probeAtMs: number | null;
  readonly probes: ProbeSchedule;
  readonly checks: Map<ResourceId, Checked>;
  /** The faults that the last probes have found. */
  faults: readonly ResourceFault[];
  readonly reprobe: Reprobe;
  /** Only engine/placement/reach.ts changes this field. */
  readonly reach: Readonly<ReachRuntime>;
  readonly tracking: TrackingRuntime;
  readonly ready: ReadyRuntime;
  /** Only engine/service/failback.ts changes this field. */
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
  byHand: boolean;
  /**
   * The second action in `monitor_action`. It runs if the first action tried to stop the service
   * and failed.
   */
  fallback: MonitorAction | null;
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
  readonly ordered: StartOrder;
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
  dual: boolean;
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
  dirty: boolean;
  /**
   * The data of the service as it was last saved, as text. If the current data differs, it is saved
   * again.
   */
  persisted: string;
  /**
   * Our last report about the service, with its contribution to the checksum of all our reports.
   * Null if there is none yet.
   */
  sent: ServiceClaim | null;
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
export interface Checked {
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
   * Set for a stop that has not begun, because it waits for the dependent services to stop. Such a
   * stop has no `id` yet.
   */
  readonly isHeld?: true;
}

/** An action for some resources, which does not change the state of the service. */
export interface SidePlan extends RunningPlan {
  readonly purpose: 'standby' | 'part' | 'rest' | 'claim' | 'resume' | 'address';
  readonly rids: readonly ResourceId[];
  /** The operator's command that is waiting for this action to finish. */
  readonly order: {readonly id: number; readonly actor: string} | null;
  /** `start` if this stop is the first half of a restart. Otherwise null. */
  readonly next: 'start' | null;
}

export type FaultKind = 'broken' | 'unknown' | 'impaired' | 'stray';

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
  word: Reach;
  /** Why clients cannot reach this node, as text. Empty if there is no fault. */
  detail: string;
  /**
   * True if clients cannot reach this node at this moment. It becomes false as soon as the
   * connection returns. The report to the other nodes (`word`) can stay `unreachable` for some time
   * after that.
   */
  isOut: boolean;
  /** True if clients cannot reach this node because of a fault of a network interface. */
  isCut: boolean;
  /** When this node began to report `unreachable`. Null if it does not report that. */
  sinceMs: number | null;
  /**
   * The number of recent failures of the interfaces that clients use. Each failure doubles the time
   * for which a recovered interface must stay up before it is trusted again.
   */
  losses: number;
  lostMs: number;
  backMs: number;
  /**
   * What each peer reports about whether clients can reach that peer (`word`). `sinceMs` is when
   * the peer first reported this value, and `atMs` is when its latest report arrived.
   */
  readonly heard: Map<NodeName, {word: Reach; sinceMs: number; atMs: number}>;
  /**
   * How often the service was moved, by any node, because clients could not reach it. Each move
   * doubles the wait before the next one.
   */
  moves: number;
  movedMs: number;
  /** True while the service is being moved away because clients cannot reach it here. */
  isLeft: boolean;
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
   * that the cause is gone: a successful start, an operator's command, or a check that passes after
   * an earlier one has detected the fault (`isSeen`).
   */
  mark: {
    readonly detail: string;
    readonly sinceMs: number;
    readonly isSeen: boolean;
    /**
     * True if the failure was more than a failed health check of a running program. This is not
     * saved for the next daemon.
     */
    readonly hasEnded?: boolean;
    /** The node that has run the service since then, and on which the check has failed too. */
    readonly sharedWith?: NodeName;
  } | null;
  /** Set in the state STOP_FAILED. */
  stop: FailedStop | null;
  /** A start that has just failed. Reset to null once the failure has been recorded. */
  ended: EndedStart | null;
  /** True if the service was stopped because another node has taken its disks. */
  isLost: boolean;
  /**
   * How many other nodes were known to be off at the last start or obstacle check. If the number
   * grows, the start is retried at once, because the node that is now off may have been holding a
   * resource.
   */
  offCount: number;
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
export interface EndedStart {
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
  readonly isSeen: boolean;
  /** True if the last check found no obstacle. */
  readonly isGone: boolean;
  /** True from when a check of the obstacle is due until its result arrives. */
  readonly isAsked: boolean;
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
