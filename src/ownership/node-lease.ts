/**
 * Decides how long this node may keep running the services that other nodes can take over after its
 * lease has expired (docs/reference/rules.md).
 *
 * This node may run such a service while at least one of these conditions is true:
 * - It has recently written to a majority of the heartbeat disks, or to the witness.
 * - It has quorum, if the cluster uses quorum as the lease (`byMajority`).
 * - In any other cluster, every node that could take the service over (its `contenders`) has
 *   recently acknowledged our heartbeats. An acknowledgement is a *promise* not to take over for
 *   one dead time (the heartbeat timeout).
 *
 * lease-expiries.ts computes when each condition ends. From these times, `NodeLease` derives three
 * deadlines for each service, all of which lie before another node may take over (timing rules I5
 * and I13 in docs/reference/rules.md):
 * 1. `stopBeginsMs`: the daemon must begin the normal stop, for which some time is reserved.
 * 2. `mustBeStoppedMs`: the last condition has ended, and the service must have stopped.
 * 3. `guardDeadlineMs`: the guard, a separate process, suspends or kills the service. This time has
 *    its own margins, and can lie before or after the second.
 *
 * For example, node1 loses its heartbeat disk, but keeps running `db` because node2 acknowledges
 * its heartbeats. If the network fails too, node1 must end `db` when node2's last promise expires.
 *
 * With `lease = short`, a healthy node has only a short lease, which ends within one dead time. A
 * node in trouble requests the ordinary, long lease, which counts on each peer or store
 * once the request is confirmed there.
 */

import {
  isBoundByLease,
  isLeasedByMajority,
  leasesOf,
  promiseMs,
  promiseReserveMs,
  stopReserveMs,
  promiseSlackMs,
} from '../config/times/inequalities.ts';
import {shortLeaseMs} from '../config/times/short-lease.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {Leases} from '../state/own-leases.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {shortQuorumEndMs} from './quorum.ts';
import type {Engine} from '../state/state.ts';
import {
  type LeaseBasis,
  durationsBeforeReload,
  storeLeaseEndMs,
  promiseEndTimes,
  quorumMs,
} from './lease-expiries.ts';
import {mayAttestP3, contenders} from './needs-lease.ts';

/**
 * Computes until when this node is allowed to run services, from its leases and from the heartbeats
 * that its peers have acknowledged. Each object of this class is valid for one engine turn.
 */
export class NodeLease {
  readonly #engine: Engine;
  readonly #leaseCount: number;
  /**
   * True if other nodes may rely on our watchdog to reset this node after the lease has expired.
   */
  readonly #mayAttest: boolean;
  readonly #byMajority: boolean;
  /**
   * The leases that limit the time reserved for stopping a service: `stopBeginsMs` reserves at most
   * half of the shortest one. Besides the leases of the current configuration, the list includes
   * those from before a reload, as long as they could still be in effect.
   */
  readonly #leases: Leases;
  readonly #promiseDurationMs: number;
  /** When the leases from the stores and the quorum expire. */
  readonly #storeMs: number;
  readonly #quorumMs: number;
  /**
   * When the short lease from a quorum ends. It is kept apart from `#quorumMs` because no time for
   * a stop is subtracted from it.
   */
  readonly #shortQuorumMs: number;
  /** After a stall, the daemon leaves the stop of the services to the guard until this time. */
  readonly #leftToGuardUntilMs: number;
  /**
   * A peer that acknowledges our heartbeat promises not to take over for a while. This map holds
   * the time when each peer's promise expires.
   */
  readonly #promisesMs: ReadonlyMap<NodeName, number>;

  constructor(engine: Engine, basis: LeaseBasis = 'presumed') {
    this.#engine = engine;
    const leases = leasesOf(engine.config);
    const former = durationsBeforeReload(engine);
    this.#leaseCount = leases.length;
    this.#mayAttest = mayAttestP3(engine);
    this.#byMajority = isLeasedByMajority(engine.config);
    this.#leases = [...leases, ...former.leases];
    this.#promiseDurationMs = Math.min(promiseMs(engine.config), former.promisedMs);
    this.#storeMs = storeLeaseEndMs(engine, basis);
    this.#quorumMs = quorumMs(engine, basis);
    this.#shortQuorumMs = shortQuorumEndMs(engine);
    this.#leftToGuardUntilMs = basis === 'presumed' ? engine.guard.stallGraceUntilMs : -Infinity;
    this.#promisesMs = promiseEndTimes(engine, basis);
  }

  /** When the last of the leases from the stores and the quorum expires. */
  get #leaseEndMs(): number {
    return Math.max(this.#storeMs, this.#quorumMs);
  }

  /** Returns the time when this node must have stopped the service. */
  mustBeStoppedMs(service: ServiceRuntime): number {
    return Math.max(this.#leaseEndMs, this.#firstPromiseEndMs(service, 0));
  }

  /**
   * Returns the time when this node must begin to stop the service, so that the stop is complete
   * before its permission to run the service expires (rule I4 in docs/reference/rules.md).
   */
  stopBeginsMs(service: ServiceRuntime): number {
    // At most half of the shortest lease can be reserved for the stop.
    const stopMs = stopReserveMs(service.config, this.#leases);
    const lease = this.#leaseEndMs - stopMs;
    const promise = this.#firstPromiseEndMs(
      service,
      -promiseReserveMs(stopMs, this.#promiseDurationMs),
    );
    // After a stall of the daemon, the guard may have extended the lease. If the guard holds a
    // deadline for the service, the daemon therefore postpones its own stop.
    const isLeftToGuard =
      this.#leftToGuardUntilMs > lease && this.#engine.guard.deadlines.has(service.config.name);
    return Math.max(isLeftToGuard ? this.#leftToGuardUntilMs : lease, promise, this.#shortQuorumMs);
  }

  /** Returns how many ms before the end of the lease are reserved for stopping the service. */
  reserveMs(service: ServiceRuntime): number {
    return stopReserveMs(service.config, this.#leases);
  }

  /**
   * Returns the deadline for the guard, the separate process that enforces the lease. This is the
   * last moment at which the guard can suspend or kill the service before another node may start
   * it.
   */
  guardDeadlineMs(service: ServiceRuntime): number {
    const shortestMs = Math.min(...this.#leases.map(({leaseMs}) => leaseMs));
    const promisedMs = this.#firstPromiseEndMs(
      service,
      promiseSlackMs(shortestMs, this.#promiseDurationMs),
    );
    return Math.max(this.#leaseEndMs, promisedMs);
  }

  /**
   * A number that grows whenever the lease or a promise is extended: the sum of their expiry times.
   * It is only meaningful in comparison with an earlier value.
   */
  get sumOfExpiries(): number {
    const times = [this.#leaseEndMs, ...this.#promisesMs.values()];
    return times.reduce((sum, ms) => (Number.isFinite(ms) ? sum + ms : sum), 0);
  }

  /** True if this node must now begin to stop the service. */
  mustBeginStop(service: ServiceRuntime): boolean {
    return this.appliesTo(service) && this.#engine.nowMs >= this.stopBeginsMs(service);
  }

  /**
   * True if the service may only run with a lease. Same result as `isLeased`, but faster for many
   * services, because the cluster-wide values are computed only once.
   */
  appliesTo(service: ServiceRuntime): boolean {
    const {serviceClass} = service.config;
    const leaseCount = this.#leaseCount;
    const mayAttest = this.#mayAttest;
    const byMajority = this.#byMajority;
    const nodeCount = contenders(this.#engine, service).length;
    return isBoundByLease({serviceClass, nodeCount, leaseCount, mayAttest, byMajority});
  }

  /**
   * Returns when the first promise expires among the peers that could take the service over.
   * `longMs` is added to the promise of a peer that knows that we have the long lease. Any other
   * peer grants only the short lease.
   */
  #firstPromiseEndMs(service: ServiceRuntime, longMs: number): number {
    if (this.#byMajority) return -Infinity;
    const {config, ownLease} = this.#engine;
    let untilMs = Infinity;
    for (const node of contenders(this.#engine, service)) {
      const moreMs = ownLease.unaware.has(node) ? shortLeaseMs(config) - promiseMs(config) : longMs;
      untilMs = Math.min(untilMs, (this.#promisesMs.get(node) ?? Infinity) + moreMs);
    }
    return untilMs;
  }
}
