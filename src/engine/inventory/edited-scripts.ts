/**
 * Lets a running resource use its edited definition in the two cases in which the old one no longer
 * works: its script was moved, or its stop command has failed.
 *
 * Normally a resource keeps the definition with which it was started until it has stopped. That
 * definition is an *item* of the service's *inventory*, and has the field `older` if it differs
 * from the configured one in `inventory.written`. A *probe* checks which resources are up, a *plan*
 * is a start or stop, and a `rid` is the id of a resource.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {asStarted, isKin} from '../../config/service/as-started.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {thingsOf} from '../../drivers/things.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import {cause, notice} from '../../state/emit.ts';
import type {Item} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {setInventory, probeAnew} from './update-items.ts';

/**
 * Handles a running resource whose script was moved, for example from /opt/v1/app to /opt/v2/app,
 * with the configuration edited to match. The inventory still has the old path, so probes fail.
 * This takes two probes:
 * - The first finds the old script missing, and the resource is listed in `tried`.
 * - The second uses the current definition as a trial. If it finds the resource up, the inventory
 *   adopts that definition.
 *
 * Returns whether the probe's result may be used. It may not if this probe was a trial and did not
 * find all tried resources up.
 */
export function tryMovedScripts(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  const {items, written, tried} = service.inventory;
  const seen = (rid: ResourceId) => probe.resources.find((one) => one.rid === rid);
  const currentDefinition = ({resource: {rid, type}}: Item) =>
    written.find((one) => one.rid === rid && one.type === type && !one.disabled);
  if (tried.length > 0) {
    // This probe was the trial.
    const moved = tried.filter((rid) => seen(rid)?.state === 'up');
    const next = items.map((item) => {
      const resource = moved.includes(item.resource.rid) ? currentDefinition(item) : undefined;
      return resource === undefined ? item : {resource, things: thingsOf(resource, engine.config)};
    });
    setInventory(engine, service, {items: next, tried: []});
    for (const rid of moved) {
      const detail = `the old script of ${rid} is gone, and the new one finds it up`;
      notice(engine, 'info', service, cause('adopted', detail));
    }
    return moved.length === tried.length;
  }
  // This was an ordinary probe, so look for missing scripts. No trial begins while another service
  // is waiting for an address, a disk or the like that this service still holds.
  const isGone = (item: Item): boolean =>
    item.resource.older !== undefined &&
    seen(item.resource.rid)?.missing === true &&
    currentDefinition(item) !== undefined &&
    engine.holds.every(({holder}) => holder !== service.config.name);
  const gone = items.filter(isGone).map(({resource}) => resource.rid);
  if (gone.length > 0) setInventory(engine, service, {tried: gone});
  return true;
}

/**
 * Prepares the inventory before a start or stop plan is built. It cancels any trial by
 * `tryMovedScripts`, because a plan must not use an unconfirmed definition.
 *
 * In the state STOP_FAILED, it also copies the `stop` command from the current configuration into
 * the items, provided that they still run the same program (`isKin`). An operator can thus fix a
 * broken stop command and retry the stop.
 */
export function prepareItems(engine: Engine, service: ServiceRuntime): void {
  const {items, written, tried} = service.inventory;
  if (tried.length > 0) {
    setInventory(engine, service, {tried: []});
    probeAnew(engine, service);
  }
  if (service.state !== 'STOP_FAILED' || items.every(({resource}) => !resource.older)) return;
  const corrected = items.map((item) => {
    const configured = written.find(
      ({rid, type}) => rid === item.resource.rid && type === item.resource.type,
    );
    if (configured === undefined || !('stop' in configured) || !isKin(item, configured))
      return item;
    const resource = {...item.resource, stop: configured.stop} as ResourceConfig;
    return {...item, resource: asStarted({...item, resource}, written, engine.config)};
  });
  setInventory(engine, service, {items: corrected});
}
