/**
 * Applies a new configuration that was already checked. Services that have not changed continue to
 * run undisturbed. A removed service is forgotten only when it has stopped. Links and disks are
 * reopened only if they have changed.
 *
 * `engine.facts` is this node's saved state.
 */

import {contestsIn} from '../config/service/claims.ts';
import {renamesBetween} from '../config/service/renames.ts';
import type {ClusterConfig, ServiceConfig} from '../config/types.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {adoptStores} from './stores/saved-trust.ts';
import {acceptWitness} from './stores/history.ts';
import {endLastLease} from './lease/last-node.ts';
import {planTests} from './fencing/fence-test.ts';
import {announceService, forgetReport, storePeerReport, isDown} from '../state/reports.ts';
import {addPeer, createMedia, createPeerView} from './create-peers.ts';
import {addService, savedFacts} from './create-service.ts';
import {answer, cause, notice, persistChanged, record, reply} from '../state/emit.ts';
import {chooseNames, renameDirectives} from './directives/follow-renames.ts';
import {makeRetryDue} from './service/failed-start.ts';
import {withdrawStart} from './service/commands-in-progress.ts';
import {asRemoved, mayStillRun, hasStandbyResourceUp} from './service/removed.ts';
import {avoidTakenName, renameService} from './service/renamed.ts';
import {knownIncarnations} from './turn/peer-memory.ts';
import {announceTerms, enrolGrantors} from './lease/grants.ts';
import type {Engine} from '../state/state.ts';
import {isAlive} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {saveConfirmations, confirmDeadUntilJoined} from '../ownership/endings.ts';
import {onConfigActivated} from './change/change.ts';
import {cedeOwnership} from '../ownership/epoch.ts';
import {activeStates, plainStates} from '../base/common/words.ts';
import {refreshHolds} from './inventory/holds.ts';
import {markOutdatedItems, presumeHoldsOnPeers} from './inventory/on-reload.ts';
import {storesOf} from '../lease/groups.ts';

/**
 * Makes `config` the active configuration, and updates the links, the witness, the peers and the
 * services to match it.
 */
export function onReload(engine: Engine, config: ClusterConfig): void {
  const before = engine.config;
  if (config.digest !== before.digest) endLastLease(engine);
  engine.config = config;
  // `contests` lists the resources that the configuration assigns to two services.
  engine.contests = contestsIn(config);
  // If the links or disks have changed, discard what is known about the heartbeats on them.
  if (mediaKey(before) !== mediaKey(config)) {
    engine.media = createMedia(config, engine.nowMs);
    engine.viewSinceMs = engine.nowMs;
    engine.peerView = createPeerView({
      config,
      node: engine.node,
      incarnation: engine.incarnation,
      nonce: engine.nonce,
      auth: engine.auth,
      known: savedHeartbeatNumbers(engine),
      nowMs: engine.nowMs,
    });
  }
  reloadPeers(engine, config);
  announceTerms(engine, {});
  enrolGrantors(engine);
  // Match the tracked disks and witness to the configuration, accept a witness that was rebuilt or
  // restored, and test the fence devices again.
  adoptStores(engine);
  acceptWitness(engine);
  for (const peer of engine.peers.values()) planTests(engine, peer);
  renameServices(engine, before);
  reloadServices(engine, before);
  // Recompute the *holds*: resources that are still up for one service although the new
  // configuration gives them to another.
  presumeHoldsOnPeers(engine, before);
  onConfigActivated(engine, before);
  engine.areHoldsStale = true;
  refreshHolds(engine);
  // Tell the peers, and also the guard, the process that stops services when the lease expires.
  engine.reportsDigest = null;
  engine.announce = engine.guard.needsFullUpdate = true;
  const why = cause('operator-order', `configuration reloaded, checksum ${config.digest}`);
  record(engine, {
    kind: 'config',
    service: null,
    cause: why,
    data: {digest: config.digest, before: before.digest},
  });
  notice(engine, 'info', null, why);
}

/**
 * Returns the saved heartbeat numbers, which are used to detect that a peer's slot (its area on a
 * heartbeat disk) is outdated. The sequence number of a reachable peer is left out, because its
 * slot may briefly lag behind its last network heartbeat without being outdated.
 */
function savedHeartbeatNumbers({facts, peers}: Engine): ReturnType<typeof knownIncarnations> {
  const known = facts.peers.map((one) => {
    const peer = peers.get(one.node);
    return peer !== undefined && isAlive(peer) ? {...one, sequence: 0} : one;
  });
  return knownIncarnations({...facts, peers: known});
}

/**
 * Returns a text that changes whenever the state of the links and stores must be reset.
 */
function mediaKey(config: ClusterConfig): string {
  const links = config.links.map((link) => `${link.id} ${link.deadMs}`);
  const disks = storesOf(config).map((disk) => `${disk.id} ${disk.deadMs} ${disk.slotBlocks}`);
  return [...config.nodes, ...links, ...disks, config.timing.beatMs].join('|');
}

/**
 * Adds the new nodes and forgets the removed ones. A command that is waiting for the fencing of a
 * removed node gets an error.
 */
function reloadPeers(engine: Engine, config: ClusterConfig): void {
  for (const name of config.nodes) {
    if (name === engine.node || engine.peers.has(name)) continue;
    addPeer(engine, name);
    confirmDeadUntilJoined(engine, engine.peers.get(name)!);
  }
  for (const peer of engine.peers.values()) {
    if (config.nodes.includes(peer.name)) continue;
    engine.peers.delete(peer.name);
    engine.peersByHash.delete(peer.hash);
    if (peer.confirmedDead !== null) saveConfirmations(engine);
    for (const id of peer.fence.asked) {
      reply(
        engine,
        id,
        answer(exitCodes.noSuch, `${peer.name} does not belong to the cluster any more`),
      );
    }
  }
}

/** Gives each renamed service, and the stored directives about it, its new name. */
function renameServices(engine: Engine, before: ClusterConfig): void {
  for (const {from, to} of renamesBetween(before, engine.config)) {
    const next = engine.config.services.find(({name}) => name === to)!;
    if (engine.byName.has(to)) continue;
    renameService(engine, engine.byName.get(from)!, next);
    renameDirectives(engine, from, to);
  }
}

/**
 * Gives each existing service its new settings or marks it as removed, and adds the new services.
 */
function reloadServices(engine: Engine, old: ClusterConfig): void {
  const {config} = engine;
  const wanted = new Map(config.services.map((entry) => [entry.name, entry]));
  for (const service of engine.services) {
    const next = wanted.get(service.config.name);
    if (next !== undefined) {
      // A node that was removed from the service's configuration might not know this yet, and might
      // still run the service. So keep it in `nodes` for now. `former-nodes.ts` drops it later.
      const former = service.config.nodes.filter((node) => !next.nodes.includes(node));
      const nodes = former.length === 0 ? next.nodes : [...next.nodes, ...former];
      const before = service.config;
      service.config = {...next, nodes};
      service.listed = next.nodes;
      markOutdatedItems(engine, service, {written: next.resources, before: old});
      // If the service used to run on several nodes at once (`flex`), each of them may consider
      // itself its owner. Only a node that still runs it keeps the ownership.
      if (before.flex !== undefined && isDown(service.state)) cedeOwnership(service, service.epoch);
      if (before.removed === true) persistChanged(engine, service);
      // If the service failed to start, the new configuration may have fixed the cause, so consider
      // a retry. `hasConfigChanged` is slow, so it is only called for failed services. Calling it
      // for a thousand services would block the event loop.
      if (service.state === 'START_FAILED' && hasConfigChanged(before, service.config)) {
        makeRetryDue(engine, service, before);
      }
      warnIfUnlisted(engine, service);
    } else {
      // The service was removed from the configuration, so no node may start it again. It is
      // forgotten when it has stopped, or when another service has adopted its resources.
      service.config = asRemoved(service.config);
      markOutdatedItems(engine, service, {written: service.inventory.written, before: old});
      persistChanged(engine, service);
      if (!activeStates.includes(service.state)) {
        // Cancel any pending start. It would keep the removed service in the engine, whose probes
        // could then claim resources that belong to other services.
        withdrawStart(engine, service);
        continue;
      }
      const detail =
        `the service is no longer configured, but is still ${plainStates(service.state)}: ` +
        'it runs until you stop it';
      notice(engine, 'alarm', service, cause('operator-order', detail));
    }
  }
  for (const entry of config.services) {
    if (engine.byName.has(entry.name)) continue;
    const facts = savedFacts(engine, entry.name);
    const service = addService(engine, {service: entry, index: engine.services.length, facts});
    avoidTakenName(engine, service);
    if (facts === undefined) markStoppedOnDepartedPeers(engine, service);
    announceService(engine, service);
  }
  dropRemovedServices(engine);
  chooseNames(engine);
}

/**
 * True if a service's configuration has changed. Unchanged values are usually the same object, so
 * the slow JSON comparison is rarely needed.
 */
function hasConfigChanged(before: ServiceConfig, now: ServiceConfig): boolean {
  const keys = new Set([...Object.keys(before), ...Object.keys(now)]) as Set<keyof ServiceConfig>;
  return [...keys].some(
    (key) => before[key] !== now[key] && JSON.stringify(before[key]) !== JSON.stringify(now[key]),
  );
}

/**
 * Records a newly added service as STOPPED on each peer that has shut down. Such a peer cannot be
 * running the service, because the service did not exist when the peer shut down.
 */
function markStoppedOnDepartedPeers(engine: Engine, service: ServiceRuntime): void {
  const nothing = {epoch: 0, owner: false, handTo: 0, unable: false, sinceMs: engine.nowMs};
  for (const peer of engine.peers.values()) {
    // Skip a peer that may have had a different configuration (`isSkewed`).
    if (peer.left && !peer.isSkewed) storePeerReport(peer, service, {...nothing, state: 'STOPPED'});
  }
}

/**
 * Raises an alarm if the service runs here although this node is not in its `nodes` any more. See
 * `former-nodes.ts`.
 */
function warnIfUnlisted(engine: Engine, service: ServiceRuntime): void {
  const {state, listed, config} = service;
  if (listed.includes(engine.node) || !activeStates.includes(state)) return;
  const detail =
    `${engine.node} was removed from the service's nodes, but it is still ${plainStates(state)} ` +
    `here and keeps running until it is moved or stopped. To move it: ha switch ${config.name}`;
  notice(engine, 'alarm', service, cause('operator-order', detail));
}

/**
 * Removes services that are no longer configured, once they have stopped and no command is waiting
 * for them. The remaining services are renumbered.
 */
export function dropRemovedServices(engine: Engine): void {
  // There is nothing to remove, because all services are configured.
  if (engine.services.length === engine.config.services.length) return;
  const wanted = new Set(engine.config.services.map(({name}) => name));
  const gone = new Set(
    engine.services.filter(
      (service) => !wanted.has(service.config.name) && isAtRest(engine, service),
    ),
  );
  if (gone.size === 0) return;
  for (const {config, hash} of gone) {
    engine.byName.delete(config.name);
    engine.byHash.delete(hash);
    forgetSettings(engine, config.name);
    for (const peer of engine.peers.values()) forgetReport(peer, config.name, hash);
  }
  for (const [name, service] of engine.byOldName) {
    if (gone.has(service)) engine.byOldName.delete(name);
  }
  engine.services = engine.services.filter((service) => !gone.has(service));
  const dirty = engine.dirty.splice(0).filter((service) => !gone.has(service));
  engine.dirty.push(...dirty);
  engine.services.forEach((service, index) => {
    service.index = index;
  });
  engine.rotation = 0;
  engine.areHoldsStale = true;
  engine.reportsDigest = null;
  engine.announce = true;
}

/** Deletes a removed service's saved settings, so that the next daemon does not look for it. */
function forgetSettings(engine: Engine, service: ServiceName): void {
  const saved = engine.storedFacts.get(service);
  if (saved === undefined || (saved.removed ?? saved.startedAs ?? saved.inventory) === undefined)
    return;
  const {removed: _settings, startedAs: _name, inventory: _items, ...facts} = saved;
  engine.storedFacts.set(service, facts);
  engine.out.push({type: 'persist-service', service, facts});
}

/** Returns true if nothing of the service runs here, and no action or command for it is pending. */
function isAtRest(engine: Engine, one: ServiceRuntime): boolean {
  // `pendingStart` is a start that was requested but has not begun, and `sidePlan` is a running
  // action on individual resources.
  const {config, pendingStart, sidePlan} = one;
  const isAwaited = [...engine.commandsInProgress.values()].some(
    ({service}) => service === config.name,
  );
  if (mayStillRun(engine, one) || hasStandbyResourceUp(one)) return false;
  return pendingStart.kind === null && sidePlan === null && !isAwaited;
}
