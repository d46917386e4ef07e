/**
 * Reads a service's *inventory*, which lists the resources that are in use on this node. Each entry
 * (an *item*) keeps the settings with which its resource was started.
 *
 * The inventory is needed because the configuration can change while a resource runs. For example,
 * if an operator edits an address from 10.0.0.1 to 10.0.0.2 while it is up on node1, the next stop
 * on node1 must still remove 10.0.0.1. An item passes through these steps:
 * 1. It is added before its resource is started, or when the resource is found running
 *    (track-use.ts).
 * 2. If the configuration changes, the item keeps its definition and gets the field `older`, such
 *    as `older: 'changed'` (on-reload.ts). The edited definitions are in `inventory.written`.
 * 3. `service.config.resources` continues to show the resource as it was started, so plans, probes
 *    and the guard need not know about the edit (effective-resources.ts).
 * 4. The item is removed after its resource has stopped, and the edited definition takes effect.
 *
 * A `rid` is the id of a resource, such as `ip#1`. A *standby* resource is one that also runs on
 * the nodes where the service is stopped.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {activeStates} from '../../base/common/words.ts';
import type {ResourceConfig} from '../../config/types.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import type {Inventory, Item} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';

/** Returns the inventory of a service that has no resource in use on this node. */
export function emptyInventory(written: readonly ResourceConfig[]): Inventory {
  return {written, items: [], ending: null, begun: [], tried: [], moving: null};
}

/** Returns the inventory's item for a resource, or undefined if the resource is not in it. */
export function itemOf({inventory}: ServiceRuntime, rid: ResourceId): Item | undefined {
  return inventory.items.find(({resource}) => resource.rid === rid);
}

/** Returns true if the service is passive here, and only its standby resources are in use. */
export function runsOnlyStandbyResources({state, inventory}: ServiceRuntime): boolean {
  return !activeStates.includes(state) && inventory.items.every(({resource}) => resource.standby);
}

/**
 * Returns the standby and optional resources whose start has failed: they were started and never
 * seen up (`begun`), and the probe has found them to be certainly down.
 */
export function failedStarts(
  {inventory}: ServiceRuntime,
  probe: ServiceProbe | null,
): readonly ResourceId[] {
  return (probe?.resources ?? [])
    .filter(({rid}) => inventory.begun.includes(rid) && !probe!.pending?.includes(rid))
    .filter(({state, verifiable, unproven}) => state === 'down' && verifiable && unproven !== true)
    .map(({rid}) => rid);
}
