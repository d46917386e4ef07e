/**
 * Checks, before a promotion, that this node has read the last replication record that an
 * unreachable peer has stored.
 *
 * Each replicated service has a replication record. It names the last primary (`writer`) and the
 * replicas (`copies`) that have its confirmed writes, and so decides which replica may be promoted.
 * A primary can drop a standby by storing a new record on a store: the heartbeat disks and the
 * witness (an etcd server), or a majority of the nodes. A `Doubt` says since when that may have
 * happened unnoticed.
 *
 * For example, the primary node1 loses its network, drops its standby node2 by writing a new record
 * to the disk, accepts more writes, and then fails. node2 must read that record before a promotion,
 * because only the record tells it that its replica is outdated.
 */

import {isLeasedByMajority} from '../config/times/inequalities.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {Doubt} from '../state/replica.ts';
import type {MediumRuntime} from '../state/state.ts';
import {isMajority} from '../lease/majority.ts';
import {isUnbrokenSince} from './store-trust.ts';
import {no, type Refusal} from './refusal.ts';
import {trustedSlot} from './slot-trust.ts';
import {type PromotionCheck, bringBackRefusal} from './promotion-check.ts';
import {inAnyGroup} from '../lease/groups.ts';

/**
 * Returns a refusal unless this node has read every record that the unreachable peer has stored
 * since the doubt arose.
 */
export function refuseIfRecordUnread(
  question: PromotionCheck,
  peer: PeerRuntime,
  {sinceMs}: Doubt,
): Refusal | null {
  const {config, nowMs, viewSinceMs} = question.engine;
  const {name} = peer;
  const detail = `${name} may have gone on alone, and what it has stored for the cluster`;
  // The stores that are in use now cannot show what was stored before a reload set them up.
  if (viewSinceMs > sinceMs)
    return bringBackRefusal(name, `${detail} was not read before the cluster was changed`);
  // If a store was replaced or restored since the doubt arose, the record may be lost. The other
  // stores cannot stand in for it, because they may have been restored too without showing it.
  const broken = [...question.engine.trust.keys()].find(
    (id) => !isUnbrokenSince(question.engine, id, sinceMs),
  );
  if (broken !== undefined)
    return bringBackRefusal(
      name,
      `${detail} may be lost, because ${broken} was replaced or restored`,
    );
  if (hasReadLastRecord(question, peer, sinceMs)) return null;
  // The read may still be in progress, so wait for it for one heartbeat timeout.
  const leftMs = peer.stateSinceMs + config.timing.deadMs - nowMs;
  if (leftMs <= 0) return bringBackRefusal(name, `${detail} cannot be read`);
  const waitMs = Math.min(config.timing.beatMs, leftMs);
  return {...no('copy-unheard', `${detail} is being read`), waitMs};
}

/**
 * Returns true if this node has read the peer's last stored record. A record is written to every group of stores, so reading any group is enough. The read must have happened AFTER the peer
 * became unreachable or went off, and the store must not have been replaced or restored since
 * `sinceMs`.
 */
function hasReadLastRecord(question: PromotionCheck, peer: PeerRuntime, sinceMs: number): boolean {
  const {engine} = question;
  const {config} = engine;
  if (isLeasedByMajority(config)) return hasHeardMajority(question, peer);
  const isRead = ({id, readMs}: MediumRuntime): boolean =>
    (readMs ?? -Infinity) >= peer.stateSinceMs && isUnbrokenSince(engine, id, sinceMs);
  return inAnyGroup(config, trustedSlot(engine, peer, isRead));
}

/**
 * Returns true if this node knows the records of a majority of the nodes. Where quorum acts as the
 * lease, the peer must have stored its record on a majority, and two majorities overlap.
 */
function hasHeardMajority({engine: {peers}, service}: PromotionCheck, peer: PeerRuntime): boolean {
  const knowing = [...peers.values()].filter((one) => {
    // A reachable node counts, unless it has lost its saved state (`isUnsure`).
    if (isAlive(one)) return service.replication.heard.get(one.name)?.isUnsure !== true;
    // A node that was already off when the peer's last heartbeat arrived has stored nothing since,
    // so it counts too.
    return (
      (one.state === 'dead' || one.state === 'left') && one.stateSinceMs < peer.lastSignOfLifeMs
    );
  });
  return isMajority(knowing.length + 1, peers.size + 1);
}
