/**
 * Computes how long this node waits before it fences a peer, so that two nodes that have lost
 * contact do not fence each other. This is the automatic equivalent of Pacemaker's
 * `priority-fencing-delay`.
 *
 * A *turn* is the time that one node needs to power the other off. `biasMs(config, node)` is the
 * length of `node`'s turn. It is shorter if the fence device's response time has been measured.
 *
 * 1. `turnsOf` ranks the two nodes. The one that runs more services goes first and waits for no
 *    turn. The other waits for one turn, or in doubt for two.
 * 2. `fencingDelayMs` converts the turns to a delay. If the cluster has leases, they normally
 *    decide instead: each node waits for at least one turn, but a node that holds its own lease
 *    while the peer's has expired fences at once.
 * 3. Without leases, the node that goes first must be done before the peer's delay ends
 *    (`turnEndsMs` and `lastOffMs`). If it is too late to begin, it goes `last`, that is, after
 *    the longest possible delay.
 */

import {activeStates, type ServiceState} from '../../base/common/words.ts';
import {
  beforeOffMs,
  biasMs,
  heldUpUntilMs,
  skewMs,
  turnSpan,
} from '../../config/times/fence-time.ts';
import {leasesOf} from '../../config/times/inequalities.ts';
import type {ServiceClass} from '../../config/types.ts';
import {mayFenceWithoutDelay} from '../../judge/leases.ts';
import {peerEvidence} from '../../ownership/evidence.ts';
import {fencesOf} from '../../state/fences.ts';
import {needsNoProof} from '../../state/instances.ts';
import {hasSupportedRelease} from '../../state/peer-release.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {Turns} from '../../state/peer-fencing.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {longestCallsSinceHeartbeat, recoveryOf} from './call-times.ts';
import {storesOf} from '../../lease/groups.ts';

/**
 * How much a running service counts when the nodes compare what they run. A service's class says
 * which proof its takeover needs. `data` needs the strongest proof, and `none` the weakest.
 */
const weights: Readonly<Record<ServiceClass, number>> = {
  data: 4,
  exclusive: 2,
  address: 1,
  none: 1,
};

/**
 * Returns the fencing delay in ms for a wait of `turns`, based on what this node knows now.
 */
export function fencingDelayMs(engine: Engine, peer: PeerRuntime, turns: Turns): number {
  const {config, node} = engine;
  // These are the measured response times of the device that powers this node off (`ownMs`), which
  // the peer would call, and of the device that powers the peer off (`peerMs`).
  const {ownMs, peerMs} = longestCallsSinceHeartbeat(engine, peer);
  if (turns === 'last') {
    return turnSpan(config, node, peer.name).untilMs + biasMs(config, peer.name, ownMs);
  }
  // The first turn to wait for is the peer's, and the second has the length of this node's own.
  const delayMs = (ownCallMs?: number, peerCallMs?: number): number =>
    (turns > 0 ? biasMs(config, peer.name, ownCallMs) : 0) +
    (turns > 1 ? biasMs(config, node, peerCallMs) : 0);
  // A peer whose release is unknown or too old may derive its delay only from the services and the
  // configured timeouts, so this node must do the same. The same plain delay applies to a peer that
  // is still reachable.
  if (isAlive(peer) || !hasSupportedRelease(peer)) return delayMs();
  // Without leases, the measured times can shorten the delay. With leases, the delay ends as soon
  // as the peer's lease has expired, unless the operator has set a `delay` on the peer's device.
  if (leasesOf(config).length === 0) {
    const measuredMs = delayMs(ownMs, Math.max(ownMs, peerMs));
    return turns === 1 ? Math.min(measuredMs, delayAfterSlowCallMs(engine, peer)) : measuredMs;
  }
  if (turns > 0 && fencesOf(engine, peer.name)[0]?.delayMs != null) return delayMs();
  // At most one of the two nodes has `turns === 0`, so that node can fence without waiting for the
  // peer's lease to expire.
  const leaseMs = turns === 0 ? 0 : Math.max(0, ...storesOf(config).map((disk) => disk.leaseMs));
  if (mayFenceWithoutDelay(peerEvidence(engine, peer), {leaseMs, deadMs: config.timing.deadMs}))
    return 0;
  return Math.max(delayMs(), biasMs(config, peer.name));
}

/**
 * Returns the delay for a wait of one turn if this node's device was slow once and is prompt again,
 * and otherwise Infinity. If the peer may have begun to fence while the device was slow, the delay
 * lasts until that fencing would have powered this node off.
 */
function delayAfterSlowCallMs(engine: Engine, peer: PeerRuntime): number {
  const {config, node, peerView} = engine;
  const recovery = recoveryOf(engine, peer, 'own');
  if (recovery === null) return Infinity;
  const turnMs = biasMs(config, peer.name, recovery.callMs);
  // The peer's dead time began no earlier than the last of our heartbeats that it acknowledged.
  const deadMs = Math.min(...config.links.map((link) => link.deadMs));
  if (recovery.sinceMs <= (peerView.echoSentMs(peer.name) ?? -Infinity) + deadMs) return turnMs;
  const heldUpMs = heldUpUntilMs(config.timing, recovery) - peer.fence.aimed.atMs;
  // A peer that comes later in `nodes` may be waiting for two turns (`turnsOf`). This node is now
  // too late to precede it, so it lets that peer's own turn pass as well.
  const peerMs = Math.max(recovery.callMs, promptPeerCallMs(engine, peer));
  const bothMs = isEarlierThan(engine, peer) ? 2 * turnMs + biasMs(config, node, peerMs) : 0;
  const delayMs = Math.max(turnMs, heldUpMs, bothMs);
  // The fencing must be over well before the delay of a peer that waits for a whole timeout.
  return delayMs + 2 * turnMs <= biasMs(config, node) ? delayMs : Infinity;
}

/** Returns the response time of the peer's device, without a slow call from which it recovered. */
function promptPeerCallMs(engine: Engine, peer: PeerRuntime): number {
  return (
    recoveryOf(engine, peer, 'peer')?.callMs ?? longestCallsSinceHeartbeat(engine, peer).peerMs
  );
}

function isEarlierThan({config: {nodes}, node}: Engine, peer: PeerRuntime): boolean {
  return nodes.indexOf(node) < nodes.indexOf(peer.name);
}

/**
 * Returns the latest time at which the node that goes first may begin to fence, so that its `off`
 * command takes effect before the peer sends its own. Returns Infinity if there is no such limit.
 *
 * The peer's dead time began no earlier than the last of our heartbeats that it acknowledged, so
 * the limit is counted from there. This node can miss it after a stall, or if the links failed in
 * one direction first.
 */
export function turnEndsMs(engine: Engine, peer: PeerRuntime): number {
  const {config, node, peerView} = engine;
  if (isAlive(peer) || !hasSupportedRelease(peer) || leasesOf(config).length > 0) return Infinity;
  // If this node's fence device has an explicit `delay`, the operator has chosen the margin.
  if (fencesOf(engine, node)[0]?.delayMs !== null) return Infinity;
  const deadMs = Math.max(...config.links.map((link) => link.deadMs));
  return (peerView.echoSentMs(peer.name) ?? Infinity) + deadMs + skewMs(config.timing);
}

/**
 * Returns the latest time at which the node that goes first may send its `off` command. This is
 * `turnEndsMs` plus the time for the preceding `status` call. A slow device extends the limit,
 * because a device that is slow for this node is slow for the peer too.
 */
export function lastOffMs(engine: Engine, peer: PeerRuntime): number {
  const peerMs = promptPeerCallMs(engine, peer);
  const hasStalled = (engine.stall.history.lastMs ?? -Infinity) >= peer.fence.sinceMs;
  // `peerMs` is Infinity if the calls were too few, too slow or failed. If this daemon has stalled,
  // that may not be the device's fault, so it does not extend the limit.
  const callMs = hasStalled && peerMs === Infinity ? 0 : peerMs;
  return turnEndsMs(engine, peer) + beforeOffMs(engine.config.timing, callMs);
}

/**
 * Returns how many turns this node waits before it fences `peer`. Each node adds up the `weights`
 * of the services that it runs, and of those that the other node runs. The node with the higher
 * total does not wait. In a tie, the node that comes first in `nodes` does not wait.
 *
 * If the last heartbeats were lost, the two nodes can compute different totals. To be safe, a node
 * counts one of its own services only if the peer has acknowledged that service's state. So the
 * nodes never both fence at once, but both can conclude that they must wait.
 *
 * In that case their delays must differ, so the node that comes later in `nodes` waits for two
 * turns. One turn is enough if the peer knows of no service on this node, because the peer then
 * fences at once. The peer cannot know of services that this node took over after losing contact
 * with it.
 */
export function turnsOf(engine: Engine, peer: PeerRuntime): 0 | 1 | 2 {
  const shared = sharedWith(engine, peer);
  const ranThere = (service: ServiceRuntime): boolean => isActive(reportOf(service, peer)?.state);
  const ownWeight = totalWeight(
    shared,
    (service) => isStartedOrStarting(service) && hasAcknowledged(service, peer),
  );
  const peerWeight = totalWeight(shared, ranThere);
  const isEarlier = isEarlierThan(engine, peer);
  if (ownWeight > peerWeight || (ownWeight === peerWeight && isEarlier)) return 0;
  // `isIdle` is true if the peer knows of no service on this node. Each service is either inactive
  // here, as the peer has acknowledged, or ran on the peer and has changed its state here only
  // since the contact was lost.
  const isIdle = shared.every(
    (service) =>
      (!isActive(service.state) && hasAcknowledged(service, peer)) ||
      (ranThere(service) &&
        service.config.flex === undefined &&
        service.sinceMs >= peer.stateSinceMs),
  );
  return isEarlier || isIdle ? 1 : 2;
}

/** Returns true if the service is running or starting on this node. */
export function isStartedOrStarting({state}: ServiceRuntime): boolean {
  return state === 'STARTED' || state === 'STARTING';
}

/**
 * Returns true if the peer may want to fence this node, because the two have lost contact or
 * because a stop has failed here.
 */
export function peerMayFenceUs(engine: Engine, peer: PeerRuntime): boolean {
  return !isAlive(peer) || sharedWith(engine, peer).some(({state}) => state === 'STOP_FAILED');
}

/**
 * Returns the services that can run on the peer, except for those of class `none` that run on
 * several nodes at once.
 */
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

/** Adds up the `weights` of the services for which `runs` is true. */
function totalWeight(
  services: readonly ServiceRuntime[],
  runs: (service: ServiceRuntime) => boolean,
): number {
  const running = services.filter(runs);
  return running.reduce((total, {config}) => total + weights[config.serviceClass], 0);
}
