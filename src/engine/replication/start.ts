/**
 * Creates the first replication record when a replicated service starts on this node, and takes it
 * back if the start fails without having written any data.
 *
 * The record resembles Patroni's `/sync` key. It names the primary (`writer`) and the replicas
 * (`copies`) of which a given number has every confirmed write, and it decides which node may be
 * promoted. A new primary can confirm writes before its start has finished, so the record must
 * change first:
 * 1. Before the start runs, `beginRecord` remembers the previous record and the peers that are up
 *    to date (`successors`). It publishes a record that names this node as the primary, unless the
 *    replicas are only updated by scheduled transfers.
 * 2. While the start runs, `noteStartMayHaveWritten` notes when data may have been written. After
 *    the promotion, switchover.ts may drop the former primary from the record.
 * 3. If the start fails, is completely undone and has written nothing, then
 *    `restoreRecordAfterFailedStart` publishes the previous record again, under a higher epoch.
 *
 * For example, node1 has failed, and node2 publishes a record that names node2 as the primary and
 * omits node1. The database on node2 then refuses its promotion. Without step 3, node1's data would
 * count as outdated when node1 returns, although nothing has been written since.
 *
 * The *epoch* grows with each start of the service, and the record with the higher epoch wins. A
 * *feed* is a resource that replicates data. Its kind is `awaited` (synchronous, as in PostgreSQL),
 * `mirror` (synchronous, as in DRBD), `agent` (an asynchronous OCF agent) or `scheduled` (periodic
 * transfers, such as rsync).
 */

import {allOf, isComplete, type ReplicationRecord} from '../../replica/record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Grounds} from '../../failover/grounds.ts';
import type {PlanOutcome, PlanProgress} from '../../failover/types.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {otherNodes} from './replica-reports.ts';
import {nextVersion, publish} from './record.ts';
import {isReachable} from './status.ts';
import {schemeOf} from '../../state/service.ts';

/**
 * Returns the first record of a start, for a service with synchronous replication. Returns an empty
 * object for any other service.
 */
export function firstRecord(
  engine: Engine,
  service: ServiceRuntime,
): Pick<Grounds, 'record' | 'awaitsFormerPrimary'> {
  if (schemeOf(service)?.isSynchronous !== true) return {};
  const record = buildFirstRecord(engine, service);
  const isAwaited = awaitedFormerPrimary(engine, service) !== null;
  return {record, ...(isAwaited && {awaitsFormerPrimary: true})};
}

/** Returns the former primary if the first record makes commits wait for it, and otherwise null. */
function awaitedFormerPrimary(engine: Engine, service: ServiceRuntime): NodeName | null {
  if (schemeOf(service)!.kind !== 'awaited') return null;
  const {record} = service.replica;
  return upToDatePeers(engine, service).find((node) => node === record?.writer) ?? null;
}

/** Builds the record with which a start begins. It names the peers that are up to date. */
function buildFirstRecord(engine: Engine, service: ServiceRuntime): ReplicationRecord {
  const first = {epoch: service.epoch, version: nextVersion(service), writer: engine.node};
  return {...first, ...allOf(upToDatePeers(engine, service))};
}

/**
 * Returns the reachable peers whose replicas contain all the data on which this node is starting.
 */
function upToDatePeers(engine: Engine, service: ServiceRuntime): readonly NodeName[] {
  const {record} = service.replica;
  const {kind} = schemeOf(service)!;
  // `replication.heard` holds what each peer announces about its replica. Leave out a peer that is
  // unsure whether it knows the newest record.
  const reachable = otherNodes(engine, service).filter(
    (node) => isReachable(engine, node) && service.replication.heard.get(node)?.isUnsure !== true,
  );
  // Nothing has been written yet (`isBlank`), or nothing is known. Only a mirror starts in sync.
  if (record === null || record.isBlank === true) return kind === 'mirror' ? reachable : [];
  const isOwn = record.writer === engine.node;
  // A forced start on an outdated replica begins a new history, which no other replica has.
  if (service.pendingStart.isForced && !isComplete(record, engine.node)) return [];
  // After a switchover with scheduled transfers, the final transfer has updated every replica. This
  // does not hold for an agent's standbys, which must first attach to the new primary.
  const isHandedOver = kind === 'scheduled' && reachable.includes(record.writer);
  // After a failover with asynchronous replication, no replica is known to be up to date. In all
  // other cases, the previous record says which replicas are.
  if (!isOwn && !isHandedOver && !schemeOf(service)!.isSynchronous) return [];
  return reachable.filter((node) => isComplete(record, node));
}

/**
 * Prepares the record for a start on this node, and publishes it at once if the replication is
 * synchronous or of the kind `agent`. Call this BEFORE the start action is saved and run.
 */
export function beginRecord(engine: Engine, service: ServiceRuntime): void {
  const {replication, replica} = service;
  if (schemeOf(service) === null) return;
  // An agent's driver is never given a record. Publish one anyway, because the agent's program can
  // confirm writes before the start has finished.
  const isAgent = schemeOf(service)!.kind === 'agent';
  const record = isAgent ? buildFirstRecord(engine, service) : firstRecord(engine, service).record;
  const from = awaitedFormerPrimary(engine, service);
  replication.start = {
    before: replica.record,
    successors: upToDatePeers(engine, service),
    mayHaveWritten: false,
    switchover: from === null ? null : {from, phase: 'promoting'},
  };
  replication.reports.clear();
  if (record !== undefined) publish(engine, service, record, []);
}

/** Notes whether the progress of a start means that data may already have been written. */
export function noteStartMayHaveWritten(
  service: ServiceRuntime,
  {rid, action, phase}: PlanProgress,
): void {
  const {start} = service.replication;
  const feed = schemeOf(service)?.feeds.find((one) => one.rid === rid);
  if (start === null || feed === undefined || action !== 'start') return;
  // Nothing can write to a mirrored disk until that resource has finished starting.
  start.mayHaveWritten ||= feed.kind !== 'mirror' || phase === 'done';
}

/**
 * Restores the previous record after a start that failed before it could write any data, because
 * such a start has left all replicas unchanged.
 */
export function restoreRecordAfterFailedStart(
  engine: Engine,
  service: ServiceRuntime,
  outcome: PlanOutcome,
): void {
  const {start} = service.replication;
  const scheme = schemeOf(service);
  if (start === null || scheme === null || outcome.kind === 'done') return;
  if (!scheme.isSynchronous && scheme.kind !== 'agent') return;
  // Keep the failed start's record unless the start was completely undone (`clean`) and wrote
  // nothing. It wrote nothing if it never got that far, if it reports the data as `untouched`, or
  // if all replication resources refused it.
  const isRefused = scheme.feeds.every(({rid}) => outcome.refusedBy?.includes(rid));
  const mayHaveChangedData = start.mayHaveWritten && outcome.untouched !== true && !isRefused;
  if (!outcome.clean || mayHaveChangedData || start.switchover?.phase === 'answered') return;
  const before = start.before ?? {
    writer: engine.node,
    isBlank: true,
    ...allOf(otherNodes(engine, service)),
  };
  // The higher epoch makes the restored record replace the one of the failed start. Version 0 shows
  // that this node has reissued the record on behalf of the former primary (its `writer`).
  publish(engine, service, {...before, epoch: service.epoch + 1, version: 0}, []);
}
