/**
 * Finds the nodes that a service prefers to the one where it runs, which are the targets for a
 * failback. The order of preference depends only on the configuration, and is the same on all
 * nodes, so one failback can never undo another.
 */

import {isAcross, isDisasterNode} from '../../config/times/sites.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {plainStates} from '../../base/common/words.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {isAble} from './candidates.ts';
import {placementOrder} from './placement.ts';
import {reachOn} from './client-reach.ts';
import {lossOn, unreadyText} from './ready-nodes.ts';
import {softAffinityPenalty} from './relations.ts';

/**
 * Returns the nodes that the service prefers to `node`, the best one first. The result is empty at
 * the disaster recovery site, because only an operator moves a service away from there.
 */
export function preferredTo({config, listed}: ServiceRuntime, node: NodeName): readonly NodeName[] {
  const {failback, removed} = config;
  if (failback === undefined || removed === true || isDisasterNode(config, node)) return [];
  // Rank the configured nodes (`listed`) by the policy alone, without anything that changes at run
  // time.
  const order = placementOrder({
    policy: config.placement.policy,
    service: config.name,
    nodes: listed,
    lastOwner: null,
    able: new Map(listed.map((one) => [one, 0])),
    loads: new Map(),
  });
  const before = order.slice(0, Math.max(0, order.indexOf(node)));
  // A failback never crosses to another site.
  return before.filter((one) => !isAcross(config, node, one));
}

/** Returns the peers that the service prefers to this node, the best one first. */
export function preferredPeers(engine: Engine, service: ServiceRuntime): readonly PeerRuntime[] {
  return preferredTo(service, engine.node).flatMap((node) => engine.peers.get(node) ?? []);
}

/** Returns why the peer is not a suitable failback target now, or null if it is. */
export function whyUnfit(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): string | null {
  const node = peer.name;
  const {name, placement} = service.config;
  if (!isAlive(peer)) return `${node} ${peer.state === 'left' ? 'has left' : `is ${peer.state}`}`;
  if (peer.leaving) return `the daemon of ${node} is shutting down`;
  if (peer.drained || peer.frozen) return `${node} is ${peer.drained ? 'drained' : 'frozen'}`;
  const state = reportOf(service, peer)?.state ?? 'UNKNOWN';
  if (state !== 'STOPPED') return `${name} is ${plainStates(state)} on ${node}`;
  const unready = whyUnready(engine, service, node);
  if (unready !== null) return unready;
  if (!isAble(engine, service, peer)) return `${node} could not start it now`;
  const reach = reachOn(engine, service, node);
  if (reach === 'unreachable') return `clients cannot reach ${node}`;
  // Do not leave a node that clients are known to reach for one of which that is unknown.
  if (reach !== 'reachable' && service.reach.reported === 'reachable') {
    return `${node} has not reported whether clients can reach it`;
  }
  const unfulfilled = (on: NodeName): number => softAffinityPenalty(engine, placement, on);
  return unfulfilled(node) > unfulfilled(engine.node)
    ? `its soft affinities are better met on ${engine.node} than on ${node}`
    : null;
}

/**
 * Returns why `node` is not ready enough for a failback, or null if it is. Unlike a switchover that
 * an operator requests, a failback requires the node to report explicitly that it is ready.
 */
export function whyUnready(engine: Engine, service: ServiceRuntime, node: NodeName): string | null {
  const report = service.ready.heard.get(node)?.report;
  if (report === undefined) return `${node} has not reported whether it is ready`;
  // `word` is the result of the node's readiness checks. Even a ready node is refused if the
  // service has failed there, or if the move would lose something (`lossOn`).
  if (report.word === 'ready' && !report.hasFailed) return lossOn(service, node)[0] ?? null;
  return unreadyText(engine, service, {node, worst: 'ready', isLeaving: true});
}
