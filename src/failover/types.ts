/**
 * Types for starts and stops. A start or stop is a list of steps. Each step has a resource, an
 * action and a time limit. A result is `done`, `failed` or `unknown`, and `unknown` never counts as
 * a success.
 */

import type {DataPosition} from '../replica/position.ts';
import type {KeptCopy} from '../base/common/overwrite.ts';
import type {ReplicationRecord, SyncSet} from '../replica/record.ts';
import type {ResourceConfig, ServiceConfig} from '../config/types.ts';
import type {ProbeState, ResourceState} from '../base/common/words.ts';
import type {Client} from '../base/common/clients.ts';
import type {KillTarget} from '../base/common/kill-target.ts';
import type {Hint} from '../base/common/hint.ts';
import type {NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import type {Grounds} from './grounds.ts';
import type {OutcomeCode} from './outcome-codes.ts';
import type {Readiness} from '../base/common/readiness.ts';

/** `SERVICE/EPOCH/KIND/COUNT`. It is unique until the daemon is restarted. */
export type PlanId = string;

export interface PlanStep {
  readonly rid: ResourceId;
  readonly action: 'start' | 'stop';
  /** The action's timeout, ms. */
  readonly deadlineMs: number;
  readonly probeMs: number;
  readonly optional: boolean;
  /**
   * The group of the step. All steps with the same number run at the same time. The group with the
   * lowest number comes first.
   */
  readonly stage: number;
  /**
   * True for a standby resource, which stays up even on a node that does not run the service. If
   * the start of the service fails, the rollback therefore does not stop this resource.
   */
  readonly standby: boolean;
  /**
   * True if the resource gets its stop even if its probe says "down": this node has started or
   * adopted it, and a program that does not answer may still run. In a repair, that stop comes
   * before the start.
   */
  readonly owesStop: boolean;
  /** Set in a start if another service holds the resource too, so that no rollback stops it. */
  readonly isShared?: true;
  /** Set if it has failed by not answering. It is not asked again, and its stop is cut short. */
  readonly hangs?: true;
  /** Set if its check has failed in another way. If it now gives no answer, it hangs as well. */
  readonly mayHang?: true;
  /** Set if its start counts as done even if it is `ailing` afterwards. */
  readonly endures?: true;
  /**
   * Conditions for a start. They are checked when the step begins. If one is not fulfilled, the
   * step fails and does not wait.
   */
  readonly requires: readonly StepCondition[];
}

/**
 * A condition for starting a step: the resource `rid` must be in one of `states`. A probe checks
 * this, with a time limit of `probeMs`.
 */
export interface StepCondition {
  readonly rid: ResourceId;
  readonly states: readonly string[];
  readonly probeMs: number;
}

export interface ActionPlan extends Grounds {
  readonly id: PlanId;
  readonly service: ServiceName;
  readonly kind: 'start' | 'stop';
  readonly epoch: number;
  /** The steps in their order. If a start is undone, the resources are stopped in reverse order. */
  readonly steps: readonly PlanStep[];
  /**
   * Steps for the resources that this start does not include. They are only used for a rollback,
   * which stops all resources of the service.
   */
  readonly others: readonly PlanStep[];
  /** For a restart: the stops that come before its first step, in their order. */
  readonly stopsFirst?: readonly PlanStep[];
  /**
   * False if the action only restarts the failed resources of a running service. Otherwise true.
   */
  readonly whole: boolean;
  /**
   * True if the action applies to only some resources and leaves the service's state unchanged.
   * Resources that were already up stay up, even if a start fails.
   */
  readonly within: boolean;
  /**
   * The longest time that the action can take, ms. This includes the time to undo a failed start.
   * The status shows this limit, and so does a command with `--wait`.
   */
  readonly budgetMs: number;
}

/** What a fence device reports about its node. Any answer except on or off is `unknown`. */
export type PowerState = 'on' | 'off' | 'unknown';

export interface PowerReport {
  readonly state: PowerState;
  /** What the program did: its exit code and its last line, without secrets. */
  readonly detail?: string;
  /** Set if the device did not answer in time. */
  readonly isLate?: true;
}

/** The result of an attempt to switch a node off. */
export interface FenceReport {
  /** True only if it was verified that the node is off. False proves nothing. */
  readonly off: boolean;
  /**
   * The level of the fence device that switched the node off, or null if no device succeeded. A
   * node's devices are tried in the order of their levels.
   */
  readonly level: number | null;
  /** One message per attempt: agent, exit code, last line of output. It contains no secrets. */
  readonly detail: string;
  /** What a device said before any `off` was sent. Absent if none was asked, or none knew. */
  readonly before?: 'on' | 'off';
  /** The node was off at some moment after so many ms of the attempt. Absent: 0. */
  readonly offAfterMs?: number;
  readonly durationMs: number;
}

export type StepKind = 'done' | 'failed' | 'unknown';

export interface StepOutcome {
  readonly kind: StepKind;
  /** Why it ended so. Absent if `kind` says it all, or if only `detail` can. */
  readonly code?: OutcomeCode;
  /** A message with details such as the exit code, signal, timeout or last line of output. */
  readonly detail: string;
  /** A short text about a failure for the log. `detail` has more information. */
  readonly brief?: string;
  readonly durationMs: number;
  /**
   * True if the action changed nothing, for example because a program is missing. Then there is
   * nothing to undo.
   */
  readonly untouched?: boolean;
  /** True if a process of the action could not be ended. The resource's state is then unknown. */
  readonly lingering?: boolean;
  /** The id of its process group. Without it, no later probe of this daemon counts. */
  readonly stuckGroup?: number;
  /** The result of the probe after the action. Absent if there was none. */
  readonly seen?: ProbeOutcome;
}

/**
 * The result of a start or stop. `clean` is false if a resource may still be running although it
 * should be stopped, for example after a failed start.
 */
export interface PlanOutcome {
  readonly kind: StepKind;
  readonly clean: boolean;
  readonly detail: string;
  readonly durationMs: number;
  /**
   * The resources that refused to start because of an obstacle, such as an address that another
   * machine uses. This field is set only if the rest of the failed start was rolled back
   * completely.
   */
  readonly refusedBy?: readonly ResourceId[];
  /** True for a failed start that changed nothing. Absent if it may have changed something. */
  readonly untouched?: true;
  /** Set if the start has failed only because a standby has to wait for its primary. */
  readonly awaitsPrimary?: true;
}

/** The current step of a running action, for `ha status` and `ha events -f`. */
export interface PlanProgress {
  readonly plan: PlanId;
  readonly service: ServiceName;
  readonly rid: ResourceId;
  /** `undo` is a stop that undoes a failed start. */
  readonly action: 'start' | 'stop' | 'undo';
  /** The number of the step, from 1. */
  readonly step: number;
  readonly steps: number;
  /**
   * `working`: the driver describes in `detail` how far a long action has come. `settling`: the
   * action has reported success, but the probe does not confirm it yet.
   */
  readonly phase: 'begin' | 'working' | 'settling' | StepKind;
  readonly detail: string;
  readonly durationMs: number;
  /** The result of the probe at the end of the step. */
  readonly seen?: ProbeOutcome;
}

export interface ProbeOutcome {
  readonly state: ResourceState;
  /** Why it is in this state. Absent if `state` says it all, or if only `detail` can. */
  readonly code?: OutcomeCode;
  /** False if the resource can not be probed. The state is then `unknown`. */
  readonly verifiable: boolean;
  /**
   * True if the resource reports that it has failed. Its state is then `unknown` instead of `down`,
   * because parts of it may still be running. Such a resource must be stopped before it is started
   * again.
   */
  readonly broken?: true;
  /** True if the resource is `broken` and cannot recover by itself, so that waiting is useless. */
  readonly needsRestart?: true;
  /** True if its check fails or times out although its program runs. The state is not `up`. */
  readonly ailing?: true;
  /** True if its processes are frozen, so that no check has run. The state is `unknown`. */
  readonly frozen?: true;
  /**
   * True if the check has timed out, and the program is to blame. The state is `unknown`. The
   * engine adds `broken` when that is a failure.
   */
  readonly late?: true;
  /**
   * True if the driver knows that the program answers nobody, and its time to do so is running. The
   * next check follows at once.
   */
  readonly silent?: true;
  /**
   * Set if the resource still belongs to another cluster manager, so that ha only watches it. The
   * state is `unknown`, but that is no fault. It is `unmanaged` if that manager does not act
   * either, or if the primary is lost.
   */
  readonly watched?: 'managed' | 'unmanaged';
  /** True if a check that has timed out has spent its time in a queue of ours. */
  readonly waited?: true;
  /**
   * True if this node does not have the program that probes the resource. The state is then
   * `unknown`.
   */
  readonly missing?: true;
  /**
   * True if the resource exists but does not work correctly, for example a file system that became
   * read-only. The state is `unknown`, because the resource may still be in use. Before a repair,
   * everything that uses the resource must be stopped.
   */
  readonly unfit?: true;
  /**
   * True if the state is `down`, but the program may still run: it has processes left, or we have
   * not held them. Only a stop that succeeds can then confirm its end.
   */
  readonly unproven?: true;
  /** True if one of its processes hangs in the kernel. The state is then `unknown`. */
  readonly lingering?: true;
  /** True if parts were added to the resource since its start, such as launchers. */
  readonly unfinished?: true;
  /** True if the resource is up, but an operator should check it. `detail` says why. */
  readonly impaired?: true;
  /**
   * Set if the resource is up, but a new client is not served, and says why. The engine reports
   * this as an outage (NOT_SERVING). It neither restarts nor moves the service, because that would
   * not remove the cause, such as exhausted connections.
   */
  readonly unserved?: string;
  /**
   * True if the resource is down, but lacks the setup that it needs while another node runs the
   * service. For example, a replica is not receiving the changes from the active node. Running the
   * resource's stop action performs that setup.
   */
  readonly adrift?: true;
  /**
   * True if the resource serves clients by an election, and not by a start, such as a CARP master.
   * It counts as up only if the rest of the service is up. Its start then interrupts nothing.
   */
  readonly elected?: true;
  /**
   * True if the resource is down, and its replica is not connected to any other node. If the
   * service is running elsewhere, the replica misses writes. The stop action then marks the replica
   * as outdated, so that the service is not started on old data.
   */
  readonly severed?: true;
  /**
   * True if the resource is up, and no other node has a copy of all its data. Then no other node
   * may take over.
   */
  readonly behind?: true;
  /** The opposite, said by a script that keeps copies. If it says neither, its last word holds. */
  readonly shared?: true;
  /** In place of these two, from a writer that can name its copies: see replication-record.ts. */
  readonly quorum?: SyncSet;
  /**
   * From a primary: how far its confirmed writes reach. With synchronous replication, every replica
   * that could be promoted without `--force` has the data up to here on its disk. The probe that
   * confirms a stop may report the final position.
   */
  readonly confirmed?: DataPosition;
  /** The old data that this resource has set aside on this node instead of overwriting it. */
  readonly kept?: readonly KeptCopy[];
  /** True for a primary without persistence, which is empty after a restart. */
  readonly volatile?: true;
  /** What it would use after a restart, such as a new program. */
  readonly pendingRestart?: string;
  /** The role in which a promotable instance runs. */
  readonly role?: 'primary' | 'standby';
  /** What such an instance has measured. The texts say why. */
  readonly replica?: {
    readonly lagBytes?: number;
    readonly lagMs?: number;
    readonly commitsWait?: string;
    /** Set with `commitsWait` if only a standby or a change of the configuration ends the wait. */
    readonly lacksStandby?: true;
    readonly archive?: {readonly lagBytes: number; readonly hasGap: boolean};
    /** It works, but an operator should look at it. */
    readonly warning?: string;
  };
  readonly detail: string;
  /**
   * The command that removes an address. An operator needs this command if the address is still up
   * on a node that does not run the service.
   */
  readonly removal?: string;
  /**
   * True if another node has taken the resource, or could take it. The service must then be stopped
   * here, and not restarted.
   */
  readonly lost?: boolean;
}

/** A check that has timed out on a busy machine, and is being repeated. */
export interface OverdueCheck {
  readonly service: ServiceName;
  readonly rid: ResourceId;
  readonly detail: string;
}

/** The result of probing a service, with the results of its resources. */
export interface ServiceProbe {
  /**
   * `up`: all required resources are up. `down`: all resources are down, including optional ones.
   * `unknown`: all other cases.
   */
  readonly state: ProbeState;
  /** True if some resources are up and some are down. */
  readonly partial: boolean;
  readonly verifiable: boolean;
  readonly resources: readonly ResourceProbe[];
  /** Set if it is only a part, from a `Round`. Lists the resources whose checks still run. */
  readonly pending?: readonly ResourceId[];
}

/** The regular checks of some resources. The result does not wait long for those not `awaited`. */
export interface Round {
  readonly rids: readonly ResourceId[];
  readonly awaited: readonly ResourceId[];
}

export interface ProbeRequest extends Grounds {
  readonly round?: Round;
}

export interface ResourceProbe extends ProbeOutcome {
  readonly rid: ResourceId;
  /** True if the resource is only shown, and does not matter for the state of the service. */
  readonly neutral?: true;
}

/** The data that a driver gets for every call. */
export interface DriverContext extends Grounds {
  readonly service: ServiceConfig;
  readonly epoch: number;
  /** Time limit of this call, ms. */
  readonly deadlineMs: number;
  /** Fires when the action is cancelled, the call times out or the daemon shuts down. */
  readonly signal: AbortSignal;
  /** Set if the process of the resource was seen to be only a client. */
  readonly client?: Client;
  /** Writes a line to the service's log. The line length is limited. */
  readonly log: (line: string) => void;
  /** Offered to the last step of a start whose commits would wait for the former primary. */
  readonly requestRecord?: RequestRecord;
  /** Tells the status how far a long start or stop has come. An empty text withdraws the report. */
  readonly report?: (detail: string) => void;
}

/**
 * Requests a replication record without the former primary. A driver may call this once, AFTER its
 * promotion has succeeded. `done` gets the record, by which the driver may confirm commits from
 * then on, or null if the record does not count in time.
 */
export type RequestRecord = (done: (record: ReplicationRecord | null) => void) => void;

/** The data that a driver gets when it is asked whether its resource could start. */
export interface ReadyContext extends DriverContext {
  /**
   * True if the question is about a start after another node has stopped the service or is out.
   * What that node holds, such as an address or a reservation, is then no obstacle.
   */
  readonly isElsewhere: boolean;
  /** Set if a planned move waits for the answer. What was read earlier does not count then. */
  readonly isForMove?: true;
}

/** A start on this node is likely. It may never come. */
export interface Expectation {
  /** For how long this holds unless it is repeated, ms. */
  readonly forMs: number;
  /** The living node that has the service, and is about to hand it over. */
  readonly holder?: NodeName;
}

/**
 * A request to run the configured commands of a service before (`pre`) or after (`post`) its start
 * or stop.
 */
export interface TriggerCall {
  readonly action: 'start' | 'stop';
  readonly side: 'pre' | 'post';
  readonly context: DriverContext;
}

/**
 * Starts, stops and probes one type of resource. A driver never throws an error. If a result is not
 * certain, it returns `unknown`.
 */
export interface Driver<Config extends ResourceConfig = ResourceConfig> {
  readonly type: Config['type'];
  /**
   * True if it is harmless to start the resource when it is already up. The probe before a start
   * may then be skipped if the last regular probe found the resource down. Set this in drivers
   * whose probe is expensive, for example because it runs a program.
   */
  readonly startsAgain?: boolean;
  /** Returns one line for the status tree, as in OpenSVC. */
  label(resource: Config): string;
  /**
   * Returns the commands for `--dry-run`. Uses only the configuration, so the commands may not be
   * exact.
   */
  describe(resource: Config, action: 'start' | 'stop'): readonly string[];
  /**
   * Returns the exact commands for `--dry-run`, if they depend on the current state of the host.
   * Changes nothing. Absent if `describe` already returns the exact commands.
   */
  foresee?(
    resource: Config,
    action: 'start' | 'stop',
    context: DriverContext,
  ): Promise<readonly string[]>;
  /**
   * An optimization, called shortly before a start. The driver can check its start program now, so
   * that the start itself is faster. Must not change anything.
   */
  prepare?(resource: Config): void;
  /** Lets the driver find out now what its start would wait for. Must not change anything. */
  expect?(resource: Config, expectation: Expectation): void;
  probe(resource: Config, context: DriverContext): Promise<ProbeOutcome>;
  /**
   * Called for an event of the operating system (`hint`), such as a lost connection. Returns true
   * if the event may affect this resource, which is then probed again. Must not block.
   */
  heed?(resource: Config, hint: Hint): boolean;
  /**
   * Says whether the resource could start on this node, and with which data. It is asked again and
   * again while the service does not run here, so it must be cheap, and must change nothing.
   */
  ready(resource: Config, context: ReadyContext): Promise<Readiness>;
  /**
   * Returns how the guard can end the resource as it is now, also before and during its start.
   * Changes nothing. Without this function, only the resource's own stop or a reset ends it.
   */
  killTarget?(resource: Config, context: DriverContext): Promise<KillTarget>;
  start(resource: Config, context: DriverContext): Promise<StepOutcome>;
  stop(resource: Config, context: DriverContext): Promise<StepOutcome>;
  /**
   * Ends the processes that the resource still has after its stop: SIGTERM, and SIGKILL after
   * `graceMs`. The code is `nothing-to-do` if there were none.
   */
  clear?(resource: Config, context: DriverContext, graceMs: number): Promise<StepOutcome>;
  /** The processes that its manager names, for a type with the trait `namesProcesses`. */
  pids?(resource: Config, context: DriverContext): Promise<readonly number[]>;
}
