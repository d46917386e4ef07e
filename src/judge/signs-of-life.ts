/**
 * Looks for a sign that a peer is alive: a heartbeat, a changing slot, a third node that hears it,
 * a second machine with its name, or a lease in etcd. One sign vetoes every proof that the peer is
 * out, so this is asked before any proof is weighed.
 */

import {formatAge} from '../base/common/duration.ts';
import {refusal, type LinkEvidence, type Part, type PeerEvidence} from './types.ts';

/** Returns the refusal for the first sign of life, or null if there is none. */
export function signOfLife(peer: PeerEvidence): Part | null {
  // After a goodbye, the recent heartbeats are those that carried it. A later daemon's first
  // heartbeat would have cancelled the goodbye.
  const heard = peer.left ? null : heardLately(peer);
  return heard ?? ofTwin(peer) ?? inArbiter(peer);
}

function heardLately(peer: PeerEvidence): Part | null {
  if (peer.wentOff === true) return byHearsay(peer);
  return onLink(peer) ?? onDisk(peer) ?? byHearsay(peer) ?? byMajority(peer);
}

/** Rule D1. */
function onLink({node, links}: PeerEvidence): Part | null {
  const fresh = links.filter(isFresh);
  const proven = fresh.find((link) => link.proven);
  if (proven !== undefined) {
    const detail = `${node} was heard ${age(proven.ageMs)} ago on ${proven.medium}`;
    return refusal('refuse', 'peer-alive', detail, 'D1');
  }
  if (fresh[0] === undefined) return null;
  const {medium} = fresh[0];
  const detail = `this node hears ${node} on ${medium}, but ${node} does not hear this node`;
  return refusal('refuse', 'one-way', detail, 'D1');
}

/** Rule D5. */
function onDisk({node, disks}: PeerEvidence): Part | null {
  const living = disks.find(hasChanged);
  if (living === undefined) return null;
  const ago = `${age(living.changeAgeMs)} ago`;
  const detail = `the disk heartbeat of ${node} on ${living.medium} changed ${ago}`;
  return {...refusal('refuse', 'peer-disk-alive', detail, 'D5'), waitMs: restOfDisk(living)};
}

/** Rule D22. */
function byHearsay({node, hearsay}: PeerEvidence): Part | null {
  if (hearsay === undefined) return null;
  const detail = `${hearsay.node} heard ${node} ${age(hearsay.ageMs)} ago`;
  return {...refusal('refuse', 'peer-alive', detail, 'D22'), waitMs: hearsay.restMs};
}

/**
 * Rule D22. A majority that acts as a lease must have reported the peer's silence for two beats.
 */
function byMajority({node, quorum}: PeerEvidence): Part | null {
  if (quorum === null) return null;
  const [, ...others] = quorum.quietMs;
  const heardMs = Math.max(0, Math.min(...others));
  const restMs = 2 * quorum.stepMs - heardMs;
  if (restMs <= 0) return null;
  const detail = `another node heard ${node} ${age(heardMs)} ago`;
  return {...refusal('refuse', 'peer-alive', detail, 'D22'), waitMs: restMs};
}

/** Rule D18. A proof about one of two machines says nothing about the other. */
function ofTwin({node, twinMs}: PeerEvidence): Part | null {
  if (twinMs === undefined) return null;
  const detail = `a second machine may be using the name ${node}`;
  return {...refusal('refuse', 'duplicate-node', detail, 'D18'), waitMs: twinMs};
}

/**
 * Rule D12. A node that has just died holds its lease for a while, so such a lease only vetoes a
 * statement that the node is off. The lease proofs wait for its end anyway.
 */
function inArbiter({node, arbiter, left, confirmedDead, fence}: PeerEvidence): Part | null {
  const isSaidOff = left || confirmedDead !== null || fence === 'confirmed';
  if (arbiter?.lease === undefined || (arbiter.lease === 'held' && !isSaidOff)) return null;
  return refusal('wait', 'arbiter-wait', `${node} holds its lease on the witness`, 'D12');
}

function isFresh(link: LinkEvidence): boolean {
  return link.ageMs !== null && link.ageMs < link.deadMs;
}

export function hasChanged({
  changeAgeMs,
  deadMs,
  isSilent,
}: PeerEvidence['disks'][number]): boolean {
  return isSilent !== true && changeAgeMs !== null && changeAgeMs < deadMs;
}

export function restOfDisk(disk: PeerEvidence['disks'][number]): number {
  // Do not wait for a disk on which this node has never seen a heartbeat of the peer.
  if (disk.watchedMs === 0 || disk.isSilent === true) return 0;
  return Math.max(0, disk.deadMs - Math.min(disk.changeAgeMs ?? Infinity, disk.watchedMs));
}

function age(ageMs: number | null): string {
  return ageMs === null ? 'never' : formatAge(ageMs);
}
