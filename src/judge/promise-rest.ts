import type {PeerEvidence} from './types.ts';

/**
 * Returns for how many more ms the peer's services might still be running. By acknowledging the
 * peer's last heartbeat, this node promised not to take over for one dead time. Relying on that
 * promise, the peer keeps running its services for that long, even if it has lost its lease. It
 * then needs up to `stopMs` to stop them (rule I13 in docs/safety.md).
 */
export function restOfPromise(peer: PeerEvidence, stopMs: number): number {
  const silent = (link: PeerEvidence['links'][number]): number =>
    Math.min(link.ageMs ?? Infinity, link.watchedMs);
  return Math.max(0, ...peer.links.map((link) => link.deadMs + stopMs - silent(link)));
}
