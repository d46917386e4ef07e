/**
 * Tracks holds. A hold exists when a node still uses an IP address, a disk or a similar object (a
 * `Thing`) for one service, although the configuration now assigns it to another.
 *
 * For example, an operator moves an address from `web` (the holder) to `api` (the successor) while
 * `web` runs on node1. Then node1 reports a hold in its heartbeats until it releases the address,
 * and `ownership/held-resources.ts` keeps the other nodes from starting `api`.
 *
 * `engine.holds` lists this node's holds, and `facts.holds` those that it knows or presumes on
 * peers. Our holds are computed from the *inventory*, which lists the resources in use on this
 * node. A resource has the field `older` if it runs with a definition that is now outdated.
 *
 * The `scope` of a thing says where it can have only one user. An address has one in the whole
 * `cluster`. A port has one on each `node`, so peers are not told of a hold on it. A script has the
 * scope `service`: several services may use it, and it is held only when it moves between them.
 *
 * hold-reports.ts exchanges the holds with the peers.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {isRetired} from '../../config/service/as-started.ts';
import {successorsOf} from '../../config/service/successors.ts';
import type {Hold} from '../../state/inventory.ts';
import {isOff} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {probeAnew, setInventory} from './update-items.ts';
import {updatePeerHolds} from './on-reload.ts';

/**
 * Recomputes this node's holds if the inventory has changed. Call this before any decision, and
 * before a heartbeat is sent.
 */
export function refreshHolds(engine: Engine): void {
  if (!engine.areHoldsStale && engine.holds.length === 0) return;
  const known = new Map(engine.holds.map((hold) => [keyOf(hold), hold]));
  const found = engine.areHoldsStale
    ? engine.services.flatMap((one) => holdsOf(engine, one))
    : engine.holds;
  const successors = new Set([...engine.holds, ...found].map(({successor}) => successor));
  // Keep the existing objects, because they count the attempts to stop the resource.
  engine.holds = found.map((hold) => known.get(keyOf(hold)) ?? hold);
  const hasChanged = found.length !== known.size || found.some((hold) => !known.has(keyOf(hold)));
  for (const name of successors) {
    const successor = engine.byName.get(name);
    if (successor === undefined) continue;
    // An empty change makes `setInventory` recompute which of the successor's resources are
    // blocked.
    const blockedBefore = blockedRids(successor);
    if (hasChanged || engine.areHoldsStale) setInventory(engine, successor, {});
    if (hasChanged || blockedBefore !== blockedRids(successor)) probeAnew(engine, successor);
  }
  engine.announce ||= hasChanged;
  engine.areHoldsStale = false;
}

/**
 * Returns the ids of the successor's resources that wait for an occupied thing, as one comparable
 * string. These have `older: 'taken'`, as the address of `api` has while `web` still holds it.
 */
function blockedRids({config}: ServiceRuntime): string {
  return config.resources.flatMap(({rid, older}) => (older === 'taken' ? rid : [])).join();
}

function keyOf({holder, rid, thing, successor}: Hold): string {
  return `${holder} ${rid} ${successor} ${thing.id}`;
}

/** Returns the holds in which this service is the holder. */
function holdsOf({config}: Engine, service: ServiceRuntime): readonly Hold[] {
  const {config: holder, inventory} = service;
  const isRemoved = holder.removed === true;
  const outdated = inventory.items.filter(
    ({resource}) => isRemoved || resource.older !== undefined,
  );
  // `holdsIgnoring` finds the holds on the outdated resources, and treats the services named in
  // `duplicates` as if they were not sharers. A *sharer* is a service that already used the same
  // thing before the change, and so does not normally count as a successor.
  const holdsIgnoring = (duplicates: readonly string[]): readonly Hold[] =>
    outdated.flatMap(({resource, things, sharers: all = []}) => {
      const sharers = () => all.filter((one) => !duplicates.includes(one.service));
      const holding = {holder, isRetired: isRemoved || isRetired(resource), sharers};
      return things
        .flatMap((thing) => successorsOf(config, thing, holding))
        .map((one) => ({holder: holder.name, rid: resource.rid, ...one}));
    });
  // A removed service that duplicated another is a special case. For example, `web2` was a copy of
  // `web`, with the same address and script, and is removed while it runs. As a sharer, `web` would
  // not wait for the script. But the common address (scope `cluster`) shows that the script
  // controls the same program in both. So search again, without counting `web` as a sharer.
  const found = holdsIgnoring([]);
  const duplicates = found
    .filter(({thing}) => thing.scope === 'cluster')
    .map(({successor}) => successor);
  return isRemoved && duplicates.length > 0 ? holdsIgnoring(duplicates) : found;
}

/** Forgets the holds and questions of nodes that are powered off or have left the cluster. */
export function dropEndedHolds(engine: Engine): void {
  const {heard: questions} = engine.holdQuestions;
  const isGone = (node: NodeName): boolean => {
    const peer = engine.peers.get(node);
    return peer === undefined || isOff(peer);
  };
  for (const node of questions.keys()) {
    if (isGone(node) || engine.peers.get(node)!.left) questions.delete(node);
  }
  if ((engine.facts.holds ?? []).length === 0) return;
  if (updatePeerHolds(engine, [], ({node}) => isGone(node))) wakeSuccessors(engine);
}

/**
 * Probes the services that wait for a resource, after a hold has changed. A successor that is
 * already running then starts the resources that have become free.
 */
export function wakeSuccessors(engine: Engine): void {
  for (const service of engine.services) {
    if (service.waiting?.reason === 'thing-held') service.probes.planAt(engine.nowMs);
  }
}
