/** Carries the inventories over to other files: at a reload, and when a daemon starts. */

import type {ServiceName} from '../../base/common/ids.ts';
import {asStarted, startedOf} from '../../config/service/as-started.ts';
import {successorsAfter, sharersOf, type Sharer} from '../../config/service/successors.ts';
import {withFolderMoved} from '../../config/service/renames.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {thingsOf} from '../../drivers/things.ts';
import {remember} from '../../ownership/epoch.ts';
import {isDown} from '../../state/claims.ts';
import {persistChanged} from '../../state/emit.ts';
import {readItems, type HoldElsewhere, type Item} from '../../state/inventory.ts';
import {isOff} from '../../state/peer.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {onlyStandsBy, probeAnew, setInventory} from './items.ts';

/**
 * Enters what the last daemon has left running. If that has saved no inventory, as release 0.3,
 * it is all of the service as it `was` last in force.
 */
export function openInventory(
  engine: Engine,
  service: ServiceRuntime,
  {facts, was}: {readonly facts: ServiceFacts; readonly was: ServiceConfig | undefined},
): void {
  const saved = facts.inventoryBoot === engine.bootId ? readItems(facts.inventory) : null;
  const {startedAs, config, held} = service;
  const hasRun = facts.bootId === engine.bootId && facts.lastAction === 'started';
  const resources = (hasRun && saved === null ? (was ?? config).resources : [])
    .filter(({rid}) => !held.has(rid))
    .map((one): ResourceConfig => {
      const own = startedAs?.resources.find(({rid}) => rid === one.rid);
      return own === undefined ? one : {...own, older: 'renamed'};
    });
  service.startedAs &&= {...service.startedAs, resources: []};
  setInventory(engine, service, {items: saved ?? startedOf(resources, engine.config)});
}

/** The service has the resources `written` from now on. `before` was in force until now. */
export function followFile(
  engine: Engine,
  service: ServiceRuntime,
  {written, before}: {readonly written: readonly ResourceConfig[]; readonly before: ClusterConfig},
): void {
  const old = service.inventory.items;
  const isRemoved = service.config.removed === true;
  const isPassive = onlyStandsBy(service);
  const items = old.map((item) => {
    const today = isRemoved ? item.resource : asStarted(item, written, engine.config);
    // No stop of the service will come here, so an operator must be told to end it.
    const isStranded = isPassive && item.resource.standby && !today.standby;
    const resource = isStranded ? {...item.resource, older: 'changed' as const} : today;
    if (resource.older === undefined && !isRemoved) return {resource, things: item.things};
    return {...item, resource, sharers: lastSharers(engine, item, {service, before})};
  });
  setInventory(engine, service, {written, items, tried: [], moving: null});
  if (items.length > 0) persistChanged(engine, service);
  if (items.some(({resource}, at) => resource.older !== old[at]!.resource.older)) {
    probeAnew(engine, service);
  }
}

/** While the files gave a thing to its service, these services have claimed it too. */
function lastSharers(
  {byOldName}: Engine,
  {things, sharers = []}: Item,
  {service, before}: {readonly service: ServiceRuntime; readonly before: ClusterConfig},
): readonly Sharer[] {
  const now = (one: Sharer): Sharer => ({
    ...one,
    service: byOldName.get(one.service)?.config.name ?? one.service,
  });
  const isOwn = (one: Sharer): boolean => one.service === service.config.name && !one.rid;
  const named = things
    .map((thing) => sharersOf(before, thing).map(now))
    .filter((all) => all.some(isOwn));
  return named.length > 0 ? named.flat() : sharers.map(now);
}

/** Call it when a service gets the name of `next`. Only its folder moves at once. */
export function followName(
  engine: Engine,
  service: ServiceRuntime,
  {from, next}: {readonly from: ServiceName; readonly next: ServiceConfig},
): void {
  const items = service.inventory.items.map((item): Item => {
    const moved = withFolderMoved(item.resource, next.resources, {from, to: next.name});
    const older = moved.older ?? 'renamed';
    return {...item, resource: {...moved, older}, things: thingsOf(moved, engine.config)};
  });
  setInventory(engine, service, {written: next.resources, items, moving: null});
}

/**
 * Another node may still have the old files, and does not know yet that it holds a thing for the
 * wrong service. So each thing that has changed its service counts as held, until that node says
 * otherwise under the new files.
 */
export function presumeHolds(engine: Engine, before: ClusterConfig): void {
  if (before === engine.config) return;
  const now = (name: ServiceName): ServiceName => engine.byOldName.get(name)?.config.name ?? name;
  const next = new Map(engine.config.services.map((one) => [one.name, one]));
  const asked = before.digest === engine.config.digest && ({isAsked: true} as const);
  engine.holdQuestions.sequence = engine.sequence + 1;
  const holds = before.services.flatMap((old) => {
    const holder = now(old.name);
    const change = {before, after: engine.config, nameOf: now};
    const successors = successorsAfter(old, next.get(holder), change).flatMap(
      ({successor, thing}) => (thing.scope === 'node' ? [] : successor),
    );
    return [...new Set(successors)].flatMap((successor) =>
      old.nodes.flatMap((node): readonly HoldElsewhere[] => {
        const peer = engine.peers.get(node);
        if (peer === undefined || isOff(peer)) return [];
        const isIdle = isDown(peer.claims.get(holder)?.state);
        return peer.left && isIdle ? [] : [{node, heir: successor, holder, ...asked}];
      }),
    );
  });
  if (addHoldsElsewhere(engine, holds)) engine.announce = true;
}

/** `isOver` picks the known ones that `added` replaces. */
export function addHoldsElsewhere(
  engine: Engine,
  added: readonly HoldElsewhere[],
  isOver: (hold: HoldElsewhere) => boolean = () => false,
): boolean {
  const known = engine.facts.holds ?? [];
  const keyOf = ({node, heir: successor, holder, isAsked}: HoldElsewhere): string =>
    `${node} ${successor} ${holder} ${isAsked}`;
  const all = new Map(
    [...known.filter((one) => !isOver(one)), ...added].map((one) => [keyOf(one), one]),
  );
  if (all.size === known.length && known.every((one) => all.has(keyOf(one)))) return false;
  remember(engine, {holds: [...all.values()]});
  return true;
}
