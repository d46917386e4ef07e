/**
 * Maintains the replication record of a replicated service on its primary. The record serves the
 * same purpose as Patroni's `/sync` key: it names the primary (`writer`) and the replicas
 * (`copies`), and states that at least `acks` of those replicas have every confirmed write. A
 * replica is promoted only if the newest record that it knows allows it. base/common/copy-record.ts
 * has the full protocol.
 *
 * For example, the standby on node2 disconnects from the primary on node1. node1 then publishes a
 * record without node2, in its heartbeats and on the heartbeat disks and the witness. But its
 * commits keep waiting for node2 until node2 can no longer be promoted under the previous record.
 * Only then is the database's driver told to stop waiting.
 *
 * The rules depend on the kind of replication. The first two kinds are synchronous:
 * - `awaited`: commits wait for the replicas until the driver is told otherwise, as in PostgreSQL.
 * - `mirror`: writes wait for the connected replicas, as in DRBD.
 * - `agent`: a promotable OCF agent replicates asynchronously.
 * - `scheduled`: periodic transfers, such as rsync, update the replicas.
 */

import {allOf, implies, isComplete, isCoveredBy, isRival} from '../../base/common/copy-record.ts';
import {
  isSameQuorum,
  type Copied,
  type CopyRecord,
  type Quorum,
} from '../../base/common/copy-record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import {isAcross} from '../../config/times/sites.ts';
import type {Grounds} from '../../failover/grounds.ts';
import type {PlanOutcome, PlanProgress, ServiceProbe} from '../../failover/types.ts';
import {hasPromisedToRead, settleDoubts} from '../../ownership/doubts.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {announceService, hasReceivedStates, isDown} from '../../state/claims.ts';
import type {Copying, Feed} from '../../state/copies.ts';
import {persistChanged} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, markDirty, type Engine} from '../../state/state.ts';
import {
  singleNodeQuorums,
  noteStored,
  otherNodes,
  requestStoreRead,
  runs,
  updateCopyReport,
} from '../proof/copy-reports.ts';

/** The quorum that names no replica. */
const emptyQuorum = allOf([]);

/**
 * Returns the service's kind of replication and the resources that replicate (`feeds`), or null if
 * the service is not replicated.
 */
const copyingOf = ({replica, config}: ServiceRuntime): Copying | null => replica.copyingOf(config);

/**
 * Returns true if the primary never waits for the replica on `node`, because that node is at the
 * other site. A start on such a node compares replication positions instead of using the record.
 */
export function isOffSiteAsyncReplica(service: ServiceRuntime, node: NodeName): boolean {
  const {writer = node} = service.replica.record ?? {};
  const staysOnSite = copyingOf(service)?.feeds.every((feed) => feed.staysOnSite) === true;
  return staysOnSite && isAcross(service.config, writer, node);
}

/**
 * Returns true if, as far as this node knows, no other node could take the service over without
 * losing data. `to` is the target of a switchover, if there is one.
 */
export function lacksCurrentReplica(service: ServiceRuntime, to: NodeName | null = null): boolean {
  const {replica, copies, state} = service;
  if (
    copyingOf(service)?.isSynchronous !== true ||
    (to !== null && isOffSiteAsyncReplica(service, to))
  )
    return false;
  // `isInterrupted` means that replication was just interrupted, with an effect that is not known
  // yet. On a passive node, `ahead` is the last primary if the local replica is behind it.
  return (
    copies.isInterrupted || (runs(state) ? replica.record?.acks === 0 : replica.ahead !== null)
  );
}

/**
 * Returns true if the service runs here with synchronous replication, and a replica that should be
 * synchronous is not yet in the record.
 */
export function awaitsSyncReplica(engine: Engine, service: ServiceRuntime): boolean {
  if (!runs(service.state) || copyingOf(service)?.isSynchronous !== true) return false;
  const isMissingFromRecord = (node: NodeName): boolean =>
    isReachable(engine, node) && service.replica.record?.copies.includes(node) !== true;
  return otherNodes(engine, service).some(
    (node) =>
      !isOffSiteAsyncReplica(service, node) &&
      (lacksCurrentReplica(service) || isMissingFromRecord(node)),
  );
}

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
  if (!isOwn || copyingOf(service)?.kind !== 'awaited' || service.copies.earlierQuorums.length > 0)
    return {};
  return {record, ...(record.acks === 0 && {alone: true})};
}

/**
 * Returns the first record of a start, for a service with synchronous replication. Returns an empty
 * object for any other service.
 */
export function firstRecord(engine: Engine, service: ServiceRuntime): Pick<Grounds, 'record'> {
  if (copyingOf(service)?.isSynchronous !== true) return {};
  return {record: buildFirstRecord(engine, service)};
}

/** Builds the record with which a start begins. It names the peers that are up to date. */
function buildFirstRecord(engine: Engine, service: ServiceRuntime): CopyRecord {
  const first = {epoch: service.epoch, version: nextVersion(service), writer: engine.node};
  return {...first, ...allOf(upToDatePeers(engine, service))};
}

/**
 * Returns the version of the next record. Versions keep increasing across starts, so that a node
 * can tell how many records it has missed.
 */
const nextVersion = ({replica}: ServiceRuntime): number => (replica.record?.version ?? 0) + 1;

/**
 * Returns the reachable peers whose replicas contain all the data on which this node is starting.
 */
function upToDatePeers(engine: Engine, service: ServiceRuntime): readonly NodeName[] {
  const {record} = service.replica;
  const {kind} = copyingOf(service)!;
  // `copies.heard` holds what each peer announces about its replica. Leave out a peer that is
  // unsure whether it knows the newest record.
  const reachable = otherNodes(engine, service).filter(
    (node) => isReachable(engine, node) && service.copies.heard.get(node)?.isUnsure !== true,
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
  if (!isOwn && !isHandedOver && !copyingOf(service)!.isSynchronous) return [];
  return reachable.filter((node) => isComplete(record, node));
}

/**
 * Prepares the record for a start on this node, and publishes it at once if the replication is
 * synchronous or of the kind `agent`. Call this BEFORE the start action is saved and run.
 */
export function beginRecord(engine: Engine, service: ServiceRuntime): void {
  const {copies, replica} = service;
  if (copyingOf(service) === null) return;
  // An agent's driver is never given a record. Publish one anyway, because the agent's program can
  // confirm writes before the start has finished.
  const isAgent = copyingOf(service)!.kind === 'agent';
  const record = isAgent ? buildFirstRecord(engine, service) : firstRecord(engine, service).record;
  copies.start = {
    before: replica.record,
    successors: upToDatePeers(engine, service),
    mayHaveWritten: false,
  };
  copies.reports.clear();
  if (record !== undefined) publish(engine, service, record, []);
}

/** Notes whether the progress of a start means that data may already have been written. */
export function noteStartMayHaveWritten(
  service: ServiceRuntime,
  {rid, action, phase}: PlanProgress,
): void {
  const {start} = service.copies;
  const feed = copyingOf(service)?.feeds.find((one) => one.rid === rid);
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
  const {start} = service.copies;
  const copying = copyingOf(service);
  if (start === null || copying === null || outcome.kind === 'done') return;
  if (!copying.isSynchronous && copying.kind !== 'agent') return;
  // Keep the failed start's record unless the start was completely undone (`clean`) and wrote
  // nothing. It wrote nothing if it never got that far, if it reports the data as `untouched`, or
  // if all replication resources refused it.
  const isRefused = copying.feeds.every(({rid}) => outcome.refusedBy?.includes(rid));
  if (!outcome.clean || (start.mayHaveWritten && outcome.untouched !== true && !isRefused)) return;
  const before = start.before ?? {
    writer: engine.node,
    isBlank: true,
    ...allOf(otherNodes(engine, service)),
  };
  // The higher epoch makes the restored record replace the one of the failed start. Version 0 shows
  // that this node has reissued the record on behalf of the former primary (its `writer`).
  publish(engine, service, {...before, epoch: service.epoch + 1, version: 0}, []);
}

/**
 * Stores what each replication resource has reported about the replicas in a probe. If a resource
 * reports nothing, its previous report remains in effect.
 */
export function noteReports(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  for (const {rid, kind} of copyingOf(service)?.feeds ?? []) {
    const {state, shared, behind, quorum} = probe.resources.find((one) => one.rid === rid) ?? {};
    // A resource reports an explicit `quorum`, or that no replica is up to date (`behind`), or that
    // all are (`shared`).
    const isShared = shared === true || (kind === 'mirror' && state === 'up');
    // A report that the data is `shared` does not name any nodes. Apply it only to nodes that are
    // reachable or already in the record, so that it never adds an unreachable node.
    const others = otherNodes(engine, service).filter(
      (node) => isReachable(engine, node) || service.replica.record?.copies.includes(node) === true,
    );
    const report = quorum ?? (behind === true ? emptyQuorum : isShared ? allOf(others) : undefined);
    if (report !== undefined) service.copies.reports.set(rid, report);
  }
}

/**
 * Clears `isInterrupted`, the flag for interrupted replication, once a probe has shown the effect
 * of the interruption. A mirror reports `unknown` while its writes are blocked on a lost replica,
 * and such a probe leaves the flag set.
 */
export function clearReplicationInterrupted(
  service: ServiceRuntime,
  {resources}: ServiceProbe,
): void {
  const isBlockedMirror = ({rid, kind}: Feed): boolean =>
    kind === 'mirror' && resources.some((one) => one.rid === rid && one.state === 'unknown');
  service.copies.isInterrupted &&= copyingOf(service)?.feeds.some(isBlockedMirror) === true;
}

/** Notes that a scheduled transfer from this node has succeeded, so its target is up to date. */
export function onCopied(engine: Engine, copied: Copied): void {
  const service = engine.byName.get(copied.service);
  if (service === undefined || service.replica.record?.writer !== engine.node) return;
  const {reports, start} = service.copies;
  const {copies} = reports.get(copied.rid) ?? service.replica.record;
  reports.set(copied.rid, allOf([...new Set([...copies, copied.to])]));
  if (start !== null) start.successors = start.successors.filter((node) => node !== copied.to);
  markDirty(engine, service);
}

/**
 * Updates the record and announces it to the peers. Call this whenever the service is evaluated.
 * Returns true if the driver may now wait for fewer replicas than before.
 */
export function maintainReplicationRecord(engine: Engine, service: ServiceRuntime): boolean {
  const copying = copyingOf(service);
  const {copies} = service;
  if (copying !== null) settleDoubts(engine, service);
  const hadEarlierQuorums = copies.earlierQuorums.length > 0;
  const before = service.replica.record;
  if (isDown(service.state)) copies.start = null;
  // A stop runs one final scheduled transfer, which must be recorded too.
  const runsFinalTransfer =
    service.state === 'STOPPING' &&
    copying?.kind === 'scheduled' &&
    before?.writer === engine.node &&
    before.epoch === service.epoch;
  // Only the primary writes new records. Every node announces the newest record that it knows.
  const isWriter =
    copying !== null &&
    (runs(service.state) || runsFinalTransfer) &&
    updateRecord(engine, service, copying);
  announceRecord(engine, service);
  noteStored(engine, service);
  if (!isWriter) return false;
  dropHarmlessEarlierQuorums(engine, service);
  // The new record is weaker if it drops a guarantee of the previous one, for example a replica.
  const isWeaker = before !== null && !implies(service.replica.record!, before);
  return (
    copying.kind === 'awaited' &&
    copies.earlierQuorums.length === 0 &&
    (hadEarlierQuorums || isWeaker)
  );
}

/**
 * Announces a changed record in the heartbeats. If the primary or a pending start is waiting for
 * the record to be stored, the heartbeat disks and the witness are also accessed at once.
 */
function announceRecord(engine: Engine, service: ServiceRuntime): void {
  if (!updateCopyReport(engine, service)) return;
  announceService(engine, service);
  const isStorageUrgent =
    service.state === 'START_READY' || service.replica.record?.writer === engine.node;
  if (isStorageUrgent) requestStoreRead(engine);
}

/**
 * Adopts, saves and announces a new record. `earlierQuorums` lists the quorums of the older records
 * under which a peer might still be promoted.
 */
function publish(
  engine: Engine,
  service: ServiceRuntime,
  record: CopyRecord,
  earlierQuorums: readonly Quorum[],
): void {
  service.replica.believe({record, isUnsure: false});
  service.copies.earlierQuorums = copyingOf(service)?.kind === 'mirror' ? [] : earlierQuorums;
  persistChanged(engine, service);
  announceRecord(engine, service);
}

/**
 * Creates a new record for a service that runs here, if the replicas' state has changed. Returns
 * false if this node is not entitled to write the record.
 */
function updateRecord(engine: Engine, service: ServiceRuntime, copying: Copying): boolean {
  const {replica, copies, owner} = service;
  const author = nextEpochAndWriter(engine, service);
  if (author === null) return false;
  const {record} = replica;
  const others = otherNodes(engine, service);
  // Until this node has written a record for the current start, the quorum is based on the peers
  // that were up to date when the service started (`start.successors`).
  const isNewStart = record?.epoch !== author.epoch || record.writer !== engine.node;
  // A service that was started by release 0.3 has no record. Assume that its replicas are up to
  // date, because the next scheduled transfer may be hours away.
  const assumedUpToDate = record === null && copying.kind === 'scheduled' ? others : [];
  const base = isNewStart ? allOf(copies.start?.successors ?? assumedUpToDate) : record;
  const feeds = copying.feeds.filter(({kind}) => kind === copying.kind || kind === 'mirror');
  const quorum = intersectQuorums(feeds.map((feed) => quorumOfFeed(engine, service, {feed, base})));
  if (isNewStart || record.version === 0 || !isSameQuorum(quorum, record)) {
    // A peer that has not seen the new record could still be promoted under the replaced one, so
    // remember the replaced quorum. If it is unknown, assume the worst case, in which each replica
    // may consider itself up to date (`singleNodeQuorums`).
    const replaced = isNewStart || record.version === 0 ? singleNodeQuorums(others) : [record];
    const earlierQuorums = [
      ...copies.earlierQuorums.filter((one) => !isSameQuorum(one, replaced[0] ?? one)),
      ...replaced,
    ];
    const version = nextVersion(service);
    publish(
      engine,
      service,
      {...author, version, copies: quorum.copies, acks: quorum.acks},
      earlierQuorums,
    );
  }
  // If this daemon started the primary and still holds its lease, no other primary can be newer. So
  // drop any suspicion that this node has missed a start elsewhere.
  const isNewestPrimary =
    owner && !service.announcement.isFound && service.lease.suspension === null;
  if (isNewestPrimary && replica.mayHaveMissed() && !new NodeLease(engine).mustBeginStop(service))
    replica.hearWriter();
  return true;
}

/**
 * Returns the epoch and the writer for the next record of a service that runs here. Returns null if
 * the newest record belongs to another primary and this node must not replace it.
 */
function nextEpochAndWriter(
  engine: Engine,
  service: ServiceRuntime,
): Pick<CopyRecord, 'epoch' | 'writer'> | null {
  const {record} = service.replica;
  const {node: writer} = engine;
  if (record === null || (service.owner && service.epoch > record.epoch)) {
    return {epoch: service.epoch, writer};
  }
  // The record is contested if another node has written a record in the same epoch.
  const isContested = [...service.copies.heard.values()].some((one) => isRival(record, one.record));
  // If every other node is reachable and reports the service as down, this node's data is the
  // authoritative one, so it may replace a record of another primary.
  const reportsDown = (node: NodeName): boolean =>
    isReachable(engine, node) && isDown(claimOf(service, engine.peers.get(node)!)?.state);
  const isDownElsewhere =
    service.state === 'STARTED' && otherNodes(engine, service).every(reportsDown);
  // Normally this node continues its own record. Replacing a contested record or that of another
  // primary needs a higher epoch.
  if (record.writer === writer && !(isContested && isDownElsewhere))
    return {epoch: record.epoch, writer};
  if (!isDownElsewhere || mayHaveNewerPrimary(engine, service)) return null;
  service.copies.start = null;
  service.copies.reports.clear();
  return {epoch: record.epoch + 1, writer};
}

/**
 * Returns true if another primary may have started after this node's lease expired, and so may have
 * newer writes than this node.
 *
 * A valid lease does not rule that out: the other primary may have stopped again, and then renewed
 * this node's lease by acknowledging a heartbeat. So the result is also true if the guard has acted
 * on an expired lease, and shortly after a stall of this daemon, when it is not yet known whether
 * the lease expired during the stall.
 */
function mayHaveNewerPrimary(engine: Engine, service: ServiceRuntime): boolean {
  const {guard, config, nowMs} = engine;
  const nodeLease = new NodeLease(engine);
  // The guard, which enforces the lease, has suspended the service or has begun to stop it.
  const hasGuardIntervened =
    service.lease.suspension !== null || guard.doomed.has(service.config.name);
  const wasJustStalled = nowMs < guard.stallGraceUntilMs + config.timing.deadMs;
  return (
    nodeLease.mustBeginStop(service) ||
    (nodeLease.appliesTo(service) && (hasGuardIntervened || wasJustStalled))
  );
}

/**
 * Returns the quorum that one replication resource currently guarantees. `base` is used until that
 * resource has sent its first report.
 */
function quorumOfFeed(
  engine: Engine,
  service: ServiceRuntime,
  {feed, base}: {readonly feed: Feed; readonly base: Quorum},
): Quorum {
  const {reports, start, heard} = service.copies;
  const report = reports.get(feed.rid) ?? (feed.isDoubted === true ? emptyQuorum : base);
  const others = otherNodes(engine, service);
  const isNamed = (node: NodeName): boolean => report.copies.includes(node);
  // Correct the resource's report by what this node knows about the peers.
  switch (feed.kind) {
    case 'agent':
      // A standby counts while its node is reachable, once it has attached to this primary.
      return allOf(
        others.filter((node) => {
          const peer = engine.peers.get(node)!;
          if (peer.state === 'joining') return isNamed(node);
          // peer 0.4: An older peer may run release 0.3, which does not report whether its
          // standby follows the primary.
          const follows = heard.get(node)?.follows ?? claimOf(service, peer) !== undefined;
          return isAlive(peer) && !peer.leaving && (follows || isNamed(node));
        }),
      );
    case 'scheduled': {
      // A replica that has received a transfer since the start counts again when its node returns.
      // A replica that has not is dropped when its node goes down.
      const isLost = (node: NodeName): boolean =>
        isNodeDown(engine, node) && !!start?.successors.includes(node);
      const kept = others.filter((node) => isNamed(node) && !isLost(node));
      reports.set(feed.rid, allOf(kept));
      const has = (node: NodeName): boolean =>
        kept.includes(node) || !feed.reaches(engine.node, node);
      return allOf(others.filter((node) => has(node) && !isNodeDown(engine, node)));
    }
    case 'awaited':
    case 'mirror': {
      // A node that is down misses writes, so drop it. Only a new report can add it again.
      const isGone = (node: NodeName): boolean =>
        !others.includes(node) || isNodeDown(engine, node);
      if (report.acks < report.copies.length || !report.copies.some(isGone)) return report;
      const remaining = allOf(report.copies.filter((node) => !isGone(node)));
      reports.set(feed.rid, remaining);
      return remaining;
    }
  }
}

/**
 * Combines the quorums of several replication resources into one. Replication positions cannot be
 * compared across resources, so a replica counts only if it has every write of every resource.
 */
function intersectQuorums(reports: readonly Quorum[]): Quorum {
  if (reports.length === 1) return reports[0]!;
  const has = (node: NodeName): boolean =>
    reports.every(({copies, acks}) => acks === copies.length && copies.includes(node));
  return allOf(reports[0]!.copies.filter(has));
}

/**
 * Removes from `copies.earlierQuorums` the older records under which no node can be promoted any
 * more.
 */
function dropHarmlessEarlierQuorums(engine: Engine, service: ServiceRuntime): void {
  const {copies, replica} = service;
  if (copies.earlierQuorums.length === 0) return;
  const record = replica.record!;
  const peers = [...engine.peers.values()];
  const announcesRecord = ({name}: PeerRuntime): boolean => {
    const {epoch, version} = copies.heard.get(name)?.record ?? {};
    return epoch === record.epoch && version === record.version;
  };
  // The new record counts as stored once it is on the heartbeat disks and the witness, where a peer
  // can read it after this node has failed. If a majority of the nodes grants the leases, it counts
  // as stored once a majority announces it.
  const isStored =
    (isLeasedByMajority(engine.config)
      ? 2 * (peers.filter(announcesRecord).length + 1) > peers.length + 1
      : copies.sent?.stored === 'yes') &&
    // The stored record counts only while this node holds its lease, because a delayed write may
    // have reached the disk or witness after a takeover.
    !new NodeLease(engine).mustBeginStop(service);
  const cannotUseOlderRecord = (peer: PeerRuntime): boolean => {
    // A node that is down will return with a new daemon, which promotes nothing until it has
    // received this node's record.
    if (isNodeDown(engine, peer.name)) return true;
    // A peer knows the record if it announces it. It is also enough that the record is stored, if
    // the peer has announced that it reads the stored record before any takeover.
    if (copies.heard.has(peer.name))
      return (isStored && hasPromisedToRead(engine, service, peer)) || announcesRecord(peer);
    // peer 0.4: An older peer may run release 0.3, which ignores records. It learns that its
    // replica is behind only from the heartbeat flag that `warnsOldPeer` sets.
    const isSent =
      copies.warnsOldPeer && hasReceivedStates(engine, peer, copies.sent?.sequence ?? 0);
    return isComplete(record, peer.name) || (isAlive(peer) && isSent);
  };
  // Keep an earlier quorum if the new record does not imply it, and a peer that is unaware of the
  // new record could be promoted under it.
  const unaware = peers.filter((peer) => !cannotUseOlderRecord(peer)).map(({name}) => name);
  // Include the nodes that are down, because one of them may return and compare its position with
  // that of a node that is unaware of the new record.
  const downNodes = peers.map(({name}) => name).filter((name) => isNodeDown(engine, name));
  const mayAllowPromotion = (one: Quorum): boolean =>
    unaware.some((name) => one.copies.includes(name)) &&
    isCoveredBy(one, [...unaware, ...downNodes]);
  copies.earlierQuorums = copies.earlierQuorums.filter(
    (one) => !implies(record, one) && mayAllowPromotion(one),
  );
  if (copies.earlierQuorums.length === 0) persistChanged(engine, service);
}

/** Returns true if `node` is a peer whose heartbeats arrive. */
function isReachable({peers}: Engine, node: NodeName): boolean {
  const peer = peers.get(node);
  return peer !== undefined && isAlive(peer);
}

/** Returns true if the node is known to be down: it was declared dead or has shut down cleanly. */
function isNodeDown({peers}: Engine, node: NodeName): boolean {
  const state = peers.get(node)?.state;
  return state === 'dead' || state === 'left';
}
