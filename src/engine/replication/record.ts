/**
 * Maintains the replication record of a replicated service on its primary.
 *
 * After a failure, only a replica that has every confirmed write may be promoted, but the failed
 * primary can no longer say which replicas those are. It therefore says so in advance, in a record
 * that serves the same purpose as Patroni's `/sync` key. The record names the primary (`writer`)
 * and some replicas (`copies`), and states that at least `acks` of them have every confirmed write.
 * Such a pair of `copies` and `acks` is a *synchronous set*. Records are ordered by `epoch`, which
 * grows with each start of the service, and then by `version`.
 *
 * Each time the service is evaluated on its primary, `maintainReplicationRecord` takes these steps:
 * 1. It checks that this node may write the next record (primary.ts).
 * 2. It computes the synchronous set that the drivers' reports guarantee now (sync-set.ts), and
 *    leaves out the standbys that have not received the current record (gaps.ts).
 * 3. If that set differs from the record, or the record is not yet that of the current start, it
 *    publishes a new record. The record is saved, and sent in the heartbeats and to the heartbeat
 *    disks and the witness. The replaced set is added to `earlierSyncSets`, because a peer that has
 *    not seen the new record could still be promoted under it.
 * 4. It drops each earlier set under which no peer can be promoted any more (earlier-sets.ts).
 * 5. Once no earlier set is left, `recordForDriver` gives the record to the database's driver. Only
 *    then may commits stop waiting for a replica that was dropped.
 *
 * For example, the standby on node2 disconnects from the primary on node1. node1 publishes a record
 * without node2, but its commits keep waiting. When node2's heartbeats repeat the new record, node2
 * can no longer be promoted, so the driver on node1 is told to commit without it.
 *
 * The rules depend on the kind of replication (`ReplicationKind`). The first two kinds are
 * synchronous, and step 5 applies only to the first:
 * - `awaited`: Commits wait for the replicas until the driver is told otherwise, as in PostgreSQL.
 * - `mirror`: Writes wait for the connected replicas, as in DRBD.
 * - `agent`: A promotable OCF agent replicates asynchronously.
 * - `scheduled`: Periodic transfers, such as rsync, update the replicas.
 *
 * A *feed* is a resource that replicates data. `service.replica` holds the newest record that this
 * node knows, and `service.replication` holds the reports of the drivers and the peers.
 */

import {
  allOf,
  implies,
  isSameSyncSet,
  type ReplicationRecord,
  type SyncSet,
} from '../../replica/record.ts';
import type {Grounds} from '../../failover/grounds.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {announceService, isDown} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {singleNodeSyncSets} from './adopt-records.ts';
import {noteStored} from './stored-records.ts';
import {otherNodes, runs, updateReplicaReport} from './replica-reports.ts';
import {syncSetOfFeed, intersectSyncSets} from './sync-set.ts';
import {syncSetWithoutGaps} from './gaps.ts';
import {nextEpochAndPrimary} from './primary.ts';
import {noteExcludedPeers, saveEndOfReliance} from './store-promises.ts';
import {dropHarmlessSyncSets} from './earlier-sets.ts';
import type {ReplicationScheme} from '../../replica/scheme.ts';
import {schemeOf} from '../../state/service.ts';
import {settleDoubts} from '../../ownership/promotion.ts';
import type {NodeName} from '../../base/common/ids.ts';

/**
 * Returns the record that tells the primary's driver which replicas its commits must wait for.
 * `alone` is set if they need to wait for none.
 *
 * Only the primary of a synchronously replicated service (kind `awaited`) gets a record, and only
 * once no node can be promoted under an older one. Otherwise the result is an empty object, which
 * gives the driver no new instruction.
 */
export function recordForDriver(
  engine: Engine,
  service: ServiceRuntime,
): Pick<Grounds, 'record' | 'alone'> {
  const {record} = service.replica;
  const isOwn = runs(service.state) && record?.writer === engine.node;
  if (
    !isOwn ||
    schemeOf(service)?.kind !== 'awaited' ||
    service.replication.earlierSyncSets.length > 0
  )
    return {};
  return {record, ...(record.acks === 0 && {alone: true})};
}

/**
 * Returns the version of the next record. Versions keep increasing across starts, so that a node
 * can tell how many records it has missed.
 */
export const nextVersion = ({replica}: ServiceRuntime): number =>
  (replica.record?.version ?? 0) + 1;

/**
 * Updates the record and announces it to the peers. Call this whenever the service is evaluated.
 * Returns true if the driver may now wait for fewer replicas than before.
 */
export function maintainReplicationRecord(engine: Engine, service: ServiceRuntime): boolean {
  const scheme = schemeOf(service);
  const {replication} = service;
  // Stop suspecting that a node has a newer record, if it is off and evidently has none.
  if (scheme !== null) settleDoubts(engine, service);
  const hadEarlierSyncSets = replication.earlierSyncSets.length > 0;
  const before = service.replica.record;
  if (isDown(service.state)) replication.start = null;

  // A stop runs one final scheduled transfer, which must be recorded too.
  const runsFinalTransfer =
    service.state === 'STOPPING' &&
    scheme?.kind === 'scheduled' &&
    before?.writer === engine.node &&
    before.epoch === service.epoch;
  // Only the primary writes new records. Every node announces the newest record that it knows.
  const isWriter =
    scheme !== null &&
    (runs(service.state) || runsFinalTransfer) &&
    updateRecord(engine, service, scheme);
  // After a freeze or a new start, an operator or the rules for a start have decided who writes.
  if (service.state !== 'STARTED' || isWriter) replication.isSuperseded = false;
  // The promise to store a record first has its own bookkeeping (store-promises.ts), which runs on
  // every node, before and after the announcement.
  if (scheme !== null) saveEndOfReliance(engine, service);
  announceRecord(engine, service);
  noteStored(engine, service);
  noteExcludedPeers(engine, service);
  if (!isWriter) return false;
  // This lets a later daemon trust the record of a lone primary (replica/doubts.ts).
  if (!scheme.isSynchronous) savePrimaryBoot(engine, service);
  dropHarmlessSyncSets(engine, service);
  // The new record is weaker if it drops a guarantee of the previous one, for example a replica.
  const isWeaker = before !== null && !implies(service.replica.record!, before);
  return (
    scheme.kind === 'awaited' &&
    replication.earlierSyncSets.length === 0 &&
    (hadEarlierSyncSets || isWeaker)
  );
}

/** Saves that this node has been the primary since it booted (replica/doubts.ts). */
function savePrimaryBoot(engine: Engine, service: ServiceRuntime): void {
  if (service.replication.primaryBoot === engine.bootId) return;
  service.replication.primaryBoot = engine.bootId;
  persistChanged(engine, service);
}

/**
 * Announces a changed record in the heartbeats. If the primary or a pending start is waiting for
 * the record to be stored, the heartbeat disks and the witness are also accessed at once.
 */
function announceRecord(engine: Engine, service: ServiceRuntime): void {
  if (!updateReplicaReport(engine, service)) return;
  announceService(engine, service);
  const isStorageUrgent =
    service.state === 'START_READY' || service.replica.record?.writer === engine.node;
  if (isStorageUrgent) engine.readsAgain = true;
}

/**
 * Adopts, saves and announces a new record. `earlierSyncSets` lists the synchronous sets of the
 * older records under which a peer might still be promoted.
 */
export function publish(
  engine: Engine,
  service: ServiceRuntime,
  record: ReplicationRecord,
  earlierSyncSets: readonly SyncSet[],
): void {
  service.replica.believe({record, isUnsure: false});
  service.replication.earlierSyncSets = schemeOf(service)?.kind === 'mirror' ? [] : earlierSyncSets;
  persistChanged(engine, service);
  announceRecord(engine, service);
}

/**
 * Drops the replica on `node` from this node's own record, without waiting for a probe. Returns true
 * once no node can be promoted under a record that lists it, so that writes may continue without it.
 */
export function dropReplica(engine: Engine, service: ServiceRuntime, node: NodeName): boolean {
  const {record} = service.replica;
  // Another node may have taken over.
  if (record?.writer !== engine.node || record.epoch < service.epoch) return false;
  if (record.copies.includes(node)) {
    const remaining = allOf(record.copies.filter((one) => one !== node));
    const next = {...record, ...remaining, version: nextVersion(service)};
    publish(engine, service, next, [...service.replication.earlierSyncSets, record]);
  }
  dropHarmlessSyncSets(engine, service);
  return service.replication.earlierSyncSets.length === 0;
}

/**
 * Creates a new record for a service that runs here, if the replicas' state has changed. Returns
 * false if this node is not entitled to write the record.
 */
function updateRecord(engine: Engine, service: ServiceRuntime, scheme: ReplicationScheme): boolean {
  const {replica, replication, owner} = service;
  const author = nextEpochAndPrimary(engine, service);
  if (author === null) return false;
  const {record} = replica;
  const others = otherNodes(engine, service);
  // Until this node has written a record for the current start, the synchronous set is based on the
  // peers that were up to date when the service started (`start.successors`).
  const isNewStart = record?.epoch !== author.epoch || record.writer !== engine.node;
  // A service that was started by release 0.3 has no record. Assume that its replicas are up to
  // date, because the next scheduled transfer may be hours away.
  const assumedUpToDate = record === null && scheme.kind === 'scheduled' ? others : [];
  const base = isNewStart ? allOf(replication.start?.successors ?? assumedUpToDate) : record;
  const feeds = scheme.feeds.filter(({kind}) => kind === scheme.kind || kind === 'mirror');
  const reported = intersectSyncSets(
    feeds.map((feed) => syncSetOfFeed(engine, service, {feed, base})),
  );
  // Version 0 marks a record that was restored after a failed start.
  const isFirstOwnRecord = isNewStart || record.version === 0;
  const syncSet = isFirstOwnRecord ? reported : syncSetWithoutGaps(service, {record, reported});
  if (isFirstOwnRecord || !isSameSyncSet(syncSet, record)) {
    // A peer that has not seen the new record could still be promoted under the replaced one, so
    // remember the replaced set. If it is unknown, assume the worst case, in which each replica may
    // consider itself up to date (`singleNodeSyncSets`).
    const replaced = isFirstOwnRecord ? singleNodeSyncSets(others) : [record];
    const earlierSyncSets = [
      ...replication.earlierSyncSets.filter((one) => !isSameSyncSet(one, replaced[0] ?? one)),
      ...replaced,
    ];
    const version = nextVersion(service);
    publish(
      engine,
      service,
      {...author, version, copies: syncSet.copies, acks: syncSet.acks},
      earlierSyncSets,
    );
  }
  // If this daemon started the primary, rather than finding it running (`isFound`), and still holds
  // its lease, no other primary can be newer. So drop any suspicion that this node has missed a
  // start elsewhere (`hearPrimary`).
  const isNewestPrimary =
    owner && !service.announcement.isFound && service.lease.suspension === null;
  if (isNewestPrimary && replica.mayHaveMissed() && !new NodeLease(engine).mustBeginStop(service))
    replica.hearPrimary();
  return true;
}
