/**
 * Defines the interface of the engine, the daemon's decision logic: the function `step(engine,
 * input, nowMs)` gets an input and returns decisions (effects). The daemon and the simulator both
 * use this function.
 *
 * `arbiter` is the witness, an etcd server that stores the leases. The guard is the process that
 * suspends or stops services when the node's lease expires.
 */

import type {ArbiterAnswer, ArbiterQuestion} from '../arbitration/arbiter.ts';
import type {WatchdogReport} from '../arbitration/watchdog.ts';
import type {ClusterConfig, WatchdogConfig} from '../config/types.ts';
import type {
  ActionPlan,
  Expectation,
  FenceReport,
  PlanId,
  PlanOutcome,
  PlanProgress,
  PowerReport,
  ServiceProbe,
  Round,
} from '../failover/types.ts';
import type {GuardOrder, GuardReport} from '../guard/types.ts';
import type {DiskId, LinkId, NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import type {NodeLoad} from '../base/common/node-load.ts';
import type {Accepting, AgedCheck, Check, Transfers} from '../base/common/readiness.ts';
import type {UrlCheck} from '../base/common/check-url.ts';
import type {RunAs} from '../base/common/run-as.ts';
import type {Selection} from '../base/common/selection.ts';
import type {Cause} from '../base/common/words.ts';
import type {FreezeInfo, NodeFacts, ServiceFacts} from './saved-state.ts';
import type {DiskAccess} from './medium-trust.ts';
import type {OwnLink} from '../config/cluster/own-link.ts';
import type {Roles} from '../base/common/roles.ts';
import type {Copied, CopyRecord} from '../base/common/copy-record.ts';

/**
 * A command from an operator, another node or a system event. The field `actor` of its input names
 * the sender, for example as `user@tty`.
 */
export type Command =
  | {
      readonly verb: 'start' | 'stop' | 'restart';
      readonly service: ServiceName;
      /** A part of the service. Absent for the whole service. */
      readonly select?: Selection;
      /**
       * For a stop: ignores `stop_requires`, and also stops the standby resources. For a start: the
       * operator accepts the loss of data.
       */
      readonly force?: boolean;
      /**
       * The data loss that the operator was shown and has accepted. It is written to the journal.
       */
      readonly accepted?: string;
    }
  /**
   * A switchover, carried out by the node that runs the service. If `to` is null, the service moves
   * to the best other node. `force` moves it even if that node is not ready.
   */
  | {
      readonly verb: 'switch';
      readonly service: ServiceName;
      readonly to: NodeName | null;
      readonly force?: boolean;
      readonly acceptsLoss?: boolean;
    }
  | {readonly verb: 'takeover'; readonly service: ServiceName}
  | {readonly verb: 'freeze'; readonly scope: Scope; readonly freeze: FreezeInfo; readonly on?: On}
  | {readonly verb: 'unfreeze'; readonly scope: Scope; readonly on?: On}
  | {
      readonly verb: 'freeze-stop' | 'freeze-start';
      /** Only for `freeze-stop`. */
      readonly on?: On;
      readonly service: ServiceName;
      readonly freeze: FreezeInfo;
      /** For a stop: ignores `stop_requires`, and also stops the standby resources. */
      readonly force?: boolean;
    }
  | {readonly verb: 'clear'; readonly service: ServiceName; readonly confirmStopped: boolean}
  | {readonly verb: 'declare'; readonly service: ServiceName; readonly running: boolean}
  | ({readonly verb: 'drain'; readonly freeze: FreezeInfo; readonly on?: On} & Accepting)
  | {readonly verb: 'undrain'; readonly on?: On}
  | {readonly verb: 'confirm-dead'; readonly node: NodeName; readonly on?: On}
  /** Powers `node` off now. */
  | {readonly verb: 'fence'; readonly node: NodeName}
  /** Makes this node treat a shared disk, a bucket or the witness as new. */
  | {readonly verb: 'reset-medium'; readonly medium: string}
  | {readonly verb: 'probe'; readonly service: ServiceName}
  /**
   * DRBD has lost its connection to `node`, and asks whether it may go on writing without that
   * replica. The answer is yes if `node` is proven to be off or reset, as for a takeover of class
   * `data`. `writes` is true if DRBD is already writing on this node. The command carries this flag
   * because a daemon that has just restarted may not know yet whether the service runs here.
   */
  | {
      readonly verb: 'vouch';
      readonly service: ServiceName;
      readonly node: NodeName;
      readonly writes: boolean;
    }
  /**
   * Shuts the daemon down. Without `keep`, as on SIGTERM, it stops all services and informs the
   * other nodes. With `keep`, it leaves the services running and announces maintenance for
   * `keepMs`. With `ifReady`, it is refused if a reachable node is not ready to take one of the
   * services.
   */
  | {
      readonly verb: 'shutdown';
      readonly keep: boolean;
      readonly keepMs: number;
      readonly ifReady?: boolean;
      readonly acceptsLoss?: boolean;
    };

/**
 * The node to which a directive such as a freeze applies, or `*` for all nodes. If it is given, the
 * command is answered once all reachable nodes have received the directive. Otherwise the directive
 * applies to the node that receives the command.
 */
export type On = NodeName | '*';

/** What a freeze or unfreeze covers. */
export type Scope =
  | {readonly kind: 'service'; readonly service: ServiceName}
  | {readonly kind: 'node'}
  | {readonly kind: 'cluster'};

/** One event that the daemon passes to the engine. */
export type Input = News & {
  /** Set if more heartbeats or probe results are waiting. The engine acts after the last one. */
  readonly hasMore?: true;
  /** How long the input has waited for the engine, ms. A long wait counts as a stall. */
  readonly waitedMs?: number;
};

/** The kinds of input. */
type News =
  /** The received bytes, and the address of the sender. */
  | {
      readonly type: 'packet';
      readonly link: LinkId;
      readonly bytes: Uint8Array;
      readonly from: string;
    }
  /** A packet from an extra link, which is open only because of a configuration change. */
  | {readonly type: 'packet-beside'; readonly bytes: Uint8Array}
  /** A peer's daemon has refused a connection, because it does not know this node. */
  | {readonly type: 'turned-away'; readonly node: NodeName}
  /**
   * The slot of another node, as it was just read from a shared disk. A slot is the part of the
   * disk to which only one node writes.
   */
  | {
      readonly type: 'slot';
      readonly disk: DiskId;
      readonly node: NodeName;
      readonly bytes: Uint8Array;
    }
  /** The fault of this node's end of a link. Null if there is none. */
  | {readonly type: 'link-state'; readonly link: LinkId; readonly fault: string | null}
  | ({readonly type: 'disk-state'} & DiskAccess)
  | {readonly type: 'tick'}
  /** The response to the effect `drain`: all packets that were waiting have been read. */
  | {readonly type: 'drained'}
  | {
      readonly type: 'command';
      readonly id: number;
      readonly command: Command;
      readonly actor: string;
    }
  | {readonly type: 'plan-progress'; readonly progress: PlanProgress}
  | {
      readonly type: 'plan-result';
      readonly plan: PlanId;
      readonly service: ServiceName;
      readonly outcome: PlanOutcome;
    }
  | {readonly type: 'probe-result'; readonly service: ServiceName; readonly probe: ServiceProbe}
  /** The response to `check-ready`. A requested resource that has no result counts as unknown. */
  | {
      readonly type: 'ready-result';
      readonly service: ServiceName;
      readonly checks: readonly Check[];
    }
  /** The response to `run-command`. `fault` is null if the command has exited with 0. */
  | {
      readonly type: 'command-result';
      readonly service: ServiceName;
      readonly id: number;
      readonly fault: string | null;
    }
  | ({readonly type: 'copied'} & Copied)
  /** A response to `try-transfers`. It reports progress, and the final one has `faults`. */
  | ({readonly type: 'transfers'; readonly service: ServiceName} & Transfers)
  /**
   * The checks behind the readiness that `node` reports in its heartbeats. They are only displayed,
   * and do not affect any decision.
   */
  | {
      readonly type: 'peer-checks';
      readonly node: NodeName;
      readonly service: ServiceName;
      readonly checks: readonly AgedCheck[];
    }
  /**
   * Says whether the actions that the previous daemon left running have ended. `lingers` means that
   * one may still be running. In that case, another input of this type may follow.
   */
  | {
      readonly type: 'leftover';
      readonly service: ServiceName;
      /**
       * `gone`: all actions had already finished. `ended`: this daemon had to terminate at least
       * one.
       */
      readonly state: 'gone' | 'ended' | 'lingers';
      /** For `lingers`: which action, and why it cannot be terminated. */
      readonly detail: string;
    }
  | {readonly type: 'process-ended'; readonly service: ServiceName; readonly rid: ResourceId}
  | {readonly type: 'watchdog'; readonly report: WatchdogReport}
  | {readonly type: 'guard'; readonly report: GuardReport}
  | {
      readonly type: 'fence-result';
      readonly node: NodeName;
      readonly attempt: number;
      readonly report: FenceReport;
    }
  /**
   * The fence device of this level reports that the power is on, and the fencing now waits for the
   * effect `fence-word`.
   */
  | {
      readonly type: 'fence-ready';
      readonly node: NodeName;
      readonly attempt: number;
      readonly level: number;
    }
  /** One try within a fencing attempt has failed. Further tries may follow before the result. */
  | {
      readonly type: 'fence-tried';
      readonly node: NodeName;
      readonly level: number;
      readonly detail: string;
    }
  /** The response to `look-power`. Every request gets one, even if the device did not answer. */
  | ({readonly type: 'power'; readonly node: NodeName; readonly attempt: number} & PowerReport)
  /**
   * The replies of ping targets, each with the time of its request. `fault` says why pings cannot
   * be sent.
   */
  | {
      readonly type: 'pinged';
      readonly answers: readonly {readonly target: string; readonly askedMs: number}[];
      readonly fault: string | null;
    }
  /**
   * The state of each interface that clients use, if it is known. `fault` is null if the interface
   * works.
   */
  | {
      readonly type: 'interfaces';
      readonly words: readonly {readonly device: string; readonly fault: string | null}[];
    }
  /** The load of this node. Null if no service needs it. */
  | {readonly type: 'load'; readonly load: NodeLoad | null}
  /** The local time of this node, in ms since 1970 as if it were UTC. */
  | {readonly type: 'local-time'; readonly localMs: number}
  /** `ha patch` has begun or ended. */
  | {readonly type: 'patching'; readonly isOpen: boolean}
  /**
   * The peer's daemon with the incarnation (start number) `life` has turned out to run a release
   * that is too old for this one.
   */
  | {readonly type: 'too-old'; readonly node: NodeName; readonly life: number}
  /** The response to `ask-arbiter`. Every request gets one, even if the witness did not answer. */
  | {readonly type: 'arbiter-answer'; readonly answer: ArbiterAnswer}
  /** True if a record could not be written to disk, false if writing works again. */
  | {readonly type: 'storage-state'; readonly failed: boolean; readonly detail: string}
  /**
   * A validated configuration with a different digest. It becomes active only when the other nodes
   * agree.
   */
  | {readonly type: 'propose'; readonly config: ClusterConfig}
  /**
   * Activates a configuration: either one with the same digest, or the one that the effect
   * `use-config` has named. Services that have not changed continue to run undisturbed.
   */
  | {readonly type: 'reload'; readonly config: ClusterConfig};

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

/** The final response to a command. `exit` is a code in docs/reference/exit-codes.md. */
export interface Answer {
  readonly exit: number;
  readonly text: string;
  /** The node that runs the service, if the command must be forwarded to it. Otherwise null. */
  readonly askNode: NodeName | null;
  /** The data that a switchover would lose, if it is refused for that reason. */
  readonly losses?: readonly string[];
}

/** The severity of a log message. */
export type NoticeLevel = 'info' | 'warning' | 'alarm';

/**
 * Runs a command that belongs to a service but to none of its resources. The result is the input
 * `command-result`.
 */
export interface RunCommand {
  readonly type: 'run-command';
  readonly service: ServiceName;
  readonly id: number;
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

/** One decision of the engine, which the daemon carries out. */
export type Effect =
  /**
   * A record for the journal. It must be on disk BEFORE the later decisions of the same turn are
   * carried out. If the write fails, a start or fencing among these decisions is refused.
   */
  | {readonly type: 'record'; readonly entry: RecordEntry}
  /**
   * Saves what the daemon must know about a service after a restart. This must be on disk before
   * the later decisions of the same turn are carried out.
   */
  | {readonly type: 'persist-service'; readonly service: ServiceName; readonly facts: ServiceFacts}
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
      readonly alone?: boolean;
      readonly record?: CopyRecord;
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
  /** Asks the daemon to read all queued packets. The result is the input `drained`. */
  | {readonly type: 'drain'}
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
  | {readonly type: 'guard'; readonly order: GuardOrder}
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
       * for success.
       */
      readonly rechecks?: {readonly trusted: readonly number[]};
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
  /**
   * Sends a request to the witness. The result is the input `arbiter-answer`, within the configured
   * time limit.
   */
  | {readonly type: 'ask-arbiter'; readonly id: number; readonly question: ArbiterQuestion}
  /** Resets this node now. */
  | {
      readonly type: 'self-fence';
      readonly cause: Cause;
      readonly method: WatchdogConfig['selfFence'];
    };

/** The id of a command, and who sent it. */
export interface CommandSender {
  readonly id: number;
  readonly actor: string;
}
