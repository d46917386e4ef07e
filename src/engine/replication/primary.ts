/**
 * Decides whether this node may write the next replication record of a service that runs here.
 *
 * The record names the primary (`writer`) and its up-to-date replicas, and decides which nodes may
 * be promoted. The record with the higher *epoch* wins, and the epoch grows with each start of the
 * service. A former primary must not replace the record of its successor, because its own outdated
 * data would then count as the newest. The first of these rules that applies decides:
 * 1. If there is no record, or this node has started the service (`owner`) in a later epoch than
 *    that of the record, it writes the record in the service's epoch.
 * 2. If the record is this node's own, the node continues it in the same epoch. But if the record
 *    is contested, and the service is down on all other nodes, rules 3 and 4 decide instead.
 * 3. If the service has finished starting here, all its other nodes are reachable and report it as
 *    down, and nothing suggests that this node's lease has lapsed (`mayHaveNewerPrimary`), this
 *    node replaces the record under a higher epoch.
 * 4. Otherwise this node writes no record.
 *
 * A peer *contests* a record if it reports one of the same epoch with a different primary, as after
 * a split brain. Neither record is then newer, and a node that sees both promotes nothing without
 * `--force` (ownership/promotion.ts). Rule 3 ends the conflict, because its higher epoch outranks
 * both.
 *
 * For example, the primary on node1 is paused, and node2 takes over and is later stopped. When
 * node1 resumes, it finds node2's record and sees the service down on node2. But its lease has
 * expired in the meantime, so rule 3 does not apply, and node2's record stays.
 *
 * The *guard* is the process that suspends or stops services when this node's lease expires. A
 * *stall* is a period in which the daemon did not run.
 */

import {isRival, type ReplicationRecord} from '../../replica/record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {isDown} from '../../state/reports.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {otherNodes} from './replica-reports.ts';
import {isReachable} from './status.ts';

/**
 * Returns the epoch and the writer for the next record of a service that runs here. Returns null if
 * this node may write no record (rule 4).
 *
 * When rule 3 applies, this function also clears `start` and `reports` in `service.replication`.
 * The new record thus does not rely on what this node knew about the replicas under the replaced
 * one.
 */
export function nextEpochAndPrimary(
  engine: Engine,
  service: ServiceRuntime,
): Pick<ReplicationRecord, 'epoch' | 'writer'> | null {
  const {record} = service.replica;
  const {node: writer} = engine;
  if (record === null || (service.owner && service.epoch > record.epoch)) {
    return {epoch: service.epoch, writer};
  }
  // The record is contested if another node has written a record in the same epoch.
  const isContested = [...service.replication.heard.values()].some((one) =>
    isRival(record, one.record),
  );
  // If every other node is reachable and reports the service as down, this node's data is the
  // authoritative one, so it may replace a record of another primary.
  const reportsDown = (node: NodeName): boolean =>
    isReachable(engine, node) && isDown(reportOf(service, engine.peers.get(node)!)?.state);
  const isDownElsewhere =
    service.state === 'STARTED' && otherNodes(engine, service).every(reportsDown);
  // Normally this node continues its own record. Replacing a contested record or that of another
  // primary needs a higher epoch.
  if (record.writer === writer && !(isContested && isDownElsewhere))
    return {epoch: record.epoch, writer};
  if (!isDownElsewhere || mayHaveNewerPrimary(engine, service)) return null;
  // Replace the record (rule 3). What this node has collected about the replicas is discarded.
  service.replication.start = null;
  service.replication.reports.clear();
  return {epoch: record.epoch + 1, writer};
}

/**
 * Returns true if this node's lease may have lapsed, so that another primary may have started in
 * the meantime and have newer writes than this node.
 *
 * A lease that is valid now does not rule that out. Not only the disks and the witness renew this
 * node's permission to run the service: so do the peers, by acknowledging its heartbeats. A peer
 * may thus have taken over, stopped the service again, and then renewed this node's lease. So the
 * result is also true if the guard has acted on an expired lease, and shortly after a stall of this
 * daemon, when it is not yet known whether the lease expired during the stall. None of this shows a
 * pause in which the machine's clock stood still. Only the successor's record reveals that pause
 * (`isSuperseded`).
 */
function mayHaveNewerPrimary(engine: Engine, service: ServiceRuntime): boolean {
  const {guard, config, nowMs} = engine;
  const nodeLease = new NodeLease(engine);
  // The guard, which enforces the lease, has suspended the service or has begun to stop it.
  const hasGuardIntervened =
    service.lease.suspension !== null || guard.doomed.has(service.config.name);
  const wasJustStalled = nowMs < guard.stallGraceUntilMs + config.timing.deadMs;
  return (
    service.replication.isSuperseded ||
    nodeLease.mustBeginStop(service) ||
    (nodeLease.appliesTo(service) && (hasGuardIntervened || wasJustStalled))
  );
}
