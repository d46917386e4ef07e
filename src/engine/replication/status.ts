/**
 * Answers questions about a service's replicas, such as whether another node could take the service
 * over without losing data. Nothing in this file changes the replication record.
 *
 * The primary publishes that record (`service.replica.record`), which resembles Patroni's `/sync`
 * key. It names the primary (`writer`) and some replicas (`copies`), and states that at least
 * `acks` of them have every confirmed write. For example, `acks` is 0 while the primary on node1
 * has no synchronous standby, so node2 could not take over without a loss.
 *
 * A *feed* is a resource that replicates data, such as a PostgreSQL server or a DRBD disk.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {isAcross} from '../../config/times/sites.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {otherNodes, runs} from './replica-reports.ts';
import {schemeOf} from '../../state/service.ts';

/**
 * Returns true if the primary never waits for the replica on `node`, because that node is at the
 * other site. A start on such a node compares replication positions instead of using the record.
 */
export function isOffSiteAsyncReplica(service: ServiceRuntime, node: NodeName): boolean {
  const {writer = node} = service.replica.record ?? {};
  const staysOnSite = schemeOf(service)?.feeds.every((feed) => feed.staysOnSite) === true;
  return staysOnSite && isAcross(service.config, writer, node);
}

/**
 * Returns true if, as far as this node knows, no other node could take the service over without
 * losing data. `to` is the target of a switchover, if there is one.
 */
export function lacksCurrentReplica(service: ServiceRuntime, to: NodeName | null = null): boolean {
  const {replica, replication, state} = service;
  if (
    schemeOf(service)?.isSynchronous !== true ||
    (to !== null && isOffSiteAsyncReplica(service, to))
  )
    return false;
  // `isInterrupted` means that replication was just interrupted, with an effect that is not known
  // yet. On a passive node, `ahead` is the last primary if the local replica is behind it.
  return (
    replication.isInterrupted || (runs(state) ? replica.record?.acks === 0 : replica.ahead !== null)
  );
}

/**
 * Returns true if the service runs here with synchronous replication, and a replica that should be
 * synchronous is not yet in the record.
 */
export function awaitsSyncReplica(engine: Engine, service: ServiceRuntime): boolean {
  if (!runs(service.state) || schemeOf(service)?.isSynchronous !== true) return false;
  const isMissingFromRecord = (node: NodeName): boolean =>
    isReachable(engine, node) && service.replica.record?.copies.includes(node) !== true;
  return otherNodes(engine, service).some(
    (node) =>
      !isOffSiteAsyncReplica(service, node) &&
      (lacksCurrentReplica(service) || isMissingFromRecord(node)),
  );
}

/** Returns true if `node` is a peer whose heartbeats arrive. */
export function isReachable({peers}: Engine, node: NodeName): boolean {
  const peer = peers.get(node);
  return peer !== undefined && isAlive(peer);
}

/** Returns true if the node is known to be down: it was declared dead or has shut down cleanly. */
export function isNodeDown({peers}: Engine, node: NodeName): boolean {
  const state = peers.get(node)?.state;
  return state === 'dead' || state === 'left';
}
