/**
 * Finds the nodes on which a promotable service, such as a database, has a standby. This is needed
 * for constraints such as `soft_affinity = db:standby`, which keep a read-only service (a *reader*)
 * on the same node as a standby.
 *
 * Each node's heartbeats carry a `bid` for such a service, which describes its local instance for
 * the election of the next primary.
 */

import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {isAlive} from '../../state/peer.ts';
import {rolesOf} from '../../state/roles.ts';
import type {Engine} from '../../state/state.ts';

/** Returns true if the service `name` has a standby on `node`, and that standby has caught up. */
export function hasStandby(engine: Engine, name: ServiceName, node: NodeName): boolean {
  const peer = engine.peers.get(node);
  const bid = engine.byName.get(name)?.ready.election?.bids.get(node);
  // `peer` is undefined if `node` is this node.
  return bid?.isStandby === true && (peer === undefined || isAlive(peer));
}

/**
 * Returns why readers can no longer use this node's standby of the service `name`. Returns null if
 * they can, even if the standby is lagging.
 */
export function whyStandbyUnusable(engine: Engine, name: ServiceName): string | null {
  const service = engine.byName.get(name);
  if (service?.config.nodes.includes(engine.node) !== true) return 'it has no instance here';
  // `end` is the reason why the standby has ceased to be usable.
  return service.ready.election?.standby.end ?? null;
}

/**
 * Ranks a node for readers: 0 if it has a standby, 1 if it has the primary, and 2 if it has
 * neither.
 */
export function readerRank(engine: Engine, name: ServiceName, node: NodeName): number {
  const service = engine.byName.get(name);
  if (hasStandby(engine, name, node)) return 0;
  const roles = service && rolesOf(engine, service);
  return (roles?.primary ?? roles?.promoting) === node ? 1 : 2;
}
