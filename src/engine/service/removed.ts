/**
 * Handles a service that was removed from the configuration while it runs on this node. The daemon
 * remembers such a service, even across a restart, until its resources are stopped or another
 * service has adopted them. A removed service can only be stopped, and is never started or
 * repaired.
 */

import {fromText} from '../../config/as-text.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {ranHere} from './machine.ts';
import {activeStates} from '../../base/common/words.ts';

/**
 * Returns the removed services that may still be running when a daemon starts. These are the ones
 * that the previous daemon saved as removed, and the ones that were still in its configuration,
 * `before`.
 */
export function savedRemoved(engine: Engine, before: ClusterConfig): readonly ServiceConfig[] {
  return [...engine.storedFacts].flatMap(([name, {removed, renamedTo}]) => {
    if (engine.byName.has(name) || renamedTo !== undefined) return [];
    if (removed !== undefined) return [fromText(removed) as ServiceConfig];
    const config = before.services.find((one) => one.name === name);
    return config === undefined ? [] : [asRemoved(config)];
  });
}

/** Returns a service's configuration, changed so that the service is never started again. */
export function asRemoved(config: ServiceConfig): ServiceConfig {
  return {...config, orchestrate: 'no', removed: true};
}

/** Returns true unless everything indicates that no resource of the service runs on this node. */
export function mayStillRun(engine: Engine, service: ServiceRuntime): boolean {
  const {state, probe, leftover, interrupted} = service;
  if (state !== 'UNKNOWN') return activeStates.includes(state);
  // The state is UNKNOWN, so the service may run if it has not been probed yet, if the previous
  // daemon left an unfinished action (`leftover`, `interrupted`), or if it last ran here.
  return probe === null || (leftover ?? interrupted) !== null || ranHere(engine, service);
}

/**
 * Returns true if a standby resource that this node has started may still be up. Such a resource
 * runs even while its service does not run here. `inventory` lists what this node has started.
 */
export function hasStandbyResourceUp({inventory, probe}: ServiceRuntime): boolean {
  const isDown = (rid: string): boolean =>
    probe?.resources.some((one) => one.rid === rid && one.state === 'down') === true;
  return inventory.items.some(({resource: {rid, standby}}) => standby && !isDown(rid));
}
