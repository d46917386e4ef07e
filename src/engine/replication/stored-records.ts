/**
 * Tracks the storing of this node's replication records on the heartbeat disks and in the witness,
 * where a standby can read them even after the primary has died.
 *
 * Each replicated service has a replication record. It names the last primary (`writer`) and the
 * replicas (`copies`) that have its confirmed writes, and so decides which replica may be promoted.
 * For example, the primary node1 loses contact with its standby node2:
 * 1. node1 makes a record without node2. Its report (`replication.sent`) now has `stored: 'no'`.
 * 2. The record is written to each disk as part of node1's heartbeat, in node1's area (`slot`), and
 *    to node1's entry on the witness (`storedReplication`).
 * 3. After each access the service is reviewed, and `noteStored` sets `stored: 'yes'` once a
 *    majority of the disks and the witness have the record.
 * 4. node1 can now confirm writes alone, provided that node2 has promised to read the stored record
 *    before it promotes itself (ownership/read-promise.ts).
 */

import type {StoredReplication} from '../../arbitration/witness.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import {settleDoubts} from '../../ownership/doubts.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isMajority} from '../../lease/majority.ts';

/**
 * The size limit for all records and confirmed positions in our witness entry. A request to the
 * witness is limited to 32 KB after base64 encoding.
 */
export const entryCharsMax = 12_000;

/**
 * Ends the doubts about nodes that are off or shut down, while their stored reports can still be
 * read. A *doubt* is the suspicion that a peer has a newer record than ours. Call this after each
 * access to a heartbeat disk or the witness.
 */
export function settleAllDoubts(engine: Engine): void {
  for (const service of engine.services) {
    if (service.replication.sent !== null) settleDoubts(engine, service);
  }
}

/** Triggers an immediate write and read of the heartbeat disks and the witness. */
export function requestStoreRead(engine: Engine): void {
  const {witness} = engine;
  engine.readsAgain = true;
  if (witness.lease.id !== null && witness.fault === null) witness.nextMs = engine.nowMs;
}

/** Returns the records for this node's entry on the witness. Those that do not fit are left out. */
export function storedReplication(engine: Engine): Readonly<Record<string, StoredReplication>> {
  const stored: Record<string, StoredReplication> = {};
  let chars = 0;
  for (const {replication, replica, config} of engine.services) {
    if (replication.sent === null || !config.nodes.includes(engine.node)) continue;
    const {record} = replica;
    const entry = {
      ...(record && {record}),
      ...(replication.sent.starts && {starts: true as const}),
    };
    chars += config.name.length + JSON.stringify(entry).length;
    if (chars <= entryCharsMax) stored[config.name] = entry;
  }
  return stored;
}

/**
 * Returns true if the disks and the witness have room for the service's record. A disk `isCramped`
 * if our area on it is too small for the reports of all services.
 */
export function hasRoomOnStores(engine: Engine, {config, replication}: ServiceRuntime): boolean {
  if (engine.media.some(({isCramped}) => isCramped === true)) return false;
  if (engine.config.witness === null) return true;
  // A service is listed in our entry only from its first report on.
  return replication.sent === null || storedReplication(engine)[config.name] !== undefined;
}

/**
 * Updates `sent.stored`, which becomes `yes` once the record that this node sends has reached a
 * majority of the heartbeat disks as well as the witness. It becomes `never` if the cluster does
 * not store records there, or if there is no room for this one.
 */
export function noteStored(engine: Engine, service: ServiceRuntime): void {
  const {
    replication: {sent},
    config,
  } = service;
  if (sent?.stored !== 'no') return;
  const {disks, witness} = engine.config;
  const slots = engine.media.filter(({kind}) => kind === 'disk');
  const entry = witness === null ? null : storedReplication(engine)[config.name];
  const storesNoRecords =
    (disks.length === 0 && witness === null) || isLeasedByMajority(engine.config);
  if (storesNoRecords || !hasRoomOnStores(engine, service)) {
    sent.stored = 'never';
    return;
  }
  // `sent.sequence` is the first heartbeat that carried the record, or 0 if none has yet.
  const written = slots.filter(
    ({writeSequence = 0}) => writeSequence >= (sent.sequence || Infinity),
  );
  const isOnDisks = disks.length === 0 || isMajority(written.length, disks.length);
  const there = engine.witness.written?.copies?.[config.name];
  const isInWitness = entry === null || JSON.stringify(there) === JSON.stringify(entry);
  if (isOnDisks && isInWitness) sent.stored = 'yes';
}
