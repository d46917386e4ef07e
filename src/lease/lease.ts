/**
 * Computes from the table of grants when this node's lease ends (docs/internals/protocol.md).
 *
 * This node may run a service while at least one of these conditions is true:
 * - It has recently written to a majority of some group of stores.
 * - A majority of the nodes has recently acknowledged its heartbeats, if quorum acts as the lease.
 * - In any other cluster, every node that could take the service over (its *contenders*) has
 *   recently acknowledged them. An acknowledgement is a *promise* not to take over for one dead
 *   time.
 *
 * Three times follow for each service, all of which lie before another node may take over (timing
 * rules I5 and I13 in docs/reference/rules.md):
 * 1. `stopBeginsMs`: the daemon must begin the normal stop, for which some time is reserved.
 * 2. `mustBeStoppedMs`: the last condition has ended, and the service must have stopped.
 * 3. `guardDeadlineMs`: the guard, a separate process, suspends or kills the service. This time can
 *    lie after the second, because a peer waits for half a lease beyond its promise, in which a
 *    stop can finish.
 *
 * For example, node1 loses its heartbeat disk, but keeps running `db` because node2 acknowledges
 * its heartbeats. If the network fails too, node1 must end `db` when node2's last promise expires.
 */

import type {Grant, Grants} from './grants.ts';
import {reachedInAnyGroup, type Stores} from './groups.ts';
import {reachedByMajority} from './majority.ts';
import {promiseReserveMs, promiseSlackMs, leaseReserveMs} from './margins.ts';
import {isShort, type Terms} from './terms.ts';

/**
 * Says how to treat a peer or store that has not confirmed any report of this daemon yet.
 * - `presumed`: assume that it did so when the daemon began to ask it, so that a restart of the
 *   daemon stops no service.
 * - `proven`: count only what was really confirmed. Only this can postpone a deadline of the guard.
 */
export type LeaseBasis = 'presumed' | 'proven';

/** The peers and stores that can grant a lease. */
export interface Grantors {
  readonly stores: Stores<{readonly id: string}>;
  /**
   * For each peer, until when it was certain to be off, or -Infinity. A peer that an operator has
   * confirmed as dead is as good as one that acknowledges every heartbeat.
   */
  readonly peers: ReadonlyMap<string, number>;
  /** Null unless quorum acts as the lease. */
  readonly quorum: {
    /** The peers that vote. */
    readonly voters: readonly string[];
    /**
     * A node that was confirmed dead does not vote, and makes the majority larger when it returns.
     * The lease from the smaller majority stays valid until this time, which is otherwise
     * -Infinity.
     */
    readonly formerEndMs: number;
  } | null;
}

export interface LeasedService {
  /** The nodes that could take the service over. This node may be among them. */
  readonly contenders: readonly string[];
  /** The longest time that the stop of the service can take. */
  readonly stopMs: number;
}

/** This node's lease at one moment. */
export class Lease {
  readonly #grants: Grants;
  readonly #basis: LeaseBasis;
  readonly #grantors: Grantors;
  /** The shortest configured lease among all terms that are still in effect. */
  readonly #shortestMs: number;
  /** When the last of the leases from the stores and the quorum expires. */
  readonly #endMs: number;
  /** When the lease from the quorum expires, or -Infinity if there is none. */
  readonly quorumEndMs: number = -Infinity;
  /** When the short lease from the quorum expires. No time is reserved for a stop within it. */
  readonly #shortQuorumEndMs: number = -Infinity;

  constructor(grants: Grants, grantors: Grantors, at: {nowMs: number; basis: LeaseBasis}) {
    const {nowMs, basis} = at;
    const {stores, quorum} = grantors;
    this.#grants = grants;
    this.#basis = basis;
    this.#grantors = grantors;
    this.#shortestMs = shortestLeaseMs(grants, nowMs);
    if (quorum !== null) {
      const votes = quorum.voters.map((peer) => grants.of(peer));
      const endsMs = votes.map((vote) => this.#sentMs(vote) + ackLastsMs(vote.terms, 0));
      const reachedMs = reachedByMajority([nowMs + grants.terms.ackMs, ...endsMs]);
      this.quorumEndMs = Math.max(reachedMs, quorum.formerEndMs);
      const shortMs = Math.min(...[...grants.all()].map(({terms}) => terms.shortMs));
      const sentMs = reachedByMajority([nowMs, ...votes.map((vote) => vote.sentMs ?? -Infinity)]);
      if (shortMs < Infinity) this.#shortQuorumEndMs = sentMs + shortMs;
    }
    const storesEndMs = reachedInAnyGroup(stores, ({id}) =>
      grants.isShortFor(id) ? -Infinity : this.longEndOnMs(id),
    );
    // Nothing limits the node if the cluster has no lease of any kind.
    const hasLease = grants.terms.leaseMs < Infinity;
    this.#endMs = hasLease ? Math.max(storesEndMs, this.quorumEndMs) : Infinity;
  }

  /** Returns when the last write to a store expires, provided that the lease is long there. */
  longEndOnMs(store: string): number {
    const grant = this.#grants.of(store);
    const {storeMs, extendedMs} = grant.terms;
    const extendedEndMs = (grant.sentMs ?? -Infinity) + extendedMs;
    return Math.max(this.#sentMs(grant) + storeMs.get(store)!, extendedEndMs);
  }

  /** Returns the time when this node must have stopped the service. */
  mustBeStoppedMs(service: LeasedService): number {
    return Math.max(
      this.#endMs,
      this.#firstPromiseEndMs(service, () => 0),
    );
  }

  /** Returns how many ms before the end of the lease are reserved for stopping the service. */
  reserveMs({stopMs}: LeasedService): number {
    return leaseReserveMs(stopMs, this.#shortestMs);
  }

  /** Returns the time when this node must begin to stop the service (timing rule I4). */
  stopBeginsMs(service: LeasedService): number {
    const reserveMs = this.reserveMs(service);
    return Math.max(
      this.#endMs - reserveMs,
      this.#firstPromiseEndMs(service, ({ackMs}) => -promiseReserveMs(reserveMs, ackMs)),
      this.#shortQuorumEndMs,
    );
  }

  /** Returns the last moment at which the guard can end the service before a peer may start it. */
  guardDeadlineMs(service: LeasedService): number {
    return Math.max(
      this.#endMs,
      this.#firstPromiseEndMs(service, ({leaseMs, ackMs}) => promiseSlackMs(leaseMs, ackMs)),
    );
  }

  /**
   * A number that grows whenever the lease or a promise is renewed. It is only meaningful in
   * comparison with an earlier value.
   */
  get sumOfRenewals(): number {
    const sentMs = [...this.#grantors.peers.keys()].map((peer) => this.#promisedSinceMs(peer));
    return [this.#endMs, ...sentMs].reduce((sum, ms) => (Number.isFinite(ms) ? sum + ms : sum), 0);
  }

  /** Returns when the first contender's promise expires. `marginMs` moves a long promise's end. */
  #firstPromiseEndMs({contenders}: LeasedService, marginMs: (terms: Terms) => number): number {
    if (this.#grantors.quorum !== null) return -Infinity;
    let endMs = Infinity;
    for (const peer of contenders) {
      if (!this.#grantors.peers.has(peer)) continue;
      const {terms} = this.#grants.of(peer);
      endMs = Math.min(endMs, this.#promisedSinceMs(peer) + ackLastsMs(terms, marginMs(terms)));
    }
    return endMs;
  }

  #promisedSinceMs(peer: string): number {
    return Math.max(this.#sentMs(this.#grants.of(peer)), this.#grantors.peers.get(peer)!);
  }

  #sentMs({sentMs, sinceMs}: Grant): number {
    return sentMs ?? (this.#basis === 'presumed' ? sinceMs : -Infinity);
  }
}

/** Returns how long an acknowledgement lasts. The short lease has no margins. */
function ackLastsMs(terms: Terms, marginMs: number): number {
  return isShort(terms) ? Math.min(terms.shortMs, terms.ackMs) : terms.ackMs + marginMs;
}

/**
 * Returns the shortest configured lease among the current terms and the grants that may still be
 * running. A longer lease reserves more time for a stop. If that reserve were subtracted from a
 * grant with older terms, a reload could make this node stop its services at once.
 */
function shortestLeaseMs(grants: Grants, nowMs: number): number {
  let shortestMs = grants.terms.leaseMs;
  for (const {sentMs, sinceMs, terms} of grants.all()) {
    if (terms.leaseMs >= shortestMs) continue;
    const longestMs = Math.max(terms.ackMs, ...terms.storeMs.values());
    if (nowMs < (sentMs ?? sinceMs) + longestMs) shortestMs = terms.leaseMs;
  }
  return shortestMs;
}
