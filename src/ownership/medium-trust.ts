/**
 * Decides how far this node may rely on a shared disk, a bucket or the witness
 * (docs/reference/rules.md). The same rules apply to all three:
 * - A medium proves something about a peer only after this node has found the peer's confirmed
 *   writes in it, and never after it has hidden one.
 * - The absence of a takeover claim or of a newer record is evidence only if the medium's history
 *   is unbroken. Resumption and promotion both ask `isUnbrokenSince`.
 */

import type {MediumTrust} from '../state/medium-trust.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';

/** Returns why the medium grants this node no lease, with the remedy. Null if it grants one. */
export function whyNoLease(engine: Engine, id: string): string | null {
  const replaced = engine.trust.get(id)?.replaced ?? null;
  const doubt =
    `it was replaced or restored (${replaced}), and the other nodes may still use the original. ` +
    `If they do not, run: ha hb --reset ${id}`;
  return disqualification(engine, id) ?? (replaced === null ? null : doubt);
}

/** Returns why this node has disqualified the medium, with the remedy. Null if it has not. */
function disqualification({trust}: Engine, id: string): string | null {
  const why = trust.get(id)?.disqualified ?? null;
  return why === null ? null : `${why}. ${remedyFor(id)}`;
}

/** Returns why this node or the peer has disqualified the medium. Null if neither has. */
export function disqualifiedFor(engine: Engine, id: string, {name}: PeerRuntime): string | null {
  const isReported = engine.trust.get(id)?.peers.get(name)?.reported?.isDisqualified === true;
  const ofPeer = `${name} has found that the nodes do not see the same data in it`;
  return disqualification(engine, id) ?? (isReported ? `${ofPeer}. ${remedyFor(id)}` : null);
}

function remedyFor(id: string): string {
  return (
    'All nodes must use the same store, without a replica or cache in between. ' +
    `When that is fixed, run: ha hb --reset ${id}`
  );
}

/** Returns why the medium proves nothing about the peer. Null if it can be relied on. */
export function distrustOf(engine: Engine, id: string, peer: PeerRuntime): string | null {
  const disqualified = disqualifiedFor(engine, id, peer);
  if (disqualified !== null) return disqualified;
  const trust = engine.trust.get(id);
  if (trust === undefined || !needsTest(engine, trust, peer)) return null;
  // A reinstalled node that finds its peer dead can never run the test, so it trusts the medium.
  if (trust.isFirstUse && !peer.heardThisLife) return null;
  return (
    `this node has not yet verified that it sees the writes of ${peer.name} there, ` +
    'which needs a working heartbeat link'
  );
}

/** True if the medium has not passed the test with this peer, although the test is possible. */
export function needsTest({config}: Engine, trust: MediumTrust, peer: PeerRuntime): boolean {
  // peer 0.5: it sends no receipts, so only a slot that stands still is noticed (slot-trust.ts).
  return peer.sendsReceipts && config.links.length > 0 && !trust.verified.has(peer.name);
}

/**
 * True if the medium can testify about the time from `sinceMs` on. It must have kept its identity,
 * and must never have shown anything older than this node had already seen on it. A restore that
 * meets both conditions cannot be detected (docs/safety.md).
 */
export function isUnbrokenSince({trust}: Engine, id: string, sinceMs: number): boolean {
  const brokenMs = trust.get(id)?.brokenMs ?? Infinity;
  return brokenMs === -Infinity || brokenMs < sinceMs;
}

/** True if the witness has a complete account of what the peer has stored from `sinceMs` on. */
export function witnessVouches(engine: Engine, peer: PeerRuntime, sinceMs: number): boolean {
  const {arbiter} = engine.config;
  if (arbiter === null) return false;
  return isUnbrokenSince(engine, arbiter.id, sinceMs) && !distrustOf(engine, arbiter.id, peer);
}
