import type {PeerEvidence} from './types.ts';

/**
 * Returns how much longer the peer may run services because of the last heartbeat that this node
 * acknowledged, ms. An acknowledgement lets the peer run for one more dead time, even without a
 * lease. The peer then needs up to `stopMs` to stop (rule I13 in docs/safety.md).
 */
export function restOfPromise(peer: PeerEvidence, stopMs: number): number {
  const silent = (link: PeerEvidence['links'][number]): number =>
    Math.min(link.ageMs ?? Infinity, link.watchedMs);
  return Math.max(0, ...peer.links.map((link) => link.deadMs + stopMs - silent(link)));
}
