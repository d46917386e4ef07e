/**
 * Renames a service. It remains the same service, and keeps its state, its epoch and any operation
 * in progress. Scripts, containers and the like on this host still know it by its old name
 * (`startedAs`), so that name is used for them until the service is down. See
 * state/renamed-services.ts.
 *
 * For example, `web` is renamed to `shop` while it runs here:
 * 1. The service's directory is renamed before the new configuration is applied, so `followFolders`
 *    points its scripts to the new directory.
 * 2. When the configuration is applied, `renameService` makes `shop` the service's name in the
 *    cluster. Its container is still probed and stopped as `web`.
 * 3. Once the service is down, `adoptNewNameIfDown` drops the old name. Until then, no other
 *    service may use the name `web` on this host (`findNameConflict`, `avoidTakenName`).
 *
 * The *epoch* counts the service's starts, like a term in Raft. The *inventory* lists the resources
 * that this node has started, and *triggers* are the user's scripts that run around an action.
 */

import {
  isSameSettings,
  renamesBetween,
  withFolderMoved,
  type Rename,
} from '../../config/service/renames.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {hashName} from '../../base/common/hash.ts';
import {serviceName, type ServiceName} from '../../base/common/ids.ts';
import {announceService, forgetReport, isDown, storePeerReport} from '../../state/reports.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {hostConfigOf} from '../../state/renamed-services.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime, StartedAs} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {noFacts} from '../../state/facts.ts';
import {setInventory} from '../inventory/update-items.ts';
import {renameInventory} from '../inventory/on-reload.ts';

/**
 * Gives `service` the name and configuration `next`, and saves the change. The caller must also
 * call `renameDirectives`, which renames the service in the stored directives, such as freezes.
 */
export function renameService(engine: Engine, service: ServiceRuntime, next: ServiceConfig): void {
  const [from, to] = [service.config.name, next.name];
  // The state that is saved under the old name only points to the new name.
  const oldNameFacts = {...noFacts, epoch: service.epoch, renamedTo: to};
  // Take out the peers' reports about the service. They are put back under the new name below.
  const reports = [...engine.peers.values()].map((peer) => [peer, peer.reports.get(from)] as const);
  for (const [peer] of reports) forgetReport(peer, from, service.hash);
  service.startedAs = startedAs(hostConfigOf(service), next, from);
  engine.byOldName.set(from, service).set(service.startedAs.name, service);
  engine.byName.delete(from);
  engine.byHash.delete(service.hash);
  // Keep the removed nodes in `nodes`, because they may still run the service. `listed` has only
  // the configured ones.
  service.config = {...next, nodes: [...new Set([...next.nodes, ...service.config.nodes])]};
  renameInventory(engine, service, {from, next});
  service.hash = hashName(to);
  service.listed = next.nodes;
  service.lastReport = null;
  engine.byName.set(to, service);
  engine.byHash.set(service.hash, service);
  for (const [peer, report] of reports)
    if (report !== undefined) storePeerReport(peer, service, report);
  renameInMaps(engine, {from, to});
  renameInPendingWork(engine, {from, to});
  const why = cause('service-renamed', `${from} is now called ${to}`);
  record(engine, {kind: 'config', service: null, cause: why, data: {services: [from, to]}});
  notice(engine, 'info', service, why);
  // Force a save under the new name, and then replace what is saved under the old name.
  service.persisted = '';
  persistChanged(engine, service);
  engine.storedFacts.set(from, oldNameFacts);
  engine.out.push({type: 'persist-service', service: from, facts: oldNameFacts});
  announceService(engine, service);
}

/**
 * Returns the name and triggers to use on this host until the service stops. The old triggers are
 * kept if they differ from the new ones, with their paths adjusted to the service's new directory.
 */
function startedAs(old: ServiceConfig, next: ServiceConfig, from: ServiceName): StartedAs {
  const names = {from, to: next.name};
  const triggers = withFolderMoved(old.triggers ?? [], next.triggers ?? [], names);
  const isKept = !isSameSettings(triggers, next.triggers ?? []);
  return {name: old.name, resources: [], ...(isKept && {triggers})};
}

type Names = Pick<Rename, 'from' | 'to'>;

/** Renames the service in the engine's maps and sets that are keyed by service name. */
function renameInMaps({guard, peers, standing}: Engine, {from, to}: Names): void {
  const maps: readonly Map<ServiceName, unknown>[] = [
    guard.deadlines,
    guard.expiredDeadlines,
    guard.measured,
    standing.applied,
    standing.stopsMs,
  ];
  for (const map of maps) {
    if (map.has(from)) map.set(to, map.get(from)).delete(from);
  }
  const guarded = [...peers.values()].map((peer) => peer.guarded);
  for (const set of [guard.doomed, guard.unguarded, guard.changed, guard.resumed, ...guarded]) {
    if (set.delete(from)) set.add(to);
  }
}

/**
 * Renames the service in the commands and moves that are in progress, and in the action results
 * that were deferred during a stall.
 */
function renameInPendingWork(engine: Engine, {from, to}: Names): void {
  const newNameOf = (name: ServiceName): ServiceName => (name === from ? to : name);
  const {commandsInProgress, moves, drains, deferred} = engine;
  for (const [id, order] of commandsInProgress) {
    commandsInProgress.set(id, {
      ...order,
      service: newNameOf(order.service),
      along: order.along.map(newNameOf),
    });
  }
  for (const [at, move] of moves.entries()) {
    moves[at] = {...move, first: newNameOf(move.first), along: move.along.map(newNameOf)};
  }
  engine.drains = drains.map((drain) => ({...drain, moving: drain.moving.map(newNameOf)}));
  for (const [at, input] of deferred.entries()) {
    if (input.type === 'plan-result') deferred[at] = {...input, service: newNameOf(input.service)};
  }
}

/**
 * Adjusts script paths when a proposed configuration renames a service. The service's directory has
 * already been renamed at that point, so the service must look for its scripts in the new directory
 * even though it still has its old name.
 */
export function followFolders(engine: Engine, proposed: ClusterConfig): void {
  const renames = new Map(renamesBetween(engine.config, proposed).map((one) => [one.from, one]));
  for (const {name, triggers} of engine.config.services) {
    const service = engine.byName.get(name)!;
    const rename = renames.get(name);
    if (rename === undefined && service.inventory.moving === null) continue;
    // `inventory.moving` records the proposed rename. If that is no longer proposed, `next` is
    // undefined, and the original triggers are restored.
    const next = proposed.services.find((one) => one.name === rename?.to);
    const moved = triggers && (next ? withFolderMoved(triggers, next, rename!) : triggers);
    service.config = {...service.config, ...(moved && {triggers: moved})};
    setInventory(engine, service, {moving: next ? {to: next.name, next: next.resources} : null});
  }
}

/** The resource types whose running instance is identified by the name of its service. */
const foundByName = /^(?:script|app|container)\b/;

/** Switches this host to the service's current name, once nothing runs under the old name. */
export function adoptNewNameIfDown(engine: Engine, service: ServiceRuntime): void {
  if (service.startedAs === null) return;
  const {state, config, probe} = service;
  if (!isDown(state) && state !== 'START_READY') return;
  // Wait while an action of this daemon, or one left by the previous daemon, may be running.
  if ((service.plan ?? service.sidePlan ?? service.leftover ?? service.interrupted) !== null)
    return;
  // Standby resources run even while the service is down, and may still use the old name.
  const standby = config.resources.filter((one) => one.standby && foundByName.test(one.type));
  const stateOf = (rid: string) => probe?.resources.find((one) => one.rid === rid)?.state;
  if (standby.some(({rid, disabled}) => !disabled && stateOf(rid) !== 'down')) return;
  if (serviceUsingName(engine, service) !== undefined) return;
  service.startedAs = null;
  // The guard, the process that enforces the lease, must be told the new name.
  engine.guard.needsFullUpdate = true;
  persistChanged(engine, service);
}

/**
 * Returns the renamed service, if any, that still runs on this host under the name of `service`.
 */
function serviceUsingName(engine: Engine, service: ServiceRuntime): ServiceRuntime | undefined {
  const {name} = service.config;
  const other = engine.byOldName.get(name);
  return other !== service && other?.startedAs?.name === name ? other : undefined;
}

/**
 * Gives a new service a temporary name on this host if a renamed service still runs under its name,
 * so that neither of them probes or stops the other. A reload with such a conflict is refused by
 * `findNameConflict`, but a daemon can still start with such a configuration.
 */
export function avoidTakenName(engine: Engine, service: ServiceRuntime): void {
  if (service.startedAs !== null || serviceUsingName(engine, service) === undefined) return;
  let name = service.config.name;
  for (let count = 2; engine.byName.has(name) || engine.byOldName.has(name); count += 1) {
    name = serviceName(`${service.config.name.slice(0, 50)}-${count}`);
  }
  service.startedAs = {name, resources: []};
  engine.byOldName.set(name, service);
  persistChanged(engine, service);
}

/**
 * Checks that the new service names in `config` are free on this node. Returns a description of the
 * first conflict and advice for the operator, or null if there is no conflict.
 */
export function findNameConflict(
  engine: Engine,
  config: ClusterConfig,
): readonly [string, string] | null {
  const renames = renamesBetween(engine.config, config);
  for (const {name} of config.services) {
    const from = renames.find(({to}) => to === name)?.from;
    if (from !== undefined && engine.byName.has(name)) {
      return [
        `a removed service ${name} still runs on ${engine.node}`,
        `First run: ha stop ${name}`,
      ];
    }
    const other = engine.byOldName.get(name);
    // A new name also conflicts with another service that still runs under it as its old name.
    if (other?.startedAs?.name !== name || engine.byName.has(name)) continue;
    const holder = other.config.name;
    if (holder === from) continue;
    const line = `${holder} runs on ${engine.node} under its old name ${name} until it stops`;
    // Suggest a stop if the nodes' configurations differ, because a restart would be refused.
    const differs = [...engine.peers.values()].some(
      (peer) => isAlive(peer) && peer.configDigest !== engine.config.digest,
    );
    return [
      line,
      `Choose another name, or first run: ha ${differs ? 'stop' : 'restart'} ${holder}`,
    ];
  }
  return null;
}
