/**
 * Defines the *effects* of the engine, which are its decisions in the form of data.
 *
 * The engine performs no I/O. The daemon and the simulator both drive it in the same way:
 * 1. They pass one *input*, such as a received packet or a timer tick, together with the time.
 * 2. The engine returns a list of effects. One such call is a *turn*.
 * 3. The caller carries the effects out, and passes each result back as another input.
 *
 * For example, when node2 takes `web` over, one turn returns `record`, `persist-service` and
 * `run-plan`. The daemon writes the first two to disk before it starts `web`, and reports the
 * outcome with the input `plan-result`.
 *
 * The *guard* is the process that suspends or stops services when the node's lease expires. A
 * *plan* is a start or stop, and a *probe* checks whether a service's resources are up. A *slot* is
 * the area of a shared disk to which one node writes its heartbeats. A fencing *level* is the
 * position of a device in the list of a node's fence devices.
 */

import type {WatchdogConfig} from '../config/types.ts';
import type {ActionPlan, Expectation, PlanId, Round} from '../failover/types.ts';
import type {DeadlineMessage} from '../guard/types.ts';
import type {DiskId, LinkId, NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import type {UrlCheck} from '../base/common/check-url.ts';
import type {RunAs} from '../base/common/run-as.ts';
import type {Cause} from '../base/common/words.ts';
import type {NodeFacts, ServiceFacts} from './saved-state.ts';
import type {OwnLink} from '../config/cluster/own-link.ts';
import type {Roles} from '../replica/roles.ts';
import type {ReplicationRecord} from '../replica/record.ts';
import type {Answer} from './commands.ts';

/** One decision of the engine, which the daemon carries out. */
export type Effect =
  /**
   * A record for the journal. It must be on disk BEFORE the later decisions of the same turn are
   * carried out. If the write fails, a start or fencing among these decisions is refused.
   */
  | {readonly type: 'record'; readonly entry: RecordEntry}
  /**
   * Saves what the daemon must know about a service after a restart. This must be on disk before
   * the later decisions of the same turn are carried out. `isUnawaited` marks a write at the end of
   * a turn that only saves a newer confirmed position, on which no decision depends.
   */
  | {
      readonly type: 'persist-service';
      readonly service: ServiceName;
      readonly facts: ServiceFacts;
      readonly isUnawaited?: true;
    }
  | {readonly type: 'persist-node'; readonly facts: NodeFacts}
  | {readonly type: 'send'; readonly link: LinkId; readonly bytes: Uint8Array}
  /**
   * Opens these links in addition to those of the active configuration, and closes any other extra
   * links.
   */
  | {readonly type: 'open-beside'; readonly links: readonly OwnLink[]}
  | {readonly type: 'send-beside'; readonly link: OwnLink; readonly bytes: Uint8Array}
  /** The configuration with this digest may be activated now. The result is the input `reload`. */
  | {readonly type: 'use-config'; readonly digest: string}
  /**
   * A valid heartbeat of `node` came from a new address. Unicast heartbeats now go to that address.
   */
  | {
      readonly type: 'learn-address';
      readonly link: LinkId;
      readonly node: NodeName;
      readonly address: string;
    }
  /**
   * Writes this node's slot on a shared disk. The write is skipped if a newer version of the slot,
   * with a higher `sequence`, has already been written to that disk.
   */
  | {
      readonly type: 'write-slot';
      readonly disk: DiskId;
      readonly bytes: Uint8Array;
      readonly sequence: number;
    }
  /** Reads the slots of the other nodes now, without a write. */
  | {readonly type: 'read-slots'; readonly disk: DiskId}
  | {
      readonly type: 'probe';
      readonly service: ServiceName;
      /** Absent if all resources are probed. */
      readonly round?: Round;
      /** True if `record` names no replica. */
      readonly alone?: boolean;
      /** Says which replicas must have a write before the primary may acknowledge it. */
      readonly record?: ReplicationRecord;
      /** For a promotable service, which node is the primary, or is being promoted or demoted. */
      readonly roles?: Roles;
    }
  | RunCommand
  /**
   * Repeats each scheduled replication transfer to `nodes` that has failed or is late, in
   * preparation for a switchover.
   */
  | {
      readonly type: 'try-transfers';
      readonly service: ServiceName;
      readonly nodes: readonly NodeName[];
    }
  /** Pauses the service's connection poolers. The result is the input `poolers-paused`. */
  | {readonly type: 'pause-poolers'; readonly service: ServiceName; readonly untilMs: number}
  /** Lets the poolers be resumed as soon as no start or stop is in progress. There is no result. */
  | {readonly type: 'release-poolers'; readonly service: ServiceName}
  /** Tells the resources that a start is likely. There is no result. */
  | ({readonly type: 'expect-start'; readonly service: ServiceName} & Expectation)
  /** Asks the resources whether they could start. The result is the input `ready-result`. */
  | {
      readonly type: 'check-ready';
      readonly service: ServiceName;
      /** The resources to ask. Absent for all. */
      readonly only?: readonly ResourceId[];
      /** Set if a switchover waits for the answer. */
      readonly isForMove?: true;
      /**
       * True if a resource that another node currently holds, such as an address, is no obstacle.
       */
      readonly isElsewhere: boolean;
      readonly roles?: Roles;
    }
  /** Transfers a resource of a removed service, together with its processes, to another service. */
  | {
      readonly type: 'adopt';
      readonly from: {readonly service: ServiceName; readonly rid: ResourceId};
      readonly to: {readonly service: ServiceName; readonly rid: ResourceId};
    }
  | {readonly type: 'run-plan'; readonly plan: ActionPlan}
  /** Cancels the running action of the service. A cancelled start of the service is undone. */
  | {readonly type: 'abort-plan'; readonly plan: PlanId; readonly service: ServiceName}
  /** Gives the driver of a running start the replication record by which it may confirm commits. */
  | {
      readonly type: 'give-record';
      readonly plan: PlanId;
      readonly service: ServiceName;
      readonly record: ReplicationRecord;
    }
  /**
   * Asks the daemon to read all queued packets. The result is the input `drained`. This has nothing
   * to do with `ha drain`.
   */
  | {readonly type: 'drain'}
  /**
   * Asks for the input `saved` once the preceding effects of this step are on disk. There is no
   * response if they cannot be written.
   */
  | {readonly type: 'confirm-saved'; readonly service: ServiceName; readonly id: number}
  | {
      readonly type: 'notice';
      readonly level: NoticeLevel;
      readonly service: ServiceName | null;
      readonly cause: Cause;
    }
  /** A line of output for the client that is waiting for the command. */
  | {readonly type: 'progress'; readonly id: number; readonly text: string}
  | {
      readonly type: 'reply';
      readonly id: number;
      readonly answer: Answer;
      /**
       * What to tell the client if the command's journal record could not be written:
       * - absent: that the command has taken effect, but may be lost when the daemon restarts.
       * - `refuse`: that the command was refused.
       * - `same`: the normal response, because nothing depends on the record.
       */
      readonly unrecorded?: 'refuse' | 'same';
    }
  /**
   * Makes the daemon exit, after the other nodes were informed. `code` shows whether a service
   * failed to stop.
   */
  | {readonly type: 'exit'; readonly code: number}
  /** Opens the watchdog, sets its timeout and reads it back. The result is the input `watchdog`. */
  | {readonly type: 'arm-watchdog'; readonly config: WatchdogConfig}
  /**
   * Feeds the watchdog, unless `untilMs` (monotonic clock) has passed. By that time this node must
   * have stopped its services. If it has not, the watchdog must reset it, and a late feed would
   * postpone the reset.
   */
  | {readonly type: 'feed-watchdog'; readonly untilMs: number}
  | {readonly type: 'release-watchdog'}
  /**
   * Moves the guard's deadlines. This effect is carried out before all others, and does not wait
   * for any disk write.
   */
  | {readonly type: 'guard'; readonly order: DeadlineMessage}
  /**
   * Powers `node` off with its fence devices, which are tried one after the other. The result is
   * the input `fence-result`.
   */
  | {
      readonly type: 'fence';
      readonly node: NodeName;
      readonly attempt: number;
      /**
       * Set if the first device has once reported "on" while the node was alive, so that it is
       * trusted to control the right machine.
       */
      readonly known?: true;
      /**
       * If this is set, each try first queries the power state, and sends `off` only after the
       * effect `fence-word` says `go`. At the `trusted` levels, a reported state of "off" is enough
       * for success. The first try omits the query if the device at the level `justOn` has just
       * reported "on", but it still waits for `go`.
       */
      readonly rechecks?: {readonly trusted: readonly number[]; readonly justOn?: number};
    }
  /**
   * Controls a running fencing. `go` answers `fence-ready`, and `stop` aborts the fencing at any
   * time. Like `guard`, this effect does not wait for any disk write.
   */
  | {
      readonly type: 'fence-word';
      readonly node: NodeName;
      readonly attempt: number;
      readonly word: 'go' | 'stop';
    }
  /** Powers a fenced node on. A failure is reported with the input `fence-tried`. */
  | {readonly type: 'switch-on'; readonly node: NodeName; readonly level: number}
  /** Asks one fence device for its `status`. The result is the input `power`. */
  | {
      readonly type: 'look-power';
      readonly node: NodeName;
      readonly attempt: number;
      readonly level: number;
    }
  /** Resets this node now. */
  | {
      readonly type: 'self-fence';
      readonly cause: Cause;
      readonly method: WatchdogConfig['selfFence'];
    };

/**
 * Runs a command that belongs to a service but to none of its resources. The result is the input
 * `command-result`.
 */
export interface RunCommand {
  readonly type: 'run-command';
  readonly service: ServiceName;
  readonly id: number;
  /** The service's epoch, a number that grows with each start, like a term in Raft. */
  readonly epoch: number;
  /** A `[track#N]` check, or a command such as `on_passive`. */
  readonly kind: 'check' | 'role';
  readonly name: string;
  readonly argv: readonly string[];
  /** A URL to check, instead of running `argv`. */
  readonly url?: UrlCheck;
  readonly runAs: RunAs;
  readonly timeoutMs: number;
}

/** One record for the journal. The journal adds its number, date and checksum. */
export interface RecordEntry {
  readonly kind:
    | 'transition'
    | 'verdict'
    | 'judged'
    | 'plan'
    | 'plan-end'
    | 'step'
    | 'command'
    | 'failback'
    | 'fence'
    | 'peer'
    | 'link'
    | 'stall'
    | 'clock'
    | 'clients'
    | 'config'
    | 'daemon'
    | 'alarm';
  readonly service: ServiceName | null;
  readonly node: NodeName;
  /** When the engine created this record, in ms on its monotonic clock. */
  readonly atMs: number;
  readonly cause: Cause;
  /**
   * Further data. The fields depend on `kind`. For example, a `transition` has the fields `from`
   * and `to`.
   */
  readonly data: Readonly<Record<string, unknown>>;
}

/** The severity of a log message. */
export type NoticeLevel = 'info' | 'warning' | 'alarm';
