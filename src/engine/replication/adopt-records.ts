/**
 * Keeps this node's replication records up to date from what the other nodes report in their
 * heartbeats, on the network or in their slots on the stores.
 *
 * Each replicated service has a replication record. It names the last primary (`writer`) and the
 * replicas (`copies`) among which its confirmed writes can be found (replica/record.ts).
 * Records are ordered by their `epoch`, which grows with each start of the service, and then by
 * their `version`. The newer record wins, no matter which node relayed it.
 *
 * Normally only the primary makes records, and their version is at least 1. Version 0 marks a
 * record that was made on the primary's behalf. It was either reissued after a failed start, or
 * derived from the saved state of an old release that has no records.
 *
 * There are two different reasons why this node may be unable to rely on its record:
 * - A *doubt* concerns one peer, which may have made a newer record that we have not seen. A new
 *   daemon begins with such doubts (`unheard`), and `replica.lapse` raises them when this node
 *   loses its lease. A doubt can block a promotion here (replica/doubts.ts), and is not saved.
 * - `isUnsure` concerns this node itself. It has missed so many records that its saved state, and
 *   perhaps its data, may have been restored from a backup. The flag is saved, and blocks a
 *   promotion even if the newest record lists our replica.
 *
 * A peer's report on a service is processed in these steps:
 * 1. Remember its replication part in `replication.heard`.
 * 2. Adopt its record if that is newer than ours, and set `isUnsure` if the gap between the two
 *    suggests a restored state (`adoptIfNewer`, `suggestsRestoredState`).
 * 3. End our doubt about the peer. If the peer is allowed to drop our replica from the record
 *    without telling us, a doubt of the kind `leased` remains (`doubtUpdateFor`).
 * 4. If the peer is the running primary and its record agrees with ours, clear `isUnsure` and all
 *    doubts except the `leased` ones (`confirmRecord`).
 *
 * For example, the primary node1 drops node2 from the record while node2 is rebooting. node2's new
 * daemon begins with a doubt about node1. It adopts the record from node1's next heartbeat, and so
 * learns that its own replica must not be promoted.
 */

import {allOf, isNewer, isRival} from '../../replica/record.ts';
import type {ReplicationRecord} from '../../replica/record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import type {ServiceReport} from '../../heartbeat/types.ts';
import {mayContinueWithoutUs, promisesToRead} from '../../ownership/read-promise.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {announceService} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {hearPositions} from './confirmed-positions.ts';
import {runs, otherNodes, updateReplicaReport, fromWire} from './replica-reports.ts';
import {hearStorePromise} from './store-promises.ts';
import type {HeardReplica} from '../../replica/facts.ts';
import {mayHaveForgottenWrites} from '../../ownership/promotion.ts';
import {schemeOf} from '../../state/service.ts';
import {suggestsRestoredState} from '../../replica/restored-state.ts';

/**
 * Processes the replication part of a peer's report on a service. Call this for each report, BEFORE
 * the service's epoch is updated from it. `isCurrent` is true if the heartbeat is known to have
 * been sent after this daemon started.
 */
export function onPeerReplicaReport(
  engine: Engine,
  service: ServiceRuntime,
  arrived: {
    readonly peer: PeerRuntime;
    readonly report: ServiceReport;
    readonly isCurrent: boolean;
  },
): void {
  const {peer, report: reported, isCurrent} = arrived;
  const {replica, replication} = service;
  const before = {isInDoubt: replica.mayHaveMissed(), report: replication.heard.get(peer.name)};
  // Only a heartbeat with a new sequence number is news, because an unchanged disk slot is read
  // repeatedly.
  const isNewHeartbeat = isCurrent && peer.lastSignOfLifeMs === engine.nowMs;
  const report = decodeReport(engine, service, arrived);
  const doubtUpdate = doubtUpdateFor(engine, service, peer, report);
  // A service without replication needs only step 3.
  if (schemeOf(service) === null)
    return isNewHeartbeat ? replica.hear(peer.name, doubtUpdate) : undefined;
  // Step 1: remember the report.
  if (report === undefined) replication.heard.delete(peer.name);
  else replication.heard.set(peer.name, report);
  // Step 2: adopt the peer's record and confirmed positions if they are newer.
  const record = report?.record ?? null;
  const isWriter = isCurrent && record?.writer === peer.name;
  const isLive = isWriter && (runs(reported.state) || reported.state === 'STARTING');
  if (record !== null) adoptIfNewer(engine, service, record, {isLive});
  if (record !== null && reported.confirmed)
    hearPositions(engine, service, record, reported.confirmed);
  // Step 3: update the doubt, unless the peer has forgotten which records it may have made.
  if (isNewHeartbeat && !mayHaveForgottenWrites(engine, service, peer.name))
    replica.hear(peer.name, doubtUpdate);
  // Step 4: let the running primary confirm our record.
  const wasUnsure = replica.isUnsure;
  if (isNewHeartbeat && isWriter && runs(reported.state)) confirmRecord(engine, service, record);
  hearStorePromise(engine, service, {peer, report, isCurrent});
  // Re-evaluate the service if the peer's report or our promise has changed, or if a decision may
  // have been waiting for this report.
  const isSame = JSON.stringify(before.report) === JSON.stringify(report);
  const isPromiseAnnounced =
    promisesToRead(engine, service) === (replication.sent?.word.readsStore === true);
  const mayHaveAwaitedReport =
    before.isInDoubt || replication.earlierSyncSets.length > 0 || wasUnsure;
  // A late report of a peer that has left renews a doubt, which only an evaluation settles again.
  const isLate = peer.state === 'left' && replica.doubts.has(peer.name);
  if (!isSame || !isPromiseAnnounced || mayHaveAwaitedReport || isLate) markDirty(engine, service);
}

/** Returns the replication part of a peer's report, or undefined if it has none. */
function decodeReport(
  engine: Engine,
  service: ServiceRuntime,
  {report: reported, isCurrent}: {readonly report: ServiceReport; readonly isCurrent: boolean},
): HeardReplica | undefined {
  const report = reported.replica && fromWire(engine, service, reported.replica);
  // With `readsStore`, a node promises to read the record from the disks or the witness before any
  // takeover. Ignore that promise if the report may be old, because the peer may have withdrawn it
  // in a heartbeat to our previous daemon.
  return report && (isCurrent ? report : {...report, readsStore: undefined});
}

/**
 * Returns the argument with which `replica.hear` updates our doubt about the peer. Its field
 * `isLeased` does not mean that the peer holds a lease. It selects a doubt of the kind `leased`,
 * which remains if the peer could drop our replica from the record without telling us.
 */
function doubtUpdateFor(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
  report: HeardReplica | undefined,
): {readonly nowMs: number; readonly isLeased: boolean} {
  const mayMakeRecords = report !== undefined && service.config.nodes.includes(peer.name);
  const mayDropUs = mayMakeRecords && mayContinueWithoutUs(engine, service, peer);
  return {nowMs: engine.nowMs, isLeased: mayDropUs};
}

/**
 * Clears `isUnsure` and all doubts except the `leased` ones, if `record`, which the running primary
 * has just reported, agrees with ours. It does not agree if ours is newer, or if the two are
 * rivals, which name different primaries for the same epoch.
 */
function confirmRecord(engine: Engine, service: ServiceRuntime, record: ReplicationRecord): void {
  const {replica} = service;
  if (isNewer(replica.record!, record) || isRival(replica.record!, record)) return;
  const wasUnsure = replica.isUnsure;
  replica.hearPrimary();
  if (wasUnsure) persistChanged(engine, service);
}

/**
 * Adopts `record` if it is newer than ours. `isLive` means that it came directly from the running
 * primary.
 */
export function adoptIfNewer(
  engine: Engine,
  service: ServiceRuntime,
  record: ReplicationRecord,
  {isLive = false}: {readonly isLive?: boolean},
): void {
  const {replica, replication} = service;
  const own = replica.record;
  if (!isNewer(record, own) || isRival(record, own)) return;
  // A gap is not held against this node if the running primary itself reports the record.
  const storesForQuorum =
    isLeasedByMajority(engine.config) && schemeOf(service)?.kind === 'awaited';
  const ownState = {node: engine.node, replica, storesForQuorum};
  const isUnsure = replica.isUnsure || (!isLive && suggestsRestoredState(ownState, record));
  replica.believe({record, isUnsure});
  const replacesOwn = own?.writer === engine.node && record.writer !== engine.node;
  if (replacesOwn && service.state === 'STARTED' && new NodeLease(engine).appliesTo(service))
    replication.isSuperseded = true;
  // `earlierSyncSets` lists the replica sets of earlier records on which another node might still
  // base a promotion. If the adopted record names this node as the primary, this node has forgotten
  // its own records, so assume the worst.
  replication.earlierSyncSets =
    record.writer === engine.node ? singleNodeSyncSets(otherNodes(engine, service)) : [];
  // Repeat the readiness check, because the drivers assess their replicas against the last primary.
  if (!isLive && own?.epoch !== record.epoch) service.ready.dueMs = 0;
  persistChanged(engine, service);
  // Announce the record at once, because the primary waits until this node sends it too.
  if (updateReplicaReport(engine, service)) announceService(engine, service);
  markDirty(engine, service);
}

/**
 * Returns one synchronous set for each node, containing only that node. This is the worst case for
 * earlier records that are unknown, in which any node might consider its replica up to date.
 */
export function singleNodeSyncSets(nodes: readonly NodeName[]): ReturnType<typeof allOf>[] {
  return nodes.map((node) => allOf([node]));
}

/**
 * Raises a doubt about each other node of a replicated service if this node has lost its lease.
 * Without a lease, another node may take the service over without this node learning of it.
 */
export function doubtRecordsIfLeaseLost(engine: Engine, nodeLease: NodeLease): void {
  for (const service of engine.services) {
    if (service.replication.sent === null || !nodeLease.appliesTo(service)) continue;
    if (engine.nowMs < nodeLease.mustBeStoppedMs(service)) continue;
    service.replica.lapse(otherNodes(engine, service), engine.nowMs);
    markDirty(engine, service);
  }
}
