/**
 * Handles the resources that keep running while the configuration changes, at a reload or across a
 * restart of the daemon. A service's inventory (items.ts) lists its running resources, each with
 * the definition that it was started with.
 *
 * For example, an operator moves an IP address from the service `web` to `api` while `web` runs.
 * This file marks the address in the inventory of `web` as outdated, so that it is still stopped
 * with its old definition. It also records a *hold* for each other node, which says that `web` may
 * still use the address there. `api` does not start before these holds have ended (see holds.ts).
 */

import type {ServiceName} from '../../base/common/ids.ts';
import {asStarted, startedOf} from '../../config/service/as-started.ts';
import {successorsAfter, sharersOf, type Sharer} from '../../config/service/successors.ts';
import {withFolderMoved} from '../../config/service/renames.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {thingsOf} from '../../drivers/things.ts';
import {remember} from '../../ownership/epoch.ts';
import {isDown} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import {readItems, type HoldElsewhere, type Item} from '../../state/inventory.ts';
import {isOff} from '../../state/peer.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {runsOnlyStandbyResources} from './items.ts';
import {probeAnew, setInventory} from './update-items.ts';

/**
 * Restores the inventory of resources that the previous daemon left running. If that daemon saved
 * no inventory, as in release 0.3, the whole service is assumed to run as the last active
 * configuration (`was`) defined it.
 */
export function restoreInventory(
  engine: Engine,
  service: ServiceRuntime,
  {facts, was}: {readonly facts: ServiceFacts; readonly was: ServiceConfig | undefined},
): void {
  // An inventory that was saved before the last reboot is void.
  const saved = facts.inventoryBoot === engine.bootId ? readItems(facts.inventory) : null;
  const {startedAs, config, stoppedByOperator} = service;
  const hasRun = facts.bootId === engine.bootId && facts.lastAction === 'started';
  // `stoppedByOperator` lists the resources that an operator has stopped. `startedAs` has the
  // definitions of a service that was started under a former name.
  const resources = (hasRun && saved === null ? (was ?? config).resources : [])
    .filter(({rid}) => !stoppedByOperator.has(rid))
    .map((one): ResourceConfig => {
      const own = startedAs?.resources.find(({rid}) => rid === one.rid);
      return own === undefined ? one : {...own, older: 'renamed'};
    });
  service.startedAs &&= {...service.startedAs, resources: []};
  setInventory(engine, service, {items: saved ?? startedOf(resources, engine.config)});
}

/**
 * Compares each running resource with its new definition in `written`. If they differ, the
 * resource's field `older` is set to the kind of change, such as `changed` or `removed`. `before`
 * is the configuration that was active until now.
 */
export function markOutdatedItems(
  engine: Engine,
  service: ServiceRuntime,
  {written, before}: {readonly written: readonly ResourceConfig[]; readonly before: ClusterConfig},
): void {
  const oldItems = service.inventory.items;
  const isRemoved = service.config.removed === true;
  const isPassive = runsOnlyStandbyResources(service);
  const items = oldItems.map((item) => {
    const compared = isRemoved ? item.resource : asStarted(item, written, engine.config);
    // A standby resource, which runs on every node, has been changed to run only on the active
    // node. No stop of the service will remove it from this passive node, so mark it as changed.
    // The operator is then told to stop it.
    const isNoLongerStandby = isPassive && item.resource.standby && !compared.standby;
    const resource = isNoLongerStandby ? {...item.resource, older: 'changed' as const} : compared;
    if (resource.older === undefined && !isRemoved) return {resource, things: item.things};
    return {...item, resource, sharers: sharersBeforeChange(engine, item, {service, before})};
  });
  setInventory(engine, service, {written, items, tried: [], moving: null});
  if (items.length > 0) persistChanged(engine, service);
  if (items.some(({resource}, at) => resource.older !== oldItems[at]!.resource.older)) {
    probeAnew(engine, service);
  }
}

/**
 * Returns the services that were configured with the same objects (`things`: addresses, disks,
 * scripts) as this resource before the change. They are saved with an outdated resource to tell
 * sharing from moving. For example, if `web` and `api` both ran one script and `web` drops it, then
 * `api` has not received the script from `web`, and need not wait for `web` to stop it.
 */
function sharersBeforeChange(
  {byOldName}: Engine,
  {things, sharers = []}: Item,
  {service, before}: {readonly service: ServiceRuntime; readonly before: ClusterConfig},
): readonly Sharer[] {
  const withCurrentName = (one: Sharer): Sharer => ({
    ...one,
    service: byOldName.get(one.service)?.config.name ?? one.service,
  });
  const isOwn = (one: Sharer): boolean => one.service === service.config.name && !one.rid;
  const sharersPerThing = things
    .map((thing) => sharersOf(before, thing).map(withCurrentName))
    .filter((all) => all.some(isOwn));
  // If an earlier reload has already taken the objects from this service, `before` no longer shows
  // who shared them, so keep the list that was saved at that reload.
  return sharersPerThing.length > 0 ? sharersPerThing.flat() : sharers.map(withCurrentName);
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
 * Records a presumed hold on each peer for every address, disk or similar object that the new
 * configuration moves from one service (`holder`) to another (`successor`). The successor does not
 * start until the peer reports that the object is free. The hold must be presumed, because a peer
 * that has not reloaded yet does not know of the move, and so reports no hold itself.
 */
export function presumeHoldsOnPeers(engine: Engine, before: ClusterConfig): void {
  if (before === engine.config) return;
  const currentName = (name: ServiceName): ServiceName =>
    engine.byOldName.get(name)?.config.name ?? name;
  const next = new Map(engine.config.services.map((one) => [one.name, one]));
  // A peer's report ends a presumed hold only if the peer has reloaded too, which its configuration
  // digest normally shows. Some edits do not change that digest. The holds are then flagged
  // `isAsked`, which makes our heartbeats ask the peers whether they assign the objects as we do.
  const askFlag = before.digest === engine.config.digest && ({isAsked: true} as const);
  // Only a peer that has received our next heartbeat can have seen that question.
  engine.holdQuestions.sequence = engine.sequence + 1;
  const holds = before.services.flatMap((oldService) => {
    const holder = currentName(oldService.name);
    const change = {before, after: engine.config, nameOf: currentName};
    // An object of the scope `node`, such as a port, blocks nothing on other nodes.
    const successors = successorsAfter(oldService, next.get(holder), change).flatMap(
      ({successor, thing}) => (thing.scope === 'node' ? [] : successor),
    );
    return [...new Set(successors)].flatMap((successor) =>
      oldService.nodes.flatMap((node): readonly HoldElsewhere[] => {
        const peer = engine.peers.get(node);
        if (peer === undefined || isOff(peer)) return [];
        // A peer whose daemon has shut down cleanly (`left`) with the old service stopped holds
        // nothing. `heir` is the saved name of the successor.
        const isHolderDown = isDown(peer.reports.get(holder)?.state);
        return peer.left && isHolderDown ? [] : [{node, heir: successor, holder, ...askFlag}];
      }),
    );
  });
  if (updatePeerHolds(engine, holds)) engine.announce = true;
}

/**
 * Updates the saved list of holds on other nodes: adds `added`, and removes those for which
 * `isReleased` is true. Returns true if the list has changed.
 */
export function updatePeerHolds(
  engine: Engine,
  added: readonly HoldElsewhere[],
  isReleased: (hold: HoldElsewhere) => boolean = () => false,
): boolean {
  const known = engine.facts.holds ?? [];
  const keyOf = ({node, heir: successor, holder, isAsked}: HoldElsewhere): string =>
    `${node} ${successor} ${holder} ${isAsked}`;
  const all = new Map(
    [...known.filter((one) => !isReleased(one)), ...added].map((one) => [keyOf(one), one]),
  );
  if (all.size === known.length && known.every((one) => all.has(keyOf(one)))) return false;
  remember(engine, {holds: [...all.values()]});
  return true;
}
