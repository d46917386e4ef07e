/**
 * Handles a service that was removed from the configuration while it runs here. It is known by its
 * resources until they are stopped, or until another service has adopted them, also by the next
 * daemon. It is only ever stopped: never started, restarted or repaired.
 */

import {fromText} from '../../config/as-text.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {ranHere} from './machine.ts';
import {activeStates} from '../../base/common/words.ts';

/**
 * The removed services that may still run when a daemon starts: those that the last daemon has
 * saved, and those that `before`, its configuration, still had.
 */
export function savedRemoved(engine: Engine, before: ClusterConfig): readonly ServiceConfig[] {
  return [...engine.storedFacts].flatMap(([name, {removed, renamedTo}]) => {
    if (engine.byName.has(name) || renamedTo !== undefined) return [];
    if (removed !== undefined) return [fromText(removed) as ServiceConfig];
    const config = before.services.find((one) => one.name === name);
    return config === undefined ? [] : [asRemoved(config)];
  });
}

export function asRemoved(config: ServiceConfig): ServiceConfig {
  return {...config, orchestrate: 'no', removed: true};
}

/** False if nothing suggests that a resource of the service runs here. */
export function mayStillRun(engine: Engine, service: ServiceRuntime): boolean {
  const {state, probe, leftover, interrupted} = service;
  if (state !== 'UNKNOWN') return activeStates.includes(state);
  return probe === null || (leftover ?? interrupted) !== null || ranHere(engine, service);
}

/** True if a standby resource that this node has started may still be up. */
export function standsBy({inventory, probe}: ServiceRuntime): boolean {
  const isDown = (rid: string): boolean =>
    probe?.resources.some((one) => one.rid === rid && one.state === 'down') === true;
  return inventory.items.some(({resource: {rid, standby}}) => standby && !isDown(rid));
}
