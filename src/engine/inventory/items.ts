/**
 * Maintains a service's inventory, which lists the resources that are in use on this node, each
 * with the settings with which it was started. A resource enters the inventory before its start or
 * when it is adopted, and leaves it after its stop. In between, `config.resources` shows it as it
 * was started, so that start and stop plans, probes and the guard need not know about later edits.
 *
 * `written` holds the resources as the current configuration defines them. A resource is "retired"
 * if that configuration has removed or disabled it. A "thing" is an object that a resource
 * occupies, such as an IP address or a disk.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {activeStates} from '../../base/common/words.ts';
import {
  asStarted,
  isKin,
  isRetired,
  overlap,
  startedOf,
  waitsFor,
} from '../../config/service/as-started.ts';
import {withFolderMoved} from '../../config/service/renames.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {thingsOf} from '../../drivers/things.ts';
import {traitsOf} from '../../drivers/traits.ts';
import type {ActionPlan, PlanOutcome, ServiceProbe} from '../../failover/types.ts';
import {isDown} from '../../state/claims.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import type {Hold, Inventory, Item} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';

export function emptyInventory(written: readonly ResourceConfig[]): Inventory {
  return {written, items: [], ending: null, begun: [], tried: [], moving: null};
}

export function itemOf({inventory}: ServiceRuntime, rid: ResourceId): Item | undefined {
  return inventory.items.find(({resource}) => resource.rid === rid);
}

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
  const isOlder = ({resource}: Item): boolean => resource.older !== undefined;
  const concernsOthers = service.config.removed === true || engine.holds.length > 0;
  engine.areHoldsStale ||=
    concernsOthers || [before, service.inventory].some(({items}) => items.some(isOlder));
  const resources = resourcesOf(engine, service);
  // Forget that an operator stopped a resource once that resource is no longer part of the service.
  for (const rid of service.held) {
    if (!resources.some((one) => one.rid === rid && (!one.disabled || one.older))) {
      service.held.delete(rid);
    }
  }
  const old = service.config.resources;
  if (resources === old) return;
  service.config = {...service.config, resources};
  engine.guard.isStale = true;
}

/**
 * Returns the effective resources of the service: the configured ones, with each running resource
 * in the form in which it was started.
 */
function resourcesOf(engine: Engine, service: ServiceRuntime): readonly ResourceConfig[] {
  const {written, items, tried, moving} = service.inventory;
  const older = items.filter(({resource}) => resource.older && !tried.includes(resource.rid));
  const kept = engine.holds.filter((hold) => isKeptFrom(engine, service, hold));
  if (older.length === 0 && kept.length === 0 && moving === null) return written;
  const taken = {things: kept.map(({thing}) => thing)};
  const waits = (one: ResourceConfig): boolean =>
    overlap(taken, one, engine.config) || older.some((item) => waitsFor(item, one, engine.config));
  const all = written.map((one) => {
    const own = itemOf(service, one.rid);
    if (own !== undefined) return older.includes(own) ? effectiveResource(own) : one;
    return waits(one) && !one.disabled ? {...one, disabled: true, older: 'taken' as const} : one;
  });
  for (const item of older.filter(({resource}) => all.every(({rid}) => rid !== resource.rid))) {
    const after = items[items.indexOf(item) - 1]?.resource.rid;
    all.splice(all.findIndex(({rid}) => rid === after) + 1, 0, effectiveResource(item));
  }
  if (moving === null) return all;
  return withFolderMoved(all, moving.next, {from: service.config.name, to: moving.to});
}

/**
 * Returns the item's resource. A retired one is made optional, because the service no longer
 * depends on it.
 */
function effectiveResource({resource}: Item): ResourceConfig {
  return isRetired(resource) ? {...resource, optional: true, monitor: false} : resource;
}

/**
 * Returns true if the successor must neither see nor stop the held thing on this node. Returns
 * false if it may adopt the thing, because the holder no longer needs it and no other node runs the
 * successor.
 */
export function isKeptFrom({byName}: Engine, successor: ServiceRuntime, hold: Hold): boolean {
  const holder = byName.get(hold.holder);
  const item = holder && itemOf(holder, hold.rid);
  if (hold.successor !== successor.config.name || item === undefined) return false;
  const isSpare = holder!.config.removed === true || isRetired(item.resource);
  const isSeen = traitsOf(item.resource).isKnownByService !== true;
  return !isSpare || !isSeen || successor.holders.last !== null;
}

/**
 * Returns true if the first probe of a new service is inconclusive, because another service still
 * holds one of its things here. The service then stays UNKNOWN, which also keeps a node of release
 * 0.3 from starting it.
 */
export function isAwaitingThing(
  {holds}: Engine,
  {config, epoch}: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  const isHeld = holds.some(
    ({successor, thing}) => successor === config.name && thing.scope !== 'node',
  );
  return isHeld && epoch === 0 && probe.state !== 'up';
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

/** Adds the resources with these ids to the inventory, unless they are already in it. */
export function take(engine: Engine, service: ServiceRuntime, rids: readonly ResourceId[]): void {
  const {written, items} = service.inventory;
  const isOn = (rid: ResourceId): boolean =>
    service.config.resources.some((one) => one.rid === rid && !one.disabled);
  const meant = written.filter(
    ({rid}) => rids.includes(rid) && itemOf(service, rid) === undefined && isOn(rid),
  );
  const added = startedOf(meant, engine.config);
  if (added.length === 0) return;
  const order = service.config.resources.map(({rid}) => rid);
  const placeOf = ({resource}: Item): number => order.indexOf(resource.rid);
  const all = [...items, ...added].toSorted((one, other) => placeOf(one) - placeOf(other));
  setInventory(engine, service, {items: all});
}

/**
 * Removes the items for which `isOver` is true. Call this only with evidence that these resources
 * have stopped, or now belong to another service.
 */
export function release(
  engine: Engine,
  service: ServiceRuntime,
  isOver: (item: Item) => boolean,
): void {
  const {items, written} = service.inventory;
  const gone = items.filter(isOver);
  if (gone.length === 0) return;
  const left = items.filter((item) => !gone.includes(item));
  const isLeft = ({rid}: ResourceConfig): boolean =>
    gone.every(({resource}) => resource.rid !== rid);
  for (const {resource} of gone) {
    if (isFormerStandby(service, resource)) service.held.delete(resource.rid);
  }
  const isRemoved = service.config.removed === true && activeStates.includes(service.state);
  setInventory(engine, service, {items: left, ...(isRemoved && {written: written.filter(isLeft)})});
  if (gone.some(({resource}) => resource.older !== undefined)) probeAnew(engine, service);
}

/**
 * Returns true if the resource is running as a standby resource, but the current configuration
 * wants it only on the service's owner.
 */
function isFormerStandby(service: ServiceRuntime, {rid, standby}: ResourceConfig): boolean {
  const {written} = service.inventory;
  return standby && onlyStandsBy(service) && written.some((one) => one.rid === rid && !one.standby);
}

/** Returns true if the service is passive here, and only its standby resources are in use. */
export function onlyStandsBy({state, inventory}: ServiceRuntime): boolean {
  return !activeStates.includes(state) && inventory.items.every(({resource}) => resource.standby);
}

/**
 * Removes the retired resources, after an operator has confirmed that they are stopped. Those that
 * the last probe found running stay.
 */
export function forgetRetired(engine: Engine, service: ServiceRuntime): void {
  const isUp = (rid: ResourceId): boolean =>
    service.probe?.resources.some((one) => one.rid === rid && one.state === 'up') === true;
  release(engine, service, ({resource}) => isRetired(resource) && !isUp(resource.rid));
}

/**
 * Updates the inventory for a start or stop plan. Call this before the plan leaves the engine, so
 * that resources are saved before they are started.
 */
export function notePlan(engine: Engine, service: ServiceRuntime, plan: ActionPlan): void {
  const rids = plan.steps.map(({rid}) => rid);
  if (plan.kind === 'stop') return setInventory(engine, service, {ending: {plan: plan.id, rids}});
  take(engine, service, rids);
  const apart = plan.steps.flatMap(({rid, standby, optional}) => (standby || optional ? rid : []));
  if (apart.length === 0) return;
  setInventory(engine, service, {begun: [...new Set([...service.inventory.begun, ...apart])]});
}

/** Removes the resources of a stop plan from the inventory once the plan has succeeded. */
export function notePlanEnd(
  engine: Engine,
  service: ServiceRuntime,
  {plan, outcome}: {readonly plan: string; readonly outcome: PlanOutcome},
): void {
  const {ending} = service.inventory;
  if (ending?.plan !== plan || outcome.kind !== 'done') return;
  release(engine, service, ({resource}) => ending.rids.includes(resource.rid));
}

/**
 * Updates the inventory after the service's state has changed. A service that was found running is
 * adopted as a whole, and one that is down releases everything except its standby resources.
 */
export function noteState(engine: Engine, service: ServiceRuntime, wasActive: boolean): void {
  const {state, inventory, held} = service;
  if (isDown(state)) return release(engine, service, ({resource}) => !resource.standby);
  const isFound = !wasActive && state !== 'STARTING' && activeStates.includes(state);
  if (!isFound || inventory.items.some(({resource}) => !resource.standby)) return;
  const meant = inventory.written.filter(({rid, standby}) => !standby && !held.has(rid));
  take(
    engine,
    service,
    meant.map(({rid}) => rid),
  );
}

/**
 * Updates the inventory from a probe result. Returns false if the result must be ignored, because
 * the probe only tried out a script's new definition and did not find the resource.
 */
export function noteProbe(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  if (service.plan !== null || service.side !== null) return true;
  const before = service.inventory;
  const runs = activeStates.includes(service.state);
  const isOwn = (rid: ResourceId): boolean =>
    runs || before.written.some((one) => one.rid === rid && one.standby);
  const found = probe.resources.filter(
    ({rid, state, verifiable}) =>
      itemOf(service, rid) === undefined &&
      (verifiable ? state === 'up' : runs && !service.held.has(rid)) &&
      isOwn(rid),
  );
  if (found.length > 0)
    take(
      engine,
      service,
      found.map(({rid}) => rid),
    );
  followStarts(engine, service, probe);
  const counts = followScripts(engine, service, probe);
  if (service.inventory !== before) persistChanged(engine, service);
  return counts;
}

/**
 * Removes a standby or optional resource whose start has failed and whose configuration has changed
 * since, so that the next attempt uses the corrected settings. No rollback removes such a resource,
 * so this is done once a probe shows that it is certainly down.
 */
function followStarts(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  const {begun} = service.inventory;
  if (begun.length === 0) return;
  const isOlder = (rid: ResourceId): boolean => itemOf(service, rid)?.resource.older !== undefined;
  const corrected = failedStarts(service, probe).filter(isOlder);
  const up = probe.resources.flatMap(({rid, state}) => (state === 'up' ? rid : []));
  const over = begun.filter((rid) => corrected.includes(rid) || up.includes(rid));
  if (over.length === 0) return;
  setInventory(engine, service, {begun: begun.filter((rid) => !over.includes(rid))});
  for (const rid of corrected) service.restarts.delete(rid);
  release(engine, service, ({resource}) => corrected.includes(resource.rid));
}

/**
 * Returns the resources whose start has begun, and which the probe has found to be certainly down.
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

/**
 * Handles a running resource whose script no longer exists, because the script may only have been
 * moved. The next probe tries the current definition. If that finds the resource running, it
 * replaces the old one. Returns false if such a trial has failed.
 */
function followScripts(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  const {items, written, tried} = service.inventory;
  const seen = (rid: ResourceId) => probe.resources.find((one) => one.rid === rid);
  const todayOf = ({resource: {rid, type}}: Item) =>
    written.find((one) => one.rid === rid && one.type === type && !one.disabled);
  if (tried.length > 0) {
    const moved = tried.filter((rid) => seen(rid)?.state === 'up');
    const next = items.map((item) => {
      const resource = moved.includes(item.resource.rid) ? todayOf(item) : undefined;
      return resource === undefined ? item : {resource, things: thingsOf(resource, engine.config)};
    });
    setInventory(engine, service, {items: next, tried: []});
    for (const rid of moved) {
      const detail = `the old script of ${rid} is gone, and the new one finds it up`;
      notice(engine, 'info', service, cause('adopted', detail));
    }
    return moved.length === tried.length;
  }
  const isGone = (item: Item): boolean =>
    item.resource.older !== undefined &&
    seen(item.resource.rid)?.missing === true &&
    todayOf(item) !== undefined &&
    engine.holds.every(({holder}) => holder !== service.config.name);
  const gone = items.filter(isGone).map(({resource}) => resource.rid);
  if (gone.length > 0) setInventory(engine, service, {tried: gone});
  return true;
}

/**
 * Prepares the inventory before a plan is built. It cancels any trial of a new definition, because
 * no plan may use one. After a failed stop, it also takes over a stop command that was corrected in
 * the configuration.
 */
export function prepareItems(engine: Engine, service: ServiceRuntime): void {
  const {items, written, tried} = service.inventory;
  if (tried.length > 0) {
    setInventory(engine, service, {tried: []});
    probeAnew(engine, service);
  }
  if (service.state !== 'STOP_FAILED' || items.every(({resource}) => !resource.older)) return;
  const corrected = items.map((item) => {
    const today = written.find(
      ({rid, type}) => rid === item.resource.rid && type === item.resource.type,
    );
    if (today === undefined || !('stop' in today) || !isKin(item, today)) return item;
    const resource = {...item.resource, stop: today.stop} as ResourceConfig;
    return {...item, resource: asStarted({...item, resource}, written, engine.config)};
  });
  setInventory(engine, service, {items: corrected});
}
