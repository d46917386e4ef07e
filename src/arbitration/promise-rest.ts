import type {PeerEvidence} from './types.ts';

/**
 * Returns how much longer the peer's services may run because this node acknowledged the peer's
 * last heartbeat, ms. An acknowledgement is a promise not to take over for one dead time, so the
 * peer may run for that long even without a lease. It then needs up to `stopMs` to stop its
 * services (rule I13 in docs/safety.md).
 */
export function restOfPromise(peer: PeerEvidence, stopMs: number): number {
  const silent = (link: PeerEvidence['links'][number]): number =>
    Math.min(link.ageMs ?? Infinity, link.watchedMs);
  return Math.max(0, ...peer.links.map((link) => link.deadMs + stopMs - silent(link)));
}
