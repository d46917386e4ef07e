/**
 * Implements a standby's promise to read the stored replication record before a takeover
 * (docs/reference/rules.md).
 *
 * Each replicated service has a replication record. It names the last primary (`writer`) and the
 * replicas (`copies`) among which its confirmed writes can be found (replica/record.ts).
 * A primary that loses contact with its standby cannot tell the standby that it is being dropped
 * from the record. To continue alone, it must be sure that the standby will find out before a
 * promotion. For example, with the primary node1 and the standby node2:
 * 1. node2 decides that it will read the stored record before any takeover (`willReadRecord`).
 * 2. node2 notes a *doubt* about node1, which blocks its promotion until it has read that record.
 * 3. Only then does node2 announce the promise in its heartbeats (`promisesToRead`), in the field
 *    `readsStore`.
 * 4. When node1 loses contact, it relies on the promise (`hasPromisedToRead`). It stores a record
 *    without node2, and continues alone.
 * 5. node2 may withdraw the promise, but remains bound by it until node1 has acknowledged that.
 *    `mayContinueWithoutUs` is true from step 1 until that acknowledgement. While it is true, each
 *    report from node1 makes node2 note the doubt of step 2, which doubts.ts then enforces.
 *
 * Three functions thus describe the standby's side. `willReadRecord` is what it intends now,
 * `promisesToRead` is what it announces, and `mayContinueWithoutUs` is what the primary may still
 * be relying on.
 *
 * The record is stored on a store (the heartbeat disks or the witness), or on a majority of the
 * nodes.
 */

import {isLeasedByMajority, leavesByStore} from '../config/times/inequalities.ts';
import {hasReceivedStates} from '../state/reports.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {hasSlot, isDiskless, trustedSlot} from './slot-trust.ts';
import {inAnyGroup} from '../lease/groups.ts';
import {ignoresWitnessSlots} from '../state/peer-release.ts';
import {schemeOf} from '../state/service.ts';

/**
 * Returns true if this node, as a standby, announces in its heartbeats that it will read the stored
 * record before a takeover. It does so only if it intends to read (`willReadRecord`) and has
 * already noted its doubt about the primary. The doubt must come BEFORE the announcement, because
 * the primary may continue without this standby as soon as it receives the promise.
 */
export function promisesToRead(engine: Engine, service: ServiceRuntime): boolean {
  const {record, doubts} = service.replica;
  const writer = record === null ? undefined : engine.peers.get(record.writer);
  return writer !== undefined && doubts.has(writer.name) && willReadRecord(engine, service, writer);
}

/**
 * Returns true if this node, as the primary, may rely on the peer to read the stored record before
 * a takeover. Only what the peer has announced counts, because its cluster.conf may differ from
 * ours.
 */
export function hasPromisedToRead(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): boolean {
  // `heard` holds each peer's last report about the replicas, and `readsStore` is its promise.
  const report = service.replication.heard.get(peer.name);
  const hasPromised = report?.readsStore === true && report.record?.writer === engine.node;
  // A peer of release 0.6 looks for the record on the witness in a place that we do not write to.
  return hasPromised && !ignoresWitnessSlots(engine.config, peer);
}

/**
 * Returns true if a takeover of the service can be based on an expired lease, and its primary may
 * also drop a standby by storing a record.
 */
function usesLeaseAndStoredRecord({config}: Engine, service: ServiceRuntime): boolean {
  // A service of class `exclusive` may always be taken over on an expired lease. Any other depends
  // on a lease only if a majority of the nodes grants it, or if there is no fence device.
  const isExclusive = service.config.serviceClass === 'exclusive';
  const isLeased = isExclusive || isLeasedByMajority(config) || config.fences.length === 0;
  // `leavesByStore` is true if the configuration lets a primary drop a standby by storing a record.
  return isLeased && leavesByStore(config, service.config);
}

/**
 * Returns true if this node currently intends to read the stored record before it takes over from
 * `writer`. Either choice is safe, because `promisesToRead` announces it to the primary. A takeover
 * that can rest on an expired lease alone needs the store anyway, so it always reads. If the peer
 * can be fenced instead, this node intends to read only while the store works, so that a failed
 * store does not block the takeover.
 */
function willReadRecord(engine: Engine, service: ServiceRuntime, writer: PeerRuntime): boolean {
  return usesLeaseAndStoredRecord(engine, service) || canReadRecord(engine, service, writer);
}

/**
 * Returns true if the peer, as the primary, may drop this standby from the record without telling
 * it, so that our own copy of the record cannot be trusted. That is so while this node intends to
 * read the stored record (`willReadRecord`). Unlike that function and `promisesToRead`, this one
 * stays true after a promise is withdrawn, until the peer has acknowledged the withdrawal.
 */
export function mayContinueWithoutUs(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): boolean {
  const {sent, hasPromised} = service.replication;
  if (willReadRecord(engine, service, peer)) return true;
  if (!hasPromised || sent === null) return false;
  // `sent.word` is the report in our own heartbeats. The promise is in effect if that report still
  // contains it, or if the peer has not acknowledged the report. If our heartbeats have no room for
  // all services (`isPartial`), an acknowledgement does not show that the peer has received it.
  return (
    sent.word.readsStore === true ||
    engine.isPartial ||
    !hasReceivedStates(engine, peer, sent.sequence)
  );
}

/**
 * Returns true if the service replicates synchronously, and this node can currently read the peer's
 * record in some group of stores.
 */
function canReadRecord(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const {config} = engine;
  // The witness must show that the peer writes its records there.
  const isWritten = (id: string): boolean =>
    id === config.witness?.id ? hasSlot(engine, peer, id) : !isDiskless(engine);
  // The kind `awaited` means that commits wait for the standbys.
  if (schemeOf(service)?.kind !== 'awaited') return false;
  if (!leavesByStore(config, service.config)) return false;
  return inAnyGroup(
    config,
    trustedSlot(engine, peer, ({id, fault}) => fault === null && isWritten(id)),
  );
}
