/**
 * Holds what the engine knows about this node's guard and about those of its peers. The guard is a
 * separate process that suspends or stops each service at a deadline, so that none outlives the
 * node's lease. The engine sends the guard an update (`DeadlineMessage`) to move these deadlines,
 * for example after a lease renewal.
 */

import type {GuardNews, KillCapabilities} from '../guard/types.ts';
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
   * The services for which no guard was enforcing a deadline when this daemon started. An entry
   * lasts until the daemon obtains a lease. The value is the saved deadline, or null if that is not
   * known.
   */
  readonly recovered: Map<ServiceName, number | null>;
  /**
   * The deadlines on which the guard has already acted. For such a service, the engine sends a new
   * deadline only if it is later than the expired one.
   */
  readonly expiredDeadlines: Map<ServiceName, number>;
  /**
   * The services that the guard has begun to stop or kill. The engine must not keep them running.
   */
  readonly doomed: Set<ServiceName>;
  /** For each running service, what the guard could do with its resources. */
  readonly measured: Map<ServiceName, KillCapabilities>;
  /** The suspended services that have been permitted to resume since the last update. */
  readonly resumed: Set<ServiceName>;
  /**
   * The services that the guard cannot stop, and that may therefore outlive the lease. Our
   * heartbeats report them.
   */
  readonly unguarded: Set<ServiceName>;
  /** The services whose state has changed since the last update. */
  readonly changed: Set<ServiceName>;
  /** True if the last update stated that all other nodes are off. */
  isAlone: boolean;
  /**
   * After a stall of the daemon, only the guard knows whether the services may still run. Until
   * this time, the daemon leaves their stop to the guard, and meanwhile renews its lease.
   */
  stallGraceUntilMs: number;
  /** True if the next update must cover all services, and not only those in `changed`. */
  needsFullUpdate: boolean;
  /**
   * The sum of the lease's expiry times (see `NodeLease`) at the last update that covered all
   * services. A different sum shows that the lease has been renewed since.
   */
  lastLeaseSum: number;
  /** When the last regular heartbeat was sent, which may be later than it was due. */
  beatMs: number;
  /**
   * True if a lease renewal may move a deadline. While it is false, the engine skips computing the
   * lease for the guard.
   */
  followsLeases: boolean;
  /**
   * Set while our heartbeats announce that this node is frozen (maintenance mode), or that its
   * daemon is exiting with `--keep` (`isKeep`). In both cases the services are meant to keep
   * running without a lease, which is safe only once the other nodes know. `sequence` and `atMs`
   * identify the first heartbeat with the announcement.
   */
  announcedFreezeOrKeep: {
    readonly isKeep: boolean;
    readonly sequence: number;
    readonly atMs: number;
  } | null;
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
    expiredDeadlines: new Map(),
    doomed: new Set(),
    measured: new Map(),
    resumed: new Set(),
    unguarded: new Set(),
    changed: new Set(),
    isAlone: false,
    stallGraceUntilMs: -Infinity,
    needsFullUpdate: true,
    lastLeaseSum: 0,
    beatMs: -Infinity,
    followsLeases: false,
    announcedFreezeOrKeep: null,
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
  const state = peer.reports.get(name)?.state;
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
