/**
 * The interface of the engine: the function `step(engine, input, nowMs)` gets an input and returns
 * decisions (effects). The daemon and the simulator both use this function.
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

/** From an operator, a node or a system event. The `actor` of its input names who: `user@tty`. */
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
      /** For the journal: the loss that the operator was shown. */
      readonly accepted?: string;
    }
  /**
   * A planned move, carried out by the node that runs the service. If `to` is null, the service
   * moves to the best other node. `force` moves it even if that node is not ready.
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
  /** Switches `node` off now. */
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
   * `keepMs`. With `ifReady` it is refused if a living node is not ready for one of the services.
   */
  | {
      readonly verb: 'shutdown';
      readonly keep: boolean;
      readonly keepMs: number;
      readonly ifReady?: boolean;
      readonly acceptsLoss?: boolean;
    };

/**
 * The node that an order is for, or `*` for all. The command is then answered when the living nodes
 * have the order. Without it, the order is for the node that gets the command.
 */
export type On = NodeName | '*';

export type Scope =
  | {readonly kind: 'service'; readonly service: ServiceName}
  | {readonly kind: 'node'}
  | {readonly kind: 'cluster'};

export type Input = News & {
  /** More heartbeats or answers of probes have arrived. The engine acts after the last one. */
  readonly hasMore?: true;
  /** How long the input has waited for the engine, ms. A long wait counts as a stall. */
  readonly waitedMs?: number;
};

type News =
  /** The received bytes, and the address of the sender. */
  | {
      readonly type: 'packet';
      readonly link: LinkId;
      readonly bytes: Uint8Array;
      readonly from: string;
    }
  /** A packet from a link that is open beside those in force. */
  | {readonly type: 'packet-beside'; readonly bytes: Uint8Array}
  /** The daemon of a node has refused a connection, because it does not know this node. */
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
  /** The response to `check-ready`. A resource that was asked and is missing counts as unknown. */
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
  /** The response to `try-transfers`: its progress, and at last `faults`. */
  | ({readonly type: 'transfers'; readonly service: ServiceName} & Transfers)
  /**
   * The checks behind what `node` says in its heartbeats. They only supply words, and decide
   * nothing.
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
      /** For `lingers`: which action, and why it can not be terminated. */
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
  /** The device of this level reports "on", and the fencing waits for a `fence-word`. */
  | {
      readonly type: 'fence-ready';
      readonly node: NodeName;
      readonly attempt: number;
      readonly level: number;
    }
  /** One try of a fencing has failed. Further ones may follow before its result. */
  | {
      readonly type: 'fence-tried';
      readonly node: NodeName;
      readonly level: number;
      readonly detail: string;
    }
  /** The response to `look-power`. Every request gets one, even if the device did not answer. */
  | ({readonly type: 'power'; readonly node: NodeName; readonly attempt: number} & PowerReport)
  /**
   * The replies of ping targets, each with the time of its request. `fault` says why pings can not
   * be sent.
   */
  | {
      readonly type: 'pinged';
      readonly answers: readonly {readonly target: string; readonly askedMs: number}[];
      readonly fault: string | null;
    }
  /** The interfaces for clients whose state is known. `fault` is null if one works. */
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
  /** That incarnation of a peer has shown on the peer channel that it is no neighbour. */
  | {readonly type: 'too-old'; readonly node: NodeName; readonly life: number}
  /** The response to `ask-arbiter`. Every request gets one, even if the arbiter did not answer. */
  | {readonly type: 'arbiter-answer'; readonly answer: ArbiterAnswer}
  /** True if a record could not be written to disk, false if writing works again. */
  | {readonly type: 'storage-state'; readonly failed: boolean; readonly detail: string}
  /** A checked configuration with another digest. It needs the other nodes to go in force. */
  | {readonly type: 'propose'; readonly config: ClusterConfig}
  /**
   * Puts a configuration in force: one with the same digest, or the one of the effect `use-config`.
   * Services that have not changed continue to run undisturbed.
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
  /** What a planned move would lose, if it is refused for that. */
  readonly losses?: readonly string[];
}

export type NoticeLevel = 'info' | 'warning' | 'alarm';

/** A command of a service that belongs to no resource. The result is the input `command-result`. */
export interface RunCommand {
  readonly type: 'run-command';
  readonly service: ServiceName;
  readonly id: number;
  readonly epoch: number;
  /** A `[track#N]` check, or a command such as `on_passive`. */
  readonly kind: 'check' | 'role';
  readonly name: string;
  readonly argv: readonly string[];
  /** In place of `argv`. */
  readonly url?: UrlCheck;
  readonly runAs: RunAs;
  readonly timeoutMs: number;
}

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
  /** Opens these links beside those in force, and closes the ones that were open beside them. */
  | {readonly type: 'open-beside'; readonly links: readonly OwnLink[]}
  | {readonly type: 'send-beside'; readonly link: OwnLink; readonly bytes: Uint8Array}
  /** The configuration with this digest may go in force now. The result is the input `reload`. */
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
      /** Absent if all resources are asked. */
      readonly round?: Round;
      readonly alone?: boolean;
      readonly record?: CopyRecord;
      readonly roles?: Roles;
    }
  | RunCommand
  /** Repeats each scheduled transfer to `nodes` that has failed or is late, before a move. */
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
      /** Set if a planned move waits for the answer. */
      readonly isForMove?: true;
      /** True if what another node holds, such as an address, is no obstacle. */
      readonly isElsewhere: boolean;
      readonly roles?: Roles;
    }
  /** A resource of a removed service now belongs to another service, and so do its processes. */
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
  /** Moves the deadlines of the guard. It is carried out before all else, and waits for no disk. */
  | {readonly type: 'guard'; readonly order: GuardOrder}
  /**
   * Switches `node` off with its fence devices, which are tried one after the other. The result is
   * the input `fence-result`.
   */
  | {
      readonly type: 'fence';
      readonly node: NodeName;
      readonly attempt: number;
      /** The first device has once reported "on", so it controls this machine and no other. */
      readonly known?: true;
      /**
       * Each try first asks for the power state, and sends `off` only after the word `go`. At the
       * `trusted` levels the state "off" is enough.
       */
      readonly rechecks?: {readonly trusted: readonly number[]};
    }
  /**
   * `go` answers `fence-ready`. `stop` ends the fencing at any time. Like `guard`, this waits for
   * no disk.
   */
  | {
      readonly type: 'fence-word';
      readonly node: NodeName;
      readonly attempt: number;
      readonly word: 'go' | 'stop';
    }
  /** Switches a fenced node on. A failure is the input `fence-tried`. */
  | {readonly type: 'switch-on'; readonly node: NodeName; readonly level: number}
  /** Asks one fence device for its `status`. The result is the input `power`. */
  | {
      readonly type: 'look-power';
      readonly node: NodeName;
      readonly attempt: number;
      readonly level: number;
    }
  /**
   * Sends a question to the arbiter. The result is the input `arbiter-answer`, within the
   * configured time limit.
   */
  | {readonly type: 'ask-arbiter'; readonly id: number; readonly question: ArbiterQuestion}
  /** Resets this node now. */
  | {
      readonly type: 'self-fence';
      readonly cause: Cause;
      readonly method: WatchdogConfig['selfFence'];
    };

/** The id of a command, and who sent it. */
export interface Asked {
  readonly id: number;
  readonly actor: string;
}
