/**
 * Keeps the inventory of a service. A resource enters it before its start, or when it is adopted,
 * and leaves it with its stop. Meanwhile `config.resources` has it as it was started, so that
 * plans, probes and the guard need not know of edits.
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

/** Changes the inventory, and lets the configuration of the service follow. The caller saves. */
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
  // What an operator has stopped is not missed once the service has lost it.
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

/** Today's resources, with each item in place of the section that stands for it. */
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
    if (own !== undefined) return older.includes(own) ? inForce(own) : one;
    return waits(one) && !one.disabled ? {...one, disabled: true, older: 'taken' as const} : one;
  });
  for (const item of older.filter(({resource}) => all.every(({rid}) => rid !== resource.rid))) {
    const after = items[items.indexOf(item) - 1]?.resource.rid;
    all.splice(all.findIndex(({rid}) => rid === after) + 1, 0, inForce(item));
  }
  if (moving === null) return all;
  return withFolderMoved(all, moving.next, {from: service.config.name, to: moving.to});
}

/** The service does not depend on what is retired. */
function inForce({resource}: Item): ResourceConfig {
  return isRetired(resource) ? {...resource, optional: true, monitor: false} : resource;
}

/**
 * False if the successor may adopt the thing: its holder has no more use for it, and no other node
 * runs the successor. Otherwise the successor must neither see the thing here nor stop it.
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
 * True if the first probe of a new service says nothing yet, because another service has its thing
 * here. The service stays UNKNOWN, which also keeps a node of release 0.3 from starting it.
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

/** The probe under way, and the last one, have looked for something else. */
export function probeAnew(engine: Engine, service: ServiceRuntime): void {
  service.probes.follow('discard');
  service.probes.planAt(engine.nowMs);
  markDirty(engine, service);
}

/** Enters the resources with these ids, unless they are in the inventory. */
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

/** Call it only with evidence that these resources have ended, or belong to another service. */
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

/** True if it is up as a standby, and today's file wants it only where the service runs. */
function isFormerStandby(service: ServiceRuntime, {rid, standby}: ResourceConfig): boolean {
  const {written} = service.inventory;
  return standby && onlyStandsBy(service) && written.some((one) => one.rid === rid && !one.standby);
}

export function onlyStandsBy({state, inventory}: ServiceRuntime): boolean {
  return !activeStates.includes(state) && inventory.items.every(({resource}) => resource.standby);
}

/** An operator confirms the end of what is retired, unless the last probe has found it up. */
export function forgetRetired(engine: Engine, service: ServiceRuntime): void {
  const isUp = (rid: ResourceId): boolean =>
    service.probe?.resources.some((one) => one.rid === rid && one.state === 'up') === true;
  release(engine, service, ({resource}) => isRetired(resource) && !isUp(resource.rid));
}

/** Call it before a plan leaves the engine. What it starts is saved first. */
export function notePlan(engine: Engine, service: ServiceRuntime, plan: ActionPlan): void {
  const rids = plan.steps.map(({rid}) => rid);
  if (plan.kind === 'stop') return setInventory(engine, service, {ending: {plan: plan.id, rids}});
  take(engine, service, rids);
  const apart = plan.steps.flatMap(({rid, standby, optional}) => (standby || optional ? rid : []));
  if (apart.length === 0) return;
  setInventory(engine, service, {begun: [...new Set([...service.inventory.begun, ...apart])]});
}

export function notePlanEnd(
  engine: Engine,
  service: ServiceRuntime,
  {plan, outcome}: {readonly plan: string; readonly outcome: PlanOutcome},
): void {
  const {ending} = service.inventory;
  if (ending?.plan !== plan || outcome.kind !== 'done') return;
  release(engine, service, ({resource}) => ending.rids.includes(resource.rid));
}

/** Call it when the state has changed. A service is adopted as a whole, and is down as a whole. */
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
 * Call it with each probe. Returns false if the probe was a try of today's definition that has
 * failed, and says nothing about the service.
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
 * A standby or an optional resource stays in the inventory when its start fails, because no
 * rollback stops it. If it is surely down, a corrected file counts for the next try.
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

/** The items whose start has begun, and which the probe has found surely down. */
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
 * A script that is gone may only have moved. If today's definition finds the resource up, it is the
 * same program, and that definition replaces the old one.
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
 * Call it before a plan is built. No plan uses a definition that is only being tried. After a
 * failed stop, a stop command that was corrected in the file counts.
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
