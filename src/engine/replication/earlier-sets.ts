/**
 * Applies replica/earlier-sets.ts, which decides when the primary may stop waiting for a standby.
 */

import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import {isMajority} from '../../lease/majority.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {hasPromisedToRead} from '../../ownership/read-promise.ts';
import {peerAwaitingStore} from '../../ownership/store-promise.ts';
import {hasReadStoresSince} from '../../ownership/takeover-claim.ts';
import {repeatsRecord, setsStillInForce} from '../../replica/earlier-sets.ts';
import {persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {isNodeDown} from './status.ts';

/**
 * Removes from `replication.earlierSyncSets` the older records under which no node can be promoted
 * any more.
 */
export function dropHarmlessSyncSets(engine: Engine, service: ServiceRuntime): void {
  const {replication, replica} = service;
  if (replication.earlierSyncSets.length === 0) return;
  const record = replica.record!;
  const peers = [...engine.peers.values()].map((peer) => ({
    name: peer.name,
    isDown: isNodeDown(engine, peer.name),
    report: replication.heard.get(peer.name),
    serviceState: reportOf(service, peer)?.state,
    willRead: hasPromisedToRead(engine, service, peer),
  }));
  // The new record is written once it is on the stores, and this node has read them afterwards. If
  // quorum acts as the lease, it is written once a majority, including this node, announces it.
  const repeating = peers.filter((peer) => repeatsRecord(peer, record));
  const isWritten = isLeasedByMajority(engine.config)
    ? isMajority(repeating.length + 1, peers.length + 1)
    : replication.sent?.stored === 'yes' && hasReadStoresSince(engine, replication.sent.sequence);
  // It counts as stored only while this node holds its lease, because a delayed write may have
  // reached the store after a takeover.
  const isStored = isWritten && !new NodeLease(engine).mustBeginStop(service);
  const isStoreBehind = peerAwaitingStore(engine, service) !== null;
  const news = {record, peers, isStored, isStoreBehind};
  replication.earlierSyncSets = setsStillInForce(replication.earlierSyncSets, news);
  if (replication.earlierSyncSets.length === 0) persistChanged(engine, service);
}
