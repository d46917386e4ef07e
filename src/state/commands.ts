/**
 * Defines the commands that the engine accepts, and its final response to each.
 *
 * For example, `ha switch web --to node2` reaches the engine on node1 as a `Command` with the verb
 * `switch`. When node2 has started `web`, the engine replies with an `Answer` for the `id` of the
 * command's sender.
 *
 * A *freeze* is an operator's maintenance mode, and a *drain* moves all services off a node. A
 * *standby* resource is one that also runs on the nodes where the service is stopped. A *directive*
 * is a command that all nodes store and obey until it is lifted, such as a freeze or a drain.
 */

import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {Accepting} from '../base/common/readiness.ts';
import type {Selection} from '../base/common/selection.ts';
import type {FreezeInfo} from './saved-state.ts';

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
  /** Forgets the service's failures on this node. STOP_FAILED also requires `confirmStopped`. */
  | {readonly verb: 'clear'; readonly service: ServiceName; readonly confirmStopped: boolean}
  /** Tells the daemon whether the service is running, without starting or stopping anything. */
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

/** The id of a command, and who sent it. */
export interface CommandSender {
  readonly id: number;
  readonly actor: string;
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
