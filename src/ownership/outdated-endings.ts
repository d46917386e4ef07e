/**
 * Decides whether the evidence that a peer has stopped is too old to justify a takeover.
 *
 * Such evidence is called an "ending": the peer has shut down cleanly (`left`), or was fenced or
 * confirmed dead by an operator (`isOff`). An ending is cancelled when this node sees the peer
 * return, but this node may be unable to see that. For example:
 * 1. node1 shuts down cleanly, and later node2 loses its network and its heartbeat disk.
 * 2. node1 boots, finds node2's lease expired, and starts `db`.
 * 3. The last that node2 knows of node1 is still the clean shutdown. If node2 relied on that, it
 *    would start `db` too.
 *
 * `promiseMs` is the dead time (the heartbeat timeout).
 *
 * A *confirmation* is an operator's `ha confirm-dead`. A node that was just added to the cluster
 * also has one (`byAddition`), because it has not joined yet. The *class* of a service determines
 * which evidence a takeover needs.
 */

import {heardAgeMs, type Engine} from '../state/state.ts';
import {isOff, type PeerRuntime} from '../state/peer.ts';
import type {ServiceClass} from '../config/types.ts';
import {hasQuorum, isExcludedAsDead} from './quorum.ts';
import {
  isBoundByLease,
  isLeasedByMajority,
  leasesOf,
  promiseMs,
} from '../config/times/inequalities.ts';
import {mayAttestP3} from './needs-lease.ts';
import {slotDoubt} from './slot-trust.ts';
import {byAddition} from '../base/common/proof.ts';
import {inAnyGroup} from '../lease/groups.ts';

/**
 * Returns true if the peer's ending cannot be relied on, because a later daemon on the peer could
 * have taken the service over unnoticed. To take over on an expired lease, that daemon must write
 * to the shared disks and to the witness, or reach a majority of the nodes. This node would notice
 * that if it can read the disks or the witness, or has quorum, and an ending stays valid for as
 * long as that is so.
 *
 * A confirmation stays valid even without such access, because its purpose is to work
 * without a lease. That holds only until this machine reboots, because the peer may have returned
 * and taken over while this machine was off. If the peer could have done so by fencing this node,
 * then not even access to the leases would show it.
 */
export function isEndingOutdated(
  engine: Engine,
  peer: PeerRuntime,
  serviceClass: ServiceClass,
): boolean {
  const {config, nowMs} = engine;
  const leaseCount = leasesOf(config).length;
  if (!peer.left && !isOff(peer)) return false;
  // `isExcludedAsDead` is true for a confirmation that was made during this machine's current boot.
  if (isExcludedAsDead(engine, peer)) return false;
  // The fence state `confirmed` means that fencing has succeeded, and is no operator's
  // confirmation.
  const isFenced = peer.fence.state === 'confirmed';
  // Only a confirmation is left, and it dates from an earlier boot or from the node's addition.
  if (!peer.left && !isFenced)
    return !seesLease(engine, peer) || mayHaveFencedThisNode(engine, peer, serviceClass);
  if (seesLease(engine, peer)) return false;
  // Without leases, a later daemon has no expired lease on which it could take over.
  if (leaseCount === 0) return false;
  // A recent ending is still valid, because a later daemon takes nothing over until it has listened
  // for one dead time (the heartbeat timeout).
  const ageMs = isFenced ? nowMs - peer.fence.sinceMs : (heardAgeMs(engine, peer) ?? Infinity);
  if (ageMs < promiseMs(config)) return false;
  // An older ending is outdated only if a service of this class can be taken over on an expired
  // lease. Two nodes, this one and the peer, are enough to ask that. `mayAttest` is true if a
  // watchdog may enforce the lease.
  const leased = {
    leaseCount,
    mayAttest: mayAttestP3(engine),
    byMajority: isLeasedByMajority(config),
  };
  return isBoundByLease({serviceClass, nodeCount: 2, ...leased});
}

/**
 * Returns true if a peer that was confirmed dead before this machine's reboot may have returned,
 * fenced this node and started the service without any lease. That is possible for class `data`,
 * which needs no lease on a node without a watchdog, unless quorum is the lease.
 */
function mayHaveFencedThisNode(
  {config, node}: Engine,
  {confirmedDead}: PeerRuntime,
  serviceClass: ServiceClass,
): boolean {
  if (serviceClass !== 'data' || isLeasedByMajority(config)) return false;
  return confirmedDead?.by !== byAddition && config.fences.some((one) => one.node === node);
}

/**
 * Returns true if this node would notice a new lease of the peer, because it has quorum, or reads
 * the peer's heartbeat area (slot) on a majority of some group of stores.
 */
function seesLease(engine: Engine, peer: PeerRuntime): boolean {
  const {config, media, peerView, nowMs} = engine;
  if (isLeasedByMajority(config)) return hasQuorum(engine) === true;
  return inAnyGroup(config, ({id, deadMs}) => {
    const readMs = media.find((medium) => medium.id === id)?.readMs ?? -Infinity;
    const fault = peerView.health(peer.name, id, nowMs).fault ?? slotDoubt(engine, peer, id);
    // A fault in the slot of a newly added node is ignored, because that node may have inherited
    // the slot of a removed node, with the removed node's last heartbeat still in it.
    return nowMs - readMs < deadMs && (fault === null || peer.confirmedDead?.by === byAddition);
  });
}
