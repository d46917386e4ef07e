/**
 * Holds what the engine knows about this node's guard and about those of its peers. The guard is a
 * separate process that suspends or stops each service at a deadline, so that none outlives the
 * node's lease. The engine sets the deadlines with messages called orders.
 */

import type {GuardNews, Measured} from '../guard/types.ts';
import type {ServiceName} from '../base/common/ids.ts';
import type {PeerRuntime} from './peer.ts';
import type {Outliving} from './saved-state.ts';
import type {ServiceRuntime} from './service.ts';

/** What the engine knows about this node's guard. */
export interface GuardRuntime {
  /**
   * `off` means that no service needs a guard, and `holding` that a guard is running. `failed`
   * means that none can be started, and `detail` then says why.
   */
  state: 'off' | 'holding' | 'failed';
  detail: string;
  pid: number | null;
  /** How often this daemon had to replace its guard. */
  replacedCount: number;
  /** Why this daemon could not reset its machine even if the configuration allowed it, or null. */
  resetFault: string | null;
  /** The deadline that the guard currently has for each service. */
  readonly deadlines: Map<ServiceName, number>;
  /**
   * The services that no guard was holding when this daemon started. An entry lasts until the
   * daemon obtains a lease. The value is the saved deadline, or null if that is not known.
   */
  readonly recovered: Map<ServiceName, number | null>;
  /**
   * The deadlines on which the guard has already acted. It is given a new deadline for such a
   * service only if that one is later.
   */
  readonly spent: Map<ServiceName, number>;
  /**
   * The services that the guard has begun to stop or kill. The engine must not keep them running.
   */
  readonly doomed: Set<ServiceName>;
  /** For each running service, what the guard could do with its resources. */
  readonly measured: Map<ServiceName, Measured>;
  /** The suspended services that have been permitted to resume since the last order. */
  readonly resumed: Set<ServiceName>;
  /**
   * The services that the guard cannot stop, and that may therefore outlive the lease. Our
   * heartbeats report them.
   */
  readonly unguarded: Set<ServiceName>;
  /** The services whose state has changed since the last order to the guard. */
  readonly changed: Set<ServiceName>;
  /** True if the last order stated that all other nodes are off. */
  isAlone: boolean;
  /**
   * After a stall of the daemon, only the guard knows whether the services may still run. Until
   * this time, the daemon leaves their stop to the guard, and meanwhile renews its lease.
   */
  trustedMs: number;
  /** True if the next order must cover all services, and not only those in `changed`. */
  isStale: boolean;
  /** The value of `NodeLease.stamp` at the last order that covered all services. */
  stamp: number;
  /** When the last regular heartbeat was sent, which may be later than it was due. */
  beatMs: number;
  /**
   * False while a lease renewal cannot change any deadline, because no deadline depends on the
   * lease and nothing else has changed.
   */
  followsLeases: boolean;
  /**
   * Set while this node is frozen (maintenance mode), or its daemon is exiting with `--keep`. It
   * identifies the first heartbeat that announced this.
   */
  sent: {readonly isKeep: boolean; readonly sequence: number; readonly atMs: number} | null;
  /** When the daemon wanted to exit, and began to wait for the guard's deadlines to be released. */
  leavesMs: number | null;
  /** The guard's most recent action. */
  last: {readonly news: GuardNews; readonly atMs: number} | null;
}

/** Returns the initial state, in which no guard is running. */
export function createGuard(): GuardRuntime {
  return {
    state: 'off',
    detail: '',
    pid: null,
    replacedCount: 0,
    resetFault: null,
    deadlines: new Map(),
    recovered: new Map(),
    spent: new Map(),
    doomed: new Set(),
    measured: new Map(),
    resumed: new Set(),
    unguarded: new Set(),
    changed: new Set(),
    isAlone: false,
    trustedMs: -Infinity,
    isStale: true,
    stamp: 0,
    beatMs: -Infinity,
    followsLeases: false,
    sent: null,
    leavesMs: null,
    last: null,
  };
}

/**
 * Returns why the service may keep running on the peer after the peer's lease has expired,
 * according to the peer's reports:
 * - `service`: the peer's guard cannot stop this service.
 * - `frozen`: the peer is frozen (maintenance mode), and has not reported the service as down.
 * - null: the peer has reported no such reason.
 */
export function unguardedOn(peer: PeerRuntime, name: ServiceName): Outliving | null {
  if (peer.guard === 'partial' && !peer.guarded.has(name)) return 'service';
  const state = peer.claims.get(name)?.state;
  const isStopped = state === 'STOPPED' || state === 'FROZEN_STOP' || state === 'START_FAILED';
  return peer.frozen && !isStopped ? 'frozen' : null;
}

/**
 * Returns why the service may keep running on the peer after its lease has expired, or null. Unlike
 * `unguardedOn`, it also uses the reports that an earlier daemon has saved.
 */
export function outliveReasonOn(peer: PeerRuntime, service: ServiceRuntime): Outliving | null {
  return unguardedOn(peer, service.config.name) ?? service.holders.outliveReasonOf(peer.name);
}
