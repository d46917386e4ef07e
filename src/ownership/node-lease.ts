/**
 * Decides how long this node may keep running its services (docs/reference/rules.md). This only
 * concerns services that other nodes may take over after a lease has expired. This node may run
 * them while at least one of these conditions is true:
 * - It can write to the shared disk.
 * - It has a lease on the witness, an etcd server that the code calls `arbiter`.
 * - It has quorum, if the cluster is configured to use quorum as the lease.
 * - Every other node acknowledges its heartbeats. An acknowledgement is a promise not to take over
 *   for one dead time (the heartbeat timeout).
 *
 * The permission always ends before another node may take over (timing rules I5 and I13).
 *
 * With `lease = short`, a healthy node has only a short lease, which ends within one dead time. A
 * node in trouble requests the ordinary, long lease, which counts on each peer, disk or witness
 * once the request is confirmed there.
 */

import {
  isBoundByLease,
  isLeasedByMajority,
  leasesOf,
  promiseMs,
  promiseReserveMs,
  stopReserveMs,
  arbiterLeadMs,
  promiseSlackMs,
} from '../config/times/inequalities.ts';
import {lastStepsMs} from '../base/common/ending.ts';
import {shortLeaseMs} from '../config/times/short-lease.ts';
import type {DiskConfig} from '../config/types.ts';
import {siteNodes} from '../config/times/sites.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {Leases, LeasesLeft} from '../state/own-leases.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {arbiterLeaseEndMs} from './arbiter.ts';
import {whyNoLease} from './medium-trust.ts';
import {quorumLeaseEndMs, isExcludedAsDead, shortQuorumEndMs} from './quorum.ts';
import type {Engine} from '../state/state.ts';

/**
 * Says how to treat a daemon that has just started, and so has no lease or acknowledged heartbeat
 * yet.
 * - `presumed`: assume that the daemon obtained both at the moment of its start.
 * - `proven`: count only what the daemon has really obtained.
 *
 * A presumed lease never extends a deadline that an earlier daemon has left (deadline.ts).
 */
export type LeaseBasis = 'presumed' | 'proven';

/**
 * Captures when this node's leases expire under the current configuration, and until when its peers
 * have promised not to take over. Call this before a reload applies a new configuration, because
 * these times still matter after the reload.
 */
export function captureLeaseExpiries(engine: Engine, basis: LeaseBasis = 'presumed'): LeasesLeft {
  const {config, nowMs} = engine;
  return {
    atMs: nowMs,
    disksMs: new Map(config.disks.map((disk) => [disk.id, leaseEndOnDiskMs(engine, disk, basis)])),
    promisesMs: promiseEndTimes(engine, basis),
    promisedMs: promiseMs(config),
    leases: leasesOf(config),
    quorumMs: quorumMs(engine, basis),
    arbiterMs: config.arbiter === null ? null : arbiterMs(engine, basis),
  };
}

/**
 * Returns true if the service may only run with a lease. This is called for every running service
 * in every turn of the engine.
 */
export function isLeased(engine: Engine, service: ServiceRuntime): boolean {
  const {serviceClass} = service.config;
  const leaseCount = leasesOf(engine.config).length;
  if (leaseCount === 0) return false;
  const mayAttest = mayAttestP3(engine);
  const byMajority = isLeasedByMajority(engine.config);
  const nodeCount = contenders(engine, service).length;
  return isBoundByLease({serviceClass, nodeCount, leaseCount, mayAttest, byMajority});
}

/**
 * True if other nodes may rely on our watchdog to reset this node after our lease has expired
 * (proof P3). A watchdog that is configured but not armed yet counts too, because the previous
 * daemon on this node may have announced it.
 */
export function mayAttestP3({config, node, watchdog}: Engine): boolean {
  return watchdog.proof !== 'P2' && (watchdog.proof !== null || config.watchdogs.has(node));
}

/**
 * Computes until when this node is allowed to run services, from its leases and from the heartbeats
 * that its peers have acknowledged. Each object of this class is valid for one engine turn.
 */
export class NodeLease {
  readonly #engine: Engine;
  readonly #leaseCount: number;
  readonly #mayAttest: boolean;
  readonly #byMajority: boolean;
  /**
   * The leases that limit the time reserved for stopping a service: `stopBeginsMs` reserves at most
   * half of the shortest one. Besides the leases of the current configuration, the list includes
   * those from before a reload, as long as they could still be in effect.
   */
  readonly #leases: Leases;
  readonly #promiseDurationMs: number;
  /** When the leases from the disks, the witness and the quorum expire. */
  readonly #diskMs: number;
  readonly #arbiterMs: number;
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
    // `unaware` lists the peers, disks and witness that have not confirmed our request for the long
    // lease. `lastLease` is the extended lease that a node gets when all others have shut down.
    this.#diskMs = diskLeaseEndMs(engine, basis, engine.ownLease.unaware);
    this.#arbiterMs = witnessKnowsLongLease(engine)
      ? Math.max(arbiterMs(engine, basis), engine.lastLease?.arbiterMs ?? -Infinity)
      : -Infinity;
    this.#quorumMs = quorumMs(engine, basis);
    this.#shortQuorumMs = shortQuorumEndMs(engine);
    this.#leftToGuardUntilMs = basis === 'presumed' ? engine.guard.stallGraceUntilMs : -Infinity;
    this.#promisesMs = promiseEndTimes(engine, basis);
  }

  /** When the last of the leases from the disks, the witness and the quorum expires. */
  get #leaseEndMs(): number {
    return Math.max(this.#diskMs, this.#arbiterMs, this.#quorumMs);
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
    const arbiterEndMs = this.#arbiterMs - arbiterLeadMs(this.reserveMs(service));
    const shortestMs = Math.min(...this.#leases.map(({leaseMs}) => leaseMs));
    const promisedMs = this.#firstPromiseEndMs(
      service,
      promiseSlackMs(shortestMs, this.#promiseDurationMs),
    );
    return Math.max(this.#diskMs, arbiterEndMs, this.#quorumMs, promisedMs);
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

/** Returns true unless the witness may still show this node's lease as short. */
export function witnessKnowsLongLease({config, ownLease}: Engine): boolean {
  return config.arbiter === null || !ownLease.unaware.has(config.arbiter.id);
}

/**
 * Returns the deadlines that this node would get by requesting the long lease on the disks
 * (`diskMs`) or on the witness (`arbiterMs`).
 */
export function longLeaseDeadlines(engine: Engine): {
  readonly diskMs: number;
  readonly arbiterMs: number;
} {
  // A request on a disk that was replaced may never reach the nodes that still use the original.
  const distrusted = engine.config.disks.filter(({id}) => whyNoLease(engine, id) !== null);
  return {
    diskMs: diskLeaseEndMs(engine, 'proven', new Set(distrusted.map(({id}) => id))),
    arbiterMs: engine.arbiter.lease.untilMs - lastStepsMs,
  };
}

/**
 * Returns this node and the nodes that could take the service over when our lease expires. Normally
 * these are the service's nodes at our own site. A node at the other site is included if its
 * configuration could differ from ours: that node might then believe that it belongs to our site.
 */
export function contenders({node, peers}: Engine, {config}: ServiceRuntime): readonly NodeName[] {
  if (config.drpnodes.length === 0) return config.nodes;
  const site = siteNodes(config, node);
  return config.nodes.filter((one) => site.includes(one) || peers.get(one)?.isSkewed === true);
}

const noFormerDurations = {promisedMs: Infinity, leases: []} as const;

/**
 * Returns the lease durations from before the last reload, for as long as those leases can still be
 * running. This prevents a needless stop after a reload that makes the lease longer. The time
 * reserved for stopping a service grows with the lease duration. If the new, larger reserve were
 * subtracted from the old, short lease, this node could find that it must stop its services at
 * once.
 */
function durationsBeforeReload({
  leasesLeft: before,
  nowMs,
}: Engine): Pick<LeasesLeft, 'promisedMs' | 'leases'> {
  if (before === null) return noFormerDurations;
  const longestMs = Math.max(before.promisedMs, ...before.leases.map(({leaseMs}) => leaseMs));
  return nowMs - before.atMs < longestMs ? before : noFormerDurations;
}

/**
 * Returns the time until which this node's disk leases allow it to run services. With several
 * disks, the node needs a valid lease on a majority of them.
 */
function diskLeaseEndMs(engine: Engine, basis: LeaseBasis, unaware: ReadonlySet<string>): number {
  const {disks} = engine.config;
  if (disks.length === 0) return leasesOf(engine.config).length === 0 ? Infinity : -Infinity;
  // A disk in `unaware` grants nothing. Sorted latest first, the middle entry is the time until
  // which a majority of the leases lasts.
  const ends = disks.map((disk) =>
    unaware.has(disk.id)
      ? -Infinity
      : Math.max(
          leaseEndOnDiskMs(engine, disk, basis),
          engine.lastLease?.disksMs.get(disk.id) ?? -Infinity,
        ),
  );
  ends.sort((left, right) => right - left);
  return ends[Math.floor(ends.length / 2)]!;
}

/** Returns when this node's lease on one disk expires. */
function leaseEndOnDiskMs(engine: Engine, disk: DiskConfig, basis: LeaseBasis): number {
  const medium = engine.media.find(({id}) => id === disk.id);
  if (medium === undefined) return disk.leaseMs;
  // A daemon that has just started gets one lease period for its first write to the disk. Its
  // services keep running meanwhile, because stopping them would cause a needless outage.
  const endMs = (medium.writeMs ?? medium.bornMs) + disk.leaseMs;
  return capByExpiryAtReload(engine, endMs, {
    renewedMs: medium.writeMs,
    basis,
    left: ({disksMs}) => disksMs.get(disk.id),
  });
}

/**
 * Returns, for each peer, when its promise not to take over expires. A peer makes that promise for
 * one dead time by acknowledging our heartbeat.
 *
 * Even a peer that has shut down or was powered off is listed, because it could have restarted
 * without our knowledge, and could take over if it cannot reach this node. Only an operator's `ha
 * confirm-dead` replaces the promise.
 */
function promiseEndTimes(engine: Engine, basis: LeaseBasis): ReadonlyMap<NodeName, number> {
  const deadMs = promiseMs(engine.config);
  const promises = new Map<NodeName, number>();
  for (const peer of engine.peers.values()) {
    const {name, graceAfterReturn} = peer;
    const echoMs = engine.peerView.echoSentMs(name);
    const untilMs = (echoMs ?? engine.viewSinceMs) + deadMs;
    const left = ({promisesMs}: LeasesLeft): number | undefined => promisesMs.get(name);
    const givenMs = capByExpiryAtReload(engine, untilMs, {renewedMs: echoMs, basis, left});
    // A peer that is confirmed dead counts as promising all the time. After its confirmation is
    // cancelled, it still does so for a short while (`graceAfterReturn`).
    const sparedMs = isExcludedAsDead(engine, peer)
      ? engine.nowMs + deadMs
      : graceAfterReturn?.promiseMs;
    promises.set(name, Math.max(givenMs, sparedMs ?? -Infinity));
  }
  return promises;
}

/**
 * Returns the time until which quorum lets this node run services. After a reload, quorum must be
 * established again. Meanwhile the expiry time from before the reload applies.
 */
function quorumMs(engine: Engine, basis: LeaseBasis): number {
  return Math.max(
    quorumLeaseEndMs(engine, basis),
    expiriesAtReload(engine, basis)?.quorumMs ?? -Infinity,
  );
}

/**
 * Returns when the lease on the witness expires. Until a lease has been obtained after a reload,
 * the expiry time from before the reload limits the result.
 */
function arbiterMs(engine: Engine, basis: LeaseBasis): number {
  const endMs = arbiterLeaseEndMs(engine, basis);
  const leftMs = expiriesAtReload(engine, basis)?.arbiterMs ?? null;
  if (!engine.arbiter.lease.isPresumed || leftMs === null) return endMs;
  return basis === 'proven' ? leftMs : Math.min(endMs, leftMs);
}

/** Returns the expiry times that were captured at the last reload, or null if there was none. */
function expiriesAtReload({leasesLeft: before}: Engine, basis: LeaseBasis): LeasesLeft | null {
  return basis === 'proven' ? (before?.proven ?? before) : before;
}

/**
 * Limits `endMs` to the expiry time from before the last reload, unless the lease or promise has
 * been renewed since the reload. `renewedMs` is the time of its last renewal, or null if there was
 * none, and `left` selects its old expiry time.
 */
function capByExpiryAtReload(
  engine: Engine,
  endMs: number,
  {
    renewedMs,
    basis,
    left,
  }: {
    readonly renewedMs: number | null;
    readonly basis: LeaseBasis;
    readonly left: (before: LeasesLeft) => number | undefined;
  },
): number {
  const before = expiriesAtReload(engine, basis);
  if (renewedMs === null && basis === 'proven') {
    return before === null ? -Infinity : (left(before) ?? -Infinity);
  }
  if (before === null || (renewedMs !== null && renewedMs > before.atMs)) return endMs;
  return Math.min(endMs, left(before) ?? Infinity);
}
