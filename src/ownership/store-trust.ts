/**
 * Decides how far this node may rely on a lease store, that is, on a shared disk, an S3 bucket or
 * the witness on which the nodes store their leases (docs/reference/rules.md). The same rules apply
 * to all three:
 * - A store proves something about a peer only after it has passed a test. The peer reports a
 *   completed write in its heartbeats (a *receipt*), and this node must then find that write on the
 *   store. A store that fails to show it, as a lagging replica or a cache would, is disqualified.
 * - Nodes record their takeovers and the state of their replicas on the store. The absence of such
 *   a record is evidence only if the store has not been replaced or restored. `isUnbrokenSince`
 *   checks this before a service that was suspended for lack of a lease is resumed, and before a
 *   replica is promoted.
 */

import type {StoreTrust} from '../state/store-trust.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';

/** Returns why the store grants this node no lease, with the remedy. Null if it grants one. */
export function whyNoLease(engine: Engine, id: string): string | null {
  const replaced = engine.trust.get(id)?.replaced ?? null;
  const doubt =
    `it was replaced or restored (${replaced}), and the other nodes may still use the original. ` +
    `If they do not, run: ha hb --reset ${id}`;
  return disqualification(engine, id) ?? (replaced === null ? null : doubt);
}

/** Returns why this node has disqualified the store, with the remedy. Null if it has not. */
function disqualification({trust}: Engine, id: string): string | null {
  const why = trust.get(id)?.disqualified ?? null;
  return why === null ? null : `${why}. ${remedyFor(id)}`;
}

/** Returns why this node or the peer has disqualified the store. Null if neither has. */
export function disqualifiedFor(engine: Engine, id: string, {name}: PeerRuntime): string | null {
  const isReported = engine.trust.get(id)?.peers.get(name)?.reported?.isDisqualified === true;
  const ofPeer = `${name} has found that the nodes do not see the same data in it`;
  return disqualification(engine, id) ?? (isReported ? `${ofPeer}. ${remedyFor(id)}` : null);
}

/** Returns the advice for an operator whose store has been disqualified. */
function remedyFor(id: string): string {
  return (
    'All nodes must use the same store, without a replica or cache in between. ' +
    `When that is fixed, run: ha hb --reset ${id}`
  );
}

/** Returns why the store proves nothing about the peer. Null if it can be relied on. */
export function distrustOf(engine: Engine, id: string, peer: PeerRuntime): string | null {
  const disqualified = disqualifiedFor(engine, id, peer);
  if (disqualified !== null) return disqualified;
  const trust = engine.trust.get(id);
  if (trust === undefined || !needsTest(engine, trust, peer)) return null;
  // A reinstalled node that finds its peer dead can never run the test, so it trusts the store.
  if (trust.isFirstUse && !peer.wasEverConnected) return null;
  return (
    `this node has not yet verified that it sees the writes of ${peer.name} there, ` +
    'which needs a working heartbeat link'
  );
}

/**
 * Returns true if the store has not yet passed the test with this peer, although the test is
 * possible. The test needs a network link, on which the peer sends receipts for its writes.
 */
export function needsTest({config}: Engine, trust: StoreTrust, peer: PeerRuntime): boolean {
  return config.links.length > 0 && !trust.verified.has(peer.name);
}

/**
 * Returns true if the store's history is unbroken from `sinceMs` on. The store must have kept its
 * identifier, and must never have returned anything older than this node had already read from it.
 * A restore that meets both conditions cannot be detected (docs/safety.md).
 */
export function isUnbrokenSince({trust}: Engine, id: string, sinceMs: number): boolean {
  // `brokenMs` is when the last break was found, or -Infinity if there was none. A store of which
  // nothing is known counts as broken.
  const brokenMs = trust.get(id)?.brokenMs ?? Infinity;
  return brokenMs === -Infinity || brokenMs < sinceMs;
}
