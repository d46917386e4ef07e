/**
 * Keeps this node's replication records up to date from what the other nodes report, in heartbeats,
 * on the heartbeat disks and in the witness, an etcd server (`arbiter`).
 *
 * Each replicated service has a replication record. It names the last primary (`writer`) and the
 * replicas (`copies`) that have its confirmed writes, and so decides which replica may be promoted.
 * Records are ordered by their `epoch`, which grows with each start of the service, and then by
 * their `version`. The newer record wins, no matter which node relayed it, because only a primary
 * can create one.
 *
 * A peer's report (`claim`) is processed in these steps:
 * 1. Remember the report in `copies.heard`.
 * 2. Adopt its record if that is newer than ours. If records are missing in between, this node's
 *    saved state may have been restored from a backup, so it may mark itself `isUnsure`.
 * 3. Update our doubt about the peer. A doubt notes that the peer may have made a record that we
 *    have not seen, and it can block a promotion here (ownership/doubts.ts).
 * 4. Clear `isUnsure` if the running primary reports a record that agrees with ours.
 *
 * For example, the primary node1 drops node2 from the record while node2 is rebooting. node2's new
 * daemon begins with a doubt about node1. It adopts the record from node1's next heartbeat, and so
 * learns that its own replica must not be promoted.
 *
 * A "quorum" in this file is the set of replicas that a record lists, not the cluster's quorum.
 */

import {allOf, isNewer, isRival, isSameQuorum} from '../../base/common/copy-record.ts';
import type {CopyRecord} from '../../base/common/copy-record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import type {ServiceClaim} from '../../heartbeat/types.ts';
import {hasLostSavedState} from '../../ownership/doubts.ts';
import {mayContinueWithoutUs, promisesToRead} from '../../ownership/read-promise.ts';
import type {NodeLease} from '../../ownership/node-lease.ts';
import {announceService, isDown} from '../../state/claims.ts';
import {persistChanged} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {runs, otherNodes, updateCopyReport, fromWire} from './copy-reports.ts';
import {wakeServicesAwaitingRecords} from './stored-records.ts';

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
  // With `readsStore`, a node promises to read the record from the disks or the witness before any
  // takeover. Ignore that promise if the report may be old, because the peer may have withdrawn it
  // in a heartbeat to our previous daemon.
  const report = reported && (isCurrent ? reported : {...reported, readsStore: undefined});
  // If the peer could drop our replica from the record without telling us (`isLeased`), this
  // heartbeat does not end our doubt about what the peer has written.
  const mayWrite = report !== undefined && config.nodes.includes(peer.name);
  const isLeased = mayWrite && mayContinueWithoutUs(engine, service, peer);
  const heard = {nowMs: engine.nowMs, isLeased};
  // `replica.hear` updates our doubt about the peer. Without replication, nothing else is needed.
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
  const mayHaveAwaitedReport = before.isInDoubt || copies.earlierQuorums.length > 0 || wasUnsure;
  if (!isSame || !isPromiseAnnounced || mayHaveAwaitedReport) markDirty(engine, service);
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
  // this node's state, and perhaps its data, may have been restored from a backup. This is checked
  // only while a doubt of the kind `unheard` remains, and not for a record of a failed first start
  // (`isBlank`), under which nothing was written.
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
  // Version 0 marks a record that the primary did not make itself, so it shows no gap.
  if (record.version === 0 && record.writer === own.writer) return true;
  if (record.epoch === own.epoch) return record.version <= own.version + 1;
  // peer 0.4: A peer with release 0.4 restarts its versions at 1 in each epoch, so one of its later
  // records can be mistaken for the next one.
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
 * Marks our records as possibly outdated if this node has lost its lease. Without a lease, another
 * node may take a service over without this node learning of it.
 */
export function doubtRecordsIfLeaseLost(engine: Engine, nodeLease: NodeLease): void {
  // `markedUs` is set if a peer has recorded in the witness that it takes over from this node.
  const isTakeoverRecorded = engine.arbiter.markedUs !== null;
  for (const service of engine.services) {
    if (service.copies.sent === null || !nodeLease.appliesTo(service)) continue;
    if (isTakeoverRecorded || engine.nowMs >= nodeLease.mustBeStoppedMs(service))
      service.replica.lapse(otherNodes(engine, service), engine.nowMs);
  }
}
