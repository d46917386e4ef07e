/**
 * Checks, before a promotion, that this node has read the last replication record that an
 * unreachable peer has stored.
 *
 * For example, the primary node1 loses its network, drops its standby node2 by writing a new record
 * to the disk, accepts more writes, and then fails. node2 must read that record before a promotion,
 * because only the record tells it that its replica is outdated.
 */

import {isMajority} from '../lease/majority.ts';
import {bringBack, type Objection, type PeerFacts, type ReplicaFacts} from './facts.ts';

/**
 * Returns an objection unless this node has read every record that the unreachable peer has stored
 * since `sinceMs`, when the doubt about it arose.
 */
export function objectIfRecordUnread(
  facts: ReplicaFacts,
  peer: PeerFacts,
  sinceMs: number,
): Objection | null {
  const {storage, timing, nowMs} = facts;
  const {name} = peer;
  const detail = `${name} may have gone on alone, and what it has stored for the cluster`;
  // The stores that are in use now cannot show what was stored before a reload set them up.
  if (storage.inUseSinceMs > sinceMs)
    return bringBack(name, `${detail} was not read before the cluster was changed`);
  // If a store was replaced or restored since the doubt arose, the record may be lost. The other
  // stores cannot stand in for it, because they may have been restored too without showing it.
  const broken = storage.brokenSince(sinceMs);
  if (broken !== undefined)
    return bringBack(name, `${detail} may be lost, because ${broken} was replaced or restored`);
  if (hasReadLastRecord(facts, peer)) return null;
  // The read may still be in progress, so wait for it for one heartbeat timeout.
  const leftMs = peer.stateSinceMs + timing.deadMs - nowMs;
  if (leftMs <= 0) return bringBack(name, `${detail} cannot be read`);
  const waitMs = Math.min(timing.beatMs, leftMs);
  return {kind: 'wait', reason: 'copy-unheard', detail: `${detail} is being read`, waitMs};
}

/**
 * A record is written to every group of stores, so reading any group is enough. The read must have
 * happened AFTER the peer became unreachable or went off.
 */
function hasReadLastRecord(facts: ReplicaFacts, peer: PeerFacts): boolean {
  if (facts.storage.kind === 'quorum') return hasHeardMajority(facts, peer);
  return facts.storage.hasReadSlot(peer.name, peer.stateSinceMs);
}

/**
 * Returns true if this node knows the records of a majority of the nodes. Where quorum acts as the
 * lease, the peer must have stored its record on a majority, and two majorities overlap.
 */
function hasHeardMajority({peers, heard}: ReplicaFacts, peer: PeerFacts): boolean {
  const knowing = [...peers.values()].filter((one) => {
    // A reachable node counts, unless it has lost its saved state (`isUnsure`).
    if (one.isReachable) return heard.get(one.name)?.isUnsure !== true;
    // A node that was already off when the peer's last heartbeat arrived has stored nothing since,
    // so it counts too.
    const isOff = one.state === 'dead' || one.state === 'left';
    return isOff && one.stateSinceMs < peer.lastSignOfLifeMs;
  });
  return isMajority(knowing.length + 1, peers.size + 1);
}
