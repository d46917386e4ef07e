/**
 * Summarizes the evidence about a peer for the journal and for `ha status`. The summary has no
 * influence on whether a takeover is allowed.
 *
 * A link is `proven` if the peer acknowledges our heartbeats on it. `wentOff` means that a fence
 * device has reported the peer's power as off since its last heartbeat.
 *
 * The witness is an etcd that stores the nodes' leases. `present` means that the peer has a lease
 * there. `markedMs` is set if a takeover claim against the peer has been written there, which tells
 * the peer not to resume its services.
 */

import type {Evidence, PeerEvidence} from './types.ts';
import {hasChanged} from './signs-of-life.ts';

/** Summarizes what each link, each disk and the witness shows, for the journal and the status. */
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
    says: peer.wentOff !== true && hasChanged(disk) ? 'alive' : 'unchanged',
    ageMs: disk.changeAgeMs,
  }));
  const {arbiter: witness} = peer;
  if (witness === null) return [...links, ...disks];
  const {medium, markedMs, present, fault} = witness;
  const says = markedMs === null ? (present ? 'alive' : 'no lease') : 'marked out';
  return [...links, ...disks, {medium, says: fault ?? says, ageMs: markedMs}];
}
