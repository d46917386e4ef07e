/**
 * Carries the inventories (the resources in use on this node, see items.ts) over to a new
 * configuration, at a reload and when the daemon starts.
 *
 * An item is one resource of an inventory. Its field `older` is set if it runs with an outdated
 * definition, and its "things" are the objects that it occupies, such as addresses and disks. A
 * "hold" means that a node still uses a thing for one service (the holder), although the
 * configuration now assigns it to another (the successor, saved as `heir`).
 */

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
import {runsOnlyStandbyResources, probeAnew, setInventory} from './items.ts';

/**
 * Restores the inventory of resources that the previous daemon left running. If that daemon saved
 * no inventory, as in release 0.3, the whole service is assumed to run as the last active
 * configuration (`was`) defined it.
 */
export function openInventory(
  engine: Engine,
  service: ServiceRuntime,
  {facts, was}: {readonly facts: ServiceFacts; readonly was: ServiceConfig | undefined},
): void {
  // An inventory that was saved before the last reboot is void.
  const saved = facts.inventoryBoot === engine.bootId ? readItems(facts.inventory) : null;
  const {startedAs, config, held} = service;
  const hasRun = facts.bootId === engine.bootId && facts.lastAction === 'started';
  // `held` lists the resources that an operator has stopped. `startedAs` has the definitions of a
  // service that was started under a former name.
  const resources = (hasRun && saved === null ? (was ?? config).resources : [])
    .filter(({rid}) => !held.has(rid))
    .map((one): ResourceConfig => {
      const own = startedAs?.resources.find(({rid}) => rid === one.rid);
      return own === undefined ? one : {...own, older: 'renamed'};
    });
  service.startedAs &&= {...service.startedAs, resources: []};
  setInventory(engine, service, {items: saved ?? startedOf(resources, engine.config)});
}

/**
 * Compares the running resources with their new definitions (`written`), and marks those that
 * differ. `before` is the configuration that was active until now.
 */
export function markOutdatedItems(
  engine: Engine,
  service: ServiceRuntime,
  {written, before}: {readonly written: readonly ResourceConfig[]; readonly before: ClusterConfig},
): void {
  const old = service.inventory.items;
  const isRemoved = service.config.removed === true;
  const isPassive = runsOnlyStandbyResources(service);
  const items = old.map((item) => {
    const today = isRemoved ? item.resource : asStarted(item, written, engine.config);
    // A standby resource, which runs on every node, has been changed to run only on the active
    // node. No stop of the service will remove it from this passive node, so mark it as changed.
    // The operator is then told to stop it.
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

/**
 * Returns the services that shared the item's things (addresses, disks and so on) in the last
 * configuration that gave those things to this service.
 */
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

/**
 * Updates the inventory when a service is renamed to `next.name`. Only the service's directory
 * moves at once. Its other resources keep running under the old name.
 */
export function renameInventory(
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
 * Assumes that the peers still hold each thing that the new configuration moves to another service,
 * until they report otherwise under the new configuration. A peer may still have the old files, and
 * then does not know that it holds the thing for the wrong service.
 */
export function presumeHolds(engine: Engine, before: ClusterConfig): void {
  if (before === engine.config) return;
  const now = (name: ServiceName): ServiceName => engine.byOldName.get(name)?.config.name ?? name;
  const next = new Map(engine.config.services.map((one) => [one.name, one]));
  // If the change has left the digest as it was, a peer's digest does not show whether it has the
  // new files. Our heartbeats then ask the peers explicitly, beginning with the next one.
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
        // A peer that has shut down cleanly with the holder stopped cannot hold anything.
        const isIdle = isDown(peer.claims.get(holder)?.state);
        return peer.left && isIdle ? [] : [{node, heir: successor, holder, ...asked}];
      }),
    );
  });
  if (addHoldsElsewhere(engine, holds)) engine.announce = true;
}

/**
 * Saves `added` as holds on other nodes, and removes the known holds for which `isOver` is true.
 * Returns true if anything has changed.
 */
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
