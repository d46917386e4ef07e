/** What the engine knows about the guard of this node, and about that of its peers. */

import type {GuardNews, Measured} from '../guard/types.ts';
import type {ServiceName} from '../base/common/ids.ts';
import type {PeerRuntime} from './peer.ts';
import type {Outliving} from './saved-state.ts';
import type {ServiceRuntime} from './service.ts';

export interface GuardRuntime {
  /** `off`: no service needs a guard. `failed`: none can be started, and `detail` says why. */
  state: 'off' | 'holding' | 'failed';
  detail: string;
  pid: number | null;
  /** How often this daemon had to replace its guard. */
  replacedCount: number;
  /** Why this daemon could not reset its machine, whatever the configuration says. */
  resetFault: string | null;
  /** The deadline of each service that the guard holds. */
  readonly deadlines: Map<ServiceName, number>;
  /**
   * The services that this daemon has found without a guard, until it obtains a lease. The value is
   * the saved deadline, or null if it is not known.
   */
  readonly recovered: Map<ServiceName, number | null>;
  /** The deadlines that the guard has acted on. Only a later one is held again. */
  readonly spent: Map<ServiceName, number>;
  /** The services that the guard has begun to stop or end. The engine must not keep them up. */
  readonly doomed: Set<ServiceName>;
  /** For each running service, what the guard could do with its resources. */
  readonly measured: Map<ServiceName, Measured>;
  /** The services that have got a permit to resume since the last order to the guard. */
  readonly resumed: Set<ServiceName>;
  /** The services that may outlive the lease. Our heartbeats say so. */
  readonly unguarded: Set<ServiceName>;
  /** The services whose state has changed since the last order to the guard. */
  readonly changed: Set<ServiceName>;
  /** True if the last order stated that all other nodes are off. */
  isAlone: boolean;
  /**
   * After a stall only the guard knows whether the services may still run. Until this time the
   * daemon leaves their stop to it, and renews its lease.
   */
  trustedMs: number;
  /** True if the next order must be about all services. */
  isStale: boolean;
  /** `NodeLease.stamp` at the last order about all services. */
  stamp: number;
  /** When the last regular heartbeat was sent, which may be later than it was due. */
  beatMs: number;
  /** False while a renewal can change no term: none depends on it, and there was no news. */
  followsLeases: boolean;
  /** Set while this node is frozen or leaves with `--keep`: when its heartbeats began to say so. */
  sent: {readonly isKeep: boolean; readonly sequence: number; readonly atMs: number} | null;
  /** When the daemon wanted to exit, and began to wait for the release of its services. */
  leavesMs: number | null;
  last: {readonly news: GuardNews; readonly atMs: number} | null;
}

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
 * Why the peer has reported that the service may outlive its lease, or null. A frozen node says so
 * of all that it runs.
 */
export function unguardedOn(peer: PeerRuntime, name: ServiceName): Outliving | null {
  if (peer.guard === 'partial' && !peer.guarded.has(name)) return 'service';
  const state = peer.claims.get(name)?.state;
  const rests = state === 'STOPPED' || state === 'FROZEN_STOP' || state === 'START_FAILED';
  return peer.frozen && !rests ? 'frozen' : null;
}

/** Like `unguardedOn`, but also with what an earlier daemon has heard. */
export function outlivesOn(peer: PeerRuntime, service: ServiceRuntime): Outliving | null {
  return unguardedOn(peer, service.config.name) ?? service.holders.outlivesOn(peer.name);
}
