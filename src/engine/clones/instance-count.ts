/**
 * Keeps the number of instances of a clone (a service that runs on several nodes) at `flex_target`,
 * by deciding whether this node should start or stop one. Nodes with the same information reach the
 * same decision. Nodes with different information may start one instance too many, but
 * ownership/instance.ts keeps the total within `flex_max`.
 *
 * In a node's reported state, `handTo` is the node to which its instance is moving, as a position
 * in `nodes` counted from 1, or 0 if it is not moving.
 *
 * The *dead time* is the heartbeat timeout.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {isPlacedByLoad} from '../../config/options/placement.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {hasProbed} from '../../ownership/fresh-probe.ts';
import {peersOf} from '../../ownership/instance.ts';
import type {StartRequest, Preferences} from '../../ownership/start-request.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';
import {handedBy} from '../../ownership/epoch.ts';
import {isUpState, placedNodes, stateOn} from '../placement/relations.ts';
import {preferences, proposeStart} from '../service/propose-start.ts';
import {orderNow} from '../service/rank.ts';
import {countInstances, instanceOn} from '../../state/instances.ts';
import {isAlive, isOff, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';

/** A node waits this many dead times for another node's probe or start. */
const patienceDeadTimes = 2;

/**
 * Adapts the start rules of a failover service to a clone. An instance is wanted only if there are
 * too few, the damping of repeated takeovers does not apply, and several nodes may be first in
 * line.
 */
const clonePreferences: Preferences = {
  ...preferences,
  wanted: (request) => preferences.wanted?.(request) ?? refuseIfEnough(request),
  undamped: () => null,
  first: refuseIfOutranked,
};

/**
 * Proposes a start on this node, like `proposeStart`, but handles clones as well as failover
 * services.
 */
export function proposeHere(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): Refusal | null {
  const {flex} = service.config;
  if (flex === undefined) return proposeStart(engine, service, reading);
  // `orchestrate = start` allows one automatic start, which is used up once the target is met.
  service.autostarted ||= countInstances(engine, service).up.length >= flex.target;
  const refusal = proposeStart(engine, service, reading, clonePreferences);
  // Reset the clock of `refuseIfOutranked` unless this node is still waiting for a better one.
  if (refusal?.cause.reason !== 'better-placed-peer') service.deferredMs = null;
  return refusal;
}

/** Refuses the start if the clone already has enough instances, or may have. */
function refuseIfEnough({engine, service}: StartRequest): Refusal | null {
  const {pendingStart, handTo, config} = service;
  const {target} = config.flex!;
  if (handTo !== 0)
    return no('hand-over-pending', `the instance moves to ${config.nodes[handTo - 1] ?? '?'}`);
  // A restart or a handover to this node replaces an instance, and does not add one.
  if (pendingStart.kind === 'restart' || handedBy(engine, service) !== null) return null;
  const peers = peersOf(engine, service);
  // A peer that has not sent its first heartbeat yet may know of an operator's stop.
  const joiningPeer = peers.find(({state}) => state === 'joining');
  if (joiningPeer !== undefined)
    return no('peer-state-unknown', `${joiningPeer.name} was not heard yet`);
  // If the clone is managed by hand, an operator's start may exceed `flex_target`.
  if (pendingStart.kind !== null && config.orchestrate !== 'ha') return null;
  const occupiedNodes = nodesWithInstance(engine, service);
  if (occupiedNodes.length >= target) {
    const where = occupiedNodes.length === 0 ? '' : ` on ${occupiedNodes.join(', ')}`;
    const move = `ha switch ${config.name} --node ${occupiedNodes.at(-1)} --to ${engine.node}`;
    const way =
      pendingStart.kind === null || target === 0 ? '' : `; raise it, or move an instance: ${move}`;
    // No event marks the end of a peer's maintenance, so check again after a dead time.
    const waitMs = peers.some(({keepingUntilMs}) => keepingUntilMs !== null)
      ? engine.config.timing.deadMs
      : null;
    return {...no('enough-instances', `flex_target = ${target} is met${where}${way}`), waitMs};
  }
  // Wait if the peers that have not reported a probe yet could make up the missing instances.
  const unprobedPeers = peers.filter(
    (peer) => !occupiedNodes.includes(peer.name) && probeWaitMs(engine, service, peer) > 0,
  );
  if (occupiedNodes.length + unprobedPeers.length < target) return null;
  const names = unprobedPeers.map(({name}) => name).join(', ');
  const waitMs = Math.min(...unprobedPeers.map((peer) => probeWaitMs(engine, service, peer)));
  return {...no('waiting-for-probe', `an instance may run on ${names}`), waitMs};
}

/** Returns how much longer to wait for the peer to report whether it runs an instance. */
function probeWaitMs(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): number {
  if (!isAlive(peer)) return 0;
  const {state = 'UNKNOWN', sinceMs} = reportOf(service, peer) ?? {};
  const isKnown = state !== 'UNKNOWN' && peer.wasEverConnected;
  if (isKnown && hasProbed(service, peer)) return 0;
  const beganMs = Math.max(
    isKnown ? 0 : (sinceMs ?? peer.daemonSinceMs),
    service.reprobe.request.askedMs,
  );
  return beganMs + patienceDeadTimes * engine.config.timing.deadMs - engine.nowMs;
}

/** Returns the other nodes that run an instance or are about to. */
function nodesWithInstance(engine: Engine, service: ServiceRuntime): readonly NodeName[] {
  const {nodes} = service.config;
  const places = peersOf(engine, service).flatMap((peer) => {
    const {state = 'UNKNOWN', handTo = 0} = reportOf(service, peer) ?? {};
    // An instance on an unreachable peer counts only if it must not be replaced.
    if (!isAlive(peer)) return isLeftAlone(engine, service, peer) ? peer.name : [];
    // An instance that is moving counts for its destination.
    if (handTo !== 0) return nodes[handTo - 1] ?? [];
    // If several nodes announce a start at once, those that come later in `nodes` give way.
    const isLater = nodes.indexOf(peer.name) > nodes.indexOf(engine.node);
    if (state === 'START_READY') return service.state === state && isLater ? [] : peer.name;
    return isUpState(state) || state === 'STARTING' || state === 'STOPPING' ? peer.name : [];
  });
  return [...new Set(places)];
}

/**
 * Returns true if the instance on an unreachable peer must not be replaced automatically, for
 * example because it is frozen.
 */
function isLeftAlone(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const state = reportOf(service, peer)?.state ?? 'UNKNOWN';
  if (!isUpState(state) || isOff(peer) || service.pendingStart.kind !== null) return false;
  // The peer has announced maintenance, and has left its services running.
  const isKept = (peer.keepingUntilMs ?? 0) > engine.nowMs;
  return isKept || state === 'FROZEN_START' || peer.frozen || engine.config.takeover === 'manual';
}

/**
 * Refuses the start while better placed nodes could fill the free places. If those nodes do not
 * start, the next ones in the placement order follow one at a time.
 */
function refuseIfOutranked({engine, service}: StartRequest): Refusal | null {
  const {state, pendingStart, config} = service;
  if (state === 'START_READY' || pendingStart.kind !== null || handedBy(engine, service) !== null)
    return null;
  const occupiedNodes = nodesWithInstance(engine, service);
  const probing = peersOf(engine, service).filter((peer) => probeWaitMs(engine, service, peer) > 0);
  const order = [...probing.map(({name}) => name), ...orderNow(engine, service), engine.node];
  const better = [...new Set(order.slice(0, order.indexOf(engine.node)))].filter(
    (node) => !occupiedNodes.includes(node),
  );
  // `turn` is this node's position among the nodes for which no place is left. For example, with
  // `flex_target = 2`, one running instance and one better placed node, it is 1.
  const turn = occupiedNodes.length + better.length + 1 - config.flex!.target;
  if (turn <= 0) return null;
  service.deferredMs ??= engine.nowMs;
  const waitMs =
    service.deferredMs + turn * patienceDeadTimes * engine.config.timing.deadMs - engine.nowMs;
  if (waitMs <= 0) return null;
  return {
    ...no('better-placed-peer', `the placement order begins with ${better.join(', ')}`),
    waitMs,
  };
}

/**
 * Returns the other nodes whose instance is running and is not about to move or stop. A node counts
 * only if heartbeats pass in both directions between it and this node (`proven`).
 */
export function stayingOthers(engine: Engine, service: ServiceRuntime): readonly NodeName[] {
  const stays = (peer: PeerRuntime): boolean =>
    isUpState(instanceOn(engine, service, peer.name)) &&
    reportOf(service, peer)?.handTo === 0 &&
    peer.proven &&
    !peer.drained &&
    !peer.leaving;
  return peersOf(engine, service)
    .filter(stays)
    .map(({name}) => name);
}

/**
 * Returns true if this node's instance is surplus, because `flex_target` other instances rank
 * higher.
 */
export function isSurplus(engine: Engine, service: ServiceRuntime): boolean {
  const {config, listed} = service;
  const {target} = config.flex!;
  const others = stayingOthers(engine, service).filter((node) => {
    const peer = engine.peers.get(node)!;
    return hasProbed(service, peer) && peer.configDigest === engine.config.digest;
  });
  if (config.orchestrate !== 'ha' || others.length < target) return false;
  // Prefer to keep frozen instances, then those that other services depend on. An instance on a
  // node that was removed from the service (not `listed`) goes first.
  const weight = (node: NodeName): number => {
    if (instanceOn(engine, service, node) === 'FROZEN_START' || engine.peers.get(node)?.frozen)
      return 3;
    if (!listed.includes(node)) return 0;
    return dependentsOn(engine, service, node).length > 0 ? 2 : 1;
  };
  // Do not rank by load, because two nodes may see different loads and would then both stop.
  const order = (isPlacedByLoad([config]) ? config.nodes : placedNodes(engine, service))
    .filter((node) => node === engine.node || others.includes(node))
    .toSorted((one, other) => weight(other) - weight(one));
  return order.indexOf(engine.node) >= target;
}

/** Returns the services that run on `node` and depend on the clone's instance there. */
export function dependentsOn(
  engine: Engine,
  clone: ServiceRuntime,
  node: NodeName,
): readonly ServiceRuntime[] {
  return engine.services.filter(
    ({config: {name, placement}}) =>
      placement.hardAffinity.includes(clone.config.name) &&
      ['STARTING', 'STARTED', 'FROZEN_START', 'STOPPING'].includes(stateOn(engine, name, node)),
  );
}
