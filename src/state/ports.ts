/** The data from which an engine is created. */

import type {ClusterConfig} from '../config/types.ts';
import type {GuardReport} from '../guard/types.ts';
import type {Authenticator} from '../heartbeat/types.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {NodeLoad} from '../base/common/node-load.ts';
import type {DurableFacts} from './saved-state.ts';

/** What the previous daemon was still running when it exited: a start, a stop or a task. */
export type LeftoverKind = 'start' | 'stop' | 'run';

/** Everything that the daemon passes to a new engine. */
export interface EngineOptions {
  readonly config: ClusterConfig;
  /**
   * The configuration that was last active on this node, if `config` replaces it immediately,
   * without the agreement of the other nodes. The engine reverts to it if they still use it.
   */
  readonly former?: ClusterConfig;
  readonly node: NodeName;
  /** This daemon's incarnation (start number). It is saved to disk BEFORE the engine is created. */
  readonly incarnation: number;
  /** 32 random bits that are new at each start of the daemon. */
  readonly nonce: number;
  /**
   * Identifies the current boot of the machine. A service that cannot be probed is assumed to be in
   * the state that its last start or stop left, but only if the machine has not rebooted since.
   */
  readonly bootId: string;
  /** The state that the previous daemon has saved. */
  readonly facts: DurableFacts;
  /**
   * The services for which an action of the previous daemon may still run. For each of them, the
   * engine later gets a `leftover` input.
   */
  readonly leftovers?: ReadonlyMap<ServiceName, LeftoverKind>;
  /**
   * The configuration that was last active, if the daemon starts with a different one. Unlike
   * `former`, the engine never reverts to it. It shows how the services that are already running
   * were defined.
   */
  readonly before?: ClusterConfig;
  /**
   * The configuration on disk, if the daemon starts with the older one and proposes this one to the
   * other nodes.
   */
  readonly proposed?: ClusterConfig;
  /**
   * What the daemon has learned so far from the guard, the process that enforces the lease. Absent
   * or empty if no guard is needed.
   */
  readonly guard?: readonly GuardReport[];
  /** Signs and verifies heartbeats. */
  readonly auth: Authenticator;
  /** The load of this node, for the first heartbeat. Absent or null if no service needs it. */
  readonly load?: NodeLoad | null;
  /**
   * The wall-clock time at engine time 0, in ms since 1970. It is used to convert between engine
   * times and dates.
   */
  readonly wallOffsetMs: number;
  /** How long ago the previous daemon was last known to be alive. Only the history uses it. */
  readonly lastAliveAgoMs?: number;
  readonly nowMs: number;
}
