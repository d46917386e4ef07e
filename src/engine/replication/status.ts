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
import {isUnnamed} from '../../replica/named-standby.ts';

/**
 * Returns true if the primary never waits for the replica on `node`, because that node is at the
 * other site. A start on such a node compares replication positions instead of using the record.
 */
function isOffSiteAsyncReplica(service: ServiceRuntime, node: NodeName): boolean {
  const {writer = node} = service.replica.record ?? {};
  const staysOnSite = schemeOf(service)?.feeds.every((feed) => feed.staysOnSite) === true;
  return staysOnSite && isAcross(service.config, writer, node);
}

/** Returns true if `node` has a read replica, or a standby beside the named one. */
export function isUnnamedStandby(service: ServiceRuntime, node: NodeName): boolean {
  const scheme = schemeOf(service);
  return scheme !== null && isUnnamed(scheme, service.replica.record, node);
}

/** Returns true if `node` is configured as a read replica, and has not been forced to start. */
export function isReadReplica(service: ServiceRuntime, node: NodeName): boolean {
  const isListed = schemeOf(service)?.readReplicas.includes(node) === true;
  return isListed && service.replica.record?.writer !== node;
}

/** Returns true if it is no fault that the record does not list the replica on `node`. */
export function isAsyncReplica(service: ServiceRuntime, node: NodeName): boolean {
  return isOffSiteAsyncReplica(service, node) || isUnnamedStandby(service, node);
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
  if (to !== null && runs(state) && isUnnamedStandby(service, to)) return true;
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
      !isAsyncReplica(service, node) && (lacksCurrentReplica(service) || isMissingFromRecord(node)),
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
