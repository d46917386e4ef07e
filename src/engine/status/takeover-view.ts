/**
 * Shows what would happen if another node failed now, and which proof a takeover would have. It
 * uses the same computation as `ha check`, and also considers current faults.
 */

import {proofRank} from '../../arbitration/types.ts';
import {isDisasterNode, mainNodes} from '../../config/sites.ts';
import {takeoverOf} from '../../config/takeover.ts';
import type {Takeover} from '../../config/takeover.ts';
import {isHeld} from '../../ownership/arbiter-right.ts';
import {lacksCopy} from '../../ownership/copies.ts';
import {canBeFenced} from '../proof/power-check.ts';
import {unguardedOn} from '../state/guard.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import type {TakeoverView} from '../state/view.ts';
import {lastOwner} from '../../ownership/title.ts';
import {spentMs} from '../state/fences.ts';
import {Reading} from '../../ownership/evidence.ts';
import {unprovenPeers} from '../../ownership/pass-peers.ts';

const impossible: TakeoverView = {possible: false, source: 'none', proof: 'P0', worstMs: null};

export function takeoverView(engine: Engine): TakeoverView {
  const {frozen, drained, clusterFrozen} = engine.facts;
  if ((frozen ?? drained ?? clusterFrozen) !== null || engine.leaving !== 'no') return impossible;
  const wanted = engine.services.filter((service) => movesByItself(engine, service));
  const reading = new Reading(engine);
  const taken = possibleTakeovers(
    engine,
    wanted.filter(
      (service) =>
        !lacksCopy(service) && !needsOrder(service) && !isHeldBack(engine, service, reading),
    ),
  );
  const able = [...taken.values()];
  if (able.length === 0) return impossible;
  // If the services have different classes, show the proof for the most demanding one.
  const hardest = able.reduce((left, right) =>
    proofRank(right.proofNeeded) > proofRank(left.proofNeeded) ? right : left,
  );
  return {
    possible: true,
    source: hardest.source,
    proof: hardest.proof,
    worstMs: Math.max(...[...taken].map(([service, one]) => worstMs(engine, service, one))),
    except: wanted.filter((service) => !taken.has(service)).map(({config}) => config.name),
  };
}

/** True if a takeover would lose the writes since the last copy, and only an operator may do so. */
function needsOrder({config}: ServiceRuntime): boolean {
  return config.resources.some((one) => {
    const isCopy = one.type === 'fs.origin' || one.type === 'fs.subvolume';
    return isCopy && !one.autoTakeover && !one.disabled && !one.optional;
  });
}

/** True if a third node is silent, and waiting brings no proof that it is out. */
function isHeldBack(engine: Engine, service: ServiceRuntime, reading: Reading): boolean {
  const {nodes} = service.config;
  if (nodes.length < 3) return false;
  return unprovenPeers(engine, service, {reading, target: engine.node}).some(
    ({peer, judged}) => peer.state === 'silent' && judged.verdict.decision === 'refuse',
  );
}

/** Describes the possible takeover for each service that could be taken over now. */
function possibleTakeovers(
  engine: Engine,
  services: readonly ServiceRuntime[],
): ReadonlyMap<ServiceRuntime, Takeover> {
  const unfenced = new Set(
    [...engine.peers.values()].filter((peer) => !canBeFenced(engine, peer)).map(({name}) => name),
  );
  // Services with the same class and the same nodes share one result.
  const known = new Map<string, Takeover>();
  const possible = new Map<ServiceRuntime, Takeover>();
  for (const service of services) {
    const {serviceClass, nodes} = service.config;
    const unguarded = isUnguarded(engine, service);
    const key = `${serviceClass} ${unguarded} ${nodes.join(' ')}`;
    const takeover =
      known.get(key) ?? takeoverOf(engine.config, serviceClass, {nodes, unfenced, unguarded});
    known.set(key, takeover);
    if (takeover.possible && isInOrder(engine, takeover)) possible.set(service, takeover);
  }
  return possible;
}

/** True if the service may outlive its lease on its active node. */
function isUnguarded(engine: Engine, service: ServiceRuntime): boolean {
  const {name} = service.config;
  const last = lastOwner(engine, service);
  const peer = last === null ? undefined : engine.peers.get(last);
  if (peer !== undefined) return unguardedOn(peer, name) === 'service';
  return last !== null && engine.guard.unguarded.has(name);
}

/**
 * Returns the worst-case duration of a takeover of this service. If the active node was fenced
 * recently, this includes the wait until it may be fenced again.
 */
function worstMs(engine: Engine, service: ServiceRuntime, takeover: Takeover): number {
  const last = lastOwner(engine, service);
  const peer = last === null ? undefined : engine.peers.get(last);
  const isDelayed = takeover.source === 'fencing' && peer !== undefined;
  return (takeover.worstMs ?? 0) + (isDelayed ? spentMs(engine, peer) : 0);
}

/**
 * False if the service never moves automatically: `orchestrate` is not `ha`, the main site has no
 * second node for it, or it last ran at the disaster site.
 */
function movesByItself(engine: Engine, service: ServiceRuntime): boolean {
  const {config} = service;
  if (config.orchestrate !== 'ha' || mainNodes(config).length < 2) return false;
  const last = lastOwner(engine, service);
  return last === null || !isDisasterNode(config, last);
}

/**
 * True if no current fault on this node would prevent the takeover. This only matters for a
 * takeover that relies on an expired lease:
 * - If an arbiter is configured, this node must hold its own lease in the arbiter.
 * - If shared disks are configured, this node must be able to write to more than half of them,
 *   and must see the slots of the other nodes change there.
 */
function isInOrder(engine: Engine, takeover: Takeover): boolean {
  if (proofRank(takeover.proofNeeded) < proofRank('P2')) return true;
  if (takeover.source === 'fencing') return true;
  if (engine.config.arbiter !== null && !isHeld(engine)) return false;
  if (engine.config.disks.length === 0) return true;
  const usable = engine.config.disks.filter((disk) => {
    const medium = engine.media.find((candidate) => candidate.id === disk.id);
    const writeMs = medium?.writeMs ?? null;
    const isStill = [...engine.peers.values()].some(({slots}) => slots.get(disk.id)?.isStill);
    return (
      !isStill && medium?.fault === null && writeMs !== null && engine.nowMs - writeMs < disk.deadMs
    );
  });
  return usable.length * 2 > engine.config.disks.length;
}
