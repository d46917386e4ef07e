/** Whether a silent node may run a service. It serves the status and the alarms, and no start. */

import {proofRank} from '../../base/common/proof.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {Reading} from '../../ownership/evidence.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, heardAgeMs, type Engine} from '../../state/state.ts';

/** True for a silent node of which it is known that it does not run the service. */
export function isOut(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  if (peer.state !== 'silent') return false;
  const {name, serviceClass, flex} = service.config;
  const owner = flex === undefined ? lastOwner(engine, service) : null;
  // It can not have taken the service over: it has no daemon, or has not heard of the failure.
  const isLeftHere =
    owner === engine.node && service.state === 'START_FAILED' && heardAgeMs(engine, peer) !== null;
  if (isLeftHere || (peer.keepingUntilMs !== null && (owner ?? peer.name) !== peer.name))
    return true;
  const {decision, cause, proof} = new Reading(engine).judged(peer, name, serviceClass).verdict;
  // Mere silence permits some takeovers, but the clients may still reach that node.
  const isProved = decision === 'take' || cause.reason === 'manual-takeover';
  // What has withstood a stop may also outlive the lease.
  const needed = claimOf(service, peer)?.state === 'STOP_FAILED' ? 'P3' : 'P2';
  return isProved && proofRank(proof) >= proofRank(needed);
}

/** The silent nodes that may run the service. */
export function unheardRunners(engine: Engine, service: ServiceRuntime): readonly PeerRuntime[] {
  return service.config.nodes
    .flatMap((node) => engine.peers.get(node) ?? [])
    .filter((peer) => peer.state === 'silent' && !isOut(engine, service, peer));
}
