/**
 * Decides whether a service stops when a *parent*, a service that it depends on, goes down.
 *
 * The key `parents_down` decides this if it is set. Its default depends on the service's history: a
 * service that has ever been managed by release 0.3 stops, and any other keeps running.
 *
 * All nodes must agree on that history. So a node that knows of no such past sets the flag `keeps`
 * in its heartbeat's report on the service (its `claim`). Release 0.3 never sends the flag, and any
 * report without it marks the service permanently (`isOf03`).
 */

import {unwrittenParentsDown, type ParentsDown} from '../../config/options/placement.ts';
import type {Tie} from '../../config/service/order.ts';
import type {ServiceClaim} from '../../heartbeat/types.ts';
import {announceService} from '../../state/claims.ts';
import {persistChanged} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/** Returns the service's `parents_down` setting, or the default that applies to it. */
export function parentsDownOf({config, isOf03}: ServiceRuntime): ParentsDown {
  return config.parentsDown ?? unwrittenParentsDown(isOf03);
}

/** Returns true if the dependent service (`child`) must stop when this parent does. */
export function stopsChild({byName}: Engine, {kind, child}: Tie): boolean {
  // Only a `hard` tie, an entry in `parents`, obeys `parents_down`. A `beside` tie is a
  // `hard_affinity` to a service that runs on several nodes at once, and always stops the child. A
  // `soft` tie never does.
  if (kind !== 'hard') return kind === 'beside';
  const service = byName.get(child.name);
  return service !== undefined && parentsDownOf(service) === 'stop';
}

/**
 * Marks the service as `isOf03` if a peer's report lacks the flag `keeps`. Call this only for a
 * report that was sent after this daemon started.
 */
export function hearKeeps(
  engine: Engine,
  service: ServiceRuntime,
  {peer, claim}: {readonly peer: PeerRuntime; readonly claim: ServiceClaim},
): void {
  const {placement, removed} = service.config;
  if (placement.parents.length === 0 || service.isOf03 || claim.keeps === true) return;
  // Ignore a peer with a different configuration. The service may have no parents there, in which
  // case the flag is missing too.
  if (removed === true || peer.configDigest !== engine.config.digest) return;
  service.isOf03 = true;
  persistChanged(engine, service);
  announceService(engine, service);
}
