/** Compares what runs here with what is wanted, and asks for the commands that end a difference. */

import type {ResourceId} from '../../base/common/ids.ts';
import {startedOf} from '../../config/service/as-started.ts';
import {restartPlan} from '../../failover/restart-plan.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {itemOf} from './items.ts';

/** The resources that were started with other settings, or whose probe asks for a restart. */
export function differingRids({inventory, config, probe}: ServiceRuntime): readonly ResourceId[] {
  const items = config.resources === inventory.written ? [] : inventory.items;
  const edited = items.flatMap(({resource: {rid, older}}) =>
    older === undefined || older === 'renamed' ? [] : rid,
  );
  const outdated = (probe?.resources ?? []).flatMap(({rid, pendingRestart}) =>
    pendingRestart === undefined ? [] : rid,
  );
  return [...new Set([...edited, ...outdated])];
}

/** The smallest commands that end these resources here, and start what is wanted instead. */
export function commandsToRenew(
  {config: cluster, node}: Engine,
  service: ServiceRuntime,
  rids: readonly ResourceId[],
): readonly string[] {
  const {config, inventory, listed, state} = service;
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

/** What a restart of the service leaves as it is: its standby resources. */
export function leftByRestart(engine: Engine, service: ServiceRuntime): string {
  const stays = (rid: ResourceId): boolean =>
    service.config.resources.some((one) => one.rid === rid && one.standby && !one.part);
  const rids = differingRids(service).filter(stays);
  if (rids.length === 0) return '';
  const commands = commandsToRenew(engine, service, rids).join(', then ');
  return `\n${rids.join(', ')} runs on every node, and was not restarted. For that: ${commands}`;
}
