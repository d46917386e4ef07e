/**
 * Summarizes the evidence about a peer for the journal and for `ha status`. The summary has no
 * influence on whether a takeover is allowed.
 *
 * A link is `proven` if the peer acknowledges our heartbeats on it. `wentOff` means that a fence
 * device has reported the peer's power as off since its last heartbeat.
 */

import type {Evidence, PeerEvidence} from './types.ts';
import {hasChanged} from './signs-of-life.ts';

/** Summarizes what each link and each store shows, for the journal and the status. */
export function summarizeEvidence(peer: PeerEvidence): Evidence[] {
  const isRecent = (ageMs: number | null, deadMs: number): boolean =>
    peer.wentOff !== true && ageMs !== null && ageMs < deadMs;
  const links = peer.links.map((link) => ({
    medium: link.medium,
    says:
      link.localFault ??
      (isRecent(link.ageMs, link.deadMs) ? (link.proven ? 'alive' : 'one-way') : 'silent'),
    ageMs: link.ageMs,
  }));
  const disks = peer.disks.map((disk) => ({
    medium: disk.medium,
    says: peer.wentOff !== true && hasChanged(disk) ? 'alive' : (disk.localFault ?? 'unchanged'),
    ageMs: disk.changeAgeMs,
  }));
  return [...links, ...disks];
}
