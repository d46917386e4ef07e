/**
 * Keeps a service's inventory up to date as its resources are started, stopped and found running.
 *
 * The *inventory* has an *item* for each resource in use on this node, with the definition that it
 * was started with. It must include everything that may be running, even after a crash of the
 * daemon, so items are added early and removed late:
 * 1. Before a start runs, `notePlan` adds its resources.
 * 2. If a service or a resource is found running without such a start, `noteState` or `noteProbe`
 *    adds it with the configured definition (`inventory.written`). This is called *adoption*.
 * 3. Before a stop runs, `notePlan` only notes which resources it covers.
 * 4. When that stop has succeeded, `notePlanEnd` removes them. When the service is down,
 *    `noteState` removes all remaining items except those of standby resources.
 *
 * For example, the daemon on node1 crashes while it starts the address 10.0.0.1, and an operator
 * then edits the address. The item was saved in step 1, so the next daemon still removes 10.0.0.1.
 *
 * A *plan* is the list of steps of a start or stop, and a *probe* checks which resources are up. A
 * *standby* resource also runs on the nodes where the service is stopped. An item has the field
 * `older` if its definition is outdated, and a `rid` is the id of a resource.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {activeStates} from '../../base/common/words.ts';
import type {ActionPlan, PlanOutcome, ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import {isDown} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {itemOf, failedStarts} from './items.ts';
import {setInventory, addToInventory, removeFromInventory} from './update-items.ts';
import {tryMovedScripts} from './edited-scripts.ts';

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
  const countsAsUp = ({rid, state, verifiable}: ResourceProbe): boolean =>
    verifiable ? state === 'up' : runs && !service.stoppedByOperator.has(rid);
  const found = probe.resources.filter(
    (one) => itemOf(service, one.rid) === undefined && countsAsUp(one) && isOwn(one.rid),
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
