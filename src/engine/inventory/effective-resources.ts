/**
 * Computes the list of resources on which plans and probes act for a service on this node.
 *
 * That list differs from the configuration (`inventory.written`) if the configuration was edited
 * while resources were running. The *inventory* has an *item* for each resource in use here, with
 * the definition that it was started with. The item has the field `older` if that definition is
 * outdated. The list is built in these steps:
 * 1. A configured resource that runs with an outdated definition appears with that definition.
 * 2. A configured resource that does not run is disabled while an outdated resource or another
 *    service still occupies one of its *things*, that is, an address, a disk or a similar object.
 * 3. A resource that runs but is no longer configured is inserted at its former place.
 *
 * For example, an operator moves an address from `web` to `api` while `web` runs on node1. Until
 * node1 releases the address, it has a *hold* on it, with `web` as the `holder` and `api` as the
 * `successor`. Step 3 keeps the address in the list of `web`, so that a stop removes it. Step 2
 * disables it in the list of `api`, unless `api` may adopt it without an interruption.
 */

import {isRetired, overlap, waitsFor} from '../../config/service/as-started.ts';
import {withFolderMoved} from '../../config/service/renames.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {traitsOf} from '../../drivers/traits.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import type {Hold, Item} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {itemOf} from './items.ts';

/**
 * Returns the effective resources of the service: the configured ones, with each running resource
 * in the form in which it was started.
 */
export function effectiveResources(
  engine: Engine,
  service: ServiceRuntime,
): readonly ResourceConfig[] {
  const {written, items, tried, moving} = service.inventory;
  // `tried` lists the outdated resources that the next probe checks under their current definition
  // instead (see `tryMovedScripts`).
  const older = items.filter(({resource}) => resource.older && !tried.includes(resource.rid));
  const blockingHolds = engine.holds.filter((hold) => isHiddenFromSuccessor(engine, service, hold));
  if (older.length === 0 && blockingHolds.length === 0 && moving === null) return written;
  // A configured resource must wait while another service or an outdated resource still occupies
  // one of its addresses, disks or other objects (`things`). Until then it is disabled, and marked
  // with `older: 'taken'`.
  const taken = {things: blockingHolds.map(({thing}) => thing)};
  const isBlocked = (one: ResourceConfig): boolean =>
    overlap(taken, one, engine.config) || older.some((item) => waitsFor(item, one, engine.config));
  const all = written.map((one) => {
    const own = itemOf(service, one.rid);
    if (own !== undefined) return older.includes(own) ? effectiveResource(own) : one;
    return isBlocked(one) && !one.disabled
      ? {...one, disabled: true, older: 'taken' as const}
      : one;
  });
  // Put the resources that run but are no longer configured back at their place in the start order.
  for (const item of older.filter(({resource}) => all.every(({rid}) => rid !== resource.rid))) {
    const after = items[items.indexOf(item) - 1]?.resource.rid;
    all.splice(all.findIndex(({rid}) => rid === after) + 1, 0, effectiveResource(item));
  }
  // `moving` is a proposed rename of the service, for which its directory has already been moved.
  if (moving === null) return all;
  return withFolderMoved(all, moving.next, {from: service.config.name, to: moving.to});
}

/**
 * Returns the item's resource. If it is retired (removed or disabled in the configuration), it is
 * made optional, because the service no longer depends on it.
 */
function effectiveResource({resource}: Item): ResourceConfig {
  return isRetired(resource) ? {...resource, optional: true, monitor: false} : resource;
}

/**
 * Decides how a service (`successor`) treats an object that the configuration has moved to it, but
 * that another service (`hold.holder`) still occupies here. For example, an operator has moved an
 * address from `web` to `api` while it is up.
 *
 * Returns true if `api` must treat the address as absent, and so neither probe nor stop it. Returns
 * false if `api` may adopt it without an interruption, or if the hold concerns another successor.
 */
export function isHiddenFromSuccessor(
  {byName}: Engine,
  successor: ServiceRuntime,
  hold: Hold,
): boolean {
  const holder = byName.get(hold.holder);
  const item = holder && itemOf(holder, hold.rid);
  if (hold.successor !== successor.config.name || item === undefined) return false;
  // Adoption has three conditions. The holder's configuration no longer has the resource. The
  // successor's probe can find it, which is not so for a process that is tracked by service name.
  // And no peer may be running the successor (`holders.last` names such a peer).
  const isUnneededByHolder = holder!.config.removed === true || isRetired(item.resource);
  const isVisibleToSuccessor = traitsOf(item.resource).isKnownByService !== true;
  return !isUnneededByHolder || !isVisibleToSuccessor || successor.holders.last !== null;
}

/**
 * Returns true if a new service must stay UNKNOWN despite this probe, because another service on
 * this node still occupies one of its addresses, disks or similar objects. For example, an address
 * has been moved from `web` to the new service `api`, and `web` has not released it yet.
 *
 * The state is UNKNOWN rather than STOPPED because UNKNOWN also keeps the peers from starting the
 * service.
 */
export function mustStayUnknownWhileHeld(
  {holds}: Engine,
  {config, epoch}: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  // Objects of the scope `node`, such as ports, are no obstacle for other nodes. Epoch 0 means that
  // the service has never been started. A service that is found fully up is adopted instead.
  const isHeld = holds.some(
    ({successor, thing}) => successor === config.name && thing.scope !== 'node',
  );
  return isHeld && epoch === 0 && probe.state !== 'up';
}
