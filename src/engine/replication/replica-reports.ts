/**
 * Builds the report about a service's replicas that this node sends in its heartbeats, and converts
 * such reports to and from their wire format.
 *
 * Each replicated service has a replication record. It names the last primary (`writer`) and the
 * replicas (`copies`) among which its confirmed writes can be found (replica/record.ts).
 * Only a primary creates records, but every node reports the newest one that it knows. For example:
 * 1. The primary node1 adds its standby node2 to the record, and reports the new record.
 * 2. node2 adopts it (adopt-records.ts), and from then on reports it too.
 * 3. node1 sees from that report that node2 knows the record.
 *
 * A standby's report can also contain a promise (`readsStore`) to read the record from the
 * heartbeat disks or the witness before it promotes itself. That allows the primary to continue
 * alone if it loses contact with the standby (ownership/read-promise.ts).
 *
 * `replication.sent.word` is our own current report, and `replication.heard` holds each peer's last
 * one.
 */

import {replicationRecordField} from '../../replica/record-field.ts';
import type {ReplicationRecord} from '../../replica/record.ts';
import {readOrNull} from '../../base/common/fields.ts';
import {hashName, hex32} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ReplicaReport} from '../../heartbeat/types.ts';
import {promisesToRead} from '../../ownership/read-promise.ts';
import {canStoreRecord, usesStorePromise} from '../../ownership/store-promise.ts';
import {hasRoomOnStores} from './stored-records.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceState} from '../../base/common/words.ts';
import type {HeardReplica} from '../../replica/facts.ts';
import {schemeOf} from '../../state/service.ts';

/**
 * The prefix of a placeholder name for a node that a record lists but our configuration does not.
 */
const removedNodePrefix = 'removed-';

/** Returns true if a service in this state is running, whether or not it is frozen. */
export const runs = (state: ServiceState): boolean =>
  state === 'STARTED' || state === 'FROZEN_START';

/** Returns the service's nodes, except for this one. */
export function otherNodes({node}: Engine, {config}: ServiceRuntime): readonly NodeName[] {
  return config.nodes.filter((name) => name !== node);
}

/**
 * Updates the report that this node sends about the service's replicas. Returns true if it changed.
 */
export function updateReplicaReport(engine: Engine, service: ServiceRuntime): boolean {
  const {replica, replication, state} = service;
  if (schemeOf(service) === null) {
    replication.sent = null;

    return false;
  }
  // Build the report. `isUnsure` says that our saved state may have been lost or restored from a
  // backup. `follows` says that our instance replicates from the current primary. `isReloaded` says
  // that the instance has crashed or exited since it last held its role, so it may have lost
  // writes.
  const {record, isUnsure} = replica;
  const word = {
    record: record && toWire(record),
    isUnsure,
    follows: replication.follows,
    ...(replication.isReloaded && {isReloaded: true as const}),
    ...(promisesToRead(engine, service) && {readsStore: true as const}),
    ...(usesStorePromise(engine, service) && storePromiseOf(engine, service)),
  };
  // A renewed promise binds this node to all peers again.
  if (word.storesFirst === true) replication.storePromise.releasedBy.clear();
  // Remember the promise for good, because the primary may rely on it after it was withdrawn.
  replication.hasPromised ||= word.readsStore === true;
  const starts = state === 'START_READY' || state === 'STARTING';

  const {sent} = replication;
  const isSame = sent?.starts === starts && JSON.stringify(sent.word) === JSON.stringify(word);
  if (isSame) return false;
  // The new report has not been in a heartbeat yet (`sequence` 0), and is not yet stored on the
  // disks or the witness.
  replication.sent = {word, starts, sequence: 0, stored: 'no'};

  return true;
}

/** Returns what this node announces about the promise to store a record first. */
function storePromiseOf(
  engine: Engine,
  service: ServiceRuntime,
): Pick<ReplicaReport, 'storesFirst' | 'reliesOnStore'> {
  const promises = canStoreRecord(engine) && hasRoomOnStores(engine);
  return {
    ...(promises && {storesFirst: true}),
    ...(service.replication.storePromise.mayBeSaved && {reliesOnStore: true}),
  };
}

/** Converts a record to its heartbeat form, in which node names are replaced by their hashes. */
function toWire(record: ReplicationRecord): ReplicaReport['record'] {
  // A placeholder name from `fromWire` ends in the hash that it stands for.
  const hashOf = (node: NodeName): number =>
    /^removed-[\da-f]{8}$/.test(node) ? Number.parseInt(node.slice(-8), 16) : hashName(node);
  return {...record, writer: hashOf(record.writer), copies: record.copies.map(hashOf)};
}

/** Converts a received report back, by resolving the hashes to node names. */
export function fromWire(
  engine: Engine,
  service: ServiceRuntime,
  word: ReplicaReport,
): HeardReplica {
  const {record: own} = service.replica;
  const known = [engine.node, ...(own === null ? [] : [own.writer, ...own.copies])];
  const nameOf = (hash: number): string =>
    engine.peersByHash.get(hash)?.name ??
    known.find((name) => hashName(name) === hash) ??
    removedNodePrefix + hex32(hash);
  const {record} = word;
  const named = record && {
    ...record,
    writer: nameOf(record.writer),
    copies: record.copies.map(nameOf),
  };
  return {...word, record: readOrNull(replicationRecordField, named)};
}
