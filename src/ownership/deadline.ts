/**
 * Computes the deadlines that the daemon gives to the guard. The guard is a separate process that
 * suspends or stops a service at its deadline, even if the daemon hangs. No other node starts the
 * service before that deadline has passed.
 *
 * The deadlines follow from this node's lease (node-lease.ts). That is either the short lease,
 * which ends within the heartbeat timeout, or the long lease, which leaves time for a normal stop.
 *
 * A service of class `address` needs no lease, so its deadline follows from this node's last
 * heartbeat instead (`addressesEndMs`). The last function, `isReportStored`, computes no deadline.
 * It tells whether a node that takes over is certain to read what this node has announced.
 */

import type {ServiceRuntime} from '../state/service.ts';
import {mediumOf, type Engine} from '../state/state.ts';
import {isAlive} from '../state/peer.ts';
import type {NodeLease} from './node-lease.ts';
import {addressHoldMs} from '../config/times/inequalities.ts';
import {inAnyGroup, storesOf} from '../lease/groups.ts';
import type {DiskConfig} from '../config/types.ts';
import {guardStopMs} from '../lease/margins.ts';
import {isShort} from '../lease/terms.ts';

/**
 * Two views of this node's lease. `presumed` assumes that a new daemon obtained a lease when it
 * started, so that a restart of the daemon stops no service. `proven` counts only what it has
 * really obtained.
 */
export interface BothLeases {
  readonly presumed: NodeLease;
  readonly proven: NodeLease;
}

/**
 * Returns the guard's two times for a service that depends on a lease: at `stopMs` the guard runs
 * the normal stop, and at `endMs` it suspends or kills the service. `lastMs` is the deadline that
 * the guard currently holds, or Infinity if it holds none.
 *
 * Only a lease that was really obtained moves the deadline later, because a daemon that restarts
 * again and again must not keep a service alive. A long lease can also end early, for example when
 * its store is disqualified. The service then gets the time for a normal stop, but not beyond the
 * previous deadline: if a stop takes 5 s and that deadline is 3 s away, it gets 3 s. That is safe,
 * because the peers wait for the lease from which that deadline came. The short lease leaves no
 * such time, and does not inherit a later deadline from the long lease.
 */
export function deadlineOf(
  {nowMs, grants}: Engine,
  service: ServiceRuntime,
  {
    nodeLease: {presumed, proven},
    lastMs,
  }: {readonly nodeLease: BothLeases; readonly lastMs: number},
): {readonly stopMs: number; readonly endMs: number} {
  const reserveMs = presumed.reserveMs(service);
  const provenMs = proven.guardDeadlineMs(service);
  // `graceMs` is the latest deadline that a lease which is only presumed can justify. It leaves
  // time for a normal stop, except for a service that is just starting.
  const isNew = lastMs === Infinity && service.state === 'STARTING';
  const graceMs = Math.max(
    presumed.guardDeadlineMs(service),
    isNew ? -Infinity : nowMs + reserveMs,
  );
  // There is no such grace with the short lease, or for a first deadline while another node may
  // believe that the lease is short (`countShort`). Otherwise the grace applies, but never beyond
  // `lastMs`.
  const needsProvenLease =
    isShort(grants.terms) || (lastMs === Infinity && grants.countShort() > 0);
  const endMs = needsProvenLease ? provenMs : Math.max(provenMs, Math.min(lastMs, graceMs));
  // If the deadline is not covered by a lease that was really obtained, the stop begins later than
  // usual. That gives a new daemon half of the time reserved for the stop to obtain its own lease.
  if (endMs > provenMs) return {stopMs: endMs - reserveMs / 2, endMs};
  return {stopMs: guardStopMs({beginMs: proven.stopBeginsMs(service), endMs, reserveMs}), endMs};
}

/**
 * Returns when the guard must remove the IP addresses of a service of class `address` if the daemon
 * sends no further heartbeat. Such a service has no lease, and moves as soon as its node is
 * unreachable. Returns null if no other node would take the addresses over.
 */
export function addressesEndMs(engine: Engine, {config}: ServiceRuntime): number | null {
  const hasTakeoverTarget = config.nodes.some((node) => {
    const peer = engine.peers.get(node);
    const isWilling = peer !== undefined && !peer.frozen && !peer.drained && !peer.leaving;
    return isWilling && isAlive(peer) && peer.reports.get(config.name)?.state !== 'FROZEN_STOP';
  });
  if (!hasTakeoverTarget || engine.config.takeover === 'manual' || config.orchestrate !== 'ha')
    return null;
  // The other nodes count their timeout from our last heartbeat. If a heartbeat is due now, it is
  // sent in this turn of the engine, so their timeout starts now.
  const {nowMs, nextBeatMs, guard} = engine;
  const sentMs = Math.max(guard.beatMs, nextBeatMs - engine.config.timing.beatMs);
  const holdMs = addressHoldMs(engine.config, storesAwaitedByPeers(engine));
  return (nextBeatMs > nowMs ? sentMs : nowMs) + holdMs;
}

/**
 * Returns the stores for whose dead time the other nodes wait before they take an address over. If
 * any store may show our lease as short, they might wait for none. A store that fails may hold an
 * old slot, and so does not count, except in a cluster whose only heartbeats are those on stores.
 */
function storesAwaitedByPeers(engine: Engine): readonly DiskConfig[] {
  const stores = storesOf(engine.config);
  if (stores.some(({id}) => engine.grants.isShortFor(id))) return [];
  const working = stores.filter(({id}) => mediumOf(engine, id).fault === null);
  return engine.config.links.length === 0 ? stores : working;
}

/**
 * Returns true if a majority of some group of stores holds what our heartbeats have reported since
 * `sinceMs`. Another node must read at least one of these stores before it takes over. Writes in
 * the first half of a renewal interval after `sinceMs` do not count, because they may have been
 * queued with older data.
 */
export function isReportStored(engine: Engine, sinceMs: number): boolean {
  return inAnyGroup(
    engine.config,
    ({id, renewMs}) => (mediumOf(engine, id).writeMs ?? -Infinity) >= sinceMs + renewMs / 2,
  );
}
