/**
 * Exchanges the replication records of replicated services with the other nodes. A record names a
 * service's primary (the `writer`) and the replicas (the `copies`) that have its confirmed writes,
 * and it decides which replica may be promoted (base/common/copy-record.ts).
 *
 * This file sends our record, and adopts newer ones from heartbeats, from the heartbeat disks and
 * from the witness (`arbiter`). The newer record always wins, no matter which node relayed it,
 * because only a primary can create one.
 *
 * For example, the primary node1 loses contact with its standby node2, drops it from the record,
 * and continues alone. That is safe only if node2 has *promised* (`readsStore`) to read the record
 * from the disks or the witness before it promotes itself. Until node2 has read it there, it keeps
 * a *doubt* about node1, which blocks the promotion (ownership/doubts.ts).
 */

import type {StoredCopies} from '../../arbitration/arbiter.ts';
import {copyRecordField} from '../../base/common/copy-record-field.ts';
import {allOf, isComplete, isNewer, isRival, isSameQuorum} from '../../base/common/copy-record.ts';
import type {CopyRecord} from '../../base/common/copy-record.ts';
import {readOrNull} from '../../base/common/fields.ts';
import {hashName, hex32} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import type {CopyReport, ServiceClaim} from '../../heartbeat/types.ts';
import {
  hasLostSavedState,
  mayContinueWithoutUs,
  promisesToRead,
  settleDoubts,
} from '../../ownership/doubts.ts';
import type {NodeLease} from '../../ownership/node-lease.ts';
import {announceService, isDown} from '../../state/claims.ts';
import type {HeardCopies} from '../../state/copies.ts';
import {persistChanged} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import type {ServiceState} from '../../base/common/words.ts';

/**
 * The size limit for all records in our witness entry. A request to the witness is limited to 32 KB
 * after base64 encoding.
 */
const entryCharsMax = 12_000;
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
export function updateCopyReport(engine: Engine, service: ServiceRuntime): boolean {
  const {replica, copies, state, config} = service;
  const copying = replica.copyingOf(config);
  if (copying === null) {
    copies.sent = null;
    copies.warnsOldPeer = false;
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
    follows: copies.follows,
    ...(copies.isReloaded && {isReloaded: true as const}),
    ...(promisesToRead(engine, service) && {readsStore: true as const}),
  };
  copies.hasPromised ||= word.readsStore === true;
  const starts = state === 'START_READY' || state === 'STARTING';
  // peer 0.4: A peer that sends no record may run release 0.3, which ignores records. It
  // understands only a flag that says that some replica is not up to date, and `warnsOldPeer` makes
  // our heartbeats set that flag. It applies only to synchronous replication (`isSynchronous`).
  const isOldPeerBehind = (node: NodeName): boolean =>
    !copies.heard.has(node) && (record === null || !isComplete(record, node));
  const mustWarnOldPeer =
    copying.isSynchronous && otherNodes(engine, service).some(isOldPeerBehind);
  const {sent} = copies;
  const isSame = sent?.starts === starts && JSON.stringify(sent.word) === JSON.stringify(word);
  if (isSame && mustWarnOldPeer === copies.warnsOldPeer) return false;
  copies.sent = {word, starts, sequence: 0, stored: 'no'};
  copies.warnsOldPeer = mustWarnOldPeer;
  return true;
}

/** Converts a record to its heartbeat form, in which node names are replaced by their hashes. */
function toWire(record: CopyRecord): CopyReport['record'] {
  const hashOf = (node: NodeName): number =>
    /^removed-[\da-f]{8}$/.test(node) ? Number.parseInt(node.slice(-8), 16) : hashName(node);
  return {...record, writer: hashOf(record.writer), copies: record.copies.map(hashOf)};
}

/** Converts a received report back, by resolving the hashes to node names. */
function fromWire(engine: Engine, service: ServiceRuntime, word: CopyReport): HeardCopies {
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
  return {...word, record: readOrNull(copyRecordField, named)};
}

/**
 * Processes the replication part of a peer's report on a service. Call this for each report, BEFORE
 * the service's epoch is updated from it. `isCurrent` is true if the heartbeat is known to have
 * been sent after this daemon started.
 */
export function onPeerReplicaReport(
  engine: Engine,
  service: ServiceRuntime,
  arrived: {readonly peer: PeerRuntime; readonly claim: ServiceClaim; readonly isCurrent: boolean},
): void {
  const {peer, claim, isCurrent} = arrived;
  const {replica, copies, config} = service;
  const before = {isInDoubt: replica.mayHaveMissed(), report: copies.heard.get(peer.name)};
  // Only a heartbeat with a new sequence number is news, because an unchanged disk slot is read
  // repeatedly.
  const isNewHeartbeat = isCurrent && peer.lastSignOfLifeMs === engine.nowMs;
  const reported = claim.copy && fromWire(engine, service, claim.copy);
  // Ignore the peer's promise to read the stored record (`readsStore`) if the report may be old,
  // because the peer may have withdrawn it in a heartbeat to our previous daemon.
  const report = reported && (isCurrent ? reported : {...reported, readsStore: undefined});
  // If the peer could drop our replica from the record without telling us (`isLeased`), this
  // heartbeat does not end our doubt about what the peer has written.
  const mayWrite = report !== undefined && config.nodes.includes(peer.name);
  const isLeased = mayWrite && mayContinueWithoutUs(engine, service, peer);
  const heard = {nowMs: engine.nowMs, isLeased};
  if (replica.copyingOf(config) === null)
    return isNewHeartbeat ? replica.hear(peer.name, heard) : undefined;
  if (report === undefined) copies.heard.delete(peer.name);
  else copies.heard.set(peer.name, report);
  const record =
    report === undefined ? deriveLegacyRecord(engine, service, arrived) : report.record;
  // Adopt the peer's record if it is newer, and let a new heartbeat update our doubt about the
  // peer.
  const isWriter = isCurrent && record?.writer === peer.name;
  const isLive = isWriter && (runs(claim.state) || claim.state === 'STARTING');
  if (record !== null)
    adoptIfNewer(engine, service, record, {isLive, isDerived: report === undefined});
  if (isNewHeartbeat && !hasLostSavedState(engine, service, peer.name))
    replica.hear(peer.name, heard);
  // A running primary whose record agrees with ours confirms that record, which ends `isUnsure`.
  // Two records are rivals if they name different primaries for the same epoch.
  const isFromCurrentPrimary =
    isNewHeartbeat && isWriter && runs(claim.state) && !isNewer(replica.record!, record);
  const wasUnsure = replica.isUnsure;
  if (isFromCurrentPrimary && !isRival(replica.record!, record)) replica.hearWriter();
  if (wasUnsure !== replica.isUnsure) persistChanged(engine, service);
  // Re-evaluate the service if the peer's report or our promise has changed, or if a decision may
  // have been waiting for this report.
  const isSame = JSON.stringify(before.report) === JSON.stringify(report);
  const isPromiseAnnounced =
    promisesToRead(engine, service) === (copies.sent?.word.readsStore === true);
  if (
    !isSame ||
    !isPromiseAnnounced ||
    before.isInDoubt ||
    copies.earlierQuorums.length > 0 ||
    wasUnsure
  )
    markDirty(engine, service);
}

/**
 * Derives a record from the report of a peer that sends none.
 *
 * peer 0.4: A peer that sends no record may run release 0.3, in which the flag `unable` on a
 * running service means that the replicas are behind.
 */
function deriveLegacyRecord(
  engine: Engine,
  service: ServiceRuntime,
  {peer, claim}: {readonly peer: PeerRuntime; readonly claim: ServiceClaim},
): CopyRecord | null {
  const {config, replica} = service;
  if (peer.configDigest !== engine.config.digest) return null;
  const run = {epoch: claim.epoch, version: 0, writer: peer.name};
  const others = config.nodes.filter((node) => node !== peer.name);
  if (runs(claim.state)) return {...run, ...allOf(claim.unable ? [] : others)};
  // A newer epoch on a peer where the service is down means that we missed a run there. Scheduled
  // replication is exempt, because its starts are often refused and still consume an epoch.
  const isMissed = claim.owner && claim.epoch > service.epoch && isDown(claim.state);
  return isMissed && replica.copyingOf(config)?.kind !== 'scheduled'
    ? {...run, ...allOf([])}
    : null;
}

/**
 * Adopts `record` if it is newer than ours. `isLive` means that it came directly from the running
 * primary, and `isDerived` that `deriveLegacyRecord` made it up.
 */
function adoptIfNewer(
  engine: Engine,
  service: ServiceRuntime,
  record: CopyRecord,
  {isLive = false, isDerived = false}: {readonly isLive?: boolean; readonly isDerived?: boolean},
): void {
  const {replica, copies} = service;
  const own = replica.record;
  // A derived record has no version, so it replaces a different record of the same epoch.
  const isRevised =
    isDerived && own?.epoch === record.epoch && !(own.version === 0 && isSameQuorum(own, record));
  if (!isRevised && (!isNewer(record, own) || isRival(record, own))) return;
  const listsThisNode = record.writer === engine.node || record.copies.includes(engine.node);
  // Detect a gap in our records. A power failure can lose the last record, but if more are missing,
  // this node's state, and perhaps its data, may have been restored from a backup.
  const hasMissedRecords =
    !isLive &&
    !isDirectSuccessor(engine, own, record) &&
    record.isBlank !== true &&
    [...replica.doubts.values()].some(({cause}) => cause === 'unheard');
  // If records are stored by a majority of the nodes, a node without any record may have lost one
  // for which it was part of that majority.
  const mayHaveLostStoredRecord =
    own === null && isLeasedByMajority(engine.config) && hasSynchronousStandbys(service);
  replica.believe({
    record,
    isUnsure: replica.isUnsure || ((listsThisNode || mayHaveLostStoredRecord) && hasMissedRecords),
  });
  // `earlierQuorums` lists the replica sets of earlier records on which another node might still
  // base a promotion. If the adopted record names this node as the primary, this node has forgotten
  // its own records, so assume the worst.
  copies.earlierQuorums =
    record.writer === engine.node ? singleNodeQuorums(otherNodes(engine, service)) : [];
  // Repeat the readiness check, because the drivers assess their replicas against the last primary.
  if (!isLive && own?.epoch !== record.epoch) service.ready.dueMs = 0;
  persistChanged(engine, service);
  // Announce the record at once, because the primary waits until this node sends it too.
  if (updateCopyReport(engine, service)) announceService(engine, service);
  markDirty(engine, service);
}

/**
 * Returns true if `record` directly follows `own`, so that this node has missed nothing. The result
 * is false if the record is of a start on this very node, because the node has then forgotten a run
 * in which it may have written data.
 */
function isDirectSuccessor({node}: Engine, own: CopyRecord | null, record: CopyRecord): boolean {
  if (own === null) return false;
  if (record.version === 0 && record.writer === own.writer) return true;
  if (record.epoch === own.epoch) return record.version <= own.version + 1;
  // peer 0.4: Such a peer restarts its versions at 1 in each epoch, so one of its later records can
  // be mistaken for the next one.
  const isNextStart = record.epoch === own.epoch + 1 && record.version === own.version + 1;
  return isNextStart && record.writer !== node;
}

/** Returns true if commits wait for synchronous standbys, as with PostgreSQL. */
function hasSynchronousStandbys({replica, config}: ServiceRuntime): boolean {
  return replica.copyingOf(config)?.kind === 'awaited';
}

/**
 * Returns one quorum for each node, containing only that node. This is the worst case for earlier
 * records that are unknown, in which any node might consider its replica up to date.
 */
export function singleNodeQuorums(nodes: readonly NodeName[]): ReturnType<typeof allOf>[] {
  return nodes.map((node) => allOf([node]));
}

/**
 * Adopts newer records from the nodes' entries in the witness. Call this after each of its
 * responses.
 */
export function adoptWitnessRecords(engine: Engine): void {
  for (const {node, member} of engine.arbiter.rows.values()) {
    for (const [name, {record}] of Object.entries(member?.copies ?? {})) {
      const service = engine.byName.get(name as never) ?? engine.byOldName.get(name as never);
      if (service === undefined || service.copies.sent === null) continue;
      if (record !== undefined) adoptIfNewer(engine, service, record, {});
      const hasNoHeartbeatYet = engine.peers.get(node)?.incarnation === 0;
      // For a peer from which no heartbeat has arrived yet, the entry stands in for its report.
      const word = {record: record ?? null, isUnsure: false, follows: false};
      if (hasNoHeartbeatYet) service.copies.heard.set(node, word);
    }
  }
  wakeServicesAwaitingRecords(engine);
}

/**
 * Re-evaluates the services that are waiting for a record to be stored or read. Call this after
 * each access to a heartbeat disk or the witness.
 */
export function wakeServicesAwaitingRecords(engine: Engine): void {
  for (const service of engine.services) {
    const {copies, waiting} = service;
    if (copies.sent !== null) settleDoubts(engine, service);
    if (copies.sent?.stored === 'no' || waiting?.reason === 'copy-unheard')
      markDirty(engine, service);
  }
}

/** Triggers an immediate write and read of the heartbeat disks and the witness. */
export function requestStoreRead(engine: Engine): void {
  const {arbiter} = engine;
  engine.readsAgain = true;
  if (arbiter.lease.id !== null && arbiter.fault === null) arbiter.nextMs = engine.nowMs;
}

/** Returns the records for this node's entry in the witness. Those that do not fit are left out. */
export function storedCopies(engine: Engine): Readonly<Record<string, StoredCopies>> {
  const stored: Record<string, StoredCopies> = {};
  let chars = 0;
  for (const {copies, replica, config} of engine.services) {
    if (copies.sent === null || !config.nodes.includes(engine.node)) continue;
    const {record} = replica;
    const entry = {...(record && {record}), ...(copies.sent.starts && {starts: true as const})};
    chars += config.name.length + JSON.stringify(entry).length;
    if (chars <= entryCharsMax) stored[config.name] = entry;
  }
  return stored;
}

/**
 * Updates `sent.stored`, which becomes `yes` once the record that this node sends has reached a
 * majority of the heartbeat disks as well as the witness. It becomes `never` if the cluster does
 * not store records there, or if there is no room for this one.
 */
export function noteStored(engine: Engine, {copies: {sent}, config}: ServiceRuntime): void {
  if (sent?.stored !== 'no') return;
  const {disks, arbiter} = engine.config;
  const slots = engine.media.filter(({kind}) => kind === 'disk');
  const entry = arbiter === null ? null : storedCopies(engine)[config.name];
  const storesNoRecords =
    (disks.length === 0 && arbiter === null) || isLeasedByMajority(engine.config);
  if (storesNoRecords || entry === undefined || slots.some(({isCramped}) => isCramped === true)) {
    sent.stored = 'never';
    return;
  }
  const written = slots.filter(
    ({writeSequence = 0}) => writeSequence >= (sent.sequence || Infinity),
  );
  const isOnDisks = disks.length === 0 || 2 * written.length > disks.length;
  const there = engine.arbiter.written?.copies?.[config.name];
  const isInArbiter = entry === null || JSON.stringify(there) === JSON.stringify(entry);
  if (isOnDisks && isInArbiter) sent.stored = 'yes';
}

/**
 * Marks our records as possibly outdated if this node has lost its lease. Without a lease, another
 * node may take a service over without this node learning of it.
 */
export function doubtRecordsIfLeaseLost(engine: Engine, nodeLease: NodeLease): void {
  // `markedUs` is set if a peer has written a takeover claim against this node in the witness.
  const hasClaimAgainstUs = engine.arbiter.markedUs !== null;
  for (const service of engine.services) {
    if (service.copies.sent === null || !nodeLease.appliesTo(service)) continue;
    if (hasClaimAgainstUs || engine.nowMs >= nodeLease.mustBeStoppedMs(service))
      service.replica.lapse(otherNodes(engine, service), engine.nowMs);
  }
}
