/**
 * Defines the inputs of the engine, the daemon's decision logic.
 *
 * The engine performs no I/O. The daemon and the simulator both drive it in the same way:
 * 1. They pass one `Input`, such as a received packet or a timer tick, together with the time.
 * 2. The engine returns its decisions as a list of *effects*, which the caller carries out.
 * 3. The result of an effect comes back as another input.
 *
 * For example, the engine on node2 emits the effect `fence` for node1. The daemon calls the fence
 * device, and passes the outcome back as the input `fence-result`.
 *
 * The *guard* is the process that suspends or stops services when the node's lease expires. A
 * *plan* is a start or stop, and a *probe* checks whether a service's resources are up. A *stall*
 * is a period in which the daemon did not run. The *digest* is a hash of the settings on which all
 * nodes must agree.
 */

import type {OldWitnessEntry} from '../arbitration/witness.ts';
import type {WatchdogReport} from '../arbitration/watchdog.ts';
import type {PauseResult} from '../base/common/pause.ts';
import type {ClusterConfig} from '../config/types.ts';
import type {
  FenceReport,
  PlanId,
  PlanOutcome,
  PlanProgress,
  PowerReport,
  ServiceProbe,
  OverdueCheck,
} from '../failover/types.ts';
import type {GuardReport} from '../guard/types.ts';
import type {DiskId, LinkId, NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import type {NodeLoad} from '../base/common/node-load.ts';
import type {AgedCheck, Check, Transfers} from '../base/common/readiness.ts';
import type {DiskAccess} from './store-trust.ts';
import type {Copied} from '../replica/record.ts';
import type {Command} from './commands.ts';

/** One event that the daemon passes to the engine. */
export type Input = News & {
  /** Set if more heartbeats or results are waiting. The engine acts after the last one. */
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
      /** Set if the store is the witness, and the node last used it with release 0.6. */
      readonly oldEntry?: OldWitnessEntry;
    }
  /** The fault of this node's end of a link. Null if there is none. */
  | {readonly type: 'link-state'; readonly link: LinkId; readonly fault: string | null}
  /** The result of a read or write of a store. */
  | ({readonly type: 'disk-state'} & DiskAccess)
  | {readonly type: 'tick'}
  /** The response to the effect `drain`: all packets that were waiting have been read. */
  | {readonly type: 'drained'}
  /** The response to the effect `confirm-saved`. */
  | {readonly type: 'saved'; readonly service: ServiceName; readonly id: number}
  | {
      readonly type: 'command';
      readonly id: number;
      readonly command: Command;
      readonly actor: string;
    }
  | {readonly type: 'plan-progress'; readonly progress: PlanProgress}
  /** The driver of this start has promoted its replica, and waits for the effect `give-record`. */
  | {readonly type: 'record-requested'; readonly plan: PlanId; readonly service: ServiceName}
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
  /** A scheduled transfer has brought a replica up to date. */
  | ({readonly type: 'copied'} & Copied)
  /** The response to the effect `pause-poolers` that had this `untilMs`. */
  | {
      readonly type: 'poolers-paused';
      readonly service: ServiceName;
      readonly untilMs: number;
      readonly result: PauseResult;
    }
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
  | ({readonly type: 'check-overdue'} & OverdueCheck)
  | {readonly type: 'watchdog'; readonly report: WatchdogReport}
  | {readonly type: 'guard'; readonly report: GuardReport}
  | {
      readonly type: 'fence-result';
      readonly node: NodeName;
      readonly attempt: number;
      readonly report: FenceReport;
    }
  /**
   * A fence device reports that the power is on, and the fencing now waits for the engine's
   * decision, the effect `fence-word`. `level` identifies the device among those of the node.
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
  /** `ha drill` runs for at most `forMs` from now. 0 means that it has ended. */
  | {readonly type: 'drill'; readonly forMs: number}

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
