/**
 * Whether a child stops without its parent. If its file does not say so, a service that release 0.3
 * has had stops, and any other one keeps running. All nodes must know which it is. So a node tells
 * with `keeps` that it knows of no such past, and a claim without that word marks the service for
 * good. A node of 0.3 never says the word.
 */

import {unwrittenParentsDown, type ParentsDown} from '../../config/options/placement.ts';
import type {Tie} from '../../config/service/order.ts';
import type {ServiceClaim} from '../../heartbeat/types.ts';
import {announceService} from '../../state/claims.ts';
import {persistChanged} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';

export function parentsDownOf({config, isOf03}: ServiceRuntime): ParentsDown {
  return config.parentsDown ?? unwrittenParentsDown(isOf03);
}

/** True if the child must stop when this parent does. */
export function stopsChild({byName}: Engine, {kind, child}: Tie): boolean {
  if (kind !== 'hard') return kind === 'beside';
  const service = byName.get(child.name);
  return service !== undefined && parentsDownOf(service) === 'stop';
}

/** Call it for a claim that is not older than this daemon. */
export function hearKeeps(
  engine: Engine,
  service: ServiceRuntime,
  {peer, claim}: {readonly peer: PeerRuntime; readonly claim: ServiceClaim},
): void {
  const {placement, removed} = service.config;
  if (placement.parents.length === 0 || service.isOf03 || claim.keeps === true) return;
  // In other files the service may have no parents, and then the word is missing too.
  if (removed === true || peer.configDigest !== engine.config.digest) return;
  service.isOf03 = true;
  persistChanged(engine, service);
  announceService(engine, service);
  markDirty(engine, service);
}
