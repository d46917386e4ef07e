/**
 * Passes a thing on to the service that has its section now. A service that runs on this node
 * adopts it. Otherwise this node stops the resource, unless others may stand on it.
 */

import {isRetired, meet, stopsAlone} from '../../config/service/as-started.ts';
import {isPort} from '../../drivers/things.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import type {Hold} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {refreshHolds} from '../inventory/holds.ts';
import {isKeptFrom, itemOf, release} from '../inventory/items.ts';
import {isUpState} from '../placement/relations.ts';
import {sendEvent} from '../service/machine.ts';
import {isHandsOff} from '../service/moved-by-hand.ts';
import {beginSide} from './resource-plans.ts';
import {pauseAfter} from '../service/retry-pace.ts';

export function handOn(engine: Engine): void {
  refreshHolds(engine);
  if (engine.holds.length === 0) return;
  for (const hold of engine.holds) {
    const [holder, successor] = [
      engine.byName.get(hold.holder)!,
      engine.byName.get(hold.successor)!,
    ];
    const isBusy = holder.plan !== null || holder.side !== null || holder.state === 'UNKNOWN';
    if (isBusy || itemOf(holder, hold.rid) === undefined) continue;
    const mayAdopt = !isKeptFrom(engine, successor, hold);
    if (mayAdopt && adopt(engine, hold, {holder, successor})) continue;
    const isProbing =
      successor.probes.isRunning ||
      successor.probe === null ||
      successor.probes.dueMs <= engine.nowMs;
    if (!mayAdopt || !isProbing) stopFor(engine, holder, hold);
  }
  refreshHolds(engine);
}

/** A removed service that keeps nothing counts as stopped, without a stop. */
function adopt(
  engine: Engine,
  {rid, thing}: Hold,
  {holder, successor}: {readonly holder: ServiceRuntime; readonly successor: ServiceRuntime},
): boolean {
  const own = successor.inventory.items.find(({things}) => things.some((one) => meet(one, thing)));
  if (own === undefined || isPort(thing) || !isUpState(successor.state)) return false;
  const to = {service: successor.config.name, rid: own.resource.rid};
  engine.out.push({type: 'adopt', from: {service: holder.config.name, rid}, to});
  release(engine, holder, ({resource}) => resource.rid === rid);
  persistChanged(engine, holder);
  const why = cause('adopted', `${to.service} adopted ${rid}`);
  notice(engine, 'info', holder, why);
  const isEmpty = holder.inventory.items.every(({resource}) => resource.standby);
  if (holder.config.removed === true && isEmpty) {
    sendEvent(engine, holder, {type: 'declare', running: false, cause: why});
  }
  return true;
}

function stopFor(engine: Engine, holder: ServiceRuntime, hold: Hold): void {
  const {rid, successor, thing, stops} = hold;
  const {resource} = itemOf(holder, rid)!;
  if (
    engine.nowMs < (stops?.nextMs ?? 0) ||
    thing.scope === 'node' ||
    !isRetired(resource) ||
    !stopsAlone(resource)
  )
    return;
  const isFree = engine.leaving === 'no' && engine.storageFault === null;
  if (holder.state !== 'STARTED' || isHandsOff(engine, holder) || !isFree) return;
  const count = stops?.count ?? 0;
  const next = {count: count + 1, nextMs: engine.nowMs + pauseAfter(count, holder.config.retry)};
  engine.holds = engine.holds.map((one) =>
    one.holder === hold.holder && one.rid === rid ? {...one, stops: next} : one,
  );
  const why = cause('thing-held', `stopping ${rid}, because ${successor} has ${thing.text} now`);
  notice(engine, 'info', holder, why);
  beginSide(engine, holder, {
    kind: 'stop',
    purpose: 'part',
    rids: [rid],
    order: null,
    next: null,
    why,
  });
}
