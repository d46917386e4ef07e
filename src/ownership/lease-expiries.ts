/**
 * Computes when each of this node's leases expires: on the stores, and
 * from quorum. It does the same for each peer's *promise* not to take over, which the peer makes by
 * acknowledging (echoing) our heartbeat. node-lease.ts combines these times.
 *
 * An expiry time is normally the last renewal plus the configured duration. But a reload can change
 * the duration, and must not extend a lease that was granted under the old configuration. For
 * example, a reload raises the disk lease from 10 s to 30 s:
 * 1. Just before the reload, node1 saves its expiry times in `engine.leasesLeft`
 *    (`captureLeaseExpiries`).
 * 2. After the reload, node1's lease still ends 10 s after its last write, because node2 may count
 *    on that (`capByExpiryAtReload`).
 * 3. node1's next write to the disk renews the lease for 30 s.
 *
 * With `lease = short`, a store grants the full ("long") lease only after it has
 * received this node's request for it. Until then it is listed in `ownLease.unaware`.
 */

import {leasesOf, promiseMs} from '../config/times/inequalities.ts';
import type {DiskConfig} from '../config/types.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {LeasesLeft} from '../state/own-leases.ts';
import {whyNoLease} from './store-trust.ts';
import {quorumLeaseEndMs, isExcludedAsDead} from './quorum.ts';
import type {Engine} from '../state/state.ts';
import {reachedInAnyGroup, storesOf} from '../lease/groups.ts';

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
    disksMs: new Map(
      storesOf(config).map((disk) => [disk.id, leaseEndOnDiskMs(engine, disk, basis)]),
    ),
    promisesMs: promiseEndTimes(engine, basis),
    promisedMs: promiseMs(config),
    leases: leasesOf(config),
    quorumMs: quorumMs(engine, basis),
  };
}

/**
 * Returns the deadlines that this node would get by requesting the long lease on the disks
 * (`diskMs`) or on the witness (`witnessMs`).
 */
export function longLeaseDeadlines(engine: Engine): {
  readonly diskMs: number;
  readonly witnessMs: number;
} {
  const {disks, witness} = engine.config;
  // A request on a store that was replaced may never reach the nodes that still use the original.
  const endOf = (store: DiskConfig): number =>
    whyNoLease(engine, store.id) === null ? extendedEndMs(engine, store, 'proven') : -Infinity;
  return {
    diskMs: reachedInAnyGroup({disks, witness: null}, endOf),
    witnessMs: reachedInAnyGroup({disks: [], witness}, endOf),
  };
}

const noFormerDurations = {promisedMs: Infinity, leases: []} as const;

/**
 * Returns the lease durations from before the last reload, for as long as those leases can still be
 * running. This prevents a needless stop after a reload that makes the lease longer. The time
 * reserved for stopping a service grows with the lease duration. If the new, larger reserve were
 * subtracted from the old, short lease, this node could find that it must stop its services at
 * once.
 */
export function durationsBeforeReload({
  leasesLeft: before,
  nowMs,
}: Engine): Pick<LeasesLeft, 'promisedMs' | 'leases'> {
  if (before === null) return noFormerDurations;
  const longestMs = Math.max(before.promisedMs, ...before.leases.map(({leaseMs}) => leaseMs));
  return nowMs - before.atMs < longestMs ? before : noFormerDurations;
}

/** Returns the time until which the stores allow this node to run services. */
export function storeLeaseEndMs(engine: Engine, basis: LeaseBasis): number {
  const {config, ownLease} = engine;
  // Nothing limits the node if the cluster has no lease of any kind.
  if (leasesOf(config).length === 0) return Infinity;
  return reachedInAnyGroup(config, (store) =>
    ownLease.unaware.has(store.id) ? -Infinity : extendedEndMs(engine, store, basis),
  );
}

/** Returns when the lease on one store expires, including the extension of the last node. */
function extendedEndMs(engine: Engine, store: DiskConfig, basis: LeaseBasis): number {
  const extendedMs = engine.lastLease?.disksMs.get(store.id) ?? -Infinity;
  return Math.max(leaseEndOnDiskMs(engine, store, basis), extendedMs);
}

/** Returns when this node's ordinary lease on one store expires. */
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
export function promiseEndTimes(engine: Engine, basis: LeaseBasis): ReadonlyMap<NodeName, number> {
  const deadMs = promiseMs(engine.config);
  const promises = new Map<NodeName, number>();
  for (const peer of engine.peers.values()) {
    const {name, graceAfterReturn} = peer;
    const echoMs = engine.peerView.echoSentMs(name);
    // A peer that has acknowledged nothing yet is presumed to have done so when this node began to
    // listen (`viewSinceMs`).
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
export function quorumMs(engine: Engine, basis: LeaseBasis): number {
  return Math.max(
    quorumLeaseEndMs(engine, basis),
    expiriesAtReload(engine, basis)?.quorumMs ?? -Infinity,
  );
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
  // Without any renewal, `endMs` is only presumed, so the old expiry time is all that is proven.
  if (renewedMs === null && basis === 'proven') {
    return before === null ? -Infinity : (left(before) ?? -Infinity);
  }
  if (before === null || (renewedMs !== null && renewedMs > before.atMs)) return endMs;
  return Math.min(endMs, left(before) ?? Infinity);
}
