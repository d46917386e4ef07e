/**
 * Maintains a service's inventory, which lists the resources that are in use on this node, each
 * with the settings with which it was started. For example, if an operator edits an address from
 * 10.0.0.1 to 10.0.0.2 while it is up, the next stop still removes 10.0.0.1.
 *
 * A resource becomes an item of the inventory before its start or when it is adopted, and leaves it
 * after its stop. In between, `config.resources` shows it as it was started, so plans, probes and
 * the guard need not know about later edits. The edited definitions are in `inventory.written`, and
 * a running resource that differs from them has the field `older`, such as `older: 'changed'`.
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

/** Returns the inventory of a service that has no resource in use on this node. */
export function emptyInventory(written: readonly ResourceConfig[]): Inventory {
  return {written, items: [], ending: null, begun: [], tried: [], moving: null};
}

/** Returns the inventory's item for a resource, or undefined if the resource is not in it. */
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
}

/**
 * Returns the effective resources of the service: the configured ones, with each running resource
 * in the form in which it was started.
 */
function effectiveResources(engine: Engine, service: ServiceRuntime): readonly ResourceConfig[] {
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
 * The state is UNKNOWN rather than STOPPED because a peer of release 0.3 does not know about such
 * conflicts, and only UNKNOWN keeps it from starting the service.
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

/** Returns true if the service is passive here, and only its standby resources are in use. */
export function runsOnlyStandbyResources({state, inventory}: ServiceRuntime): boolean {
  return !activeStates.includes(state) && inventory.items.every(({resource}) => resource.standby);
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
 * Updates the inventory for a start or stop plan. A start adds its resources at once, so call this
 * before the plan leaves the engine, and they are saved before they are started. A stop is only
 * noted in `ending` until `notePlanEnd` learns its outcome.
 */
export function notePlan(engine: Engine, service: ServiceRuntime, plan: ActionPlan): void {
  const rids = plan.steps.map(({rid}) => rid);
  if (plan.kind === 'stop') return setInventory(engine, service, {ending: {plan: plan.id, rids}});
  addToInventory(engine, service, rids);
  // The failed start of a standby or optional resource is not rolled back. `begun` lists these
  // resources until a probe finds them up, so that such a failure can be recognised.
  const neverRolledBack = plan.steps.flatMap(({rid, standby, optional}) =>
    standby || optional ? rid : [],
  );
  if (neverRolledBack.length === 0) return;
  setInventory(engine, service, {
    begun: [...new Set([...service.inventory.begun, ...neverRolledBack])],
  });
}

/** Removes the resources of a stop plan from the inventory once the plan has succeeded. */
export function notePlanEnd(
  engine: Engine,
  service: ServiceRuntime,
  {plan, outcome}: {readonly plan: string; readonly outcome: PlanOutcome},
): void {
  const {ending} = service.inventory;
  if (ending?.plan !== plan || outcome.kind !== 'done') return;
  removeFromInventory(engine, service, ({resource}) => ending.rids.includes(resource.rid));
}

/**
 * Updates the inventory after the service's state has changed. A service that was found running is
 * adopted as a whole, and one that is down releases everything except its standby resources.
 */
export function noteState(engine: Engine, service: ServiceRuntime, wasActive: boolean): void {
  const {state, inventory, stoppedByOperator} = service;
  if (isDown(state)) return removeFromInventory(engine, service, ({resource}) => !resource.standby);
  // A service that becomes active without passing through STARTING was found running.
  const isFound = !wasActive && state !== 'STARTING' && activeStates.includes(state);
  if (!isFound || inventory.items.some(({resource}) => !resource.standby)) return;
  const toAdd = inventory.written.filter(
    ({rid, standby}) => !standby && !stoppedByOperator.has(rid),
  );
  addToInventory(
    engine,
    service,
    toAdd.map(({rid}) => rid),
  );
}

/**
 * Updates the inventory from a probe result. Returns false if the caller must ignore the result,
 * because the probe was an unsuccessful trial by `tryMovedScripts`.
 */
export function noteProbe(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  // Leave the inventory alone while an action runs on the service (`plan`) or on some of its
  // resources (`sidePlan`).
  if (service.plan !== null || service.sidePlan !== null) return true;
  const before = service.inventory;
  const runs = activeStates.includes(service.state);
  // Adopt the resources that are up but not in the inventory. A passive node adopts only standby
  // resources. A resource that cannot be probed is assumed to be up if the service runs.
  const isOwn = (rid: ResourceId): boolean =>
    runs || before.written.some((one) => one.rid === rid && one.standby);
  const found = probe.resources.filter(
    ({rid, state, verifiable}) =>
      itemOf(service, rid) === undefined &&
      (verifiable ? state === 'up' : runs && !service.stoppedByOperator.has(rid)) &&
      isOwn(rid),
  );
  if (found.length > 0)
    addToInventory(
      engine,
      service,
      found.map(({rid}) => rid),
    );
  dropEditedFailedStarts(engine, service, probe);
  const isUsable = tryMovedScripts(engine, service, probe);
  if (service.inventory !== before) persistChanged(engine, service);
  return isUsable;
}

/**
 * Removes a standby or optional resource from the inventory if its start has failed and the
 * operator has edited it since. Otherwise each retry would use the faulty settings again. Resources
 * that the probe finds up are removed from `begun`, because their start has succeeded.
 */
function dropEditedFailedStarts(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): void {
  const {begun} = service.inventory;
  if (begun.length === 0) return;
  const isOlder = (rid: ResourceId): boolean => itemOf(service, rid)?.resource.older !== undefined;
  const corrected = failedStarts(service, probe).filter(isOlder);
  const up = probe.resources.flatMap(({rid, state}) => (state === 'up' ? rid : []));
  const decided = begun.filter((rid) => corrected.includes(rid) || up.includes(rid));
  if (decided.length === 0) return;
  setInventory(engine, service, {begun: begun.filter((rid) => !decided.includes(rid))});
  for (const rid of corrected) service.restarts.delete(rid);
  removeFromInventory(engine, service, ({resource}) => corrected.includes(resource.rid));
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

/**
 * Handles a running resource whose script was moved, for example from /opt/v1/app to /opt/v2/app,
 * with the configuration edited to match. The inventory still has the old path, so probes fail.
 * This takes two probes:
 * - The first finds the old script missing, and the resource is listed in `tried`.
 * - The second uses the current definition as a trial. If it finds the resource up, the inventory
 *   adopts that definition.
 *
 * Returns false if this probe was a trial and did not find all tried resources up.
 */
function tryMovedScripts(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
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
  // is waiting for one of this service's things.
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
    const today = written.find(
      ({rid, type}) => rid === item.resource.rid && type === item.resource.type,
    );
    if (today === undefined || !('stop' in today) || !isKin(item, today)) return item;
    const resource = {...item.resource, stop: today.stop} as ResourceConfig;
    return {...item, resource: asStarted({...item, resource}, written, engine.config)};
  });
  setInventory(engine, service, {items: corrected});
}
