/**
 * Blocks the start of a service while any node still holds one of its resources for another
 * service. That happens when a configuration change moves a resource (`thing`), such as an IP
 * address or a disk, to a new service, while the old service still runs with its earlier definition
 * or has been removed. The old service is called the `holder`, and the new one the `successor` or
 * `heir`.
 */

import {exitCodes} from '../base/common/exit-codes.ts';
import {proofNeeded, proofRank} from '../judge/types.ts';
import {cause} from '../state/emit.ts';
import type {HoldElsewhere} from '../state/inventory.ts';
import {isAlive, isOff, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import type {TurnEvidence} from './evidence.ts';
import {checkPeerStopped, confirmDeadHint} from './peers-stopped.ts';
import {asLocalRefusal, type Refusal} from './refusal.ts';

interface Question {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly reading: TurnEvidence;
  /**
   * True if the start would happen on another node. A resource that is local to this node, such as
   * a port, is then no obstacle.
   */
  readonly isElsewhere?: boolean;
}

/** Refuses if this node or a peer may hold one of the service's resources for another service. */
export function refuseIfResourceHeld(question: Question): Refusal | null {
  const {engine, service, isElsewhere = false} = question;
  const {name} = service.config;
  // `engine.holds` lists what this node still holds, and `facts.holds` what other nodes do.
  const here = engine.holds.find(
    ({successor, thing}) => successor === name && !(isElsewhere && thing.scope === 'node'),
  );
  if (here !== undefined) {
    const {holder, rid, thing} = here;
    return heldRefusal(
      `${engine.node} still has ${thing.text} as ${rid} of ${holder}: ha status ${holder}`,
    );
  }
  for (const hold of engine.facts.holds ?? []) {
    const peer = engine.peers.get(hold.node);
    if (peer === undefined || serviceOf(engine, hold.heir) !== service) continue;
    if (hasPeerReleased(question, peer, hold)) continue;
    // `isAsked` means that the peer may not have the new configuration files yet.
    const purpose = hold.isAsked ? 'to give it these files' : `to see which, run on ${peer.name}`;
    const way = isAlive(peer)
      ? `${purpose}: ha ${hold.isAsked ? 'apply' : 'status'}`
      : confirmDeadHint(peer);
    const holder = hold.holder ?? 'a removed service';
    return heldRefusal(
      `${peer.name} may still run a resource of ${name} as part of ${holder}; ${way}`,
    );
  }
  return null;
}

/**
 * Returns true if the peer no longer holds the resource, because it is powered off or is proven to
 * have stopped the holder.
 *
 * A service's *class* determines how strong a proof its takeover needs, for example an expired
 * lease or fencing. The proof for the holder is enough only if the holder's class requires at least
 * as strong a proof as the new service's class. This node must also be one of the holder's nodes,
 * because only they can rely on the holder's lease.
 */
function hasPeerReleased(
  {engine, service, reading}: Question,
  peer: PeerRuntime,
  hold: HoldElsewhere,
): boolean {
  if (isAlive(peer) || isOff(peer)) return isOff(peer);
  const holder = serviceOf(engine, hold.holder);
  if (holder?.config.nodes.includes(engine.node) !== true || holder.config.removed) return false;
  const [own, needed] = [holder, service].map(({config}) =>
    proofRank(proofNeeded[config.serviceClass]),
  );
  return own! >= needed! && checkPeerStopped({engine, service: holder, peer, reading}).ok;
}

/** Finds a service by its current name or by a former one. */
function serviceOf(
  {byName, byOldName}: Engine,
  name: HoldElsewhere['holder'],
): ServiceRuntime | undefined {
  return name && (byName.get(name) ?? byOldName.get(name));
}

/** Builds the refusal for a resource that another service still holds. */
function heldRefusal(detail: string): Refusal {
  return asLocalRefusal({
    ok: false,
    cause: cause('thing-held', detail),
    waitMs: null,
    exit: exitCodes.unsafe,
  });
}
