/**
 * Decides when a node is fenced automatically. This happens if the node is silent, or if it failed
 * to stop a service that another node must start. A node can be fenced by any node with which it
 * shares a service.
 *
 * Two nodes that have lost contact must not fence each other. So the node that runs more services
 * fences at once, and the other one waits. A node without power is not waited for (power-check.ts).
 *
 * A failed attempt is repeated, with growing pauses. A node that was fenced is not fenced
 * automatically again for some time.
 */

import {backoff} from '../../base/common/backoff.ts';
import {proofNeeded, proofRank} from '../../judge/types.ts';
import {biasMs} from '../../config/times/fence-time.ts';
import {isAcross} from '../../config/times/sites.ts';
import type {ServiceClass} from '../../config/types.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import {cause, notice} from '../../state/emit.ts';
import {noteJudged, type Reading} from '../../ownership/evidence.ts';
import {beginFence, lookAgain, rememberFences, whyNotSilent} from '../proof/fencing.ts';
import {testDevices} from '../proof/fence-test.ts';
import {bootLeftMs, isMissing} from '../proof/missing-node.ts';
import {betterPlaced} from '../placement/candidates.ts';
import {claimOf, type Engine} from '../../state/state.ts';
import {lookAtPower} from '../proof/power-check.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {fencesOf, isSpent} from '../../state/fences.ts';
import {isFrozenPeer} from '../../ownership/orders-rule.ts';
import {needsNoProof} from '../../state/instances.ts';
import {activeStates, type Cause, type ServiceState} from '../../base/common/words.ts';

/**
 * The weight of a running service, by class. If two nodes lose contact, the one whose services
 * weigh more fences first.
 */
const weights: Readonly<Record<ServiceClass, number>> = {
  data: 4,
  exclusive: 2,
  address: 1,
  none: 1,
};
const retryMs = 30_000;
const retryMsMax = 300_000;

/**
 * Begins the wait before a node is fenced, and fences the node when the wait has ended. Called once
 * per turn if fencing is configured.
 */
export function driveFencing(engine: Engine, reading: () => Reading): void {
  const mayFire = isFit(engine);
  for (const peer of engine.peers.values()) {
    if (peer.fence.autoAtMs !== null && !isSpent(engine, peer)) peer.fence.autoAtMs = null;
    lookAgain(engine, peer);
    const why = mayFire ? whyFence(engine, peer, reading) : null;
    if (why === null) peer.fence.dueMs = Infinity;
    else if (peer.fence.dueMs === Infinity) aim(engine, peer, why);
    if (engine.nowMs >= peer.fence.dueMs) fire(engine, peer, why ?? '');
    testDevices(engine, peer);
    lookAtPower(engine, peer);
  }
  rememberFences(engine);
}

/** The time of the next automatic fencing. Infinity if there is none. */
export function fencingDueMs(engine: Engine): number {
  if (engine.config.fences.length === 0) return Infinity;
  let dueMs = Infinity;
  for (const {fence} of engine.peers.values()) {
    dueMs = Math.min(dueMs, fence.dueMs, fence.secondLook?.goMs ?? Infinity);
  }
  return dueMs;
}

/**
 * True if this node may fence other nodes. False while it is frozen, drained, shutting down or
 * possibly faulty.
 */
function isFit(engine: Engine): boolean {
  const {frozen, drained, clusterFrozen} = engine.facts;
  return (
    engine.leaving === 'no' &&
    (frozen ?? drained ?? clusterFrozen) === null &&
    engine.storageFault === null &&
    !engine.duplicateNode &&
    engine.nowMs >= engine.stall.graceEndsMs
  );
}

/** Returns why a service needs the other node to be fenced. Null if none does. */
function whyFence(engine: Engine, peer: PeerRuntime, reading: () => Reading): string | null {
  const {fence} = peer;
  if (peer.state !== 'silent' && !isAlive(peer)) return null;
  if (fencesOf(engine, peer.name).length === 0 || isFrozenPeer(engine, peer)) return null;
  const isOpen = fence.state === 'none' || fence.state === 'failed';
  const isKnown = isMissing(engine, peer) || (peer.heardThisLife && !peer.isSkewed);
  if (!isOpen || !isKnown || fence.lied || isSpent(engine, peer)) return null;
  if (
    peer.state === 'silent' ? whyNotSilent(engine, peer) !== null : !mayFenceAlive(engine, peer)
  ) {
    return null;
  }
  for (const service of engine.services) {
    const isUnasked =
      service.ordered.kind === null && isAcross(service.config, engine.node, peer.name);
    const isShared = service.config.nodes.includes(peer.name) && !isUnasked;
    if (!isShared || service.freeze !== null || service.config.orchestrate !== 'ha') continue;
    const why =
      peer.state === 'silent'
        ? whySilent(engine, {service, peer, reading})
        : whyAlive(engine, {service, peer, reading});
    if (why !== null) return why;
  }
  return null;
}

interface Asked {
  readonly service: ServiceRuntime;
  readonly peer: PeerRuntime;
  readonly reading: () => Reading;
}

function whySilent(engine: Engine, {service, peer, reading}: Asked): string | null {
  const {name, serviceClass} = service.config;
  const judged = reading().judged(peer, name, serviceClass);
  noteJudged(engine, peer, judged);
  const {decision, cause: found} = judged.verdict;
  if (!peer.heardThisLife) return whyMissing(engine, {service, peer, found});
  if (decision !== 'fence' && found.reason !== 'fence-failed') return null;
  if (holds(service)) return `is silent and might start ${name}, which already runs here`;
  const waits = isWaitingFor(engine, service, ['fencing', 'fence-failed', 'fenced-recently']);
  return waits
    ? `is silent, and ${name} can not start here until ${peer.name} is known to be off`
    : null;
}

/**
 * Handles a peer that has not been heard since this daemon started. Returns the reason to fence the
 * peer, or null. The only possible reason is that `service` can not start here until the peer is
 * known to be off.
 */
function whyMissing(
  engine: Engine,
  {service, peer, found}: Pick<Asked, 'service' | 'peer'> & {readonly found: Cause},
): string | null {
  const {name, serviceClass} = service.config;
  if (proofRank(proofNeeded[serviceClass]) < proofRank('P2')) return null;
  if (engine.config.takeover === 'manual' || peer.keepingUntilMs !== null) return null;
  if (!isWaitingFor(engine, service, [found.reason])) return null;
  return (
    `has not been heard since this daemon started, and ${name} can not start here until ` +
    `${peer.name} is known to be off`
  );
}

/**
 * Returns the reason to fence a peer that is still alive, or null. The only such reason is that the
 * peer has failed to stop a service which this node is waiting to start. With `stop_failed =
 * latch`, the peer is not fenced for this, and an operator must decide.
 */
function whyAlive(engine: Engine, {service, peer, reading}: Asked): string | null {
  const {name, serviceClass} = service.config;
  if (proofRank(proofNeeded[serviceClass]) < proofRank('P2')) return null;
  if (claimOf(service, peer)?.state !== 'STOP_FAILED') return null;
  if (!isWaitingFor(engine, service, ['peer-stop-failed'])) return null;
  const {stalled, pingReachable} = reading().own;
  if (stalled || pingReachable === false) return null;
  return `could not stop ${name}, and this node is waiting to start ${name}`;
}

export function fencesFailedStops({config}: Engine): boolean {
  return config.stopFailed === 'fence' && config.takeover !== 'manual';
}

function mayFenceAlive(engine: Engine, {proven}: PeerRuntime): boolean {
  return fencesFailedStops(engine) && proven;
}

function holds({state}: ServiceRuntime): boolean {
  return state === 'STARTED' || state === 'STARTING';
}

/** True if the service is waiting to start, and its only obstacle is one of `reasons`. */
function isWaitingFor(
  engine: Engine,
  service: ServiceRuntime,
  reasons: readonly ReasonCode[],
): boolean {
  const reason = service.waiting?.reason;
  if (service.state !== 'STOPPED' || betterPlaced(engine, service) !== null) return false;
  return reason !== undefined && reasons.includes(reason);
}

function aim(engine: Engine, peer: PeerRuntime, why: string): void {
  const {fence} = peer;
  const rest = fence.state === 'failed' ? backoff(retryMs, fence.failures - 1, retryMsMax) : 0;
  const turn = isMissing(engine, peer) ? bootLeftMs(engine) : turnMs(engine, peer);
  fence.dueMs = Math.max(fence.sinceMs + rest, engine.nowMs + turn);
  const waitMs = fence.dueMs - engine.nowMs;
  if (waitMs <= 0) return;
  const seconds = Math.ceil(waitMs / 1_000);
  const next = `will be fenced in ${seconds} s if nothing changes`;
  const text = `${peer.name} ${why}; ${peer.name} ${next}`;
  notice(engine, 'warning', null, cause('fencing', text));
}

function fire(engine: Engine, peer: PeerRuntime, why: string): void {
  peer.fence.dueMs = Infinity;
  peer.fence.automatic = true;
  const early = peer.fence.look.isDark ? `${peer.name} already has no power, so no delay; ` : '';
  beginFence(engine, peer, cause('fencing', `${peer.name} ${why}; ${early}fencing ${peer.name}`));
}

/**
 * Returns how many ms this node waits before it fences `peer`. The delay keeps two nodes from
 * fencing each other. Each node computes two totals of service `weights`: one for the services that
 * it runs, and one for those that the other node runs. The node with the higher total fences at
 * once. In a tie, the node that comes first in `nodes` fences at once.
 *
 * If the last heartbeats were lost, the two nodes can get different totals. To be safe, a node
 * counts one of its own services only if the peer has acknowledged that service's state. So the
 * nodes never both fence at once, but both can conclude that they must wait.
 *
 * In that case their delays must differ, so the node that comes later in `nodes` waits about twice
 * as long. The later node skips the extra wait if it runs no service and the peer knows this,
 * because the peer then fences at once.
 */
function turnMs(engine: Engine, peer: PeerRuntime): number {
  const {config, node} = engine;
  if (isAlive(peer) && !isStuckHere(engine, peer)) return 0;
  const shared = sharedWith(engine, peer);
  const own = sum(shared, (service) => holds(service) && isTold(service, peer));
  const theirs = sum(shared, (service) => isActive(claimOf(service, peer)?.state));
  const isEarlier = config.nodes.indexOf(node) < config.nodes.indexOf(peer.name);
  if (own > theirs || (own === theirs && isEarlier)) return 0;
  const onceMs = biasMs(config, peer.name);
  const isIdle = shared.every((service) => !isActive(service.state) && isTold(service, peer));
  return isEarlier || isIdle ? onceMs : onceMs + biasMs(config, node);
}

/**
 * True if this node has failed to stop a service that `peer` can also run. The peer may then fence
 * this node in order to start the service, even though the peer still receives our heartbeats.
 */
function isStuckHere(engine: Engine, peer: PeerRuntime): boolean {
  return sharedWith(engine, peer).some(({state}) => state === 'STOP_FAILED');
}

function sharedWith({services}: Engine, {name}: PeerRuntime): readonly ServiceRuntime[] {
  return services.filter((one) => one.config.nodes.includes(name) && !needsNoProof(one));
}

/** True if the peer has acknowledged a heartbeat with the service's current state. */
function isTold({announcement}: ServiceRuntime, {ackSequence}: PeerRuntime): boolean {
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
