import type {PeerEvidence} from './types.ts';

/**
 * Returns for how many more ms the peer's services may still be running. When this node
 * acknowledged the peer's last heartbeat, it promised not to take over for one dead time. The peer
 * may run its services for that long even without a lease. It then needs up to `stopMs` to stop its
 * services (rule I13 in docs/safety.md).
 */
export function restOfPromise(peer: PeerEvidence, stopMs: number): number {
  const silent = (link: PeerEvidence['links'][number]): number =>
    Math.min(link.ageMs ?? Infinity, link.watchedMs);
  return Math.max(0, ...peer.links.map((link) => link.deadMs + stopMs - silent(link)));
}
