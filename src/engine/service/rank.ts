/**
 * Decides which of the eligible nodes starts a service. This is the start condition `first` in
 * docs/reference/rules.md.
 */

import {isByOrder} from '../../config/options/placement.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {betterPlaced, firstByOrder, isCandidate} from '../placement/candidates.ts';
import {
  hasPeerAnnouncedStart,
  placedAmong,
  placementText,
  whyAffinityForbids,
} from '../placement/relations.ts';
import {bestPreparedNodes} from '../placement/ready-nodes.ts';
import {withClients} from '../placement/with-clients.ts';
import {cause} from '../../state/emit.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';
import {lastOwner} from '../../ownership/epoch.ts';

/**
 * Returns a refusal if another node should start the service. These rules are checked in this
 * order:
 * - During a switchover, the target of the switchover starts the service.
 * - If several nodes have announced a start, the first of them in `nodes` proceeds. The nodes may
 *   briefly disagree about other placement inputs, but this order is the same on all of them.
 * - If an operator requested the start here, no other rule applies.
 * - Otherwise the placement policy decides. By default, the node that ran the service last comes
 *   first, then the order of `nodes`.
 */
export function refuseIfOtherNodeFirst(engine: Engine, service: ServiceRuntime): Refusal | null {
  // `handTo` is the target's position in `nodes`, counted from 1, or 0 if there is no switchover.
  if (service.handTo !== 0) {
    return no(
      'hand-over-pending',
      `this node is handing the service over to ${service.config.nodes[service.handTo - 1] ?? '?'}`,
    );
  }
  // Look for a switchover in each peer's last report on the service.
  const ownPosition = service.config.nodes.indexOf(engine.node) + 1;
  for (const node of service.config.nodes) {
    const peer = engine.peers.get(node);
    const handTo = peer === undefined ? 0 : (reportOf(service, peer)?.handTo ?? 0);
    if (peer === undefined || handTo === 0 || !isAlive(peer)) continue;
    if (handTo === ownPosition) return null;
    return no(
      'hand-over-pending',
      `${node} is handing the service over to ${service.config.nodes[handTo - 1] ?? '?'}`,
    );
  }
  // `outrun` is an earlier node in `nodes` that has already announced its start.
  const outrun = firstByOrder(engine, service, (peer) => hasPeerAnnouncedStart(service, peer));
  if (outrun !== null)
    return no(
      'better-placed-peer',
      `${outrun.name} has priority and is about to start the service`,
    );
  // A start that was requested on this node ignores the placement policy.
  if (service.pendingStart.kind !== null) return null;
  if (!isByOrder(service.config.placement)) return placementRefusal(engine, service);
  const better = betterPlaced(engine, service);
  return better === null
    ? null
    : no(
        'better-placed-peer',
        `${better.name} can run the service and comes first in the placement order`,
      );
}

/** How long this node waits for a preferred node to start the service, in heartbeat timeouts. */
const placedWaits = 2;

/**
 * Returns a refusal if the placement policy prefers another node. If that node does not start the
 * service within `placedWaits` timeouts, the policy is ignored and the order of `nodes` decides.
 */
function placementRefusal(engine: Engine, service: ServiceRuntime): Refusal | null {
  // This node has already announced its start, so it no longer gives way.
  if (service.state === 'START_READY') return null;
  const {placement} = service.config;
  const order = orderNow(engine, service);
  const [first] = order;
  if (first === undefined || first === engine.node) {
    service.deferredMs = null;
    return null;
  }
  // `deferredMs` is when this node began to wait for the preferred node.
  service.deferredMs ??= engine.nowMs;
  const waitMs = service.deferredMs + placedWaits * engine.config.timing.deadMs - engine.nowMs;
  const text = placementText(engine, placement, order);
  const detail = `${first} can run the service and comes first in the placement order (${text})`;
  const why = cause('better-placed-peer', detail);
  if (waitMs > 0) return {ok: false, cause: why, waitMs, exit: exitCodes.failed};
  const next = firstByOrder(engine, service, (peer) => isFit(engine, service, peer.name));
  if (next === null) return null;
  return no(
    'better-placed-peer',
    `${first} did not start the service in time; ${next.name} is next in the list of nodes`,
  );
}

/** Returns the nodes that could start the service now, including this one, the best one first. */
export function orderNow(engine: Engine, service: ServiceRuntime): readonly NodeName[] {
  const able = service.config.nodes.filter((node) => {
    const peer = engine.peers.get(node);
    if (peer === undefined) return node === engine.node;
    return isCandidate(engine, service, peer) && isFit(engine, service, node);
  });
  // Prefer the nodes that clients can reach and that report themselves as ready.
  const preferred = bestPreparedNodes(engine, service, withClients(engine, service, able));
  return placedAmong(engine, service, {able: preferred, lastOwner: lastOwner(engine, service)});
}

/** Returns true if the service's hard constraints allow it to run on `node`. */
function isFit(engine: Engine, service: ServiceRuntime, node: NodeName): boolean {
  return whyAffinityForbids(engine, service.config, node) === null;
}
