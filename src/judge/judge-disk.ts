/**
 * Decides whether the shared disk proves that the peer has stopped its services. Each node writes
 * heartbeats to its own area of the disk, called its slot. A node that is cut off from the network
 * may run services only while it can write there. So if the peer's slot stays unchanged for long
 * enough, the peer has stopped its services or was reset. This node measures that time with its own
 * clock. A disk that this node can not use proves nothing. See rules D5-D7, D9 and I5 in
 * docs/safety.md.
 */

import {formatAge} from '../base/common/duration.ts';
import type {Part} from './part.ts';
import {restOfPromise} from './promise-rest.ts';
import type {DiskEvidence, PeerEvidence} from './types.ts';

/**
 * Decides from the peer's disk heartbeats whether to take over, wait or refuse. Returns null if no
 * heartbeat disk is configured.
 */
export function judgeDisks(peer: PeerEvidence): Part | null {
  if (peer.disks.length === 0) return null;
  const usable = peer.disks.filter(isUsable);
  // A majority of the disks must be usable: two of three, both of two, or the only one.
  if (usable.length * 2 <= peer.disks.length) {
    const unusable = peer.disks.filter((disk) => !isUsable(disk));
    const foul = peer.disks.find((disk) => disk.fault !== null);
    const why =
      foul?.fault ??
      'this node can not read the disk, can not write to it, ' +
        `or has not yet seen a heartbeat of ${peer.node} on it`;
    const verb = unusable.length === 1 ? 'proves' : 'prove';
    const detail = `${names(unusable)} ${verb} nothing: ${why}`;
    return {decision: 'refuse', reason: 'disk-unreadable', detail, clauses: ['D9']};
  }
  const waitMs = Math.max(
    ...usable.map((disk) => disk.waitMs - unchangedMs(disk)),
    ...usable.map((disk) => restOfPromise(peer, disk.stopMs)),
  );
  const lease = usable.some((disk) => disk.isLong) ? 'long lease of the last node' : 'lease of';
  const rest = `the ${lease} ${peer.node} on ${names(usable)} may still be valid`;
  const wait = {decision: 'wait', reason: 'disk-wait', clauses: ['D5']} as const;
  if (waitMs > 0) return {...wait, detail: `${rest} for ${formatAge(waitMs)}`, waitMs};
  if (usable.some((disk) => seenUnchangedMs(disk) < disk.waitMs)) {
    return {...wait, detail: `${rest}; this node is waiting for its next read of the disk`};
  }
  const attested = usable.every((disk) => disk.watchdogMs > 0);
  return {
    decision: 'take',
    proof: attested ? 'P3' : 'P2',
    reason: 'disk-lease-expired',
    detail:
      `the disk heartbeat of ${peer.node} on ${names(usable)} has not changed for ` +
      `${formatAge(Math.min(...usable.map(seenUnchangedMs)))}, longer than its lease`,
    clauses: [attested ? 'D6' : 'D7'],
  };
}

/**
 * True if this node has recently read and written the disk, and has seen a valid record of the peer
 * on it.
 */
function isUsable(disk: DiskEvidence): boolean {
  const readable = disk.readAgeMs !== null && disk.readAgeMs < disk.deadMs;
  const writable = disk.writeAgeMs !== null && disk.writeAgeMs < disk.deadMs;
  return readable && writable && disk.watchedMs > 0 && disk.fault === null;
}

/**
 * How long the peer's disk heartbeat had been unchanged at this node's last read. The time since
 * that read is not counted, because the peer may have written since.
 */
function seenUnchangedMs(disk: DiskEvidence): number {
  return unchangedMs(disk) - (disk.readAgeMs ?? Infinity);
}

function unchangedMs(disk: DiskEvidence): number {
  return Math.min(disk.changeAgeMs ?? Infinity, disk.watchedMs);
}

function names(disks: readonly DiskEvidence[]): string {
  return disks.map((disk) => disk.medium).join(', ');
}
