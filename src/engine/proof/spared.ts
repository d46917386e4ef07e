/**
 * A freeze of this node or of the cluster spares a running service when the lease ends, but only
 * once the other nodes know of it. Until then one of them may take over.
 */

import {isWritten} from '../../ownership/deadline.ts';
import {isCountedOut} from '../../ownership/quorum.ts';
import {hasHeard, isDown} from '../../state/claims.ts';
import {persistChanged} from '../../state/emit.ts';
import {isTooOld, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isMemberWritten} from './arbiter.ts';

/** Notes when our heartbeats began to say that this node is frozen, or leaves with `--keep`. */
export function noteSent(engine: Engine): void {
  const {guard, facts} = engine;
  const isKeep = engine.leaving === 'keeping';
  if (!isKeep && facts.frozen === null && facts.clusterFrozen === null) guard.sent = null;
  else if (guard.sent?.isKeep !== isKeep) {
    guard.sent = {isKeep, sequence: engine.sequence + 1, atMs: engine.nowMs};
  }
}

/** Updates `isSpared`. It is saved, because the next daemon may be unable to ask the others. */
export function noteSpared(engine: Engine, service: ServiceRuntime): void {
  const {sent, doomed} = engine.guard;
  const {state, lease, config} = service;
  const {isSpared} = lease;
  if (sent === null && !isSpared) return;
  if (sent === null || isDown(state) || doomed.has(config.name)) service.lease.spare(false);
  else if (state === 'STARTED' && !isSpared && !sent.isKeep) {
    service.lease.spare(allHeedFreeze(engine) && isKnown(engine, service, sent));
  }
  if (service.lease.isSpared !== isSpared) persistChanged(engine, service);
}

/** A node that is too old takes services over from a frozen node. */
export function allHeedFreeze({peers}: Engine): boolean {
  return ![...peers.values()].some(isTooOld);
}

/** True if every other node has heard what we began to say then, or must read it to take over. */
export function isKnown(
  engine: Engine,
  {config}: ServiceRuntime,
  {sequence, atMs}: {readonly sequence: number; readonly atMs: number},
): boolean {
  const others = [...engine.peers.values()].filter(({name}) => config.nodes.includes(name));
  const knows = (peer: PeerRuntime): boolean =>
    hasHeard(engine, peer, sequence) || isCountedOut(engine, peer);
  return others.every(knows) || (!engine.isPartial && isOnMedium(engine, atMs));
}

export function isOnMedium(engine: Engine, sinceMs: number): boolean {
  return isWritten(engine, sinceMs) || (engine.config.arbiter !== null && isMemberWritten(engine));
}
