/**
 * Applies this node's lease to its services. lease/lease.ts has the rules, and this file gives them
 * the facts from the engine: who can grant a lease, and who could take each service over.
 */

import {
  isBoundByLease,
  isLeasedByMajority,
  leasesOf,
  stopBudgetMs,
} from '../config/times/inequalities.ts';
import {Lease, type Grantors, type LeaseBasis, type LeasedService} from '../lease/lease.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {mayAttestP3, contenders} from './needs-lease.ts';
import {isExcludedAsDead} from './quorum.ts';
import {whyNoLease} from './store-trust.ts';
import {reachedInAnyGroup} from '../lease/groups.ts';
import type {DiskConfig} from '../config/types.ts';

/** Returns this node's lease at the present moment. */
export function leaseOf(engine: Engine, basis: LeaseBasis): Lease {
  return new Lease(engine.grants, grantorsOf(engine), {nowMs: engine.nowMs, basis});
}

/**
 * Returns the deadlines that this node would get by requesting the long lease on the disks
 * (`diskMs`) or on the witness (`witnessMs`).
 */
export function longLeaseDeadlines(engine: Engine): Record<'diskMs' | 'witnessMs', number> {
  const {disks, witness} = engine.config;
  const lease = leaseOf(engine, 'proven');
  // A request on a store that was replaced may never reach the nodes that still use the original.
  const endOf = ({id}: DiskConfig): number =>
    whyNoLease(engine, id) === null ? lease.longEndOnMs(id) : -Infinity;
  return {
    diskMs: reachedInAnyGroup({disks, witness: null}, endOf),
    witnessMs: reachedInAnyGroup({disks: [], witness}, endOf),
  };
}

/**
 * Even a peer that has shut down or was powered off must grant the lease, because it could have
 * restarted without our knowledge. Only an operator's `ha confirm-dead` exempts it.
 */
function grantorsOf(engine: Engine): Grantors {
  const {config, nowMs} = engine;
  const peers = new Map<string, number>();
  const voters: string[] = [];
  let formerEndMs = -Infinity;
  for (const peer of engine.peers.values()) {
    const {name, graceAfterReturn} = peer;
    const isExcluded = isExcludedAsDead(engine, peer);
    peers.set(name, isExcluded ? nowMs : (graceAfterReturn?.sinceMs ?? -Infinity));
    if (!isExcluded) voters.push(name);
    formerEndMs = Math.max(formerEndMs, graceAfterReturn?.quorumMs ?? -Infinity);
  }
  const quorum = isLeasedByMajority(config) ? {voters, formerEndMs} : null;
  return {stores: config, peers, quorum};
}

/** The lease as it applies to each service. An object of this class is valid for one turn. */
export class NodeLease {
  readonly #engine: Engine;
  readonly #lease: Lease;
  readonly #leaseCount: number;
  /**
   * True if other nodes may rely on our watchdog to reset this node after the lease has expired.
   */
  readonly #mayAttest: boolean;
  /** After a stall, the daemon leaves the stop of the services to the guard until this time. */
  readonly #leftToGuardUntilMs: number;

  constructor(engine: Engine, basis: LeaseBasis = 'presumed') {
    this.#engine = engine;
    this.#lease = leaseOf(engine, basis);
    this.#leaseCount = leasesOf(engine.config).length;
    this.#mayAttest = mayAttestP3(engine);
    this.#leftToGuardUntilMs = basis === 'presumed' ? engine.guard.stallGraceUntilMs : -Infinity;
  }

  mustBeStoppedMs(service: ServiceRuntime): number {
    return this.#lease.mustBeStoppedMs(this.#leased(service));
  }

  stopBeginsMs(service: ServiceRuntime): number {
    const beginsMs = this.#lease.stopBeginsMs(this.#leased(service));
    // After a stall of the daemon, the guard may have extended the lease. If the guard holds a
    // deadline for the service, the daemon therefore postpones its own stop.
    const isGuarded = this.#engine.guard.deadlines.has(service.config.name);
    return isGuarded ? Math.max(beginsMs, this.#leftToGuardUntilMs) : beginsMs;
  }

  reserveMs(service: ServiceRuntime): number {
    return this.#lease.reserveMs(this.#leased(service));
  }

  guardDeadlineMs(service: ServiceRuntime): number {
    return this.#lease.guardDeadlineMs(this.#leased(service));
  }

  get sumOfRenewals(): number {
    return this.#lease.sumOfRenewals;
  }

  /** True if this node must now begin to stop the service. */
  mustBeginStop(service: ServiceRuntime): boolean {
    return this.appliesTo(service) && this.#engine.nowMs >= this.stopBeginsMs(service);
  }

  /**
   * True if the service may only run with a lease. The result is that of `isLeased`, but the
   * cluster-wide values are computed only once for all services.
   */
  appliesTo(service: ServiceRuntime): boolean {
    return isBoundByLease({
      serviceClass: service.config.serviceClass,
      nodeCount: contenders(this.#engine, service).length,
      leaseCount: this.#leaseCount,
      mayAttest: this.#mayAttest,
      byMajority: isLeasedByMajority(this.#engine.config),
    });
  }

  #leased(service: ServiceRuntime): LeasedService {
    return {contenders: contenders(this.#engine, service), stopMs: stopBudgetMs(service.config)};
  }
}
