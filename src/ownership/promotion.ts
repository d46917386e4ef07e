/**
 * Applies the rules of src/replica, which decide whether the local replica may be promoted without
 * losing writes. This file collects their facts from the engine, and turns an objection into a
 * refusal.
 */

import {exitCodes} from '../base/common/exit-codes.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isLeasedByMajority} from '../config/times/inequalities.ts';
import {isAcross} from '../config/times/sites.ts';
import {hasStores, inAnyGroup} from '../lease/groups.ts';
import {hasLostSavedState, isBeyondDoubt} from '../replica/doubts.ts';
import type {PeerFacts, RecordFacts, RecordStorage, ReplicaFacts} from '../replica/facts.ts';
import {objectToPromotion} from '../replica/promotion.ts';
import {whyDataStaysBehind} from '../replica/scheme.ts';
import {acceptsNoServices, isAlive, type PeerRuntime} from '../state/peer.ts';
import {schemeOf, type ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine, type MediumRuntime} from '../state/state.ts';
import {asLocalRefusal, no, type Refusal} from './refusal.ts';
import {trustedSlot} from './slot-trust.ts';
import {usesStorePromise} from './store-promise.ts';
import {isUnbrokenSince} from './store-trust.ts';
import {hasRunSince} from './takeover-claim.ts';

/**
 * Returns a refusal if starting the service on this node could lose writes, and null otherwise.
 * `gone` lists the unreachable nodes that are proven to have stopped the service.
 */
export function refuseUnsafePromotion(
  engine: Engine,
  service: ServiceRuntime,
  gone: readonly PeerRuntime[],
): Refusal | null {
  if (schemeOf(service) === null || service.pendingStart.isForced) return null;
  const facts = replicaFactsOf(engine, service);
  const objection = objectToPromotion(
    facts,
    gone.map(({name}) => facts.peers.get(name)!),
  );
  if (objection === null) return null;
  const refusal = no(objection.reason, objection.detail);
  if (objection.kind === 'wait') return {...refusal, waitMs: objection.waitMs};
  return asLocalRefusal({...refusal, exit: exitCodes.unsafe});
}

/**
 * Ends the doubts about nodes that are powered off or shut down, while their last stored report can
 * still be read. The service must have replicas.
 */
export function settleDoubts(engine: Engine, service: ServiceRuntime): void {
  for (const name of service.replica.doubts.keys()) {
    const state = engine.peers.get(name)?.state;
    if (state !== 'dead' && state !== 'left') continue;
    const facts = replicaFactsOf(engine, service);
    if (isBeyondDoubt(facts, facts.peers.get(name)!)) service.replica.settle(name);
  }
}

/**
 * Returns true if the service has replicas, and `node` may have forgotten that it was the primary.
 */
export function mayHaveForgottenWrites(
  engine: Engine,
  service: ServiceRuntime,
  node: NodeName,
): boolean {
  return schemeOf(service) !== null && hasLostSavedState(recordFactsOf(engine, service), node);
}

function recordFactsOf({node}: Engine, service: ServiceRuntime): RecordFacts {
  const {nodes, drpnodes} = service.config;
  const {heard, earlierSyncSets} = service.replication;
  const scheme = schemeOf(service)!;
  return {node, nodes, drpnodes, scheme, replica: service.replica, heard, earlierSyncSets};
}

/** Collects the facts about a service that has replicas. */
export function replicaFactsOf(engine: Engine, service: ServiceRuntime): ReplicaFacts {
  const {replication, ready} = service;
  const checks = [...ready.answers.values()].map(({check}) => check);
  const peers = [...engine.peers.values()].map((peer) => peerFactsOf(engine, service, peer));
  return {
    ...recordFactsOf(engine, service),
    nowMs: engine.nowMs,
    startedMs: engine.startedMs,
    timing: engine.config.timing,
    peers: new Map(peers.map((peer) => [peer.name, peer])),
    storage: storageOf(engine, service),
    bids: ready.election?.bids,
    whyDataStaysBehind: whyDataStaysBehind(schemeOf(service), checks),
    isReloaded: replication.isReloaded,
    hasRunUninterrupted: replication.hasRunUninterrupted,
    wasPrimarySinceBoot: replication.primaryBoot === engine.bootId,
  };
}

function peerFactsOf(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): PeerFacts {
  return {
    name: peer.name,
    state: peer.state,
    stateSinceMs: peer.stateSinceMs,
    isReachable: isAlive(peer),
    lastSignOfLifeMs: peer.lastSignOfLifeMs,
    hasShutDown: peer.left,
    isSkewed: peer.isSkewed,
    isAtOtherSite: isAcross(service.config, engine.node, peer.name),
    acceptsServices: !acceptsNoServices(peer) && !peer.unfit,
    serviceState: reportOf(service, peer)?.state,
    hasRunSince: (sinceMs) => hasRunSince(engine, peer, sinceMs),
  };
}

function storageOf(engine: Engine, service: ServiceRuntime): RecordStorage {
  const {config, peers, trust} = engine;
  const withoutQuorum = hasStores(config) ? 'stores' : 'none';
  return {
    kind: isLeasedByMajority(config) ? 'quorum' : withoutQuorum,
    inUseSinceMs: engine.viewSinceMs,
    isPromised: service.replication.storePromise.isRelied && usesStorePromise(engine, service),
    brokenSince: (sinceMs) => [...trust.keys()].find((id) => !isUnbrokenSince(engine, id, sinceMs)),
    hasReadSlot(peer, sinceMs) {
      const isRead = ({readMs}: MediumRuntime): boolean => (readMs ?? -Infinity) >= sinceMs;
      return inAnyGroup(config, trustedSlot(engine, peers.get(peer)!, isRead));
    },
  };
}
