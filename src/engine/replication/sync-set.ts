/**
 * Works out which replicas have every write that the primary on this node has confirmed. The result
 * becomes the next replication record, which decides which nodes may be promoted.
 *
 * The result is a *synchronous set*: a list of replicas (`copies`), of which at least `acks` have
 * every confirmed write. `allOf(nodes)` is the synchronous set in which all the listed nodes do. A
 * *feed* is a resource that replicates data. The synchronous set is computed in three steps:
 * 1. Each feed reports on its replicas, in a probe (`noteReports`) or after a scheduled transfer
 *    (`onCopied`). The last report of each feed is kept in `service.replication.reports`.
 * 2. `syncSetOfFeed` corrects a feed's report by what this node knows about the peers.
 * 3. `intersectSyncSets` combines the synchronous sets of all feeds into one.
 *
 * For example, DRBD on node1 reports that node2 is up to date, and node2 is then fenced. Step 2
 * drops node2 at once, and only a new report from DRBD can add it again.
 *
 * The kind of a feed is `awaited` (synchronous, as in PostgreSQL), `mirror` (synchronous, as in
 * DRBD), `agent` (an asynchronous OCF agent) or `scheduled` (periodic transfers, such as rsync).
 * `heard` holds what each peer announces about its replica, and `start.successors` lists the peers
 * that were up to date when the service started here and have not received a transfer since.
 */

import {allOf, type Copied, type SyncSet} from '../../replica/record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {otherNodes} from './replica-reports.ts';
import {isReachable, isNodeDown} from './status.ts';
import type {Feed} from '../../replica/scheme.ts';
import {schemeOf} from '../../state/service.ts';

/** The synchronous set that names no replica. */
const emptySyncSet = allOf([]);

/**
 * Stores what each replication resource has reported about the replicas in a probe. If a resource
 * reports nothing, its previous report remains in effect.
 */
export function noteReports(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  // A report that is made during a switchover's start may be false by its end, because the driver
  // then stops waiting for the former primary (switchover.ts).
  if (service.replication.start?.switchover != null && service.plan?.repair === false) return;
  for (const {rid, kind} of schemeOf(service)?.feeds ?? []) {
    const {
      state,
      shared,
      behind,
      quorum: syncSet,
    } = probe.resources.find((one) => one.rid === rid) ?? {};
    // A resource reports an explicit `quorum`, or that no replica is up to date (`behind`), or that
    // all are (`shared`).
    const isShared = shared === true || (kind === 'mirror' && state === 'up');
    // A report that the data is `shared` does not name any nodes. Apply it only to nodes that are
    // reachable or already in the record, so that it never adds an unreachable node.
    const others = otherNodes(engine, service).filter(
      (node) => isReachable(engine, node) || service.replica.record?.copies.includes(node) === true,
    );
    const report =
      syncSet ?? (behind === true ? emptySyncSet : isShared ? allOf(others) : undefined);
    if (report !== undefined) service.replication.reports.set(rid, report);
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
  service.replication.isInterrupted &&= schemeOf(service)?.feeds.some(isBlockedMirror) === true;
}

/** Notes that a scheduled transfer from this node has succeeded, so its target is up to date. */
export function onCopied(engine: Engine, copied: Copied): void {
  const service = engine.byName.get(copied.service);
  if (service === undefined || service.replica.record?.writer !== engine.node) return;
  const {reports, start} = service.replication;
  const {copies} = reports.get(copied.rid) ?? service.replica.record;
  reports.set(copied.rid, allOf([...new Set([...copies, copied.to])]));
  if (start !== null) start.successors = start.successors.filter((node) => node !== copied.to);
}

/**
 * Returns the synchronous set that one feed currently guarantees. Until the feed has sent its first
 * report, `base` stands in for it, or the empty set if its replicas count as outdated until
 * reported otherwise (`isDoubted`). A replica that is dropped for good is also removed from the
 * stored report.
 */
export function syncSetOfFeed(
  engine: Engine,
  service: ServiceRuntime,
  {feed, base}: {readonly feed: Feed; readonly base: SyncSet},
): SyncSet {
  const {reports, start, heard} = service.replication;
  const report = reports.get(feed.rid) ?? (feed.isDoubted === true ? emptySyncSet : base);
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
          const follows = heard.get(node)?.follows === true;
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
      // A node that the feed does not reach shares this node's storage, so it has the data too.
      const hasData = (node: NodeName): boolean =>
        kept.includes(node) || !feed.reaches(engine.node, node);
      return allOf(others.filter((node) => hasData(node) && !isNodeDown(engine, node)));
    }
    case 'awaited':
    case 'mirror': {
      // A node that is down misses writes, so drop it. Only a new report can add it again.
      const isGone = (node: NodeName): boolean =>
        !others.includes(node) || isNodeDown(engine, node);
      // Leave the report as it is if only some of its replicas need to have each write, because the
      // dropped node could be the only one that has it.
      // On a lease alone, such a report lets no replica take over (replica/named-standby.ts).
      if (report.acks < report.copies.length)
        return schemeOf(service)!.namesOneStandby ? emptySyncSet : report;
      if (!report.copies.some(isGone)) return report;
      const remaining = allOf(report.copies.filter((node) => !isGone(node)));
      reports.set(feed.rid, remaining);
      return remaining;
    }
  }
}

/**
 * Combines the synchronous sets of several replication resources into one. Replication positions
 * cannot be compared across resources, so a replica counts only if it has every write of every
 * resource.
 */
export function intersectSyncSets(reports: readonly SyncSet[]): SyncSet {
  if (reports.length === 1) return reports[0]!;
  const has = (node: NodeName): boolean =>
    reports.every(({copies, acks}) => acks === copies.length && copies.includes(node));
  return allOf(reports[0]!.copies.filter(has));
}
