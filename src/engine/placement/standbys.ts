/** Where a service with a promotable resource has a standby, for those that run beside one. */

import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {isAlive} from '../../state/peer.ts';
import {rolesOf} from '../../state/roles.ts';
import type {Engine} from '../../state/state.ts';

/** True if the instance on that node is a standby, and has caught up. */
export function hasStandby(engine: Engine, name: ServiceName, node: NodeName): boolean {
  const peer = engine.peers.get(node);
  const bid = engine.byName.get(name)?.ready.election?.bids.get(node);
  return bid?.isStandby === true && (peer === undefined || isAlive(peer));
}

/** Why readers can not stay with this node. Null if they can, also if the standby lags. */
export function standbyEnd(engine: Engine, name: ServiceName): string | null {
  const service = engine.byName.get(name);
  if (service?.config.nodes.includes(engine.node) !== true) return 'it has no instance here';
  return service.ready.election?.standby.end ?? null;
}

/** How good a node is for readers: 0 with a standby, 1 with the primary, and 2 with neither. */
export function readerRank(engine: Engine, name: ServiceName, node: NodeName): number {
  const service = engine.byName.get(name);
  if (hasStandby(engine, name, node)) return 0;
  const roles = service && rolesOf(engine, service);
  return (roles?.primary ?? roles?.promoting) === node ? 1 : 2;
}
