/**
 * Keeps two nodes that have lost contact from fencing each other: says how long this node waits.
 *
 * With a lease, the node that keeps its own while the other's has run out does not wait. Without
 * one, the node that runs more services does not wait, and the other one waits until an `off` of
 * that node would have hit it. A node that has missed its turn goes last.
 */

import {activeStates, type ServiceState} from '../../base/common/words.ts';
import {beforeOffMs, biasMs, skewMs, turnSpan} from '../../config/times/fence-time.ts';
import {leasesOf} from '../../config/times/inequalities.ts';
import type {ServiceClass} from '../../config/types.ts';
import {hasLostLease} from '../../judge/leases.ts';
import {wantMark} from '../../ownership/arbiter.ts';
import {peerEvidence} from '../../ownership/evidence.ts';
import {fencesOf} from '../../state/fences.ts';
import {needsNoProof} from '../../state/instances.ts';
import {isAlive, type PeerRuntime, type Turns} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, type Engine} from '../../state/state.ts';
import {callsSince} from '../proof/call-times.ts';

const weights: Readonly<Record<ServiceClass, number>> = {
  data: 4,
  exclusive: 2,
  address: 1,
  none: 1,
};

/** How long this node waits, by what it knows now. Asks etcd for the mark that ends the wait. */
export function turnMs(engine: Engine, peer: PeerRuntime, turns: Turns): number {
  const {config, node} = engine;
  const {ownMs, peerMs} = callsSince(engine, peer);
  if (turns === 'last') {
    return turnSpan(config, node, peer.name).untilMs + biasMs(config, peer.name, ownMs);
  }
  const delayMs = (ownCallMs?: number, peerCallMs?: number): number =>
    (turns > 0 ? biasMs(config, peer.name, ownCallMs) : 0) +
    (turns > 1 ? biasMs(config, node, peerCallMs) : 0);
  // peer 0.4: it goes by services and timeouts alone.
  if (isAlive(peer) || !peer.storesClaims) return delayMs();
  if (leasesOf(config).length === 0) return delayMs(ownMs, Math.max(ownMs, peerMs));
  if (turns > 0 && fencesOf(engine, peer.name)[0]?.delayMs != null) return delayMs();
  // Of two nodes, at most one has no turn to wait for. So that one need not wait for a long lease.
  const leaseMs = turns === 0 ? 0 : Math.max(0, ...config.disks.map((disk) => disk.leaseMs));
  if (hasLostLease(peerEvidence(engine, peer), {leaseMs, deadMs: config.timing.deadMs})) return 0;
  wantMark(engine, peer);
  return Math.max(delayMs(), biasMs(config, peer.name));
}

/**
 * Until when the node that goes first must begin, so that its `off` hits the peer before that sends
 * its own. The peer's dead time began no sooner than the last heartbeat that it has acknowledged.
 * A node is later than that after a stall, or if the links failed in one direction first.
 */
export function turnEndsMs(engine: Engine, peer: PeerRuntime): number {
  const {config, node, peerView} = engine;
  if (isAlive(peer) || !peer.storesClaims || leasesOf(config).length > 0) return Infinity;
  // A written delay is the operator's own allowance for this.
  if (fencesOf(engine, node)[0]?.delayMs !== null) return Infinity;
  const deadMs = Math.max(...config.links.map((link) => link.deadMs));
  return (peerView.echoSentMs(peer.name) ?? Infinity) + deadMs + skewMs(config.timing);
}

/**
 * The same for the `off` of that fencing. A device that is slow for us is slow for the peer too.
 */
export function lastOffMs(engine: Engine, peer: PeerRuntime): number {
  const {peerMs} = callsSince(engine, peer);
  const hasStalled = (engine.stall.history.lastMs ?? -Infinity) >= peer.fence.sinceMs;
  const callMs = hasStalled && peerMs === Infinity ? 0 : peerMs;
  return turnEndsMs(engine, peer) + beforeOffMs(engine.config.timing, callMs);
}

/**
 * For how many fencings this node waits. Each node adds up the `weights` of the services that it
 * runs, and of those that the other node runs. The node with the higher total waits for none, and
 * in a tie the one that comes first in `nodes`.
 *
 * If the last heartbeats were lost, the two nodes can get different totals. To be safe, a node
 * counts one of its own services only if the peer has acknowledged that service's state. So the
 * nodes never both fence at once, but both can conclude that they must wait.
 *
 * In that case their delays must differ, so the later node in `nodes` waits for two. That is not
 * needed if the peer knows of no service here, because it then fences at once. It does not know
 * of those that were taken over from it since it fell silent.
 */
export function turnsOf(engine: Engine, peer: PeerRuntime): 0 | 1 | 2 {
  const {config, node} = engine;
  const shared = sharedWith(engine, peer);
  const ranThere = (service: ServiceRuntime): boolean => isActive(claimOf(service, peer)?.state);
  const own = sum(shared, (service) => holds(service) && hasAcknowledged(service, peer));
  const theirs = sum(shared, ranThere);
  const isEarlier = config.nodes.indexOf(node) < config.nodes.indexOf(peer.name);
  if (own > theirs || (own === theirs && isEarlier)) return 0;
  const isIdle = shared.every(
    (service) =>
      (!isActive(service.state) && hasAcknowledged(service, peer)) ||
      (ranThere(service) &&
        service.config.flex === undefined &&
        service.sinceMs >= peer.stateSinceMs),
  );
  return isEarlier || isIdle ? 1 : 2;
}

export function holds({state}: ServiceRuntime): boolean {
  return state === 'STARTED' || state === 'STARTING';
}

/** True if the peer may want to fence this node: it is silent, or a stop has failed here. */
export function mayShootBack(engine: Engine, peer: PeerRuntime): boolean {
  return !isAlive(peer) || sharedWith(engine, peer).some(({state}) => state === 'STOP_FAILED');
}

function sharedWith({services}: Engine, {name}: PeerRuntime): readonly ServiceRuntime[] {
  return services.filter((one) => one.config.nodes.includes(name) && !needsNoProof(one));
}

/** True if the peer has acknowledged a heartbeat with the service's current state. */
function hasAcknowledged({announcement}: ServiceRuntime, {ackSequence}: PeerRuntime): boolean {
  return announcement.sequence > 0 && ackSequence >= announcement.sequence;
}

function isActive(state: ServiceState | undefined): boolean {
  return state !== undefined && activeStates.includes(state);
}

function sum(
  services: readonly ServiceRuntime[],
  runs: (service: ServiceRuntime) => boolean,
): number {
  const running = services.filter(runs);
  return running.reduce((total, {config}) => total + weights[config.serviceClass], 0);
}
