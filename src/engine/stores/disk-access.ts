/**
 * Verifies a heartbeat disk, a bucket or the witness on each read and write. Two checks decide
 * whether such a *store* can be trusted with leases: history.ts detects that it was replaced or
 * restored, and receipts.ts detects that the nodes do not see the same data in it.
 *
 * `trust` holds what these checks have found out about one store. A store that is *disqualified* is
 * not used until an operator resets it.
 */

import {isZero} from '../../base/common/bytes.ts';
import type {DiskId} from '../../base/common/ids.ts';
import {peekHeader} from '../../heartbeat/decode-frame.ts';
import {recordBytes} from '../../heartbeat/layout.ts';
import type {ReceivedSlot} from '../../heartbeat/received.ts';
import {whyNoLease} from '../../ownership/store-trust.ts';
import {noVersion, type DiskAccess, type Version} from '../../state/store-trust.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {acceptIfShared, noteIdentity, noteReplaced, noteVersion} from './history.ts';
import {checkReceipt, noteConfirmed} from './receipts.ts';
import {peerStateOnStore} from './saved-trust.ts';

/**
 * Records the version of a peer's slot, which is the area to which that peer writes its heartbeats.
 * Call this for each slot that a read returns. `got` is the result of the slot's verification.
 */
export function noteSlotVersion(
  engine: Engine,
  peer: PeerRuntime,
  slot: {readonly disk: DiskId; readonly bytes: Uint8Array; readonly got: ReceivedSlot},
): void {
  const trust = engine.trust.get(slot.disk)!;
  const version = versionOf(slot.bytes.subarray(0, recordBytes), slot.got);
  peerStateOnStore(trust, peer.name).shown = version;
  if (version !== null) noteVersion(engine, trust, {writer: peer.name, version});
}

/**
 * Returns the version in a slot's first record, which consists of the incarnation (the run of the
 * peer's daemon) and the heartbeat's sequence number. A blank slot has `noVersion`. Returns null if
 * the record has no valid signature, because its numbers could then be anything.
 */
function versionOf(record: Uint8Array, got: ReceivedSlot): Version | null {
  if (record.length === recordBytes && isZero(record)) return noVersion;
  // A record that was dropped only for being old still has a valid signature.
  if (got.kind === 'dropped' && got.reason !== 'replayed' && got.reason !== 'older-life')
    return null;
  const header = peekHeader(record, true);
  if (typeof header === 'string') return null;
  return {incarnation: header.incarnation, sequence: header.sequence};
}

/**
 * Checks the result of a read or write, and returns its fault, or null if it counts as successful.
 * A write to a disqualified or replaced store counts as failed, so that it renews no lease.
 */
export function checkDiskAccess(engine: Engine, access: DiskAccess): string | null {
  const {disk, action, identity, issuedMs} = access;
  const trust = engine.trust.get(disk)!;
  if (identity !== undefined) noteIdentity(engine, trust, identity);
  if (access.isRolledBack === true)
    noteReplaced(engine, trust, 'it has lost a write of this node that it had confirmed');
  // After a write, update the `position` that our heartbeats report as confirmed. 0 means none.
  if (action === 'write') {
    const isConfirmed = access.fault === null && trust.disqualified === null;
    if (isConfirmed) noteConfirmed(engine, trust, access.sequence ?? 0);
    else trust.position = 0;
    return access.fault ?? whyNoLease(engine, disk);
  }
  // After a read, check the version that each peer's slot has shown (see `noteSlotVersion`) against
  // the last write that the peer has reported as confirmed, its *receipt*.
  for (const peer of engine.peers.values()) {
    const onMedium = peerStateOnStore(trust, peer.name);
    const {shown} = onMedium;
    onMedium.shown = null;
    if (shown !== null && access.fault === null)
      checkReceipt(engine, trust, {peer, issuedMs, shown});
  }
  acceptIfShared(engine, trust);
  return access.fault;
}
