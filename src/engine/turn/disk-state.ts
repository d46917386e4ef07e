/**
 * Handles the result of a read or write of a store. A successful write renews
 * this node's lease, and a successful read may show that a peer's lease has expired.
 *
 * With `lease = short`, a healthy node has a *short lease*, which expires within the dead time (the
 * heartbeat timeout). If its daemon fails, the guard process, which enforces the lease, writes a
 * request for the full-length or *long lease* to the disk.
 */

import {noteSlotsRead} from '../../ownership/slot-trust.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {Engine, MediumRuntime} from '../../state/state.ts';
import type {DiskAccess} from '../../state/store-trust.ts';
import {checkDiskAccess} from '../stores/disk-access.ts';
import {expirePeerOnDisks} from '../lease/check-for-request.ts';
import {settleAllDoubts} from '../replication/stored-records.ts';
import {noteStoreGrant} from '../lease/grants.ts';
import {refreshPeer} from './peer-state.ts';

/**
 * Stores the result of one read or write of a store, and logs when the store fails or recovers.
 */
export function onDiskState(engine: Engine, input: DiskAccess): void {
  const medium = engine.media.find((entry) => entry.id === input.disk);
  if (medium === undefined) return;
  if (input.witness !== undefined) medium.witness = input.witness;
  const accessFault = checkDiskAccess(engine, input);
  if (accessFault === null) {
    // Store when the disk access began, not when it ended, because a lease counts from the
    // beginning.
    if (input.action === 'write') medium.writeMs = Math.max(medium.writeMs ?? 0, input.issuedMs);
    else medium.readMs = Math.max(medium.readMs ?? 0, input.issuedMs);
    if (input.action === 'write') {
      medium.sentMs = input.issuedMs;
      medium.writeSequence = input.sequence ?? 0;
      // `isAsked` means that the write found the guard process's request for the long lease there.
      medium.isAsked = input.isAsked === true;
      noteStoreGrant(engine, input);
    } else {
      // Note which of our own heartbeats was already on the disk when this read began.
      if (input.issuedMs >= (medium.writeMs ?? Infinity))
        medium.readSequence = medium.writeSequence!;
      noteSlotsRead(engine, input.disk, input.issuedMs);
      refreshPeersAfterRead(engine);
    }
    settleAllDoubts(engine);
  }
  medium.faults[input.action] = accessFault;
  // A disk that can be read but not written is faulty, whichever result came last.
  const fault = medium.faults.write ?? medium.faults.read;
  if (medium.fault === fault) return;
  if (fault === null) medium.watchedSinceMs = engine.nowMs;
  medium.fault = fault;
  logFaultChange(engine, medium);
}

/** Records and logs that a store has failed, or works again. */
function logFaultChange(engine: Engine, {id, fault, witness}: MediumRuntime): void {
  const detail = fault ?? 'working again';
  const isWitness = id === engine.config.witness?.id;
  const why = isWitness
    ? cause(fault === null ? 'arbiter-back' : 'arbiter-lost', `the witness: ${detail}`)
    : cause('disk-unreadable', `${id}: ${detail}`);
  const data = isWitness
    ? {arbiter: id, holds: fault === null, revision: witness?.revision ?? 0}
    : {disk: id, fault};
  record(engine, {kind: 'link', service: null, cause: why, data});
  notice(engine, fault === null ? 'info' : 'warning', null, why);
}

/**
 * Updates the peers' states after a read of a heartbeat disk. The new data may show that a peer's
 * lease has expired.
 */
function refreshPeersAfterRead(engine: Engine): void {
  for (const peer of engine.peers.values()) {
    // Update the peer's state if this read may end its dead time early. That is so if its short
    // lease is over, or if a fence device has reported it as off (`isSilentSincePowerOff`).
    if (expirePeerOnDisks(engine, peer) || peer.fence.isSilentSincePowerOff)
      refreshPeer(engine, peer);
  }
}
