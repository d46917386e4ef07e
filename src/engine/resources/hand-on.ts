/**
 * Transfers a resource from one service to another after a configuration change has moved it, for
 * example when an IP address is moved to another service's file.
 *
 * A `Hold` says that this node still has the resource (the `thing`) up for the old service (the
 * `holder`), while the new service (the `successor`) is waiting for it. If the new service runs on
 * this node, it adopts the resource. Otherwise this node stops the resource, unless other resources
 * may depend on it.
 */

import {repairDelaysOf} from '../../config/service/repair-policy.ts';
import {isRetired, meet, stopsAlone} from '../../config/service/as-started.ts';
import {isPort} from '../../drivers/things.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import type {Hold} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {refreshHolds} from '../inventory/holds.ts';
import {isHiddenFromSuccessor} from '../inventory/effective-resources.ts';
import {itemOf} from '../inventory/items.ts';
import {removeFromInventory} from '../inventory/update-items.ts';
import {isUpState} from '../placement/relations.ts';
import {sendEvent} from '../service/machine.ts';
import {isUnderFreeze} from '../service/moved-by-hand.ts';
import {beginSidePlan} from './resource-plans.ts';
import {pauseAfter} from '../service/retry-pace.ts';

/** Lets each held resource be adopted or stopped, if that is possible now. */
export function transferHeldResources(engine: Engine): void {
  refreshHolds(engine);
  if (engine.holds.length === 0) return;
  for (const hold of engine.holds) {
    const [holder, successor] = [
      engine.byName.get(hold.holder)!,
      engine.byName.get(hold.successor)!,
    ];
    // Skip a hold if an action is running for the old service, or if the inventory of what that
    // service has started here (`itemOf`) no longer lists the resource.
    const isBusy = holder.plan !== null || holder.sidePlan !== null || holder.state === 'UNKNOWN';
    if (isBusy || itemOf(holder, hold.rid) === undefined) continue;
    // The new service may adopt the resource if the old one no longer needs it, and no other node
    // runs the new service.
    const mayAdopt = !isHiddenFromSuccessor(engine, successor, hold);
    if (mayAdopt && adopt(engine, hold, {holder, successor})) continue;
    // If an adoption is allowed, wait for the new service's probe before resorting to a stop.
    const isProbing =
      successor.probes.isRunning ||
      successor.probe === null ||
      successor.probes.dueMs <= engine.nowMs;
    if (!mayAdopt || !isProbing) stopForSuccessor(engine, holder, hold);
  }
  refreshHolds(engine);
}

/**
 * Passes the resource to the new service without stopping it, and returns true on success. A
 * removed service that has nothing left afterwards counts as stopped, without running its stop.
 */
function adopt(
  engine: Engine,
  {rid, thing}: Hold,
  {holder, successor}: {readonly holder: ServiceRuntime; readonly successor: ServiceRuntime},
): boolean {
  // Find the new service's resource that refers to the same thing, such as the same address.
  const own = successor.inventory.items.find(({things}) => things.some((one) => meet(one, thing)));
  // A port cannot be adopted, because the same port number does not imply the same program.
  if (own === undefined || isPort(thing) || !isUpState(successor.state)) return false;
  const to = {service: successor.config.name, rid: own.resource.rid};
  engine.out.push({type: 'adopt', from: {service: holder.config.name, rid}, to});
  removeFromInventory(engine, holder, ({resource}) => resource.rid === rid);
  persistChanged(engine, holder);
  const why = cause('adopted', `${to.service} adopted ${rid}`);
  notice(engine, 'info', holder, why);
  // Standby resources do not count, because they also run where the service is stopped.
  const isEmpty = holder.inventory.items.every(({resource}) => resource.standby);
  if (holder.config.removed === true && isEmpty) {
    sendEvent(engine, holder, {type: 'declare', running: false, cause: why});
  }
  return true;
}

/**
 * Stops a held resource so that the new service can start it. Failed stops are retried with
 * backoff. The resource must have been removed from the old service or disabled there
 * (`isRetired`), and must not be storage (`stopsAlone`), which programs may still be using.
 */
function stopForSuccessor(engine: Engine, holder: ServiceRuntime, hold: Hold): void {
  const {rid, successor, thing, stops} = hold;
  const {resource} = itemOf(holder, rid)!;
  const isBackingOff = engine.nowMs < (stops?.nextMs ?? 0);
  // A thing that exists once on each node, such as a port, is no obstacle for the other nodes.
  const isNodeLocal = thing.scope === 'node';
  if (isBackingOff || isNodeLocal || !isRetired(resource) || !stopsAlone(resource)) return;
  const canDaemonAct = engine.leaving === 'no' && engine.storageFault === null;
  if (holder.state !== 'STARTED' || isUnderFreeze(engine, holder) || !canDaemonAct) return;
  const count = stops?.count ?? 0;
  const next = {
    count: count + 1,
    nextMs: engine.nowMs + pauseAfter(count, repairDelaysOf(holder.config)),
  };
  engine.holds = engine.holds.map((one) =>
    one.holder === hold.holder && one.rid === rid ? {...one, stops: next} : one,
  );
  const why = cause('thing-held', `stopping ${rid}, because ${successor} has ${thing.text} now`);
  notice(engine, 'info', holder, why);
  beginSidePlan(engine, holder, {
    kind: 'stop',
    purpose: 'part',
    rids: [rid],
    order: null,
    next: null,
    why,
  });
}
