/**
 * Keeps one service from removing an object (a "thing", such as a mount or an IP address) that
 * another service on this node still uses. The services may share a read-only mount, or the active
 * configuration may give both the same address by mistake. Only the last holder removes the thing.
 *
 * Start and stop plans, probes and the guard all use `sharedOf`. A service that stops leaves such a
 * resource to the other holder, and from then on sees it as down.
 *
 * In this file, the "holder" is the other service that uses the thing. An item is a resource in a
 * service's inventory (items.ts), which lists what the service has in use on this node.
 *
 * A *hold* (`engine.holds`) is a different case: a resource is still up for one service
 * (`hold.holder`), although a new configuration gives it to another (`hold.successor`). The *guard*
 * is the process that stops services when this node's lease expires or the daemon hangs.
 */

import {resourceId, type ResourceId} from '../../base/common/ids.ts';
import {meet} from '../../config/service/as-started.ts';
import {hasCommonClaim} from '../../config/service/successors.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {isPort, thingsOf, type Thing} from '../../drivers/things.ts';
import {mergeProbes} from '../../failover/merge-probes.ts';
import type {ActionPlan, PlanStep, ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import {isLeased} from '../../ownership/needs-lease.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import {hostConfigOf} from '../../state/renamed-services.ts';
import type {Item} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {itemOf} from './items.ts';
import {removeFromInventory, setInventory} from './update-items.ts';

/** A resource whose stop would take `thing` away from `holder`, which has it as `item`. */
interface Shared {
  readonly rid: ResourceId;
  readonly thing: Thing;
  readonly holder: ServiceRuntime;
  readonly item: Item;
}

/** Returns the resources of the service that another service also holds on this node. */
function sharedOf(engine: Engine, service: ServiceRuntime): readonly Shared[] {
  if (!mayShare(engine, service)) return [];
  const own = service.config.resources
    .filter(({disabled}) => !disabled)
    .flatMap((resource) => {
      const things = itemOf(service, resource.rid)?.things ?? thingsOf(resource, engine.config);
      return things.filter(isRemovable).map((thing) => ({rid: resource.rid, thing}));
    });
  // For each resource, find the first other service whose inventory has the same thing. Two things
  // also `meet` if one contains the other.
  const found = new Map<ResourceId, Shared>();
  for (const holder of engine.services) {
    if (holder === service) continue;
    const common = own.flatMap(({rid, thing}): readonly Shared[] => {
      const item = holder.inventory.items.find(({things}) =>
        things.some((one) => meet(one, thing)),
      );
      return item === undefined ? [] : [{rid, thing, holder, item}];
    });
    for (const one of common) {
      if (!found.has(one.rid) && isSameObject(service, one, common)) found.set(one.rid, one);
    }
  }
  return [...found.values()];
}

/**
 * Returns false if the service certainly shares nothing. That is true of most services, which then
 * need not be compared with all others.
 */
function mayShare({config, holds}: Engine, service: ServiceRuntime): boolean {
  const {name, removed} = service.config;
  // A service can share a thing if the configuration gives it to another service too, or as a
  // result of a reconfiguration: the service was removed, still runs a resource with outdated
  // settings (`older`), or is to receive a resource from another service.
  return (
    hasCommonClaim(config, name) ||
    removed === true ||
    service.inventory.items.some(({resource}) => resource.older !== undefined) ||
    holds.some(({successor}) => successor === name)
  );
}

/**
 * Returns true if a stop would take the thing away from other users. For a port or a device that is
 * mounted read-only, a stop ends only the service's own use.
 */
function isRemovable(thing: Thing): boolean {
  return !isPort(thing) && thing.sharedAs !== 'read-only';
}

/**
 * Returns true if both services really hold the same object. One script can serve several services
 * and tell them apart by name. Equal commands therefore count as one program only if one service
 * duplicates the other, with the same address or disk, and the daemon has not started both.
 */
function isSameObject(service: ServiceRuntime, one: Shared, common: readonly Shared[]): boolean {
  // Only things of the scope `service`, such as scripts, are ambiguous.
  if (one.thing.scope !== 'service') return true;
  // A thing of the scope `cluster` has only one owner, unless it is meant to be shared
  // (`sharedAs`).
  const isDuplicate = common.some(
    ({thing}) => thing.scope === 'cluster' && thing.sharedAs === undefined,
  );
  const hasStartedBoth =
    itemOf(service, one.rid) !== undefined && service.owner && one.holder.owner;
  return isDuplicate && !hasStartedBoth;
}

/**
 * Returns the plan without the stops that would take something from another service. Call this for
 * each plan before it runs. A skipped resource passes to the other holder at once, so if two
 * services stop together, the second one removes it.
 */
export function withoutSharedStops(
  engine: Engine,
  service: ServiceRuntime,
  plan: ActionPlan,
): ActionPlan {
  const shared = sharedOf(engine, service);
  if (shared.length === 0) return plan;
  const isUnshared = ({rid}: PlanStep): boolean => shared.every((one) => one.rid !== rid);
  if (plan.kind === 'stop') {
    for (const one of shared) {
      if (plan.steps.some(({rid}) => rid === one.rid)) leaveToHolder(engine, service, one);
    }
    return {...plan, steps: plan.steps.filter(isUnshared)};
  }
  // A start plan can stop resources too, before it begins (`stopsFirst`) and in a rollback.
  const markIfShared = (step: PlanStep): PlanStep =>
    isUnshared(step) ? step : {...step, isShared: true};
  return {
    ...plan,
    steps: plan.steps.map(markIfShared),
    others: plan.others.map(markIfShared),
    ...(plan.stopsFirst && {stopsFirst: plan.stopsFirst.filter(isUnshared)}),
  };
}

/** Passes a shared resource to its other holder instead of stopping it. */
function leaveToHolder(engine: Engine, service: ServiceRuntime, shared: Shared): void {
  const {rid, thing, holder, item} = shared;
  const detail = `${rid} is not stopped, because ${holder.config.name} still uses ${thing.text}`;
  notice(engine, 'info', service, cause('thing-held', detail));
  const own = itemOf(service, rid);
  if (own === undefined) return;
  const newRid = stopWouldRemove(holder, own)
    ? item.resource.rid
    : addToOtherService(engine, holder, {service, own});
  // The processes are in the cgroup of the service that has started them. If that is this service
  // (`owner`), the holder must adopt them.
  if (service.owner) {
    const to = {service: holder.config.name, rid: newRid};
    engine.out.push({type: 'adopt', from: {service: service.config.name, rid}, to});
  }
  removeFromInventory(engine, service, (one) => one === own);
}

/**
 * Returns true if a stop of this service would remove everything that the item holds. For example,
 * stopping a logical volume does not cover its volume group.
 */
function stopWouldRemove({inventory}: ServiceRuntime, {things}: Item): boolean {
  const held = inventory.items.flatMap((item) => item.things);
  return things
    .filter(isRemovable)
    .every((thing) => held.some((one) => meet(one, thing) && one.within !== thing.id));
}

/**
 * Adds the item to the holder as a resource without a configuration section, so that the holder's
 * next stop removes it. Returns the item's new id.
 */
function addToOtherService(
  engine: Engine,
  holder: ServiceRuntime,
  {service, own}: {readonly service: ServiceRuntime; readonly own: Item},
): ResourceId {
  const rid = resourceId(`${own.resource.rid}.${service.config.name}`);
  const item: Item = {resource: {...own.resource, rid, older: 'removed'}, things: own.things};
  const others = holder.inventory.items.filter(({resource}) => resource.rid !== rid);
  setInventory(engine, holder, {items: [item, ...others]});
  persistChanged(engine, holder);
  return rid;
}

/**
 * Returns the probe with those resources marked as down that are only up because another service
 * holds them. Otherwise a stopped service would be found running, or partly running.
 */
export function maskSharedInProbe(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): ServiceProbe {
  const {config, state, stoppedByOperator} = service;
  // A removed or edited holder passes its resources on instead: see `hand-on.ts`.
  const isHandedOn = ({holder, item}: Shared): boolean =>
    engine.holds.some(
      (hold) =>
        hold.holder === holder.config.name &&
        hold.rid === item.resource.rid &&
        hold.successor === config.name,
    );
  const onlyHeldByOthers = sharedOf(engine, service).filter(
    (one) => itemOf(service, one.rid) === undefined && !isHandedOn(one),
  );
  if (onlyHeldByOthers.length === 0) return probe;
  // A shared resource keeps its real state if this service is itself running or partly running,
  // unless an operator has stopped that resource (`stoppedByOperator`).
  const isStandby = (rid: ResourceId): boolean =>
    config.resources.some((one) => one.rid === rid && one.standby);
  const isOwnUp = ({rid, state: seen}: ResourceProbe): boolean =>
    seen === 'up' && !isStandby(rid) && onlyHeldByOthers.every((one) => one.rid !== rid);
  // A service that is fully up at its first probe is adopted, as the other holder was.
  const isAdoptedAtStartup =
    state === 'UNKNOWN' && service.bootId !== engine.bootId && probe.state === 'up';
  const isInUseByThisService =
    isAdoptedAtStartup ||
    ['STARTING', 'STARTED', 'FROZEN_START'].includes(state) ||
    (state !== 'STOPPING' && state !== 'STOP_FAILED' && probe.resources.some(isOwnUp));
  // Report each remaining shared resource as down, and name the service that uses it.
  const resources = probe.resources.map((seen): ResourceProbe => {
    const {rid, neutral} = seen;
    const holder = onlyHeldByOthers.find((one) => one.rid === rid)?.holder.config.name;
    if (holder === undefined || (isInUseByThisService && !stoppedByOperator.has(rid))) return seen;
    const detail = `it is in use by ${holder}`;
    return {rid, state: 'down', verifiable: true, detail, ...(neutral && {neutral})};
  });
  return {...probe, ...mergeProbes(resources, config.resources)};
}

/** Caches the results of `guardConfigOf`, because the guard treats a new object as a change. */
const guardConfigs = new WeakMap<ServiceConfig, Map<string, ServiceConfig>>();

/**
 * Returns the configuration with which the guard stops the service in an emergency. If the guard
 * would stop only this service, a shared resource is disabled, so that the other service keeps it.
 * If the guard would stop both, the resource stays enabled and is removed, because another node may
 * then take over both services.
 */
export function guardConfigOf(engine: Engine, service: ServiceRuntime): ServiceConfig {
  const config = hostConfigOf(service);
  // `deadlines` lists the services that the guard would stop. An expired lease stops only the
  // services that need one (`isLeased`), so it would not stop a holder that needs none.
  const stopsHolderToo = ({rid, holder}: Shared): boolean =>
    itemOf(service, rid) !== undefined &&
    engine.guard.deadlines.has(holder.config.name) &&
    (isLeased(engine, holder) || !isLeased(engine, service));
  const spared = sharedOf(engine, service).flatMap((one) => (stopsHolderToo(one) ? [] : one.rid));
  if (spared.length === 0) return config;
  const known = guardConfigs.get(config) ?? guardConfigs.set(config, new Map()).get(config)!;
  const key = spared.join();
  if (!known.has(key)) {
    const resources = config.resources.map((one) =>
      spared.includes(one.rid) ? {...one, disabled: true} : one,
    );
    known.set(key, {...config, resources});
  }
  return known.get(key)!;
}
