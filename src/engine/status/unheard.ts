/**
 * Determines whether an unreachable (`silent`) node may still be running a service. The result is
 * used only for the status and the alarms, and never to permit a start.
 */

import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import {isFrozenThere} from '../../ownership/directives-rule.ts';
import {isBoundByLease, isLeasedByMajority, leasesOf} from '../../config/times/inequalities.ts';
import {mainNodes} from '../../config/times/sites.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {isEndingOutdated} from '../../ownership/outdated-endings.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {lastStateOn} from '../../ownership/peers-stopped.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {heardAgeMs, type Engine} from '../../state/state.ts';
import {activeStates} from '../../base/common/words.ts';

/** Returns true if the peer is unreachable, but is known not to run the service. */
export function isOut(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  if (peer.state !== 'silent') return false;
  const {name, serviceClass, flex, drpnodes} = service.config;
  // While this node was down, an operator may have started the service at the disaster recovery
  // site, where it then runs without a lease.
  if (drpnodes.includes(peer.name) && !peer.wasEverConnected) return false;
  const lastState = lastStateOn(service, peer);
  // A frozen service keeps running after its lease has expired.
  if (lastState === 'FROZEN_START' || isFrozenThere(engine, peer, service)) return false;
  const owner = flex === undefined ? lastOwner(engine, service) : null;
  // The peer cannot have taken the service over in two cases. In the first, the start failed here,
  // and the peer has neither learned of that failure nor obtained a proof against this node.
  const isLeftHere =
    owner === engine.node &&
    service.state === 'START_FAILED' &&
    heardAgeMs(engine, peer) !== null &&
    !mayCountAsFailed(engine, service);
  // In the second, the peer has no daemon (after `ha daemon stop --keep`), did not run the service
  // when that daemon exited, and another node owns the service.
  const wasActive = lastState !== undefined && activeStates.includes(lastState);
  const isKeptIdle = peer.keepingUntilMs !== null && !wasActive;
  if (isLeftHere || (isKeptIdle && (owner ?? peer.name) !== peer.name)) return true;
  const {decision, cause, proof} = new TurnEvidence(engine).judgePeer(
    peer,
    name,
    serviceClass,
  ).verdict;
  // A verdict that permits a takeover is not enough by itself. The service's class determines which
  // proof a takeover needs, and for some classes missing heartbeats suffice, although clients may
  // still reach the peer. So the strength of the proof is checked too.
  const permitsTakeover = decision === 'take' || cause.reason === 'manual-takeover';
  // An expired lease (P2) normally suffices. But a service that has survived a stop may also
  // outlive the lease, so it requires at least a watchdog reset (P3).
  const needed = lastState === 'STOP_FAILED' ? 'P3' : 'P2';
  if (proof !== 'P4' && !endsWithLease(engine, service)) return false;
  return permitsTakeover && proofRank(proof) >= proofRank(needed);
}

/**
 * Returns true if an unreachable peer may take the service over from this node, because silence is
 * enough for the service's class, or because this node has lost its lease.
 */
function mayCountAsFailed(engine: Engine, service: ServiceRuntime): boolean {
  const isSilenceEnough = proofRank(proofNeeded[service.config.serviceClass]) < proofRank('P2');
  return isSilenceEnough || new NodeLease(engine).mustBeginStop(service);
}

/**
 * Returns true if a node stops the service when its lease expires. It does not stop a service of
 * class `address`, or one that no other node could take over.
 */
function endsWithLease({config}: Engine, service: ServiceRuntime): boolean {
  return isBoundByLease({
    serviceClass: service.config.serviceClass,
    nodeCount: mainNodes(service.config).length,
    leaseCount: leasesOf(config).length,
    // A service of class `data` is only considered if its node has promised a watchdog reset.
    mayAttest: true,
    byMajority: isLeasedByMajority(config),
  });
}

/**
 * Returns true if the peer was last known to have no daemon, but may since have started one and
 * taken the service over without this node noticing.
 */
export function mayHaveReturned(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): boolean {
  // After `ha daemon stop --keep`, the peer's next daemon can take over on this node's lost lease.
  if (peer.state === 'silent' && peer.keepingUntilMs !== null)
    return isOut(engine, service, peer) && new NodeLease(engine).mustBeginStop(service);
  const isGone = peer.state === 'left' || peer.state === 'dead';
  return isGone && isEndingOutdated(engine, peer, service.config.serviceClass);
}

/** Returns the unreachable nodes that may be running the service. */
export function unheardRunners(engine: Engine, service: ServiceRuntime): readonly PeerRuntime[] {
  return service.config.nodes
    .flatMap((node) => engine.peers.get(node) ?? [])
    .filter(
      (peer) =>
        (peer.state === 'silent' && !isOut(engine, service, peer)) ||
        (peer.state === 'left' && lastStateOn(service, peer) === 'STOP_FAILED') ||
        mayHaveReturned(engine, service, peer),
    );
}
