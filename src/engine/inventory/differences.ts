/**
 * Finds the running resources whose settings differ from the current configuration, and suggests
 * the commands that would restart them with the new settings.
 *
 * The inventory (items.ts) has one item for each resource in use on this node. An item's `older` is
 * set if its definition is outdated, and `inventory.written` holds the current definitions.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {asStarted, startedOf} from '../../config/service/as-started.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {restartPlan} from '../../failover/restart-plan.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {Item} from '../../state/inventory.ts';
import {failedStarts, itemOf} from './items.ts';

/**
 * Returns the resources that were started with other settings, or whose probe reports a pending
 * restart.
 */
export function differingRids({inventory, config, probe}: ServiceRuntime): readonly ResourceId[] {
  // `config.resources` is the very same list as `inventory.written` if nothing is outdated.
  const items = config.resources === inventory.written ? [] : inventory.items;
  const edited = items.flatMap(({resource: {rid, older}}) =>
    older === undefined || older === 'renamed' ? [] : rid,
  );
  const outdated = (probe?.resources ?? []).flatMap(({rid, pendingRestart}) =>
    pendingRestart === undefined ? [] : rid,
  );
  return [...new Set([...edited, ...outdated])];
}

/**
 * Returns the resources that would keep running here with their old settings if `next` were
 * applied, each as `SERVICE/RID`.
 */
export function resourcesOutdatedBy({byName}: Engine, next: ClusterConfig): readonly string[] {
  return next.services.flatMap(({name, resources}) => {
    const service = byName.get(name);
    if (service === undefined) return [];
    // A resource whose start has failed is not running, and will pick up the new settings.
    const failed = failedStarts(service, service.probe);
    const differs = (item: Item): boolean => {
      const today = asStarted(item, resources, next);
      return today.older !== undefined || (item.resource.standby && !today.standby);
    };
    return service.inventory.items
      .filter((item) => !failed.includes(item.resource.rid) && differs(item))
      .map(({resource}) => `${name}/${resource.rid}`);
  });
}

/**
 * Returns the least disruptive commands that stop these resources here and start them with their
 * current settings.
 */
export function commandsToRenew(
  {config: cluster, node}: Engine,
  service: ServiceRuntime,
  rids: readonly ResourceId[],
): readonly string[] {
  const {config, inventory, listed, state} = service;
  // Describe each resource by its inventory item, or else by one made from its definition.
  const differing = config.resources
    .filter(({rid}) => rids.includes(rid))
    .map(
      (one) =>
        itemOf(service, one.rid) ?? startedOf([one], cluster)[0] ?? {resource: one, things: []},
    );
  const wanted = {...config, resources: inventory.written, nodes: listed};
  const runs = state === 'STARTED' || state === 'FROZEN_START';
  return restartPlan({cluster, wanted, node, runs, differing});
}

/**
 * Returns a note for the operator about the changed standby resources. These run on every node, so
 * a restart of the service leaves them running. The note is empty if there are none.
 */
export function leftByRestart(engine: Engine, service: ServiceRuntime): string {
  const stays = (rid: ResourceId): boolean =>
    service.config.resources.some((one) => one.rid === rid && one.standby && !one.part);
  const rids = differingRids(service).filter(stays);
  if (rids.length === 0) return '';
  const commands = commandsToRenew(engine, service, rids).join(', then ');
  return `\n${rids.join(', ')} runs on every node, and was not restarted. For that: ${commands}`;
}
