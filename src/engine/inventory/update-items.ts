/**
 * Adds resources to a service's inventory and removes them from it.
 *
 * The *inventory* has an *item* for each resource in use on this node, with the definition that it
 * was started with. The currently configured definitions are in `inventory.written`, and an item
 * that differs from them has the field `older`. An item is *retired* if its resource was removed or
 * disabled in the configuration.
 *
 * The functions in this file make their changes through `setInventory`, which also recomputes
 * `service.config.resources`, the list on which plans and probes act. For example, an address that
 * was started as 10.0.0.1 and then edited to 10.0.0.2 stays in that list as 10.0.0.1. When its item
 * is removed after a stop, the list shows 10.0.0.2, and the service is probed again.
 *
 * A `rid` is the id of a resource. A *standby* resource is one that also runs on the nodes where
 * the service is stopped.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {activeStates} from '../../base/common/words.ts';
import {isRetired, startedOf} from '../../config/service/as-started.ts';
import type {ResourceConfig} from '../../config/types.ts';
import type {Inventory, Item} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {itemOf, runsOnlyStandbyResources} from './items.ts';
import {effectiveResources} from './effective-resources.ts';

/**
 * Changes the inventory, and updates the service's effective configuration to match. The caller
 * must save the change.
 */
export function setInventory(
  engine: Engine,
  service: ServiceRuntime,
  change: Partial<Inventory>,
): void {
  const before = service.inventory;
  Object.assign(service, {inventory: {...before, ...change}});
  // `engine.holds` lists the addresses, disks and so on that one service still occupies although
  // the configuration now gives them to another (holds.ts). Only removed services and outdated
  // resources cause holds, so other changes do not require the list to be recomputed.
  const isOlder = ({resource}: Item): boolean => resource.older !== undefined;
  const mayAffectHolds = service.config.removed === true || engine.holds.length > 0;
  engine.areHoldsStale ||=
    mayAffectHolds || [before, service.inventory].some(({items}) => items.some(isOlder));
  const resources = effectiveResources(engine, service);
  // `service.stoppedByOperator` lists the resources that an operator has stopped. Drop those that
  // are no longer part of the service.
  for (const rid of service.stoppedByOperator) {
    if (!resources.some((one) => one.rid === rid && (!one.disabled || one.older))) {
      service.stoppedByOperator.delete(rid);
    }
  }
  const old = service.config.resources;
  if (resources === old) return;
  service.config = {...service.config, resources};
  engine.guard.needsFullUpdate = true;
  markDirty(engine, service);
}

/** Adds the resources with these ids to the inventory, unless they are already in it. */
export function addToInventory(
  engine: Engine,
  service: ServiceRuntime,
  rids: readonly ResourceId[],
): void {
  const {written, items} = service.inventory;
  const isEnabled = (rid: ResourceId): boolean =>
    service.config.resources.some((one) => one.rid === rid && !one.disabled);
  const toAdd = written.filter(
    ({rid}) => rids.includes(rid) && itemOf(service, rid) === undefined && isEnabled(rid),
  );
  const added = startedOf(toAdd, engine.config);
  if (added.length === 0) return;
  const order = service.config.resources.map(({rid}) => rid);
  const placeOf = ({resource}: Item): number => order.indexOf(resource.rid);
  const all = [...items, ...added].toSorted((one, other) => placeOf(one) - placeOf(other));
  setInventory(engine, service, {items: all});
}

/**
 * Removes the items for which `isReleased` is true. Call this only with evidence that these
 * resources have stopped, or now belong to another service.
 */
export function removeFromInventory(
  engine: Engine,
  service: ServiceRuntime,
  isReleased: (item: Item) => boolean,
): void {
  const {items, written} = service.inventory;
  const gone = items.filter(isReleased);
  if (gone.length === 0) return;
  const left = items.filter((item) => !gone.includes(item));
  const remains = ({rid}: ResourceConfig): boolean =>
    gone.every(({resource}) => resource.rid !== rid);
  for (const {resource} of gone) {
    if (isFormerStandby(service, resource)) service.stoppedByOperator.delete(resource.rid);
  }
  // A removed service that still runs must also lose the definitions of the released resources.
  const isRemoved = service.config.removed === true && activeStates.includes(service.state);
  setInventory(engine, service, {
    items: left,
    ...(isRemoved && {written: written.filter(remains)}),
  });
  if (gone.some(({resource}) => resource.older !== undefined)) probeAnew(engine, service);
}

/**
 * Returns true if the resource is running as a standby resource, that is, on passive nodes too, but
 * the current configuration wants it only on the service's owner.
 */
function isFormerStandby(service: ServiceRuntime, {rid, standby}: ResourceConfig): boolean {
  const {written} = service.inventory;
  return (
    standby &&
    runsOnlyStandbyResources(service) &&
    written.some((one) => one.rid === rid && !one.standby)
  );
}

/**
 * Drops the resources that were removed or disabled in the configuration, after an operator has
 * confirmed that they are stopped. Those that the last probe found running stay.
 */
export function forgetRetired(engine: Engine, service: ServiceRuntime): void {
  const isUp = (rid: ResourceId): boolean =>
    service.probe?.resources.some((one) => one.rid === rid && one.state === 'up') === true;
  removeFromInventory(engine, service, ({resource}) => isRetired(resource) && !isUp(resource.rid));
}

/**
 * Discards the running probe and schedules a new one, because the set of resources to look for has
 * changed.
 */
export function probeAnew(engine: Engine, service: ServiceRuntime): void {
  service.probes.follow('discard');
  service.probes.planAt(engine.nowMs);
  markDirty(engine, service);
}
