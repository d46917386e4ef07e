/**
 * The public interface of the engine. The function `step` makes all of the daemon's decisions, and
 * the other functions create an engine or read its state.
 */

import {buildEngine} from './create.ts';
import {guardConfigOf} from './inventory/shared.ts';
import type {EngineOptions} from '../state/ports.ts';
import type {Engine} from '../state/state.ts';
import type {ServiceProbe} from '../failover/types.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {ServiceConfig} from '../config/types.ts';
import {fromHost, hostConfigOf, serviceOnHost, toHost} from '../state/renamed-services.ts';
import type {LastRun} from '../base/common/copy-readiness.ts';
import {isEndingOutdated} from '../ownership/outdated-endings.ts';
import {peerRunningService} from './service/whereabouts.ts';
import {takeStep} from './step.ts';
import type {Effect} from '../state/effects.ts';
import type {Input} from '../state/inputs.ts';
import type {AgedCheck} from '../base/common/readiness.ts';
import {readinessView} from './status/readiness-view.ts';
import {roleChecks} from './status/role-view.ts';
import {buildView} from './status/view-builder.ts';
import {serviceView} from './status/service-view.ts';
import {activeStates} from '../base/common/words.ts';
import type {EngineView} from '../state/view.ts';
import {beginChange} from './change/change.ts';
import {isTooOld} from '../state/peer-release.ts';
import {lacksCurrentReplica} from './replication/status.ts';

export {admit, type Admission} from './change/admit.ts';
export {waitText} from './status/change-view.ts';
export {currentNameOf} from '../state/renamed-services.ts';
export type {Engine} from '../state/state.ts';
export type * from '../state/ports.ts';
export type * from '../state/saved-state.ts';
export type * from '../state/commands.ts';
export type * from '../state/effects.ts';
export type * from '../state/inputs.ts';
export type * from '../state/view.ts';
export type * from '../state/view-local-instance.ts';
export type * from '../state/view-nodes.ts';
export type * from '../state/view-protection.ts';
export type * from '../state/view-services.ts';

/**
 * Creates an engine. Also returns its first effects: probes, the first heartbeat, and the journal
 * record of the daemon's start.
 */
export function createEngine(options: EngineOptions): {
  readonly engine: Engine;
  readonly effects: readonly Effect[];
} {
  const engine = buildEngine(options);
  beginChange(engine, options);
  const born = engine.out;
  return {engine, effects: [...born, ...step(engine, {type: 'tick'}, options.nowMs)]};
}

/**
 * Handles one input and returns the decisions. The function itself reads no clock, file or network,
 * so the same inputs always give the same decisions. `nowMs` is monotonic time. If `nowMs` is
 * smaller than in the last call, the engine assumes that no time has passed.
 */
export function step(engine: Engine, input: Input, nowMs: number): readonly Effect[] {
  return toHost(engine, takeStep(engine, fromHost(engine, input), nowMs));
}

/**
 * Returns a service's configuration and epoch for the code that runs its actions. `name` is the
 * name that the service has on this host, which is its old name if it was renamed while running.
 */
export function onHost(
  engine: Engine,
  name: ServiceName,
): {readonly config: ServiceConfig; readonly epoch: number} | undefined {
  const service = serviceOnHost(engine, name);
  return service && {config: hostConfigOf(service), epoch: service.epoch};
}

/**
 * Like `onHost`, but for the guard process, which must not end resources that another service
 * shares.
 */
export function forGuard(engine: Engine, name: ServiceName): ReturnType<typeof onHost> {
  const service = serviceOnHost(engine, name);
  return service && {config: guardConfigOf(engine, service), epoch: service.epoch};
}

/**
 * Returns a service's configuration for its drivers, with its old name if it still runs under that.
 */
export function asStarted(engine: Engine, config: ServiceConfig): ServiceConfig {
  const service = engine.byName.get(config.name) ?? engine.byOldName.get(config.name);
  return service === undefined ? config : hostConfigOf(service);
}

/**
 * Maps the old name of each renamed service to its new name, unless the old name is in use again.
 */
export function newNames({storedFacts, byName}: Engine): ReadonlyMap<ServiceName, ServiceName> {
  const names = new Map<ServiceName, ServiceName>();
  for (const [name, {renamedTo}] of storedFacts) {
    if (renamedTo !== undefined && !byName.has(name)) names.set(name, renamedTo);
  }
  return names;
}

/** The time when the engine must be called again. Read it after every call of `step`. */
export function nextDueMs(engine: Engine): number {
  return engine.dueMs;
}

/**
 * The epoch of a service that runs on this node. The epoch grows with each start. Null if the
 * service does not run here.
 */
export function runningEpoch(engine: Engine, name: ServiceName): number | null {
  const service = engine.byName.get(name);
  if (service === undefined) return null;
  const runs = service.state === 'STARTED' || service.state === 'FROZEN_START';
  return runs ? service.epoch : null;
}

/**
 * Returns the node and epoch of a replicated service's last primary, according to the service's
 * replication record. Returns null if they are not known.
 */
export function lastPrimaryOf(engine: Engine, name: ServiceName): LastRun | null {
  const service = engine.byName.get(name);
  if (service === undefined) return null;
  const {replica, replication, state} = service;
  // A start that is in progress here may already have rewritten the record, so use the one from
  // before it.
  const record =
    state === 'STARTING' && replication.start !== null ? replication.start.before : replica.record;
  if (record === null || record.isBlank === true) return null;
  const {writer: node, epoch} = record;
  const isHere = runningEpoch(engine, name) !== null;
  const runner = isHere
    ? engine.node
    : peerRunningService(engine, service, ['STARTED', 'FROZEN_START']);
  const sinceMs = engine.peers.get(node)?.reports.get(name)?.sinceMs ?? service.sinceMs;
  // `upMs` is how long that primary has been running, or null if it no longer runs. `isAhead` means
  // that it runs on another node, and no replica could take over without losing data.
  const upMs = runner === node ? engine.nowMs - sinceMs : null;
  return {node, epoch, upMs, isAhead: upMs !== null && !isHere && lacksCurrentReplica(service)};
}

/** Returns true if this node reports to its peers that it could take the service over. */
export function saysReady(engine: Engine, name: ServiceName): boolean {
  const sent = engine.byName.get(name)?.ready.sent;
  return sent?.word === 'ready' && !sent.isUnproved;
}

/**
 * The node on which a service runs, as far as this node knows. Null if it runs nowhere. This reads
 * only the one service, so it is much faster than `view`.
 */
export function runningNode(engine: Engine, name: ServiceName): NodeName | null {
  const service = engine.byName.get(name);
  return service === undefined ? null : serviceView(engine, service).owner;
}

/** Like `runningNode`, but also returns a node on which the service is only partly active. */
export function activeNode(engine: Engine, name: ServiceName): NodeName | undefined {
  const service = engine.byName.get(name);
  if (service === undefined) return undefined;
  const {owner, instances} = serviceView(engine, service);
  return owner ?? instances.find(({state}) => activeStates.includes(state))?.node;
}

/**
 * Returns true if a node that was known to be off could have come back and taken the service over
 * without this node noticing.
 */
export function mayHaveReturned(engine: Engine, node: NodeName, name: ServiceName): boolean {
  const peer = engine.peers.get(node);
  const service = engine.byName.get(name);
  if (peer === undefined || service === undefined) return true;
  return isEndingOutdated(engine, peer, service.config.serviceClass);
}

/**
 * Returns the result of the last probe of a service on this node, or null if there is none yet.
 * While the guard process has suspended the service, its resources are reported as unknown.
 */
export function lastProbe(engine: Engine, name: ServiceName): ServiceProbe | null {
  const {probe = null, lease} = engine.byName.get(name) ?? {};
  if (probe === null || lease?.suspension === null) return probe;
  const unseen = {state: 'unknown', detail: 'the service is suspended'} as const;
  const resources = probe.resources.map((one) => (one.neutral ? one : {...one, ...unseen}));
  return {...probe, state: 'unknown', partial: false, resources};
}

/** True unless the service is certainly down on this node. An unknown state gives true. */
export function mayRunHere(engine: Engine, name: ServiceName): boolean {
  const state = engine.byName.get(name)?.state ?? 'STOPPED';
  return !['STOPPED', 'START_READY', 'START_FAILED', 'FROZEN_STOP'].includes(state);
}

/** Returns the peers whose last heartbeat shows that they have loaded a different configuration. */
export function skewedPeers({config, change, peers}: Engine): readonly NodeName[] {
  const {digest} = change.proposal?.config ?? config;
  const skewed = [...peers.values()]
    .filter((peer) => !isTooOld(peer))
    .filter(({configReport: word}) => word !== null && (word.proposal ?? word).digest !== digest);
  return skewed.map(({name}) => name);
}

/**
 * Returns the checks that describe this node's role in a service and, unless the service runs here,
 * its readiness to take it over.
 */
export function ownChecks(engine: Engine, nowMs: number, name: ServiceName): readonly AgedCheck[] {
  engine.nowMs = Math.max(engine.nowMs, nowMs);
  const service = engine.byName.get(name);
  if (service === undefined) return [];
  const {readiness} = readinessView(engine, service, {node: engine.node, inFull: true});
  return [...roleChecks(service), ...(readiness?.checks ?? [])];
}

/**
 * The state of the engine as plain data, for the status and for tests. If `about` names a service,
 * only this service is included.
 */
export function view(engine: Engine, nowMs: number, about?: ServiceName): EngineView {
  engine.nowMs = Math.max(engine.nowMs, nowMs);
  return buildView(engine, about);
}
