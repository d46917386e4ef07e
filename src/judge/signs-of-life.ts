/**
 * Looks for a sign that a peer is alive: a heartbeat on the network or on a store, a third node
 * that receives its heartbeats, or a second machine with its name. A single sign vetoes every proof
 * that the peer has stopped, so this check comes before any proof is considered. The rule numbers
 * refer to docs/reference/rules.md. The *dead time* is the heartbeat timeout of a link or disk.
 */

import {formatAge} from '../base/common/duration.ts';
import {
  refusal,
  storeName,
  type LinkEvidence,
  type RuleDecision,
  type PeerEvidence,
} from './types.ts';

/** Returns the refusal for the first sign of life, or null if there is none. */
export function signOfLife(peer: PeerEvidence): RuleDecision | null {
  // If the peer has shut down cleanly, its recent heartbeats are no sign of life, because they are
  // the ones that announced the shutdown. The first heartbeat of a later daemon would have reset
  // `left`.
  const heard = peer.left ? null : refuseIfRecentHeartbeat(peer);
  return heard ?? refuseIfNameDuplicated(peer);
}

/**
 * Refuses if this node or a third node has recently received a heartbeat from the peer. If a fence
 * device has reported the peer as off since our last heartbeat from it, only a newer heartbeat that
 * a third node has received counts.
 */
function refuseIfRecentHeartbeat(peer: PeerEvidence): RuleDecision | null {
  if (peer.wentOff === true) return refuseIfThirdNodeHeard(peer);
  return (
    refuseIfAliveOnLink(peer) ??
    refuseIfAliveOnDisk(peer) ??
    refuseIfThirdNodeHeard(peer) ??
    refuseIfQuorumHeard(peer)
  );
}

/** Refuses if a heartbeat has arrived on a network link within its dead time (rule D1). */
function refuseIfAliveOnLink({node, links}: PeerEvidence): RuleDecision | null {
  const fresh = links.filter(isFresh);
  // A link is `proven` if heartbeats travel on it in both directions.
  const proven = fresh.find((link) => link.proven);
  if (proven !== undefined) {
    const detail = `${node} sent a heartbeat ${age(proven.ageMs)} ago on ${proven.medium}`;
    return refusal('refuse', 'peer-alive', detail, 'D1');
  }
  if (fresh[0] === undefined) return null;
  const {medium} = fresh[0];
  const arriving = `heartbeats from ${node} arrive on ${medium}`;
  const detail = `${arriving}, but ${node} receives none from this node`;
  return refusal('refuse', 'one-way', detail, 'D1');
}

/** Refuses if the peer's heartbeat on a store has changed within the dead time (rule D5). */
function refuseIfAliveOnDisk({node, disks}: PeerEvidence): RuleDecision | null {
  const living = disks.find(hasChanged);
  if (living === undefined) return null;
  const ago = `${age(living.changeAgeMs)} ago`;
  const detail = `${node}'s heartbeat on ${storeName(living)} changed ${ago}`;
  return {
    ...refusal('refuse', 'peer-disk-alive', detail, 'D5'),
    // A peer of release 0.6 has no slot to watch, and a wait of 0 would cause a busy loop.
    waitMs: remainingDiskDeadMs(living) || living.deadMs - living.changeAgeMs!,
  };
}

/** Refuses if a third node has recently received a newer heartbeat than this node (rule D22). */
function refuseIfThirdNodeHeard({node, hearsay}: PeerEvidence): RuleDecision | null {
  if (hearsay === undefined) return null;
  const detail = `${hearsay.node} received a heartbeat from ${node} ${age(hearsay.ageMs)} ago`;
  return {...refusal('refuse', 'peer-alive', detail, 'D22'), waitMs: hearsay.restMs};
}

/**
 * Refuses unless each node that answers us has reported at least two heartbeat intervals without a
 * heartbeat from the peer (rule D22). This applies only where quorum acts as the lease.
 */
function refuseIfQuorumHeard({node, quorum}: PeerEvidence): RuleDecision | null {
  if (quorum === null) return null;
  // `quietMs` says for how long each node has had no heartbeat from the peer, beginning with this
  // node. `stepMs` is the heartbeat interval.
  const [, ...others] = quorum.quietMs;
  const heardMs = Math.max(0, Math.min(...others));
  const restMs = 2 * quorum.stepMs - heardMs;
  if (restMs <= 0) return null;
  const detail = `another node received a heartbeat from ${node} ${age(heardMs)} ago`;
  return {...refusal('refuse', 'peer-alive', detail, 'D22'), waitMs: restMs};
}

/**
 * Refuses if a second machine may be using the peer's name (rule D18). A proof about one of the two
 * machines says nothing about the other.
 */
function refuseIfNameDuplicated({node, twinMs}: PeerEvidence): RuleDecision | null {
  if (twinMs === undefined) return null;
  const detail = `a second machine may be using the name ${node}`;
  return {...refusal('refuse', 'duplicate-node', detail, 'D18'), waitMs: twinMs};
}

function isFresh(link: LinkEvidence): boolean {
  return link.ageMs !== null && link.ageMs < link.deadMs;
}

/** Returns true if the peer's heartbeat on this disk has changed within the disk's dead time. */
export function hasChanged({
  changeAgeMs,
  deadMs,
  isSilent,
}: PeerEvidence['disks'][number]): boolean {
  // `isSilent` means that the peer's short lease has ended, which also ends the dead time.
  return isSilent !== true && changeAgeMs !== null && changeAgeMs < deadMs;
}

/** Returns how many ms remain until the disk's dead time has passed. */
export function remainingDiskDeadMs(disk: PeerEvidence['disks'][number]): number {
  // Do not wait for a disk on which this node has never seen a heartbeat of the peer.
  if (disk.watchedMs === 0 || disk.isSilent === true) return 0;
  return Math.max(0, disk.deadMs - Math.min(disk.changeAgeMs ?? Infinity, disk.watchedMs));
}

function age(ageMs: number | null): string {
  return ageMs === null ? 'never' : formatAge(ageMs);
}
